package nodetest

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Crowd is clients that send fixes until they are told to stop.
type Crowd struct {
	Clients []*kith.Client
	Hang    context.CancelFunc
}

// NewCrowd connects n clients, user0 and so on, to a node with this configuration.
// Each sends 200 fixes, one every so often. They hang up at the end of the test.
func NewCrowd(t *testing.T, cfg *config.Config, n int, every time.Duration) *Crowd {
	auth, err := edge.NewAuth(edge.AuthConfig{HS256Secret: Secret})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	c := &Crowd{Hang: cancel}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	t.Cleanup(cancel)
	for i := range n {
		user := fmt.Sprintf("user%d", i)
		p := kith.New(kith.Options{
			URL: "ws://" + cfg.Node.Listen + "/v1/ws",
			Token: func(context.Context) (string, error) {
				return auth.Issue(presence.PublicID(user), time.Hour, time.Now())
			}, PerS: 1000,
		})
		c.Clients = append(c.Clients, p)
		running.Go(func() { _ = p.Run(ctx) })
		running.Go(func() {
			tick := time.NewTicker(every)
			defer tick.Stop()
			for k := 0; k < 200; k++ {
				_, _ = p.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
				select {
				case <-tick.C:
				case <-ctx.Done():
					return
				}
			}
		})
	}
	return c
}

// Acked is how many fixes were acknowledged in all.
func (c *Crowd) Acked() (all uint64) {
	for _, p := range c.Clients {
		all += p.Stats().Acked
	}
	return all
}

// History counts the rows of each user in the store, and fails on doubles.
func History(t *testing.T, cfg *config.Config, user presence.PublicID) int {
	t.Helper()
	db, err := sqlite.Open(context.Background(), filepath.Join(cfg.Node.Data, "kith.db"), sqlite.Options{})
	require.NoError(t, err)
	defer db.Close()
	u, err := db.User(context.Background(), user)
	require.NoError(t, err)
	page, err := db.Query(context.Background(), store.HistoryQuery{User: u.ID, Limit: 10_000})
	require.NoError(t, err)
	seen := map[uint64]bool{}
	for _, row := range page.Rows {
		require.False(t, seen[row.Fix.Seq], "%s has fix %d twice", user, row.Fix.Seq)
		seen[row.Fix.Seq] = true
	}
	return len(page.Rows)
}
