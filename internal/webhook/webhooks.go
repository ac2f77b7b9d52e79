package webhook

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/presence"
)

// Users are the users' actors, of all nodes that share the store.
type Users interface {
	// Review has a user publish how their view differs from near. here is false if the user
	// has no actor, and so sees nobody.
	Review(ctx context.Context, user presence.UserID, near []presence.UserID) (here bool, err error)
	// PublishAll has all users publish who is near them, spread over time.
	PublishAll()
}

// Config says whom to tell.
type Config struct {
	Endpoints []Endpoint
	Return    time.Duration    // how long users may take to come back after a node has ended
	Now       func() time.Time // nil = time.Now
	Log       *slog.Logger     // nil = nobody hears of failures
	Cluster   *Cluster         // nil = no other process shares the store

	// Transport carries all requests in place of the network, without Endpoint.Proxy and
	// without the check of the address that is dialed. nil = the network.
	Transport http.RoundTripper

	// Of tests.
	dns   resolver // nil = that of the machine
	queue int      // 0 = MaxQueued
}

const (
	// MaxQueued is how many transitions wait for the store at most.
	MaxQueued = 1 << 16
	// MaxWaiting is how many events wait for an endpoint until new ones take the place of
	// older ones of the pair. Each takes some 200 bytes on disk.
	MaxWaiting = 1_000_000

	group     = 250                   // transitions that are written at a time
	groupWait = 50 * time.Millisecond // between such writes
)

// Store keeps the events, and the views from which they follow.
type Store interface {
	store.Events
	store.StoredViews
}

// Webhooks takes transitions and has them sent.
type Webhooks struct {
	c       Config
	store   Store
	users   Users
	metrics *metrics
	senders []*sender
	group   int // transitions that are written at a time

	// In a cluster.
	homes    Homes
	sweeping atomic.Bool // this process holds the lease
	// forOthers: it has no endpoint, but records for those that other nodes had listed when it started.
	forOthers bool
	unwanted  atomic.Bool // those have expired since

	queue *backlog.Writer[*model.Transition]
	lost  atomic.Bool // a transition was dropped

	shaken chan struct{} // see Shaken
	resync chan struct{} // see Resync
	stop   context.CancelFunc
	tasks  sync.WaitGroup

	mu     sync.Mutex
	sought []presence.UserID // see Sought
}

// Open starts sending. It fails if an endpoint cannot be one. With no endpoints, also
// of other nodes, nothing is to be published.
func Open(ctx context.Context, c Config, st Store, users Users) (*Webhooks, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	w := &Webhooks{
		c: c, store: st, users: users, metrics: newMetrics(), group: group,
		shaken: make(chan struct{}, 1), resync: make(chan struct{}, 1),
	}
	if c.queue == 0 {
		w.c.queue = MaxQueued
	}
	if c.dns == nil {
		w.c.dns = net.DefaultResolver.LookupNetIP
	}
	if c.Cluster != nil {
		w.joinCluster()
	}
	w.openQueue()
	rows := make([]store.Webhook, len(c.Endpoints))
	for i := range c.Endpoints {
		s, err := w.sender(ctx, i)
		if err != nil {
			return nil, fmt.Errorf("webhook %d: %w", i+1, err)
		}
		w.senders = append(w.senders, s)
		rows[i] = store.Webhook{Name: s.to.name(), Near: s.to.wants(wire.FriendNear), Gone: s.to.wants(wire.FriendGone), Alerts: s.to.alerts(), Replies: s.to.wants(wire.StrangerReplied)}
		rows[i].Secrets = digests(s.keys)
	}
	if err := w.subscribe(ctx, rows); err != nil {
		return nil, fmt.Errorf("webhooks: %w", err)
	}
	running, stop := context.WithCancel(context.Background())
	w.stop = stop
	auditing, endAudit := context.WithCancel(running)
	if c.Cluster != nil {
		w.forOthers = len(w.senders) == 0 && c.Cluster.Subscriptions.Subscribed()
		w.tasks.Go(func() { w.renew(running, rows, endAudit) })
	} else {
		endAudit()
	}
	if !w.Any() {
		return w, nil
	}
	for _, s := range w.senders {
		w.tasks.Go(func() { w.lead(running, "webhook-"+s.to.name()[:12], s.run) })
	}
	w.tasks.Go(func() { w.queue.Job(w.c.Log)(running) })
	if c.Cluster == nil {
		w.tasks.Go(func() { w.keep(running) })
		return w, nil
	}
	w.tasks.Go(func() { w.audit(auditing) })
	if w.forOthers {
		return w, nil
	}
	// Nodes of release bac7e9d elect an auditor of their own, under the name webhook-audit.
	w.tasks.Go(func() { w.lead(running, "webhook-sweep", w.leadSweep) })
	return w, nil
}

func (w *Webhooks) sender(ctx context.Context, place int) (*sender, error) {
	s := &sender{
		place: place, to: w.c.Endpoints[place], store: w.store, now: w.c.Now, log: w.c.Log, metrics: w.metrics, backoff: backoff{window: Slots},
		woken: make(chan struct{}, 1), results: make(chan result, maxRequests), sent: map[sequence]struct{}{}, poll: idle,
		sos: sosLane{backoff: backoff{window: Slots}},
	}
	// Notifications also come from timers, and expire. Greetings and reports may log no change.
	if w.c.Cluster != nil || s.to.alerts()&(store.NotificationEvents|store.GreetingEvents|store.ReportEvents) != 0 || s.to.wants(wire.StrangerReplied) {
		s.poll = pollEvery
	}
	if err := CheckURL(s.to.URL, s.to.Private); err != nil {
		return nil, fmt.Errorf("its URL %w", err)
	}
	for _, secret := range s.to.Secrets {
		k, err := key(secret)
		if err != nil {
			return nil, fmt.Errorf("its secret %w", err)
		}
		s.keys = append(s.keys, k)
	}
	s.client = newClient(s.to.Private)
	if s.to.Proxy != "" {
		var err error
		if s.client, err = newProxyClient(&s.to, w.c.dns); err != nil {
			return nil, fmt.Errorf("its proxy %w", err)
		}
	}
	if w.c.Transport != nil {
		s.client.Transport = w.c.Transport
	}
	w.metrics.addEndpoint(s.label(), s.to.wants(wire.Notification))
	return s, s.to.lookUp(ctx, w.c.dns)
}

// Any reports whether transitions are to be published.
func (w *Webhooks) Any() bool { return len(w.senders) > 0 || w.forOthers }

// Metrics is what the package measures.
func (w *Webhooks) Metrics() prometheus.Collector { return w.metrics }

// Close writes what is queued, while ctx lets it, and ends all requests.
func (w *Webhooks) Close(ctx context.Context) {
	if err := w.queue.Flush(ctx); err != nil {
		w.c.Log.Warn("webhooks: some transitions were not stored", "err", err)
	}
	w.stop()
	w.tasks.Wait()
}

func (w *Webhooks) now() presence.Millis { return millis(w.c.Now()) }

func millis(t time.Time) presence.Millis { return presence.Millis(t.UnixMilli()) }

// Wake says that alerts or friendship events may have been queued in the store.
func (w *Webhooks) Wake() {
	for _, s := range w.senders {
		wake(s.woken)
	}
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
