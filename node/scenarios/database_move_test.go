package scenarios

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// The steps are those of docs/moving.md, but no sequence is copied.
func TestO4_ChoicesTakeEffectAfterTheDatabaseHasMoved(t *testing.T) {
	t.Parallel()
	servers.Shared(t, servers.PostgresVariable)
	tools, file := pgtest.Tools(t), filepath.Join(t.TempDir(), "kith.dump")
	server, old, err := servers.Postgres(t.Context(), filepath.Join(servers.Dir(t), "postgres"), servers.Options{Logical: true})
	require.NoError(t, err)
	t.Cleanup(server.KillAll)
	tool := func(name string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), filepath.Join(tools, name), args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.TrimSpace(string(out))
	}
	holds := func(address, condition string) {
		eventually(t, func() bool { return tool("psql", "-XAt", "-c", "SELECT "+condition, address) == "t" }, condition)
	}
	copyTo := func(name string, options ...string) string {
		address := strings.Replace(old, "/postgres?", "/"+name+"?", 1)
		pgtest.Exec(t, old, "CREATE DATABASE "+name)
		tool("pg_dump", append(options, "--format=custom", "--file="+file, old)...)
		tool("pg_restore", "--exit-on-error", "--no-owner", "--dbname="+address, file)
		return address
	}

	tw := newTown(t, func(c *config.Config) { c.Store.URL = old })
	tw.befriend("ann", "bob", "cyd", "dan")
	tw.as("ann", 0).at(500)
	tw.close()
	pgtest.Exec(t, old, "DELETE FROM lease")
	restored, replicated := copyTo("restored"), copyTo("replicated", "--schema-only")
	pgtest.Exec(t, old, "CREATE PUBLICATION kith FOR ALL TABLES")
	pgtest.Exec(t, old, "SELECT pg_create_logical_replication_slot('kith', 'pgoutput')") // within one server, a subscription cannot create it
	pgtest.Exec(t, replicated, "CREATE SUBSCRIPTION kith CONNECTION '"+old+"' PUBLICATION kith WITH (create_slot = false)")
	holds(replicated, "bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel")
	pgtest.Exec(t, replicated, "DROP SUBSCRIPTION kith")

	for name, address := range map[string]string{"dump and restore": restored, "logical replication": replicated} {
		t.Run(name, func(t *testing.T) {
			requireChoicesTakeEffect(t, newCluster(t, func(c *config.Config) { c.Store.URL, c.Presence.OfflineGrace = address, time.Second }))
		})
	}
}

// requireChoicesTakeEffect needs four friends. ann has a history, and each node has one of the other three.
func requireChoicesTakeEffect(t *testing.T, tw *town) {
	friends := []string{"bob", "cyd", "dan"}
	var sockets []*rawClient
	for i, name := range friends {
		sockets = append(sockets, tw.as(name, i).connect("phone").at(0))
	}
	seeAnn := func(want bool, who ...int) {
		t.Helper()
		for _, i := range who {
			eventually(t, func() bool { _, sees := tw.as(friends[i], i).near()["ann"]; return sees == want }, "%s sees ann: %v", friends[i], want)
		}
	}
	choose := func(s *rawClient, m msg) {
		eventually(t, func() bool { return s.request(m)["type"] == "ok" }, "%v", m)
	}
	require.Contains(t, tw.as("ann", 0).ok(http.MethodGet, "/v1/history", nil), `"lat"`)
	tw.holder(nodetest.Key, 0).ok(http.MethodDelete, fmt.Sprint("/v1/users/ann/history?from=0&to=", tw.now.now().UnixMilli()), nil)
	for i := range friends {
		require.NotContains(t, tw.as("ann", i).ok(http.MethodGet, "/v1/history", nil), `"lat"`)
	}

	ann := tw.as("ann", 0).connect("phone").at(100)
	seeAnn(true, 0, 1, 2)
	choose(ann, msg{"type": "sos", "on": true})
	for _, s := range sockets {
		s.first("sos")
	}
	choose(ann, msg{"type": "sos", "on": false})
	choose(ann, msg{"type": "share", "mode": "none"})
	seeAnn(false, 0, 1, 2)
	choose(ann, msg{"type": "share", "mode": "exact"})
	ann.at(110)
	seeAnn(true, 0, 1, 2)

	require.Contains(t, tw.as("cyd", 1).ok(http.MethodGet, "/v1/me", nil), `"ann"`)
	choose(ann, msg{"type": "friend", "op": "block", "user": "cyd"})
	seeAnn(false, 1)
	for i := range friends {
		require.NotContains(t, tw.as("cyd", i).ok(http.MethodGet, "/v1/me", nil), `"ann"`)
	}
	tw.as("ann", 1).ok(http.MethodDelete, "/v1/me", nil)
	ann.closed()
	seeAnn(false, 0, 2)
	tw.befriend("eve", "bob")
	require.Greater(t, int(tw.id("eve")), 4, "no id is issued twice") // a repeated call may have used one more
}
