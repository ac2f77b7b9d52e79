package compat

import (
	"compress/gzip"
	"database/sql"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// database is the database of a test.
type database struct {
	driver, address string
	url             string // store.url
	columns         string // a query for each table and its quoted columns
}

// newDatabase returns an empty database for a format.
func newDatabase(t *testing.T, format string) database {
	if strings.HasPrefix(format, "sqlite") {
		file := filepath.Join(t.TempDir(), "kith.db")
		return database{"sqlite", file, "sqlite:" + file, `SELECT '"' || group_concat(c.name, '", "') || '" FROM "' || t.name || '"'
			FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' GROUP BY t.name`}
	}
	url := pgtest.Empty(t)
	return database{"pgx", url, url, `SELECT string_agg(quote_ident(column_name), ', ') || ' FROM ' || quote_ident(table_name)
		FROM information_schema.columns WHERE table_schema = current_schema() GROUP BY table_name`}
}

// restore fills an empty database with the data of a format.
func (d database) restore(t *testing.T, format string) {
	if d.driver == "sqlite" {
		require.NoError(t, os.WriteFile(d.address, unpack(t, format+".db.gz"), 0o600))
		return
	}
	pgtest.Exec(t, d.address, string(unpack(t, format+".sql.gz")))
}

func unpack(t *testing.T, name string) []byte {
	f, err := os.Open(filepath.Join("testdata", name))
	require.NoError(t, err)
	defer f.Close()
	r, err := gzip.NewReader(f)
	require.NoError(t, err)
	content, err := io.ReadAll(r)
	require.NoError(t, err)
	return content
}

// queries returns a query for each table that names its present columns.
func (d database) queries(t *testing.T) (queries []string) {
	for _, table := range d.rows(t, d.columns) {
		switch {
		case strings.Contains(table, "sqlite_sequence"): // migrations advance it
		case d.driver == "sqlite" && strings.Contains(table, "change_log"): // only the running process reads it, so Open empties it
		case strings.Contains(table, "counter"): // the count of revocations only invalidates caches
			queries = append(queries, "SELECT "+table+" WHERE name <> 'revocations'")
		default:
			queries = append(queries, "SELECT "+table)
		}
	}
	return queries
}

// rows returns the result of a query, each row as text.
func (d database) rows(t *testing.T, query string, args ...any) (all []string) {
	db, err := sql.Open(d.driver, d.address)
	require.NoError(t, err)
	defer db.Close()
	rows, err := db.QueryContext(t.Context(), query, args...)
	require.NoError(t, err, query)
	defer rows.Close()
	columns, err := rows.Columns()
	require.NoError(t, err)
	values, pointers := make([]any, len(columns)), make([]any, len(columns))
	for i := range values {
		pointers[i] = &values[i]
	}
	for rows.Next() {
		require.NoError(t, rows.Scan(pointers...))
		all = append(all, strings.TrimSpace(fmt.Sprintln(values...)))
	}
	require.NoError(t, rows.Err())
	return all
}
