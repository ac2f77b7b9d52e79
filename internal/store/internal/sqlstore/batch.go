package sqlstore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/presence"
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

// idBatch is a batch of users. It is a flat JSON array, which SQLite reads several times faster than rows.
type idBatch []presence.UserID

// json returns the argument ?1 of a statement that starts with withIDs.
func (ids idBatch) json() string {
	text := []byte{'['}
	for i, id := range ids {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendUint(text, uint64(id), 10)
	}
	return string(append(text, ']'))
}

// withIDs returns a WITH clause that defines the table batch, with the column id.
func (db *DB) withIDs() string {
	return "WITH batch AS MATERIALIZED (SELECT CAST(value AS BIGINT) AS id FROM " + db.dialect.JSONArray + ") "
}
