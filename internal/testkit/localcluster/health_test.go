//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/work/task"
)

// statusSays waits until the first line of kith status at the first node matches a pattern.
func (c *Cluster) statusSays(t *testing.T, within time.Duration, pattern string) {
	t.Helper()
	var out []byte
	var exit error
	took := eventually(t, within, func() error {
		out, exit = c.Command("status", "--strict", "--admin", "http://"+c.Nodes[0].Admin).CombinedOutput()
		if !regexp.MustCompile("^" + pattern).Match(out) {
			return fmt.Errorf("kith status says: %s", out)
		}
		return nil
	})
	assert.Equal(t, strings.HasPrefix(pattern, "Healthy"), exit == nil, "the exit status: %v", exit)
	assert.NotRegexp(t, `standoff|spare|rejoin|reaping`, string(out))
	t.Logf("RESULT after %v: %s", took, strings.Split(string(out), "\n")[0])
}

// openOperatorPage opens the page of a node in Chromium. The result waits until its first line matches a pattern.
func openOperatorPage(t *testing.T, n *Node) (says func(within time.Duration, pattern string)) {
	browser, stop := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(servers.Find("chromium")), chromedp.WSURLReadTimeout(patience),
		chromedp.NoSandbox, chromedp.DisableGPU, chromedp.Flag("no-proxy-server", true))...)
	t.Cleanup(stop)
	tab, closeTab := chromedp.NewContext(browser)
	t.Cleanup(closeTab)
	const header = `document.querySelector("header").innerText + "\n"`
	// Chromium aborts its requests when another test adds a network interface.
	eventually(t, patience, func() error {
		if err := chromedp.Do(tab, chromedp.Navigate("http://"+n.Admin)); err != nil {
			return err
		}
		_, err := chromedp.Run(tab, chromedp.Evaluate[bool](`import(document.querySelector("script[type=module]").src).then(() => true)`, chromedp.EvalAwaitPromise))
		return err
	})
	return func(within time.Duration, pattern string) {
		t.Helper()
		took := eventually(t, within, func() error {
			text, err := chromedp.Run(tab, chromedp.Evaluate[string](header))
			if err == nil && !regexp.MustCompile("^"+pattern).MatchString(text) {
				return fmt.Errorf("the page says: %s", text)
			}
			return err
		})
		t.Logf("RESULT the page follows after %v", took)
	}
}

func TestFault_Health(t *testing.T) {
	t.Parallel()
	const healthy = `Healthy: 3 nodes; PostgreSQL and Redis are up\.\n`
	c := start(t, namespaces(t, 3))
	c.statusSays(t, time.Second, healthy)
	pageSays := openOperatorPage(t, c.Nodes[0])
	names := func(pattern string, heal func()) {
		t.Helper()
		deadline := time.Now().Add(20 * time.Second)
		c.statusSays(t, time.Until(deadline), pattern)
		pageSays(time.Until(deadline), pattern)
		heal()
		c.statusSays(t, patience, healthy)
		pageSays(patience, healthy)
	}
	var err error

	c.Redis.Kill()
	names("Degraded: every node reports that Redis is unreachable", func() {
		c.Redis, err = c.Redis.Restart(t.Context())
		require.NoError(t, err)
	})
	c.Postgres.Signal(syscall.SIGQUIT)
	c.Postgres.Wait()
	names("Down: every node reports that PostgreSQL is unreachable", func() {
		c.Postgres, err = c.Postgres.Restart(t.Context())
		require.NoError(t, err)
	})
	n2, n3 := c.Nodes[1], c.Nodes[2]
	n3.Kill()
	names("Degraded: node n3 has died", func() { require.NoError(t, n3.Start(t.Context())) })
	names("Degraded: node n1 has no working link to node n2", cutLinks(t, n2, "drop"))
	names("Degraded: node n[23] has no working link to node n[23]", drop(t, n2, "ip %saddr "+n3.IP, inbound, outbound))

	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", n2.PID()))
	require.NoError(t, err)
	limit := func(files int) { run(t, "prlimit", fmt.Sprint("--pid=", n2.PID()), fmt.Sprintf("--nofile=%d:", files)) }
	limit(len(open) + 3)
	names("Degraded: node n2 uses over 80 % of its limit on open files", func() { limit(1024) })

	var watchers []func(context.Context)
	for _, n := range c.Nodes {
		watchers = append(watchers, task.Every(20*time.Millisecond, func(ctx context.Context) {
			var h struct{ State, Summary string }
			_ = call(ctx, http.MethodGet, "http://"+n.Admin+"/v1/health", "", nil, &h) // it may not be running
			assert.NotEqual(t, "down", h.State, "%s during a rolling restart: %s", n.Name, h.Summary)
		}))
	}
	defer task.Start(t.Context(), watchers...)()
	for _, n := range c.Nodes {
		restart(t, n)
		c.statusSays(t, 20*time.Second, healthy)
	}
	stopNode(t, n3)
	c.statusSays(t, 20*time.Second, "Healthy: 2 nodes")
}
