package sqlstore

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// merge returns the queries of all calls, with one for those that differ only in their single
// argument. PostgreSQL spends more on starting a plan than on a few index lookups.
// The queries of each call stay in order.
func merge(calls [][]Query) (merged []Query) {
	for step := 0; ; step++ {
		var groups [][]Query
		for _, call := range calls {
			if step >= len(call) {
				continue
			}
			q := call[step]
			if i := slices.IndexFunc(groups, func(g []Query) bool { return g[0].Text == q.Text }); i >= 0 && len(q.Args) == 1 {
				groups[i] = append(groups[i], q)
			} else {
				groups = append(groups, []Query{q})
			}
		}
		if groups == nil {
			return merged
		}
		for _, g := range groups {
			merged = append(merged, lateral(g))
		}
	}
}

var wantedKey = strings.NewReplacer("?1", "wanted_key", "?", "wanted_key")

// lateral combines equal queries whose argument is an integer or a string. The subquery hides the
// array from the planner. OFFSET keeps the plan of a single query for a group of any size.
func lateral(group []Query) Query {
	if len(group) == 1 {
		return group[0]
	}
	kind := "bigint"
	if reflect.ValueOf(group[0].Args[0]).Kind() == reflect.String {
		kind = "text"
	}
	return forAll(group, "SELECT found.*, CAST(wanted_by AS text) FROM unnest((SELECT CAST(?1 AS "+kind+"[]))) WITH ORDINALITY w (wanted_key, wanted_by), "+
		"LATERAL ("+wantedKey.Replace(group[0].Text)+" OFFSET 0) found")
}

// forAll returns a query that answers a whole group. text takes each argument as an array, and
// ends each row with the position in those arrays that it belongs to, as text.
func forAll(group []Query, text string) Query {
	args, arrays := make(batch, len(group)), make([]any, len(group[0].Args))
	for i, q := range group {
		args[i] = q.Args
	}
	for i := range arrays {
		arrays[i] = args.arrayLiteral(i)
	}
	return Query{text, arrays, func(row Row) error {
		columns := row.(interface{ RawValues() [][]byte }).RawValues() // see BatchReader
		n, err := strconv.Atoi(string(columns[len(columns)-1]))
		if err != nil {
			return err
		}
		return group[n-1].Each(numberedRow{row})
	}}
}

// numberedRow skips the last column.
type numberedRow struct{ Row }

func (r numberedRow) Scan(dest ...any) error { return r.Row.Scan(append(dest, nil)...) }
