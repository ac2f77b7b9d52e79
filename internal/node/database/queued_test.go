package database

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// oneUser counts the fixes of user 1.
type oneUser struct {
	DB
	store.Acker
	fixes atomic.Int32
	down  atomic.Bool
}

func (*oneUser) Durable(*model.Batch) {}

func (*oneUser) User(context.Context, presence.PublicID) (store.User, error) {
	return store.User{ID: 1}, nil
}

func (db *oneUser) Append(_ context.Context, batches []*model.Batch) error {
	if db.down.Load() {
		return store.ErrUnavailable
	}
	db.fixes.Add(int32(len(batches)))
	return nil
}

func (db *oneUser) Query(context.Context, store.HistoryQuery) (store.HistoryPage, error) {
	return store.HistoryPage{Rows: make([]store.HistoryRow, db.fixes.Load())}, nil
}

func (db *oneUser) DeleteHistory(context.Context, presence.UserID, presence.Millis, presence.Millis) error {
	db.fixes.Store(0)
	return nil
}

// silentHome is another node, which never answers.
type silentHome struct{ ports.Peer }

func (silentHome) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestADeletionSucceedsOnlyIfNoFixFollowsIt(t *testing.T) {
	for name, c := range map[string]struct {
		cluster, stall bool
		want           error
	}{
		"a single node":          {},
		"commits fail":           {stall: true, want: ports.ErrFixesQueued},
		"the home has no answer": {cluster: true, want: ports.ErrFixesQueued},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, db := t.Context(), new(oneUser)
				newWriter := func() *store.Writer {
					w, err := store.NewWriter(db, db, store.DefaultWriterConfig(), nil)
					require.NoError(t, err)
					t.Cleanup(func() { require.NoError(t, w.Close(context.Background())) })
					return w
				}
				h := &Histories{DB: db, Writer: newWriter(), Log: slog.New(slog.DiscardHandler), Now: time.Now}
				queue, fix := h.Writer, &model.Batch{User: 1, Fixes: make([]model.Fix, 1)}
				if other := (silentHome{}); c.cluster {
					queue, fix.CommitDelay = newWriter(), 900
					h.cluster = &Cluster{
						View: func() *cluster.View {
							return &cluster.View{Others: []cluster.Member{{Node: 1, State: registry.Alive}}}
						},
						Route: func(context.Context, ports.RouteQuery) (ports.Peer, error) { return other, nil },
						to:    func(mesh.Node) http.RoundTripper { return other },
					}
				}
				db.fixes.Store(1)
				db.down.Store(c.stall)
				defer db.down.Store(false)
				queue.Record(fix)
				require.ErrorIs(t, h.DeleteHistory(ctx, "ann", 0, 1), c.want)
				time.Sleep(time.Minute)
				require.Zero(t, db.fixes.Load(), "stored fixes are deleted even if the call fails")

				queue.Record(fix)
				began := time.Now()
				_, _, err := h.History(ctx, "ann", ports.HistoryQuery{})
				require.NoError(t, err)
				require.LessOrEqual(t, time.Since(began), queryWait)
			})
		})
	}
}
