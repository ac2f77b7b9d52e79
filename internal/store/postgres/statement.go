package postgres

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

var dialect = sqlstore.Dialect{
	NowMillis: "(extract(epoch FROM clock_timestamp()) * 1000)::bigint",
	RandomID:  "uuid_send(gen_random_uuid())",
	JSONArray: "jsonb_array_elements(?1::jsonb)",
	Among:     "= ANY (ARRAY(%s))",
	Arrays:    true,
	Lateral:   true,
	Sequences: true,

	FriendLists: true,
	Owners:      true,

	SkipLocked: " FOR UPDATE SKIP LOCKED",
	Failed:     func(err error) bool { return isTransient(err) || hasCode(mapped(err), "") },
}

// statement is a query of sqlstore in PostgreSQL's syntax.
type statement struct {
	text string
	args []int // for $1, $2, …: the index of the caller's argument
}

var tokens = regexp.MustCompile(`'[^']*'|"[^"]*"|\?\d*|\buser\b`)

// translate quotes the identifier user and rewrites placeholders. Each is cast to the
// type of its argument, since PostgreSQL cannot infer one in a SELECT list. Unused
// arguments are dropped. Queries come from this program, never from input.
func translate(query string, args []any) *statement {
	var s statement
	highest := 0
	query = strings.ReplaceAll(query, sqlstore.IsRev, "counter.ctid = (SELECT rev_row())") // G17
	s.text = tokens.ReplaceAllStringFunc(query, func(token string) string {
		if token == "user" {
			return `"user"`
		}
		if token[0] != '?' {
			return token
		}
		n, err := strconv.Atoi(token[1:])
		if err != nil { // a bare ?
			n = highest + 1
		}
		highest = max(highest, n)
		if !slices.Contains(s.args, n-1) {
			s.args = append(s.args, n-1)
		}
		_, kind := bind(args[n-1])
		return fmt.Sprintf("$%d::%s", slices.Index(s.args, n-1)+1, kind)
	})
	return &s
}

// bind returns the value to send for an argument, and its SQL type.
func bind(arg any) (value any, kind string) {
	switch v := reflect.ValueOf(arg); {
	case v.CanInt():
		return v.Int(), "bigint"
	case v.CanUint():
		return int64(v.Uint()), "bigint"
	case v.CanFloat():
		return v.Float(), "float8"
	case v.Kind() == reflect.Bool:
		if v.Bool() {
			return int64(1), "bigint"
		}
		return int64(0), "bigint"
	case v.Kind() == reflect.String:
		return sqlstore.CleanText(v.String()), "text"
	}
	return arg, "bytea"
}
