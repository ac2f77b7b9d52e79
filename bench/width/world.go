package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	secret = "secret-of-the-width-benchmark-0123456789"
	apiKey = "key-of-the-width-benchmark"
)

// settings turn on the optional features. They also lift the limits that a row would reach because
// it repeats within a second what users do within minutes, and keep an idle node idle.
// Without a grace period, friends learn of a hide at once.
const settings = `
node: {listen: %q, admin: %q, data: %q, drain_within: 3s, max_pause: 1m}
store: {url: %q}
auth: {hs256_secret: %q, api_keys: [%q], member_invites: true}
push: {private: true, ntfy_server: %q}
gateway: {fixes_per_s: 100, max_ping: 5m}
presence: {far: true, last_known: 168h, keep_arrivals: 168h, dwell: 0s, stale_after: 1h, offline_grace: 0s, max_speed_mps: 0}
strangers: {tick: 1h}
log: {level: warn}
`

// world is a database of one size, its node, and the node's clients.
type world struct {
	options
	life     context.Context
	database database
	size     size
	dir      string
	storeURL string
	shared   map[string]string // the variables that outlast a call

	kith       servers.Kith
	admin      string           // HOST:PORT
	node       *servers.Process // nil = stopped
	integrated bool             // see group
	postgres   *servers.Process
	services   []*servers.Process // all but the node
	sink       *httptest.Server   // receives webhooks and notifications
	delivered  atomic.Int64       // requests to sink

	auth     *edge.Auth
	client   *http.Client
	limiters map[string]*rate.Limiter
	received atomic.Int64 // bytes, by all clients but the bystanders
	crowd    []*socket
	watch    *bystanders
	overhead overhead

	serials, extrasUsed int
	appSecond           int64

	mu      sync.Mutex // guards the maps below while clients work in parallel
	sockets map[string]*socket
	seqs    map[string]int
}

func newWorld(ctx context.Context, o options, db database, n size) *world {
	w := &world{
		options: o, life: ctx, database: db, size: n, dir: must(os.MkdirTemp("", "kith-width-")),
		auth: must(edge.NewAuth(edge.AuthConfig{HS256Secret: secret})), client: &http.Client{Transport: &http.Transport{}},
		limiters: map[string]*rate.Limiter{}, sockets: map[string]*socket{}, seqs: map[string]int{},
	}
	w.sink = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		w.received.Add(n)
		w.delivered.Add(1)
	}))
	w.shared = map[string]string{"dir": w.dir, "sink": w.sink.URL}
	return w
}

// build creates and fills the database, and writes the configuration.
func (w *world) build(rows []row) {
	w.storeURL = "sqlite:kith.db"
	if w.database == onPostgres {
		w.postgres, w.storeURL = w.startPostgres()
	}
	w.fill(rows)
	w.admin = must(port.Spare())
	w.kith = servers.Kith{Binary: w.options.kith, Dir: w.dir, Public: must(port.Spare())}
	w.shared["url"] = "http://" + w.kith.Public
	config := fmt.Sprintf(settings, w.kith.Public, w.admin, w.dir, w.storeURL, secret, apiKey, w.sink.URL)
	check(os.WriteFile(filepath.Join(w.dir, "kith.yaml"), []byte(config), 0o600))
}

func (w *world) startPostgres() (*servers.Process, string) {
	check(servers.Require(w.life, w.progress, map[string]string{"postgres": "postgresql"}))
	return w.startService(servers.Postgres)
}

// startService starts a server that lasts as long as the world, and returns its URL.
func (w *world) startService(start func(context.Context, string, servers.Options) (*servers.Process, string, error)) (*servers.Process, string) {
	p, url, err := start(w.life, filepath.Join(w.dir, fmt.Sprint("service", len(w.services))), servers.Options{Durable: true})
	check(err)
	w.services = append(w.services, p)
	return p, url
}

// integrations returns the settings of a webhook and a feed.
func (w *world) integrations() []string {
	if w.shared["redis"] == "" {
		check(servers.Require(w.life, w.progress, map[string]string{"redis-server": "redis-server"}))
		_, w.shared["redis"] = w.startService(servers.Redis)
	}
	const webhooks = `KITH_WEBHOOKS=[{"url":%q,"private":true,"secret":"whsec_c2VjcmV0LW9mLXRoZS13aWR0aC1iZW5jaG1hcmstMDE="}]`
	return []string{"KITH_FEED_RING=" + w.shared["redis"], fmt.Sprintf(webhooks, w.sink.URL)}
}

// populate makes sure that the node runs, with the crowd and the bystanders online.
func (w *world) populate(integrated bool) {
	intact := w.node != nil && !w.node.Exited() && w.watch != nil && !slices.ContainsFunc(w.crowd, func(s *socket) bool { return !s.isOpen() })
	if intact && integrated == w.integrated {
		return
	}
	w.stopNode()
	if w.integrated, w.kith.Env = integrated, nil; integrated {
		w.kith.Env = w.integrations()
	}
	w.node = must(w.kith.Serve(w.life))
	ctx, cancel := context.WithTimeout(w.life, 4*w.timeout)
	defer cancel()
	w.crowd = make([]*socket, w.size.crowd())
	inParallel(len(w.crowd), func(i int) { w.crowd[i] = w.connect(ctx, resident(i), &w.received) })
	watch := w.connectBystanders(ctx)
	w.overhead = w.calibrate(watch)
	w.watch = watch
}

func (w *world) stopNode() {
	for _, s := range w.sockets {
		s.close()
	}
	clear(w.sockets)
	w.client.CloseIdleConnections()
	if w.node != nil {
		w.node.Stop()
	}
	w.node, w.crowd, w.watch = nil, nil, nil
	delete(w.shared, "room")
}

func (w *world) close() {
	w.stopNode()
	for _, p := range w.services {
		p.Stop()
	}
	w.sink.Close()
	_ = os.RemoveAll(w.dir)
}
