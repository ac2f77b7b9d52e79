package scenarios

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
)

// faultyStore is one node's route to the database of a cluster in virtual time.
type faultyStore struct {
	database.DB
	noPings, noSOS atomic.Bool
}

func (s *faultyStore) Ping(ctx context.Context) error {
	if s.noPings.Load() {
		return store.ErrUnavailable
	}
	return s.DB.Ping(ctx)
}

func (s *faultyStore) SetSOS(ctx context.Context, o *model.Observation, rules store.AlertRules) (int, error) {
	if s.noSOS.Load() {
		return 0, store.ErrUnavailable
	}
	return s.DB.SetSOS(ctx, o, rules)
}

// startWithFaultyStore starts a cluster, and returns the route of its last node.
func (tw *town) startWithFaultyStore() *faultyStore {
	last := len(tw.slots) - 1
	tw.start().drain(last)
	route := &faultyStore{DB: tw.node.Store}
	tw.settings.WrapStore = func(database.DB) database.DB { return route }
	tw.open(last)
	return route
}

// probes returns each node's reason at a path, or "" for status 200.
func (tw *town) probes(path string) (reasons []string) {
	for slot := range tw.slots {
		resp, body := tw.holder("", slot).do(http.MethodGet, path, nil)
		answer := decodeAs[httpapi.ReadyBody](tw.t, body)
		require.Equal(tw.t, resp.StatusCode == http.StatusOK, answer.Ready)
		reasons = append(reasons, answer.Reason)
	}
	return reasons
}

func TestReadiness_DuringAnOutage(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		const probe = "/readyz?outage=ok"
		stays := func(want ...string) {
			t.Helper()
			for range 30 {
				require.Equal(t, want, tw.probes(probe))
				time.Sleep(time.Second / 2)
			}
		}
		route := tw.startWithFaultyStore()

		t.Log("all nodes lose the database")
		tw.cluster.StopDatabase()
		stays("", "", "")
		require.Equal(t, []string{"store_down", "store_down", "store_down"}, tw.probes("/readyz"))
		tw.cluster.Heal()
		stays("", "", "")

		t.Log("one node loses it")
		route.noPings.Store(true)
		time.Sleep(3 * time.Second)
		stays("", "", "store_down")

		t.Log("the others lose it too, after that node has stepped down")
		tw.cluster.StopDatabase()
		time.Sleep(3 * time.Second)
		stays("", "", "")
		tw.cluster.Heal()
		time.Sleep(3 * time.Second)
		require.Equal(t, []string{"", "", "store_down"}, tw.probes(probe))
		route.noPings.Store(false)
		require.Equal(t, []string{"", "", ""}, tw.probes(probe))

		require.Contains(t, tw.holder("", 0).expect(400, "GET /readyz?outage=yes", nil), "outage")
	})
}
