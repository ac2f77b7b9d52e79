package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
)

func TestErasuresOutlastARestoreOfTheStoreAlone(t *testing.T) {
	t.Parallel()
	ctx, address, restored, history := t.Context(), pgtest.Database(t, "template0"), pgtest.Database(t, "template0"), pgtest.Empty(t)
	sh := archiveShell(t, address, s3test.New(t), "KITH_HISTORY_URL="+history, "RESTORED="+restored)
	sh(0, `echo ann,bob | kith import friends -; echo cyd,bob | kith import friends -; pg_dump "$KITH_STORE_URL" | psql -q "$RESTORED"`)
	db, err := postgres.Open(ctx, address, postgres.Options{History: postgres.HistoryOptions{URL: history}})
	require.NoError(t, err)
	defer db.Close()
	ann, err := db.User(ctx, "ann")
	require.NoError(t, err)
	_, err = db.Erase(ctx, ann.ID)
	require.NoError(t, err)
	require.NoError(t, db.EraseHistory(ctx, ann.ID))
	require.NoError(t, db.Close())

	const (
		onCopy = `export KITH_STORE_URL="$RESTORED" KITH_HISTORY_ARCHIVE_URL=; `
		users  = `; psql -At "$RESTORED" -c "SELECT 'users: ' || string_agg(public, ' ' ORDER BY public) FROM \"user\""`
	)
	pgtest.Exec(t, history, `UPDATE history_displaced SET device = jsonb_set(device::jsonb, '{renewed}', '1')::text WHERE "user" = 0`)
	sh(0, onCopy+"kith history adopt"+users, "users: bob cyd\n", "erased 1 user again")

	// A recovery that loses less than a minute needs no adoption.
	pgtest.Exec(t, history, "INSERT INTO history_erased VALUES (3)")
	sh(1, onCopy+"kith doctor", "FAULT.*erased users that a restore has brought back: 1.*kith history adopt")
	sh(0, onCopy+"kith restore --in-place"+users, "users: bob\n", "erased 1 user again")
}
