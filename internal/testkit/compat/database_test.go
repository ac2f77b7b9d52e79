package compat

import (
	"compress/gzip"
	"database/sql"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

var install = flag.Bool("install", false, "without a shared PostgreSQL, install and start one instead of skipping its tests")

// database is a restored database of a release.
type database struct {
	driver, address string
	columns         string // a query for each table and its quoted columns
}

// restore creates the database of a format and points cfg at it.
func restore(t *testing.T, format string, cfg *config.Config) database {
	if strings.HasPrefix(format, "sqlite") {
		file := node.DatabaseFile(cfg)
		require.NoError(t, os.WriteFile(file, unpack(t, format+".db.gz"), 0o600))
		return database{"sqlite", file, `SELECT '"' || group_concat(c.name, '", "') || '" FROM "' || t.name || '"'
			FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' GROUP BY t.name`}
	}
	if *install && os.Getenv(servers.PostgresVariable) == "" {
		require.NoError(t, servers.Require(t.Context(), os.Stdout, map[string]string{"postgres": "postgresql"}))
		p, url, err := servers.Postgres(t.Context(), filepath.Join(servers.Dir(t), "postgres"), servers.Options{})
		require.NoError(t, err)
		t.Cleanup(p.Stop)
		t.Setenv(servers.PostgresVariable, url)
	}
	url := pgtest.URL(t)
	pgtest.Exec(t, url, string(unpack(t, format+".sql.gz")))
	cfg.Store.URL = url
	return database{"pgx", url, `SELECT string_agg(quote_ident(column_name), ', ') || ' FROM ' || quote_ident(table_name)
		FROM information_schema.columns WHERE table_schema = current_schema() GROUP BY table_name`}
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
		case strings.Contains(table, "counter"): // the count of revocations only invalidates caches
			queries = append(queries, "SELECT "+table+" WHERE name <> 'revocations'")
		default:
			queries = append(queries, "SELECT "+table)
		}
	}
	return queries
}

// rows returns the result of a query, each row as text.
func (d database) rows(t *testing.T, query string) (all []string) {
	db, err := sql.Open(d.driver, d.address)
	require.NoError(t, err)
	defer db.Close()
	rows, err := db.QueryContext(t.Context(), query)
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
