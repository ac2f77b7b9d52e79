// Package publisher sends a node's positions to the servers of the location feed, follows
// the ring, and replaces dead servers with standbys. Privacy is decided by the Cores.
//
// Invariants:
//
//	F1  Publish and Withdraw never wait for a server or for etcd.
//	F2  A position is sent at most once, to one server, and is counted under one outcome.
//	F3  After Withdraw returns, only a batch that is already being sent can contain an
//	    earlier position for that user's channel.
//	F4  The last valid ring stays in use while etcd is down or holds an invalid one.
//	F5  A standby takes a slot only if most nodes reach it and cannot reach the slot's server.
package publisher

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/latest"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/rendezvous"
	"github.com/kith-nearby/kith/redisbridge"
)

// flushTimeout is how long Close waits for queued positions.
const flushTimeout = time.Second

// Options configures a Publisher. Either Ring or Etcd is set.
type Options struct {
	Ring      []string // a fixed ring: URL or URL#NAME for each slot
	Etcd      []string // URLs of etcd members
	Stage     string
	Node      string // unique within the stage
	CacheFile string // keeps etcd's ring across restarts
	Log       *slog.Logger

	// Grace lengthens the times after which a queued or unconfirmed position is dropped.
	Grace time.Duration
}

// Publisher is a node's end of the feed, and the Prometheus collector of its metrics.
type Publisher struct {
	opt      Options
	channels redisbridge.FeedChannels
	started  time.Time
	etcd     *discovery.Etcd // nil with a fixed ring

	ctx     context.Context // of all goroutines
	cancel  context.CancelFunc
	running sync.WaitGroup

	// mu is held for reading while a position is queued or withdrawn, so that neither
	// overlaps with apply, which moves positions between queues.
	mu      sync.RWMutex
	current routing

	counts    [outcomes]atomic.Uint64
	takeovers atomic.Uint64
	synced    atomic.Bool // the ring is fixed, or etcd's current value
}

// routing is a ring with its connections. It is immutable.
type routing struct {
	ring     ring.Ring
	revision int64
	table    rendezvous.Table
	servers  []*server // as ring.Servers orders them, so a slot's index finds its server
}

// Open starts a Publisher. It fails on invalid options, but not on unreachable servers.
func Open(opt Options) (*Publisher, error) {
	redisbridge.SilenceClient()
	p := &Publisher{opt: opt, channels: redisbridge.NewFeedChannels(opt.Stage), started: time.Now()}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	start := p.useFixedRing
	if len(opt.Etcd) > 0 {
		start = p.followEtcd
	}
	if err := start(); err != nil {
		p.cancel()
		return nil, err
	}
	return p, nil
}

// Close sends what is queued, until ctx ends or for flushTimeout, and stops all goroutines.
func (p *Publisher) Close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout+p.opt.Grace)
	defer cancel()
	servers := p.routing().servers
	for _, s := range servers {
		s.retire()
	}
	for _, s := range servers {
		select {
		case <-s.done:
		case <-ctx.Done():
		}
	}
	p.cancel()
	p.running.Wait()
	if p.etcd != nil {
		p.etcd.Close()
	}
}

// Publish queues a position.
func (p *Publisher) Publish(position *model.FeedPosition) {
	m := message{position, time.Since(p.started)}
	p.mu.RLock()
	defer p.mu.RUnlock()
	p.enqueue(m)
}

// enqueue requires mu.
func (p *Publisher) enqueue(m message) {
	if len(p.current.table) == 0 {
		p.count(noRing, 1)
		return
	}
	s := p.current.servers[p.current.table.Owner(rendezvous.Hash(m.position.Key()))]
	switch s.queue.Put(keyOf(m.position.User, m.position.Cell != 0), m) {
	case latest.Replaced:
		p.count(replaced, 1)
	case latest.Full:
		p.count(queueFull, 1)
	}
}

// Withdraw discards the position that is queued for a user's channel.
func (p *Publisher) Withdraw(w *model.FeedWithdrawal) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	for _, s := range p.current.servers {
		if s.queue.Remove(keyOf(w.User, false)) {
			p.count(withdrawn, 1)
		}
	}
}

func (p *Publisher) routing() routing {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.current
}

// apply switches to a valid ring and reroutes the queued positions. Calls must not overlap.
func (p *Publisher) apply(r ring.Ring, revision int64) {
	previous := p.routing().servers
	unused := map[ring.Server]*server{}
	for _, s := range previous {
		unused[s.url] = s
	}
	next := routing{ring: r, revision: revision, table: ring.Table(r.Slots)}
	for _, url := range r.Servers() {
		s := unused[url]
		if s == nil {
			s = p.startServer(url)
		}
		delete(unused, url)
		next.servers = append(next.servers, s)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = next
	for _, s := range previous {
		for _, m := range s.queue.Take(make([]message, s.queue.Len())) {
			p.enqueue(m)
		}
	}
	for _, s := range unused {
		s.retire()
	}
}
