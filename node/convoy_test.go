package node

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// convoyNode is a process of examples/convoy.
type convoyNode struct {
	*servers.Process
	public, admin string
}

func startConvoy(t *testing.T, program, name string, env ...string) *convoyNode {
	dir, public, admin := t.TempDir(), nodetest.FreePort(t), nodetest.FreePort(t)
	cmd := exec.Command(program)
	cmd.Env = append([]string{
		"KITH_NODE_NAME=" + name, "KITH_NODE_DATA=" + dir, "KITH_NODE_LISTEN=" + public, "KITH_NODE_ADMIN=" + admin,
		"KITH_CLUSTER_GOSSIP=127.0.0.1:0", "KITH_CLUSTER_LINK=127.0.0.1:0", "KITH_CLUSTER_SECRET=" + nodetest.Secret,
		"KITH_AUTH_HS256_SECRET=" + nodetest.Secret, "KITH_AUTH_AUTO_CREATE=true",
	}, env...)
	p, err := servers.Launch(cmd, dir)
	require.NoError(t, err)
	n := &convoyNode{Process: p, public: "http://" + public, admin: "http://" + admin}
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Logf("%s:\n%s", name, n)
		}
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.Contains(c, string(adminPage(c, t.Context(), n.public+"/readyz")), `"ready":true`)
	}, patience, poll)
	return n
}

func TestConvoyExample_RecoversFromACrashAndAKill(t *testing.T) {
	t.Parallel()
	env := []string{
		"KITH_REDIS_URL=" + servers.Shared(t, servers.RedisVariable), "KITH_REDIS_STAGE=convoy-" + strings.ToLower(rand.Text()[:12]),
		"KITH_STORE_URL=" + nodetest.Postgres(t),
	}
	source, err := os.ReadFile("../examples/convoy/main.go")
	require.NoError(t, err)
	require.Less(t, strings.Count(string(source), "\n"), 100)
	program := filepath.Join(t.TempDir(), "convoy")
	out, err := exec.CommandContext(t.Context(), "go", "-C", "../examples/convoy", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	a, b := startConvoy(t, program, "a", env...), startConvoy(t, program, "b", env...)
	auth, err := edge.NewAuth(edge.AuthConfig{HS256Secret: nodetest.Secret})
	require.NoError(t, err)

	// Delivery is at most once, and a user's home may be the dead node, so fixes are repeated
	// until they have an effect.
	seq := 0
	fix := func(via *convoyNode, user presence.PublicID, lat float64) {
		seq++
		token, _ := auth.Issue(user, time.Hour, time.Now())
		body := fmt.Sprintf(`{"fixes":[{"seq":%d,"lat":%g,"lng":9.5}]}`, seq, lat)
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, via.public+"/v1/fixes", strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer "+token)
		req.Header.Set("Content-Type", "application/json")
		req.Close = true
		if resp, err := http.DefaultClient.Do(req); err == nil {
			_ = resp.Body.Close()
		}
	}
	logs := func() string { return a.String() + b.String() }
	const report, pace = `msg="fell behind" user=red.bob`, 250 * time.Millisecond
	// Bob stays behind, so only an actor with fresh state reports him again.
	driveUntil := func(front, back *convoyNode, done func() bool) {
		t.Helper()
		require.Eventually(t, func() bool {
			fix(front, "red", 47.1)
			fix(front, "red.ann", 47.101)
			fix(back, "red.bob", 47.0)
			return done()
		}, patience, pace)
	}
	driveUntil(a, b, func() bool { return strings.Contains(logs(), report) })

	// The supervisor restarts the actor without a message.
	before := strings.Count(logs(), report)
	require.Eventually(t, func() bool {
		fix(a, "red.crash", 47.1)
		return strings.Contains(logs(), "msg=panic during=step actor=convoy:")
	}, patience, time.Second)
	var running map[string]int
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		metrics := string(adminPage(c, t.Context(), a.admin+"/metrics")) + string(adminPage(c, t.Context(), b.admin+"/metrics"))
		require.Regexp(c, `kith_actor_restarts_total\{kind="convoy"\} [1-9]`, metrics)
		running = actorsByNode(c, string(adminPage(c, t.Context(), a.admin+"/v1/cluster")), "convoy")
		require.Len(c, running, 1)
	}, patience, pace)
	driveUntil(a, b, func() bool { return strings.Count(logs(), report) > before })

	victim, survivor := a, b
	if running["b"] == 1 {
		victim, survivor = b, a
	}
	before = strings.Count(survivor.String(), report)
	victim.Kill()
	driveUntil(survivor, survivor, func() bool { return strings.Count(survivor.String(), report) > before })
	require.NotContains(t, logs(), "user=red.ann")
}

func adminPage(t require.TestingT, ctx context.Context, url string) []byte {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	require.NoError(t, err)
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return body
}
