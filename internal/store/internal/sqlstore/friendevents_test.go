package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
)

func TestFriendshipEventsAreBounded(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		checkFullQueue(t, db, db.FillQueues)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		address := pgtest.URL(t)
		db, err := postgres.Open(t.Context(), address, postgres.Options{})
		require.NoError(t, err)
		pgtest.CheckOwners(t, address)
		checkFullQueue(t, db, db.FillQueues)
	})
}

func checkFullQueue(t *testing.T, db store.Store, fill func() error) {
	defer func() { require.NoError(t, db.Close()) }()
	ctx := t.Context()
	a, _, err := db.Ensure(ctx, "a", 1)
	require.NoError(t, err)
	b, _, err := db.Ensure(ctx, "b", 1)
	require.NoError(t, err)
	require.NoError(t, db.Subscribe(ctx, []store.Webhook{{Name: "w", Alerts: store.FriendshipEnds}}, 1))
	require.NoError(t, fill())
	var last store.Outcome
	for _, op := range []store.Op{store.Befriend, store.Remove, store.Befriend, store.Remove} {
		last, err = db.Do(ending.Restore(ctx), op, a.ID, b.ID, 1)
		require.NoError(t, err)
	}
	events, _, err := db.Waiting(ctx, 0, 10)
	require.NoError(t, err)
	require.Len(t, events, 1)
	require.Equal(t, last.A.Rev, events[0].N)
}
