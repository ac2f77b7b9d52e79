package scenarios

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

// blackHole is an address that takes connections, and never answers.
func blackHole(t *testing.T) string {
	return listenTo(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
}

// slowly is an address that leads to another, and lets each answer wait.
func slowly(t *testing.T, to string, wait time.Duration) string {
	return listenTo(t, func(c net.Conn) {
		far, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer far.Close()
		go func() {
			defer far.Close()
			_, _ = io.Copy(far, c)
		}()
		part := make([]byte, 64<<10)
		for {
			n, err := far.Read(part)
			if err != nil {
				return
			}
			if !task.Pause(t.Context(), wait) {
				return
			}
			if _, err := c.Write(part[:n]); err != nil {
				return
			}
		}
	})
}

// listenTo serves each connection by f, until the test ends.
func listenTo(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	over := make(chan struct{})
	open := make(chan net.Conn)
	go func() {
		defer close(over)
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				f(c)
				_ = c.Close()
			}()
			select {
			case open <- c:
			case <-t.Context().Done():
				_ = c.Close()
			}
		}
	}()
	go func() {
		var all []net.Conn
		for {
			select {
			case c := <-open:
				all = append(all, c)
			case <-t.Context().Done(): // just before cleanup
				for _, c := range all {
					_ = c.Close()
				}
				return
			}
		}
	}()
	t.Cleanup(func() {
		_ = ln.Close()
		<-over
	})
	return ln.Addr().String()
}

// opensWithin is how long a node may take to start, whatever its servers do, and
// however many they are: to look at them, to connect to the caches, and to register,
// twice over. One after the other, 24 that do not answer take 48 s and more.
const opensWithin = 2 * (liveness.StartLooks + 2*time.Second + liveness.RegisterWithin + time.Second)

// A node starts in time although its Redis servers are silent or slow.
func TestSoakOnly_Node_OpensWithSilentOrSlowServers(t *testing.T) {
	t.Parallel()
	const number = 12 // shards, each with a standby
	type servers = func(t *testing.T, n int) []string
	good := func(t *testing.T) string { return miniredis.RunT(t).Addr() }
	holes := func(t *testing.T, n int) (all []string) {
		for range n {
			all = append(all, blackHole(t))
		}
		return all
	}
	slow := func(wait time.Duration) servers {
		return func(t *testing.T, n int) (all []string) {
			for range n {
				all = append(all, slowly(t, good(t), wait))
			}
			return all
		}
	}
	cases := map[string]struct {
		redis  func(t *testing.T) string
		caches servers
		silent bool // all of the caches are
		away   bool // redis.url is
	}{
		"holes":                 {good, holes, true, false},
		"slow for a start":      {good, slow(700 * time.Millisecond), true, false},
		"slow":                  {good, slow(20 * time.Millisecond), false, false},
		"holes beside a hole":   {blackHole, holes, true, true},
		"holes beside slow one": {func(t *testing.T) string { return slow(time.Second)(t, 1)[0] }, holes, true, true},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := nodetest.Config(t)
			cfg.Redis.URL = "redis://" + tc.redis(t)
			addresses := tc.caches(t, 2*number)
			for i := range number {
				cfg.Redis.CacheURLs = append(cfg.Redis.CacheURLs, fmt.Sprintf("redis://%s|redis://%s", addresses[2*i], addresses[2*i+1]))
			}
			log := &nodetest.Buffer{}
			late, began := nodetest.Lateness(t), time.Now()
			n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewJSONHandler(log, nil))})
			took := time.Since(began) - late()
			require.NoError(t, err)
			t.Logf("open after %v", took.Round(time.Millisecond))
			require.Less(t, took, opensWithin)
			resp, err := http.Get(n.PublicURL() + "/healthz")
			require.NoError(t, err)
			_ = resp.Body.Close()
			require.Equal(t, http.StatusOK, resp.StatusCode)
			for i := range number {
				for _, which := range []string{"", ", standby"} {
					said := fmt.Sprintf("redis.cache_urls, entry %d%s: %s", i+1, which, doctor.SilentRedis)
					if tc.silent || late() < liveness.StartLooks/6 { // else slow servers may be silent
						require.Equal(t, tc.silent, strings.Contains(log.String(), said), said)
					}
				}
			}
			if tc.away || late() < liveness.StartLooks/6 {
				require.Equal(t, tc.away, strings.Contains(log.String(), "redis.url: "+doctor.SilentRedis))
			}
			require.NoError(t, n.Close(t.Context()))
		})
	}
}

// TestNode_StartsBesideBlackHoles waits for /healthz of a node none of whose servers
// answers, by every kind of URL.
func TestNode_StartsBesideBlackHoles(t *testing.T) {
	t.Parallel()
	hole := func() string { return blackHole(t) }
	cfg, log := nodetest.Config(t), &nodetest.Buffer{}
	cfg.Redis.URL = fmt.Sprintf("sentinel://%s/main?sentinel=%s", hole(), hole())
	cfg.Redis.CacheURLs = []string{"redis://" + hole() + "|redis://" + hole(), "rediss://" + hole(), "redis://:p@" + hole() + "/3#x"}
	late, began := nodetest.Lateness(t), time.Now()
	n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewJSONHandler(log, nil))})
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close(t.Context())) }()
	resp, err := http.Get(n.PublicURL() + "/healthz")
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusOK, resp.StatusCode)
	took := time.Since(began) - late()
	t.Logf("/healthz after %v", took.Round(time.Millisecond))
	require.Less(t, took, opensWithin)
	for _, who := range []string{"redis.url", "redis.cache_urls, entry 1", "redis.cache_urls, entry 1, standby", "redis.cache_urls, entry 2", "redis.cache_urls, entry 3"} {
		require.Contains(t, log.String(), who+": "+doctor.SilentRedis)
	}
}

// TestNode_StartsWithWhatMayMend opens nodes on servers that are at fault as servers
// are in mid-failover, and none on what would lose what it holds, or lets nobody in.
func TestNode_StartsWithWhatMayMend(t *testing.T) {
	t.Parallel()
	replica := func(t *testing.T) string {
		r := startRedis(t)
		primary := startRedis(t)
		host, port, _ := net.SplitHostPort(primary.Addr)
		r.do("REPLICAOF", host, port)
		return r.Addr
	}
	evicts := func(t *testing.T) string {
		r := startRedis(t)
		r.do("CONFIG", "SET", "maxmemory", "64mb")
		r.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
		return r.Addr
	}
	locked := func(t *testing.T) string {
		m := miniredis.RunT(t)
		m.RequireAuth("another")
		return ":geheim@" + m.Addr()
	}
	loading := func(t *testing.T) string {
		m := miniredis.RunT(t)
		m.SetError("LOADING Redis is loading the dataset in memory")
		return m.Addr()
	}
	good := func(t *testing.T) string { return miniredis.RunT(t).Addr() }
	cases := map[string]struct {
		redis, cache, standby func(*testing.T) string
		warns, refuses        string
	}{
		"replica":            {redis: replica, cache: good, standby: good, warns: "redis.url: it is a read-only replica"},
		"cache is a replica": {redis: good, cache: replica, standby: good, warns: "redis.cache_urls, entry 1: it is a read-only replica"},
		"standby is one":     {redis: good, cache: good, standby: replica, warns: "redis.cache_urls, entry 1, standby: it is a read-only replica (slave), so it cannot take over"},
		"loads":              {redis: loading, cache: loading, standby: loading, warns: "redis.url: " + doctor.SilentRedis},
		"evicts":             {redis: evicts, cache: good, standby: good, refuses: "redis.url: with policy allkeys-lru"},
		"cache evicts":       {redis: good, cache: evicts, standby: evicts},
		"locked":             {redis: locked, cache: good, standby: good, refuses: "redis.url: redis rejected the user name or password"},
		"cache is locked":    {redis: good, cache: locked, standby: good, refuses: "redis.cache_urls, entry 1: redis rejected the user name or password"},
		"standby is locked":  {redis: good, cache: good, standby: locked, refuses: "redis.cache_urls, entry 1, standby: redis rejected the user name or password"},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			cfg := nodetest.Config(t)
			cfg.Redis.URL = "redis://" + tc.redis(t)
			cfg.Redis.CacheURLs = []string{"redis://" + tc.cache(t) + "|redis://" + tc.standby(t)}
			var log *nodetest.Buffer
			var n *Node
			var err error
			for range 10 { // on a busy machine any server may be silent
				log = &nodetest.Buffer{}
				n, err = openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewJSONHandler(log, nil))})
				if err != nil || strings.Contains(tc.warns, doctor.SilentRedis) || !strings.Contains(log.String(), doctor.SilentRedis) {
					break
				}
				require.NoError(t, n.Close(t.Context()))
			}
			if tc.refuses != "" {
				require.ErrorContains(t, err, tc.refuses)
				require.NotContains(t, err.Error(), "geheim")
				return
			}
			require.NoError(t, err)
			require.Contains(t, log.String(), tc.warns)
			require.NoError(t, n.Close(t.Context()))
		})
	}
}
