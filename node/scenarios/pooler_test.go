package scenarios

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestCluster_RunsThroughPgBouncer(t *testing.T) {
	t.Parallel()
	address := pgtest.Pooled(t, pgtest.Role(t))
	r := planTown(t, 3, nil).configure(func(c *config.Config) { c.Store.URL = address })
	var starting sync.WaitGroup
	for i := range r.slots { // at the same time, on an empty database
		starting.Go(func() {
			cfg := r.cfg
			cfg.Node.Name = fmt.Sprint("n", i)
			n, err := r.openNode(context.Background(), cfg, r.opt)
			assert.NoError(t, err)
			r.swap(i, n)
		})
	}
	starting.Wait()
	require.Len(t, r.nodes(), 3)

	operator := r.holder(nodetest.Key, 2)
	alice, bob := r.as("alice", 0), r.as("bob", 1)
	alice.at(0)
	bob.at(100)
	operator.ok(http.MethodPut, "/v1/users/alice/friends/bob", nil)
	alice.sees(map[string]float64{"bob": 100})
	bob.sees(map[string]float64{"alice": 100})
	operator.ok(http.MethodDelete, "/v1/users/bob", nil)
	alice.sees(nil)

	findings, _ := doctor.LookAtPostgres(t.Context(), &r.cfg)
	require.Contains(t, findings[0].What, "through a pooler")
	for _, f := range findings {
		require.NotContains(t, []doctor.Grade{doctor.Faulty, doctor.Fatal}, f.Level, f.What)
	}
}
