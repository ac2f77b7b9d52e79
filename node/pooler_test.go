package node_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestCluster_RunsThroughPgBouncer(t *testing.T) {
	t.Parallel()
	r := &ring{t: t, cfg: nodetest.Config(t), nodes: make([]*node.Node, 3)}
	r.client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	r.cfg.Store.URL = pgtest.Pooled(t, pgtest.Role(t))
	r.cfg.Redis.URL = "redis://" + miniredis.RunT(t).Addr()
	r.cfg.Cluster.Secret, r.cfg.Cluster.Gossip, r.cfg.Cluster.Link = nodetest.Secret+"-cluster", "127.0.0.1:0", "127.0.0.1:0"
	var starting sync.WaitGroup
	for i := range r.nodes {
		t.Cleanup(func() { r.kill(i) })
		starting.Go(func() {
			cfg := r.cfg
			cfg.Node.Name = fmt.Sprintf("n%d", i)
			var err error
			r.nodes[i], err = node.Open(context.Background(), cfg, node.Options{Log: r.log()})
			assert.NoError(t, err)
		})
	}
	starting.Wait()
	require.NotContains(t, r.nodes, (*node.Node)(nil))

	operator := guest{url: r.nodes[2].PublicURL(), token: nodetest.Key, http: r.client}
	alice, bob := r.as("alice", 0), r.as("bob", 1)
	alice.at(t, 0)
	bob.at(t, 100)
	operator.call(t, http.MethodPut, "/v1/users/alice/friends/bob", nil, nil)
	alice.sees(t, map[string]float64{"bob": 100})
	bob.sees(t, map[string]float64{"alice": 100})
	operator.call(t, http.MethodDelete, "/v1/users/bob", nil, nil)
	alice.sees(t, nil)

	findings, _ := node.LookAtPostgres(t.Context(), &r.cfg)
	require.Contains(t, findings[0].What, "through a pooler")
	for _, f := range findings {
		require.NotContains(t, []node.Grade{node.Faulty, node.Fatal}, f.Level, f.What)
	}
}
