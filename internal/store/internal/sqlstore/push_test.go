package sqlstore_test

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/store/storetest"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

// The contract runs here, since only this package's tests can call enqueuePush.

func TestPush_SQLite(t *testing.T) {
	storetest.RunPush(t, func(t *testing.T) storetest.PushDatabase {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		return db
	})
}

func TestPush_PostgreSQL(t *testing.T) {
	storetest.RunPush(t, func(t *testing.T) storetest.PushDatabase {
		address := pgtest.URL(t)
		db, err := postgres.Open(t.Context(), address, postgres.Options{})
		require.NoError(t, err)
		pgtest.CheckOwners(t, address)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		return db
	})
}

func TestPush_SendersDoNotWaitForAnAlert(t *testing.T) {
	ctx, address, by := t.Context(), pgtest.URL(t), store.PushSender{Sender: 1}
	db, err := postgres.Open(ctx, address, postgres.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	pgtest.CheckOwners(t, address)
	ann, _, err := db.Ensure(ctx, "ann", 1)
	require.NoError(t, err)
	for _, id := range []string{"a", "b"} {
		require.NoError(t, db.AddPushSubscription(ctx, store.PushSubscription{ID: id, User: ann.ID}, 1))
	}
	require.NoError(t, db.QueuePushTest(ctx, ann.ID, 1))
	claim := func(now presence.Millis) map[string]store.PushOutcome {
		claimed, err := db.ClaimPush(ctx, store.PushClaim{PushSender: by, Now: now, Until: now + 1, Limit: 9, PerService: 9})
		require.NoError(t, err)
		outcomes := map[string]store.PushOutcome{}
		for _, m := range claimed {
			outcomes[m.To.ID] = store.PushOutcome{Message: m.ID}
		}
		return outcomes
	}
	outcomes := claim(1)
	require.Len(t, outcomes, 2)

	// The alert holds the accounts lock, and has added to a queue whose last message is being sent.
	direct, err := sql.Open("pgx", address)
	require.NoError(t, err)
	defer direct.Close()
	alert, err := direct.BeginTx(ctx, nil)
	require.NoError(t, err)
	defer func() { _ = alert.Rollback() }()
	_, err = alert.ExecContext(ctx, `SELECT pg_advisory_xact_lock(current_schema()::regnamespace::oid::int, 4);
		INSERT INTO push_message (subscription, about, body, at) SELECT 'a', id, '{}', 2 FROM "user"`)
	require.NoError(t, err)
	deferred, err := db.FinishPush(ctx, by, outcomes)
	require.NoError(t, err)
	require.Equal(t, []string{"a"}, deferred)
	require.NoError(t, db.ExtendPush(ctx, by, deferred, 9))
	require.Empty(t, claim(9))

	require.NoError(t, alert.Commit())
	deferred, err = db.FinishPush(ctx, by, outcomes)
	require.NoError(t, err)
	require.Empty(t, deferred)
	next := claim(1)
	require.Len(t, next, 1)
	require.Greater(t, next["a"].Message, outcomes["a"].Message)
}
