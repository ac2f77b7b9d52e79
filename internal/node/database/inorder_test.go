package database

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// countedReads counts the calls that concern a single user.
type countedReads struct {
	*postgres.DB
	store.Acker
	calls int
}

func (db *countedReads) User(ctx context.Context, user presence.PublicID) (store.User, error) {
	db.calls++
	return db.DB.User(ctx, user)
}

func (db *countedReads) Query(ctx context.Context, q store.HistoryQuery) (store.HistoryPage, error) {
	db.calls++
	return db.DB.Query(ctx, q)
}

func TestInOrderQueriesOnlyTheLongHistories(t *testing.T) {
	ctx := t.Context()
	pg, err := postgres.Open(ctx, pgtest.URL(t), postgres.Options{Timeout: time.Minute})
	require.NoError(t, err)
	defer pg.Close()
	db := &countedReads{DB: pg}
	writer, err := store.NewWriter(db, db, store.DefaultWriterConfig(), nil)
	require.NoError(t, err)
	defer writer.Close(ctx)
	h := &Histories{DB: db, Writer: writer, Log: slog.New(slog.DiscardHandler), Now: time.Now}

	// One history is too long to be read ahead, and one is only longer than a page.
	const limit = 10
	lengths := []int{1, 0, 2, 6000, 0, 0, 1, limit + 1, limit, 3, 0, 1}
	var users []presence.PublicID
	for i, length := range lengths {
		u, _, err := pg.Ensure(ctx, presence.PublicID(fmt.Sprint("user", i)), 1)
		require.NoError(t, err)
		batch := &model.Batch{User: u.ID, Device: "phone"}
		for k := range length {
			batch.Fixes = append(batch.Fixes, model.Fix{Seq: uint64(k), TS: presence.Millis(1000*i + k + 1)})
		}
		require.NoError(t, pg.Append(ctx, []*model.Batch{batch}))
		users = append(users, u.Public)
	}

	reader, calls := h.InOrder(ctx, append(users, "erased")), 0
	for _, user := range users {
		q := ports.HistoryQuery{Limit: limit}
		want, wantNext, err := h.History(ctx, user, q)
		require.NoError(t, err)
		db.calls = 0
		rows, next, err := reader.History(ctx, user, q)
		require.NoError(t, err)
		require.Equal(t, want, rows, user)
		require.Equal(t, wantNext, next, user)
		calls += db.calls
	}
	require.Equal(t, 2, calls)
	_, _, err = reader.History(ctx, "erased", ports.HistoryQuery{Limit: limit})
	require.ErrorIs(t, err, ports.ErrNotFound)
}
