package e2e

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// zoneNode is a process of testdata/zones, or of kith itself.
type zoneNode struct {
	servers.Kith
	process *servers.Process
	zones   string // HOST:PORT of the program's own endpoint
}

func startZoneNode(t *testing.T, program string, env []string) *zoneNode {
	n := &zoneNode{Kith: servers.Kith{Binary: program, Dir: t.TempDir(), Public: spare(t)}, zones: spare(t)}
	n.Env = append(slices.Clone(env), "ZONES_LISTEN="+n.zones, "KITH_NODE_LISTEN="+n.Public,
		"KITH_NODE_ADMIN="+spare(t), "KITH_CLUSTER_GOSSIP="+spare(t), "KITH_CLUSTER_LINK="+spare(t))
	var err error
	n.process, err = n.Serve(t.Context())
	require.NoError(t, err)
	endWithTest(t, n.process)
	return n
}

func (n *zoneNode) run(t require.TestingT, args ...string) string {
	out, err := n.Command(context.Background(), args...).CombinedOutput()
	require.NoError(t, err, "%v: %s", args, out)
	return string(out)
}

// visit repeats a request until it is answered. Only a request that adds nothing is safe to repeat.
func (n *zoneNode) visit(t *testing.T, path string) (count string) {
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		a, err := tryRequest(http.MethodPost, "http://"+n.zones+"/"+path, nil, "")
		require.NoError(c, err)
		require.Equal(c, http.StatusOK, a.status, "%s", a.body)
		count = string(a.body)
	}, patience, look)
	return count
}

func TestE8_DurableActorsAreOperated(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	_, err := os.Stat("testdata/zones/main.go") // makes the test cache depend on the file
	require.NoError(t, err)
	program := filepath.Join(t.TempDir(), "zones")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./testdata/zones").CombinedOutput()
	require.NoError(t, err, "%s", out)
	database := pgtest.URL(t)
	env := []string{
		longPause, "KITH_STORE_URL=" + database, "KITH_AUTH_HS256_SECRET=" + secret, "KITH_AUTH_API_KEYS=" + nodetest.Key, "KITH_CLUSTER_SECRET=" + secret,
		"KITH_REDIS_URL=" + servers.Shared(t, servers.RedisVariable), "KITH_REDIS_STAGE=zones-" + strings.ToLower(rand.Text()[:12]),
	}
	first, second, plain := startZoneNode(t, program, env), startZoneNode(t, program, env), startZoneNode(t, kith, env)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		for _, n := range []*zoneNode{first, second, plain} {
			require.Len(c, regexp.MustCompile(`(?m)^n-\S+ +live `).FindAllString(n.run(c, "status"), -1), 3)
		}
	}, patience, look)
	plain.run(t, "invite", "ann")
	plain.run(t, "invite", "ben")

	// A node without the kind removes running actors, whichever node has them.
	for i := range 4 {
		key := fmt.Sprint("secret-", i)
		count := first.visit(t, key+"?add=5&user=ben")
		require.Equal(t, count, plain.run(t, "actor", "show", "zone", key, "--state"))
		require.Contains(t, plain.run(t, "actor", "remove", "zone", key, "--yes"), "Removed 1 actor")
		require.EventuallyWithT(t, func(c *assert.CollectT) { require.Equal(c, "0", second.visit(t, key)) }, patience, look)
	}
	require.Contains(t, second.run(t, "actor", "list"), "zones: there are no stored actors")

	// The log of a crash has a number, which leads to the key.
	first.visit(t, "secret-crash?add=1&user=ben")
	var logged []string
	require.Eventually(t, func() bool {
		_, _ = tryRequest(http.MethodPost, "http://"+first.zones+"/secret-crash?add=-1", nil, "")
		logged = regexp.MustCompile(`"actor":"zone:(\d+)","type"`).FindStringSubmatch(first.process.String() + second.process.String())
		return logged != nil
	}, patience, look)
	require.Regexp(t, `\nkey +secret-crash\n`, second.run(t, "actor", "show", "zone", logged[1]))

	// The actor ignores an erasure. The test ages it, instead of waiting for five minutes.
	first.visit(t, "secret-erasure?add=1&user=ann")
	plain.run(t, "user", "remove", "ann", "--yes")
	require.Regexp(t, `^KIND.*\nzone +secret-erasure +\d+ +- +1\n$`, first.run(t, "actor", "list", "--overdue"))
	pgtest.Exec(t, database, "UPDATE durable_user SET noticed = extract(epoch FROM now()) * 1000 - 300000 WHERE public = 'ann'")
	const warning = "has waited over five minutes for actors of kind zone"
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.Contains(c, first.run(c, "status"), warning) }, 2*patience, 5*look)

	// The warning outlasts the kind, and a restart, and ends with the removal of the kind's rows.
	for _, n := range []*zoneNode{first, second, plain} {
		n.process.Stop()
		require.NotContains(t, n.process.String(), "secret-")
	}
	plain = startZoneNode(t, kith, env)
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.Contains(c, plain.run(c, "status"), warning) }, 2*patience, 5*look)
	require.Contains(t, plain.run(t, "actor", "remove", "zone", "--all", "--yes"), "Removed 2 actors")
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.NotContains(c, plain.run(c, "status"), warning) }, 2*patience, 5*look)
}
