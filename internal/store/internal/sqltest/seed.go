package sqltest

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

const (
	seededRows = 1000
	// scale multiplies the sizes in the statistics, so that the planners see tables of ten million rows.
	scale = 10_000
)

// database is a direct connection to the database of a store.
type database struct {
	t   *testing.T
	sql *sql.DB
}

// Connect opens a connection that ends with the test.
func Connect(t *testing.T, driver, address string) *sql.DB {
	db, err := sql.Open(driver, address)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

func (c database) exec(script string) {
	c.t.Helper()
	_, err := c.sql.ExecContext(c.t.Context(), script)
	require.NoError(c.t, err)
}

func (c database) list(query string, args ...any) []string {
	c.t.Helper()
	all, err := sqlstore.ScanColumn[string](c.t.Context(), c.sql, query, args...)
	require.NoError(c.t, err)
	return all
}

func growingTables(places ...sqlstore.Place) (names []string) {
	for _, table := range sqlstore.TablesIn(places...) {
		if grows(table.Name) {
			names = append(names, table.Name)
		}
	}
	return names
}

// seed fills a table, given its columns as "name type". Only the selective ones differ in each row.
// overriding is the clause that allows values for generated ids.
func (c database) seed(name string, columns []string, overriding string) {
	var names, values []string
	for _, definition := range columns {
		column, kind, _ := strings.Cut(definition, " ")
		value := "i % 3"
		if selective(column) {
			value = "i"
		}
		switch kind {
		case "blob", "bytea":
			value = "CAST(CAST(" + value + " AS text) AS " + kind + ")"
		case "boolean":
			value += " = 0"
		case "timestamp with time zone":
			value = "to_timestamp(" + value + ")"
		default:
			value = "CAST(" + value + " AS " + kind + ")"
		}
		names, values = append(names, `"`+column+`"`), append(values, value)
	}
	c.exec(fmt.Sprintf(`WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < %d) INSERT INTO %q (%s) %s
		SELECT %s FROM s WHERE true ON CONFLICT DO NOTHING`, seededRows, name, strings.Join(names, ", "), overriding, strings.Join(values, ", ")))
	rows := c.list(fmt.Sprintf("SELECT 1 FROM %q LIMIT %d", name, seededRows))
	assert.Equal(c.t, seededRows, len(rows), "%s needs a selective column in each unique key, or a place in boundedTables", name)
}
