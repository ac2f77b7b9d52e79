package pgtest

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

//go:embed owners.sql
var ownerFunctions string

// CheckOwners makes each statement of a store fail if it writes a row without the locks that
// ownerRules requires. The test then fails too, even if the error is ignored. address selects a
// migrated schema. Connections that do not belong to a store are not checked.
func CheckOwners(t testing.TB, address string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), address)
	require.NoError(t, err)
	defer func() { _ = conn.Close(t.Context()) }()
	var tables []string
	require.NoError(t, conn.QueryRow(t.Context(), `SELECT array_agg(relname::text) FROM pg_class
		WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition`).Scan(&tables))
	script := ownerFunctions
	for _, table := range tables {
		if !slices.Contains(uncheckedTables, table) {
			rule, ok := ownerRules[table]
			require.True(t, ok, "add the table %s to ownerRules in package pgtest", table)
			script += rule.triggers(table)
		}
	}
	_, err = conn.Exec(t.Context(), script)
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx := context.Background()
		conn, err := pgx.Connect(ctx, address)
		require.NoError(t, err)
		defer func() { _ = conn.Close(ctx) }()
		var violated bool
		require.NoError(t, conn.QueryRow(ctx, "SELECT is_called FROM missing_locks").Scan(&violated))
		require.False(t, violated, `a write has named too few owners; search the server's log for "lacks the lock"`)
	})
}

// triggers returns the statements that enforce r on a table.
func (r rule) triggers(table string) (script string) {
	for _, op := range [...]struct{ name, tables, rows, needs, exempt string }{
		{"INSERT", "NEW TABLE new_rows", "new_rows", r.insert, fmt.Sprint(r.unlockedInsert)},
		{"DELETE", "OLD TABLE old_rows", "old_rows", r.delete, fmt.Sprint(r.unlockedDelete)},
		{"UPDATE", "OLD TABLE old_rows NEW TABLE new_rows", "(TABLE old_rows UNION ALL TABLE new_rows)", r.update, changesOnly(r.unlockedColumns)},
	} {
		missing := fmt.Sprintf(`SELECT string_agg(DISTINCT needed, ', ') FROM %s r, unnest(ARRAY[%s]) needed
			WHERE needed <> ALL ($1) AND (%s = ANY ($1) OR NOT (%s))`, op.rows, cmp.Or(op.needs, r.needs), shared, op.exempt)
		script += fmt.Sprintf(`CREATE TRIGGER check_owners_%s AFTER %[1]s ON %q REFERENCING %s
			WHEN (current_setting('application_name') LIKE 'kith %%') EXECUTE FUNCTION check_owners($query$%s$query$);`, op.name, table, op.tables, missing)
	}
	return script
}

// changesOnly is the condition that an update has left the row r as it was, except for some columns.
func changesOnly(columns string) string {
	if columns == "" {
		return "false"
	}
	return fmt.Sprintf("to_jsonb(r) - '{%s}'::text[] IN (SELECT to_jsonb(o) - '{%[1]s}'::text[] FROM old_rows o)", strings.ReplaceAll(columns, " ", ","))
}
