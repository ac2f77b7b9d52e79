package pgtest

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

func TestURL_GivesEachTestItsOwnMigratedStore(t *testing.T) {
	t.Parallel()
	ids := map[string]bool{}
	for range 2 {
		address := URL(t)
		Exec(t, address, `INSERT INTO "user" (public, created) VALUES ('ann', 1)`)
		conn, err := pgx.Connect(t.Context(), address)
		require.NoError(t, err)
		defer func() { _ = conn.Close(t.Context()) }()
		var id string
		var users int
		var hasHistory bool
		require.NoError(t, conn.QueryRow(t.Context(), `SELECT store::text, (SELECT count(*) FROM "user"),
			tables IS NOT NULL OR to_regclass('history_state') IS NOT NULL FROM store_history`).Scan(&id, &users, &hasHistory))
		require.Equal(t, 1, users)
		require.False(t, hasHistory)
		ids[id] = true
	}
	require.Len(t, ids, 2)
}
