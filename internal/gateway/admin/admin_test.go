package admin

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

// fakeCluster is a cluster that says what it is given and notes drains.
type fakeCluster struct {
	mu     sync.Mutex
	info   ports.ClusterInfo
	err    error
	drains []bool
}

func (c *fakeCluster) Cluster(context.Context) (ports.ClusterInfo, error) { return c.info, c.err }

func (c *fakeCluster) Drain(force bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drains = append(c.drains, force)
}

func adminBench(cfg AdminConfig) (*fakeCluster, http.Handler) {
	cluster, reg := &fakeCluster{}, edgetest.NewRegistry()
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_test_total"})
	reg.MustRegister(c)
	c.Inc()
	return cluster, NewAdminHandler(cfg, cluster, reg, edgetest.Discard(), reg)
}

func TestAdminShowsTheCluster(t *testing.T) {
	cluster, h := adminBench(AdminConfig{})
	require.JSONEq(t, `{"members":[],"instances":[],"lease":null,"reaper":null,"rooms":0,"links":[]}`, edgetest.Ask(h, "GET", "/v1/cluster").Body.String())
	n1, n2 := model.Instance{Name: "n1", Epoch: 17}, model.Instance{Name: "n2", Epoch: 3}
	cluster.info = ports.ClusterInfo{
		Members: []ports.Member{{Instance: n1, Address: "10.0.0.1:8080", State: "live", Self: true, Users: 12, Rooms: 4, Cells: 9, Links: 1}},
		Instances: []ports.InstanceInfo{{
			Instance: n2, State: "reaping", Beat: 1_800_000_000_000,
			Redis: "stale", Gossip: "dead", Verdict: "reap", For: 1500 * time.Millisecond,
		}},
		Lease:  &ports.LeaseInfo{Holder: n1, Until: 1_800_000_090_000, Term: 5},
		Reaper: &ports.ReaperInfo{Phase: "serving", Leading: true, Closed: []string{"brake"}, Purging: n2, LastGood: 7},
		Rooms:  4,
		Links:  []ports.LinkInfo{{Peer: n2, Up: true, InFlight: 2}},
	}
	w := edgetest.Ask(h, "GET", "/v1/cluster")
	require.Equal(t, "application/json", w.Header().Get("Content-Type"))
	require.JSONEq(t, `{
		"members":[{"node":"n1","instance":"n1#17","address":"10.0.0.1:8080","state":"live","self":true,"users":12,"rooms":4,"cells":9,"links":1,"cpu":null,"memory":null,"files":null}],
		"instances":[{"node":"n2","instance":"n2#3","state":"reaping","beat":1800000000000,
			"redis":"stale","gossip":"dead","verdict":"reap","for_ms":1500}],
		"lease":{"holder":"n1#17","until":1800000090000,"term":5},
		"reaper":{"phase":"serving","leading":true,"full_view":false,"closed":["brake"],"purging":"n2#3","last_good":7},"rooms":4,
		"links":[{"peer":"n2#3","up":true,"in_flight":2}]}`, w.Body.String())
	cluster.err = ports.ErrUnavailable
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/v1/cluster"), 503, "unavailable")
}

func TestAdminDrain(t *testing.T) {
	cluster, h := adminBench(AdminConfig{})
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/v1/drain"), 405, "not_found")
	w := edgetest.Ask(h, "POST", "/v1/drain")
	require.Equal(t, http.StatusAccepted, w.Code)
	require.JSONEq(t, `{"state":"draining"}`, w.Body.String())
	require.True(t, w.Flushed, "the answer is out before the process may end")
	w = edgetest.Ask(h, "POST", "/v1/drain")
	require.Equal(t, http.StatusAccepted, w.Code)
	require.JSONEq(t, `{"state":"stopping"}`, w.Body.String())
	require.Equal(t, []bool{false, true}, cluster.drains)
}

func TestHT7_AdminKeepsOtherSitesOut(t *testing.T) {
	cluster, h := adminBench(AdminConfig{})
	for _, host := range []string{"evil.example.org", "evil.example.org:9090", "10.0.0.1:9090", "127.0.0.1.evil.example", "localhost.evil.example", "", "0.0.0.0", "admin.example.org"} {
		require.Equal(t, 200, edgetest.Ask(h, "GET", "/metrics", "Host", host).Code, "O2: a Prometheus in another container")
		for _, path := range []string{"/", "/v1/cluster", "/debug/pprof/"} {
			edgetest.Problem(t, edgetest.Ask(h, "GET", path, "Host", host), http.StatusForbidden, "forbidden")
		}
		edgetest.Problem(t, edgetest.Ask(h, "POST", "/v1/drain", "Host", host), http.StatusForbidden, "forbidden")
	}
	for _, headers := range [][]string{
		{"Origin", "https://evil.example.org"},
		{"Origin", "null"},
		{"Origin", "http://127.0.0.1:8080"},
		{"Sec-Fetch-Site", "cross-site"},
		{"Sec-Fetch-Site", "same-site"},
		{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate"},
	} {
		edgetest.Problem(t, edgetest.Ask(h, "POST", "/v1/drain", headers...), http.StatusForbidden, "forbidden")
	}
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/debug/pprof/profile", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors"), http.StatusForbidden, "forbidden")
	require.Empty(t, cluster.drains)

	require.Equal(t, 200, edgetest.Ask(h, "GET", "/v1/cluster", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate").Code, "a link that somebody follows")
	for _, host := range []string{"localhost", "LOCALHOST:9090", "127.0.0.1:9090", "127.0.0.9", "[::1]:9090", "[::1]"} {
		require.Equal(t, 200, edgetest.Ask(h, "GET", "/v1/cluster", "Host", host).Code, host)
	}
	require.Equal(t, 202, edgetest.Ask(h, "POST", "/v1/drain", "Origin", "http://127.0.0.1:9090", "Sec-Fetch-Site", "same-origin").Code)

	_, h = adminBench(AdminConfig{Hosts: []string{"admin.example.org"}})
	require.Equal(t, 200, edgetest.Ask(h, "GET", "/v1/cluster", "Host", "Admin.example.org:9090").Code)
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/v1/cluster", "Host", "evil.example.org"), http.StatusForbidden, "forbidden")
	_, h = adminBench(AdminConfig{Hosts: []string{"*"}})
	require.Equal(t, 200, edgetest.Ask(h, "GET", "/v1/cluster", "Host", "any.example.org").Code)
}

func TestAdminMetricsAndProfiles(t *testing.T) {
	_, h := adminBench(AdminConfig{})
	w := edgetest.Ask(h, "GET", "/metrics")
	require.Equal(t, 200, w.Code)
	require.Contains(t, w.Body.String(), "kith_test_total 1")
	require.Contains(t, edgetest.Ask(h, "GET", "/metrics").Body.String(), `kith_http_requests_total{port="admin",route="GET /metrics",status="200"} 1`)
	require.Contains(t, edgetest.Ask(h, "GET", "/debug/pprof/").Body.String(), "heap")
	require.Equal(t, 200, edgetest.Ask(h, "GET", "/debug/pprof/goroutine?debug=1").Code)
	require.Equal(t, 404, edgetest.Ask(h, "GET", "/debug/pprof/cmdline").Code, "the command line may hold secrets")
	for _, path := range []string{"/nope", "/healthz", "/v1/nearby", "/index.html"} {
		edgetest.Problem(t, edgetest.Ask(h, "GET", path), 404, "not_found")
	}
}

func TestBothPortsShareARegistry(t *testing.T) {
	reg := edgetest.NewRegistry()
	edge.NewHTTPMetrics(reg, "public", func() float64 { return 0 })
	require.NotPanics(t, func() { NewAdminHandler(AdminConfig{}, &fakeCluster{}, reg, edgetest.Discard(), reg) })
}

func TestAdminPage(t *testing.T) {
	_, h := adminBench(AdminConfig{Page: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "operator's page "+r.URL.Path)
	})})
	for _, path := range []string{"/", "/operator/app.js"} {
		require.Equal(t, "operator's page "+path, edgetest.Ask(h, "GET", path).Body.String())
	}
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/v1/nope"), 404, "not_found")
	edgetest.Problem(t, edgetest.Ask(h, "GET", "/", "Host", "evil.example.org"), http.StatusForbidden, "forbidden")
	_, h = adminBench(AdminConfig{})
	for _, path := range []string{"/", "/v1/stats", "/v1/users/alice/trace"} {
		edgetest.Problem(t, edgetest.Ask(h, "GET", path), 404, "not_found")
	}
}

func TestAdminLogsDrains(t *testing.T) {
	var log bytes.Buffer
	h := NewAdminHandler(AdminConfig{}, &fakeCluster{}, edgetest.NewRegistry(), slog.New(slog.NewTextHandler(&log, nil)), edgetest.NewRegistry())
	edgetest.Ask(h, "POST", "/v1/drain")
	require.Contains(t, log.String(), "drain requested")
}
