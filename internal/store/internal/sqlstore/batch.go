package sqlstore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

// batch passes many rows to one statement, as a JSON array of arrays.
type batch [][]any

// add appends a row of integers and strings.
func (b *batch) add(row ...any) {
	for i, v := range row {
		if s, ok := v.(string); ok {
			row[i] = CleanText(s)
		}
	}
	*b = append(*b, row)
}

// json returns the argument ?1 of a statement that starts with withBatch.
func (b batch) json() string {
	if len(b) == 0 {
		return "[]"
	}
	text, _ := json.Marshal(b) // cannot fail on integers and strings
	return string(text)
}

// withBatch returns a WITH clause that defines the table batch. A column is "name" for
// an integer, or "name TEXT".
func (db *DB) withBatch(columns ...string) string {
	list := make([]string, len(columns))
	for i, c := range columns {
		name, kind, _ := strings.Cut(c, " ")
		list[i] = fmt.Sprintf("CAST(value ->> %d AS %s) AS %s", i, cmp.Or(kind, "BIGINT"), name)
	}
	return "WITH batch AS MATERIALIZED (SELECT " + strings.Join(list, ", ") + " FROM " + db.dialect.JSONArray + ") "
}
