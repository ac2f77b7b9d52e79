package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

type notifyingStore interface {
	store.Store
	store.Alerts
	store.PushTests
	store.Subscriptions
	FillQueues() error
}

func TestNotificationQueues(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		checkNotificationQueues(t, db)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		address := pgtest.URL(t)
		db, err := postgres.Open(t.Context(), address, postgres.Options{})
		require.NoError(t, err)
		pgtest.CheckOwners(t, address)
		checkNotificationQueues(t, db)
	})
}

func checkNotificationQueues(t *testing.T, db notifyingStore) {
	defer func() { require.NoError(t, db.Close()) }()
	ctx := t.Context()
	var users []presence.UserID
	for _, name := range []presence.PublicID{"sender", "erased", "blocked"} {
		u, _, err := db.Ensure(ctx, name, 1)
		require.NoError(t, err)
		users = append(users, u.ID)
	}
	sender, erased, blocked := users[0], users[1], users[2]
	for _, friend := range users[1:] {
		_, err := db.Do(ctx, store.Befriend, sender, friend, 1)
		require.NoError(t, err)
	}
	listed := []store.Webhook{{Name: "w", Alerts: store.NotificationEvents}}
	require.NoError(t, db.Subscribe(ctx, listed, 1))
	waiting := func(want int) []store.Event {
		t.Helper()
		events, all, err := db.Waiting(ctx, 0, 10)
		require.NoError(t, err)
		require.Equal(t, want, all)
		return events
	}

	for i := range store.MaxPushQueue + 5 {
		require.NoError(t, db.QueuePushTest(ctx, sender, presence.Millis(1+i)))
	}
	require.NoError(t, db.Settle(ctx, 0, waiting(store.MaxPushQueue), nil))
	require.EqualValues(t, 7, waiting(store.MaxPushQueue - 1)[0].Notification.Alert.TS, "the oldest behind the first were dropped")

	for _, on := range []bool{true, false} {
		_, err := db.SetSOS(ctx, &model.Observation{User: sender, On: on}, store.AlertRules{Now: 1000})
		require.NoError(t, err)
	}
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{{Name: "w", Near: true}}, 1))
	require.Empty(t, waiting(0), "a node that does not list notifications, as one of 0.5, reads none")
	require.NoError(t, db.RenewWebhooks(ctx, listed, 1))

	_, err := db.Do(ctx, store.Block, sender, blocked, 2)
	require.NoError(t, err)
	_, err = db.Erase(ctx, erased)
	require.NoError(t, err)
	first := waiting(store.MaxPushQueue + 1)[0]
	require.Equal(t, []any{presence.PublicID("blocked"), true}, []any{first.User, first.Notification.Withheld}, "an SOS comes first")
	_, err = db.Erase(ctx, sender)
	require.NoError(t, err)
	waiting(0)

	require.NoError(t, db.FillQueues())
	for i := range 3 {
		require.NoError(t, db.QueuePushTest(ctx, blocked, presence.Millis(1+i)))
	}
	for _, want := range []presence.Millis{1, 3} {
		events, _, err := db.Waiting(ctx, 0, 10)
		require.NoError(t, err)
		require.Equal(t, want, events[0].Of.At)
		require.NoError(t, db.Settle(ctx, 0, events, nil))
	}
}
