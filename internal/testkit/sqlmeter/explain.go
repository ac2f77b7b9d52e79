package sqlmeter

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
)

// Explain returns the steps of a statement's plan, including those of the triggers and foreign keys that
// it can fire. All parameters are NULL.
func Explain(t testing.TB, conn *sql.Conn, statement string) (steps []string) {
	t.Helper()
	require.NoError(t, conn.Raw(func(c any) error {
		tls := libc.NewTLS()
		defer tls.Close()
		args := libc.NewVaList(int32(1), uintptr(0))
		defer libc.Xfree(tls, args)
		require.Zero(t, lib.Xsqlite3_db_config(tls, handleOf(c), lib.SQLITE_DBCONFIG_TRIGGER_EQP, args))
		return nil
	}))
	const skippedParameters = 16 // a statement may have ?3 without ?2
	rows, err := conn.QueryContext(t.Context(), "EXPLAIN QUERY PLAN "+statement, make([]any, strings.Count(statement, "?")+skippedParameters)...)
	require.NoError(t, err, statement)
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		var step string
		require.NoError(t, rows.Scan(new(int), new(int), new(int), &step))
		steps = append(steps, step)
	}
	require.NoError(t, rows.Err(), statement)
	return steps
}
