package sqlstore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// withRows returns a WITH clause like withBatch's, and its argument ?1. Values are numbers or
// strings. Where the dialect has arrays, it passes one array literal per column,
// which PostgreSQL parses several times faster than JSON numbers.
func (db *DB) withRows(rows batch, columns ...string) (with, arg string) {
	if !db.dialect.Arrays {
		return db.withBatch(columns...), rows.json()
	}
	names, arrays, literals := make([]string, len(columns)), make([]string, len(columns)), make([]string, len(columns))
	for i, c := range columns {
		name, kind, _ := strings.Cut(c, " ")
		names[i], arrays[i] = name, fmt.Sprintf("CAST(doc ->> %d AS %s[])", i, cmp.Or(kind, "BIGINT"))
		literals[i] = rows.arrayLiteral(i)
	}
	text, _ := json.Marshal(literals) // cannot fail on strings
	return "WITH arg AS MATERIALIZED (SELECT CAST(?1 AS jsonb) AS doc), batch AS MATERIALIZED (SELECT r.* FROM arg, unnest(" +
		strings.Join(arrays, ", ") + ") r (" + strings.Join(names, ", ") + ")) ", string(text)
}

var arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func (b batch) arrayLiteral(column int) string {
	text := []byte{'{'}
	for i, row := range b {
		if i > 0 {
			text = append(text, ',')
		}
		switch v := reflect.ValueOf(row[column]); {
		case v.CanInt():
			text = strconv.AppendInt(text, v.Int(), 10)
		case v.CanUint():
			text = strconv.AppendUint(text, v.Uint(), 10)
		case v.CanFloat():
			text = strconv.AppendFloat(text, v.Float(), 'g', -1, 64)
		default:
			text = append(append(append(text, '"'), arrayEscapes.Replace(v.String())...), '"')
		}
	}
	return string(append(text, '}'))
}
