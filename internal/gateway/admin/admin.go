package admin

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// adminSlots bounds what the admin port serves at once.
const adminSlots = 64

// AdminConfig says how the admin port behaves.
type AdminConfig struct {
	// Hosts are the names under which the port may be called besides those of
	// the machine itself; "*" = any. A page that has its own name point to this
	// machine is thereby kept out.
	Hosts []string
	Page  http.Handler    // the operator's page; nil = nothing
	Stats *Stats          // nil = no GET /v1/stats
	Users ports.Explainer // with Hub: who can be traced and explained; nil = nobody
	Hub   *socket.Hub

	OpenReports func(context.Context) (int, error) // nil = health does not count them
}

// admin is the API of the admin port.
type admin struct {
	cluster ports.Cluster
	log     *slog.Logger
	drains  atomic.Int32 // how often the drain was asked for
}

// NewAdminHandler returns the handler of the admin port, which knows no tokens:
// who reaches it may use it, so it listens on loopback unless told otherwise.
// It shows what gatherer has, and registers its own metrics with reg.
func NewAdminHandler(cfg AdminConfig, cluster ports.Cluster, gatherer prometheus.Gatherer, log *slog.Logger, reg prometheus.Registerer) http.Handler {
	a := &admin{cluster: cluster, log: log}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{
		ErrorLog:            slog.NewLogLogger(log.Handler(), slog.LevelWarn),
		ErrorHandling:       promhttp.ContinueOnError, // some figures are better than none
		MaxRequestsInFlight: 4,
		Timeout:             10 * time.Second,
	}))
	// pprof's cmdline is left out: the command line may hold secrets.
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	mux.HandleFunc("GET /v1/cluster", a.show(clusterBody))
	mux.HandleFunc("GET /v1/health", func(w http.ResponseWriter, r *http.Request) {
		a.show(func(info *ports.ClusterInfo) any { return withReports(r.Context(), info.Health, cfg.OpenReports) })(w, r)
	})
	mux.HandleFunc("POST /v1/drain", a.drain)
	if cfg.Stats != nil {
		mux.HandleFunc("GET /v1/stats", cfg.Stats.show)
	}
	if cfg.Users != nil {
		mux.HandleFunc(socket.TraceRoute, socket.TraceHandler(cfg.Users, cfg.Hub))
		mux.HandleFunc("GET /v1/users/{viewer}/sees/{user}", whyHandler(cfg.Users))
	}
	slots := make(chan struct{}, adminSlots)
	e := &edge.Port{
		Mux:   mux,
		Pages: cfg.Page,
		Hint:  "/",
		Slots: func(*http.Request) chan struct{} { return slots },
		Now:   time.Now,
		Log:   log,
		Seen:  edge.NewHTTPMetrics(reg, "admin", func() float64 { return float64(len(slots)) }),
	}
	return e.Handler(func(next http.Handler) http.Handler { return guardAdmin(cfg.Hosts, next) })
}

// guardAdmin keeps out pages of other sites, which can make the operator's
// browser call this port though they cannot reach it themselves.
func guardAdmin(hosts []string, next http.Handler) http.Handler {
	cross := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := edge.HostName(r.Host)
		named := slices.ContainsFunc(hosts, func(h string) bool { return h == "*" || strings.EqualFold(h, name) })
		switch {
		case !named && !edge.LoopbackHost(r.Host) && r.URL.Path != "/metrics": // which names nobody
			edge.NewProblem(http.StatusForbidden, wire.Forbidden, "the admin port does not accept this host name; use localhost, or add the name to node.admin_hosts").Write(w)
		case cross.Check(r) != nil || embedded(r):
			edge.NewProblem(http.StatusForbidden, wire.Forbidden, "cross-site requests to the admin port are not allowed").Write(w)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// embedded reports whether a page of another site loads this as a part of
// itself; a link that somebody follows is a navigation.
func embedded(r *http.Request) bool {
	return r.Header.Get("Sec-Fetch-Site") == "cross-site" && r.Header.Get("Sec-Fetch-Mode") != "navigate"
}

// drain begins to drain; asked again, it ends the process at once.
func (a *admin) drain(w http.ResponseWriter, _ *http.Request) {
	force := a.drains.Add(1) > 1
	a.log.Info("drain requested on the admin port", "force", force)
	state := "draining"
	if force {
		state = "stopping"
	}
	edge.WriteBody(w, http.StatusAccepted, map[string]string{"state": state})
	_ = http.NewResponseController(w).Flush() // the process may end before this returns
	a.cluster.Drain(force)
}

type memberBody struct {
	Node     string `json:"node"`
	Instance string `json:"instance"`
	Address  string `json:"address"`
	State    string `json:"state"`
	Self     bool   `json:"self"`
	Users    int    `json:"users"`
	Rooms    int    `json:"rooms"`
	Cells    int    `json:"cells"`
	Links    int    `json:"links"`
	Link     string `json:"link,omitempty"`
	Version  string `json:"version,omitempty"`

	Actors map[string]int `json:"actors,omitempty"`
	ports.Usage
}

type instanceBody struct {
	Node     string          `json:"node"`
	Instance string          `json:"instance"`
	State    string          `json:"state"`
	Beat     presence.Millis `json:"beat"`
	Redis    string          `json:"redis,omitempty"`
	Gossip   string          `json:"gossip,omitempty"`
	Verdict  string          `json:"verdict,omitempty"`
	ForMS    int64           `json:"for_ms"`
}

type leaseBody struct {
	Holder string          `json:"holder"`
	Until  presence.Millis `json:"until"`
	Term   uint64          `json:"term"`
}

type reaperBody struct {
	Phase    string          `json:"phase"`
	Leading  bool            `json:"leading"`
	FullView bool            `json:"full_view"`
	Closed   []string        `json:"closed"`
	Purging  string          `json:"purging,omitempty"`
	LastGood presence.Millis `json:"last_good"`
}

type linkBody struct {
	Peer     string `json:"peer"`
	Up       bool   `json:"up"`
	InFlight int    `json:"in_flight"`
}

// ClusterBody is the response of GET /v1/cluster.
type ClusterBody struct {
	Members   []memberBody   `json:"members"`
	Instances []instanceBody `json:"instances"`
	Lease     *leaseBody     `json:"lease"`
	Reaper    *reaperBody    `json:"reaper"`
	Rooms     int            `json:"rooms"`
	Links     []linkBody     `json:"links"`
	LastReap  *reapBody      `json:"last_reap,omitempty"`
	Partial   []string       `json:"partial,omitempty"`
}

type reapBody struct {
	Instance string `json:"instance"`
	By       string `json:"by"`
	At       int64  `json:"at"` // Unix milliseconds
	Reason   string `json:"reason"`
	Detail   string `json:"detail"`
	Rooms    int    `json:"rooms"`
	Peers    int    `json:"peers"`
}

var reapReasons = map[string]string{
	"stale":      "its heartbeat stopped and gossip declared it dead",
	"left":       "it shut down without removing its entries",
	"unknown":    "its heartbeat stopped and no node had seen it in gossip",
	"superseded": "a node of the same name registered later",
	"absent":     "it owned entries but was not registered",
	"resumed":    "an earlier lease holder had begun to reap it",
}

// show responds with a part of the cluster's state.
func (a *admin) show(body func(*ports.ClusterInfo) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		info, err := a.cluster.Cluster(r.Context())
		if err != nil {
			a.log.Warn("cannot read the cluster's state", "err", err)
			edge.PortProblem(err).Write(w)
			return
		}
		edge.WriteBody(w, http.StatusOK, body(&info))
	}
}

func clusterBody(info *ports.ClusterInfo) any {
	body := ClusterBody{Members: []memberBody{}, Instances: []instanceBody{}, Rooms: info.Rooms, Links: []linkBody{}}
	for _, m := range info.Members {
		body.Members = append(body.Members, memberBody{m.Instance.Name, m.Instance.String(), m.Address, m.State, m.Self, m.Users, m.Rooms, m.Cells, m.Links, m.Link, m.Version, info.Actors[m.Instance], m.Usage})
	}
	body.Partial = info.Partial
	if p := info.LastReap; p != nil {
		body.LastReap = &reapBody{p.Instance.String(), p.By.String(), int64(p.At), p.Reason, reapReasons[p.Reason], p.Rooms, p.Peers}
	}
	for _, i := range info.Instances {
		body.Instances = append(body.Instances, instanceBody{
			i.Instance.Name, i.Instance.String(), i.State, i.Beat, i.Redis, i.Gossip, i.Verdict, i.For.Milliseconds(),
		})
	}
	if l := info.Lease; l != nil {
		body.Lease = &leaseBody{l.Holder.String(), l.Until, l.Term}
	}
	if r := info.Reaper; r != nil {
		body.Reaper = &reaperBody{r.Phase, r.Leading, r.FullView, append([]string{}, r.Closed...), "", r.LastGood}
		if r.Purging != (model.Instance{}) {
			body.Reaper.Purging = r.Purging.String()
		}
	}
	for _, l := range info.Links {
		body.Links = append(body.Links, linkBody{l.Peer.String(), l.Up, l.InFlight})
	}
	return body
}
