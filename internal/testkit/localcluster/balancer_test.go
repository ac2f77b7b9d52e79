package localcluster

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// withEachBalancer runs a test for both supplied files, in parallel.
func withEachBalancer(t *testing.T, test func(t *testing.T, opt Options)) {
	t.Parallel()
	for _, name := range []string{"nginx", "haproxy"} {
		t.Run(name, func(t *testing.T) {
			servers.Need(t, name)
			t.Parallel()
			test(t, Options{HAProxy: name == "haproxy"})
		})
	}
}

// behind runs a balancer with a handler for each node.
func behind(t *testing.T, opt Options, nodes ...http.HandlerFunc) *Cluster {
	c := &Cluster{Dir: t.TempDir(), opt: opt}
	for _, handler := range nodes {
		node := httptest.NewServer(handler)
		t.Cleanup(node.Close)
		c.Nodes = append(c.Nodes, &Node{Public: node.Listener.Addr().String()})
	}
	require.NoError(t, c.startBalancer(t.Context()))
	t.Cleanup(c.balancer.Stop)
	return c
}

// awaitChecks waits until HAProxy has taken a node out. nginx checks with each request.
func (c *Cluster) awaitChecks(t *testing.T, nodes ...string) {
	t.Helper()
	for _, node := range nodes {
		eventually(t, patience, func() error {
			if c.opt.HAProxy && !strings.Contains(c.balancer.String(), "Server calls/"+node+" is DOWN") {
				return fmt.Errorf("HAProxy still uses %s", node)
			}
			return nil
		})
	}
}

// sweepPath is the path, unknown to Kith, with which nginx looks for frozen nodes.
const sweepPath = "/v1/.sweep"

// echo returns the body of a call, and counts it.
func echo(calls *atomic.Int32) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == sweepPath {
			http.NotFound(w, r)
			return
		}
		if strings.HasPrefix(r.URL.Path, "/v1/") || strings.HasPrefix(r.URL.Path, "/in/") {
			calls.Add(1)
		}
		_, _ = io.Copy(w, r.Body)
	}
}

// httpCalls are the methods of the calls other than the socket's, by path.
var httpCalls = map[string]string{"/v1/me": "PUT", "/v1/me/devices": "POST", "/in/key": "POST"}

// callAll is callEach for the HTTP calls and the socket.
func callAll(t *testing.T, c *Cluster) int32 {
	all := maps.Clone(httpCalls)
	all["/v1/ws"] = "GET"
	return callEach(t, c, all)
}

// callEach makes calls of each kind concurrently, and returns their number. Each must succeed
// in less time than the balancer waits for the response to a call.
func callEach(t *testing.T, c *Cluster, methods map[string]string) (n int32) {
	client := http.Client{Timeout: 25 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	var calls sync.WaitGroup
	defer calls.Wait()
	for range 10 {
		for path, method := range methods {
			req, err := http.NewRequest(method, c.URL+path, strings.NewReader("body"))
			require.NoError(t, err)
			n++
			calls.Go(func() {
				if resp, err := client.Do(req); assert.NoError(t, err) {
					defer resp.Body.Close()
					body, _ := io.ReadAll(resp.Body)
					assert.Equal(t, "200 OK body", resp.Status+" "+string(body), path)
				}
			})
		}
	}
	return n
}

func TestBalancerAvoidsAFrozenNode(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		// Equally loaded nodes take turns, so the frozen node's place decides whether a check or a socket meets it first.
		for place := range 3 {
			var served atomic.Int32
			var frozen atomic.Bool
			nodes := []http.HandlerFunc{echo(&served), echo(&served), echo(&served)}
			nodes[place] = func(http.ResponseWriter, *http.Request) {
				if frozen.Load() {
					<-t.Context().Done()
				}
			}
			c := behind(t, opt, nodes...)
			frozen.Store(true)
			for range 3 {
				upgrade, cancel := context.WithTimeout(t.Context(), 25*time.Second)
				err := call(upgrade, http.MethodGet, c.URL+"/v1/ws", "", nil, nil)
				cancel()
				require.NoError(t, err)
				require.EqualValues(t, 1, served.Swap(0))
			}
			c.awaitChecks(t, fmt.Sprint("n", place+1))
			require.Equal(t, callAll(t, c), served.Load())
		}
	})
}

func TestBalancerTakesAnSOSPastANodeThatHasJustFrozen(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		var served atomic.Int32
		var frozen atomic.Bool
		c := behind(t, opt, echo(&served), echo(&served), func(http.ResponseWriter, *http.Request) {
			if frozen.Load() {
				<-t.Context().Done()
			}
		})
		frozen.Store(true)
		began := time.Now()
		routes := map[string]string{"/v1/me/sos": "POST", "/v1/me/choices": "POST", "/in/key": "POST", "/in/key?alarm=sos": "GET"}
		require.Equal(t, callEach(t, c, routes), served.Load())
		require.Less(t, time.Since(began), 2*sosTimeout)
	})
}

// sosTimeout is the longest that a balancer waits for a node before it takes an SOS to another.
const sosTimeout = 4 * time.Second

func TestBalancerWaitsForALongBacklog(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		var served atomic.Int32
		c := behind(t, opt, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				served.Add(1)
				n, _ := io.Copy(io.Discard, r.Body)
				<-time.After(sosTimeout + time.Second)
				fmt.Fprint(w, n)
			}
		})
		var calls sync.WaitGroup
		for _, size := range []int{10_000, 1_000_000} {
			backlog := strings.Repeat("x", size)
			chunked := io.MultiReader(strings.NewReader(backlog))
			for _, body := range []io.Reader{strings.NewReader(backlog), chunked} {
				calls.Go(func() {
					resp, err := http.Post(c.URL+"/in/key", "application/json", body)
					if assert.NoError(t, err) {
						defer resp.Body.Close()
						received, _ := io.ReadAll(resp.Body)
						assert.Equal(t, fmt.Sprint(size), string(received))
					}
				})
			}
		}
		calls.Wait()
		require.EqualValues(t, 4, served.Load())
	})
}

func TestBalancerAvoidsAnUnreadyNode(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		var served atomic.Int32
		c := behind(t, opt, echo(&served), echo(&served), func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
		})
		c.awaitChecks(t, "n3")
		require.Equal(t, callAll(t, c), served.Load())
	})
}

func TestBalancerServesWhileNoNodeIsReady(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		var served atomic.Int32
		c := behind(t, opt, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/readyz" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			echo(&served)(w, r)
		})
		c.awaitChecks(t, "n1", "n2", "n3")
		require.Equal(t, callAll(t, c), served.Load())
	})
}

func TestBalancerNeverRepeatsAPost(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		var posts atomic.Int32
		c := behind(t, opt, func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				posts.Add(1)
				panic(http.ErrAbortHandler)
			}
		})
		for i := range int32(5) { // the last ones find every node marked as failed
			// HAProxy closes a connection that the client has used before.
			require.Regexp(t, "502|EOF", call(t.Context(), http.MethodPost, c.URL+"/v1/me/devices", "", nil, nil))
			require.Equal(t, i+1, posts.Load())
		}
	})
}

func TestBalancerLogsNoKey(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		c := behind(t, opt, func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("crash") {
				panic(http.ErrAbortHandler)
			}
		})
		require.Equal(t, 502, servers.Status(t.Context(), c.URL+"/v1/me?crash"))
		for path, want := range map[string]int{"/in/kd_SECRET": 200, "/in/kd_SECRET?crash": 502, "//in/kd_SECRET?crash": 502} {
			require.Equal(t, want, servers.Status(t.Context(), c.URL+path), path)
		}
		var logs strings.Builder
		dir := os.DirFS(c.Dir)
		files, err := fs.Glob(dir, "*/*log")
		require.NoError(t, err)
		for _, file := range files {
			text, err := fs.ReadFile(dir, file)
			require.NoError(t, err)
			logs.Write(text)
		}
		require.NotEmpty(t, files)
		require.Equal(t, !opt.HAProxy, strings.Contains(logs.String(), "/v1/me?crash"), "nginx still logs other errors")
		require.NotContains(t, logs.String(), "SECRET")
	})
}

// A node that is full, paused or above a rate limit stays ready, and refuses the upgrade.
func TestBalancerAvoidsAReadyNodeThatRefusesSockets(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, opt Options) {
		for _, status := range []int{http.StatusServiceUnavailable, http.StatusForbidden} {
			var served atomic.Int32
			c := behind(t, opt, echo(&served), echo(&served), func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/v1/ws" {
					w.WriteHeader(status)
				}
			})
			require.Equal(t, callEach(t, c, map[string]string{"/v1/ws": "GET"}), served.Load(), status)
		}
	})
}
