package sqlite

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

func TestStatementCache(t *testing.T) {
	const query = "SELECT value FROM json_each(?)"
	db := openNew(t, Options{Readers: 1})
	require.NoError(t, backend{db}.Snapshot(t.Context(), func(ctx context.Context, tx sqlstore.Tx) error {
		var got []int
		var outer, inner int
		require.Error(t, tx.QueryRowContext(ctx, query, "not JSON").Scan(&inner))
		require.NoError(t, sqlstore.ScanAll(ctx, tx, func(rows *sql.Rows) error {
			require.NoError(t, rows.Scan(&outer))
			require.NoError(t, tx.QueryRowContext(ctx, query, "[8,9]").Scan(&inner))
			got = append(got, outer, inner)
			return nil
		}, query, "[1,2]"))
		require.Equal(t, []int{1, 8, 2, 8}, got, "a query runs after an error, and inside itself")

		for i := range maxCachedStatements + 2 {
			require.NoError(t, tx.QueryRowContext(ctx, fmt.Sprint("SELECT ", i)).Scan(&inner))
			require.Equal(t, i, inner)
		}
		return tx.(*sql.Conn).Raw(func(c any) error {
			require.Len(t, c.(*cachingConn).stmts, maxCachedStatements)
			return nil
		})
	}))
}
