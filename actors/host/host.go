package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// Host runs the actors of one node.
type Host struct {
	cfg      Config
	ports    Ports
	log      *slog.Logger
	clock    clock
	system   *actor.ActorSystem
	nursery  *nursery
	metrics  *metrics
	registry prometheus.Registerer // nil = none

	registered []*kind
	kinds      [256]*kind       // by number; nil = not registered
	placers    [256]port.Placer // Spec.Placer by number: one load per message instead of two
	traits     [256]port.Traits // by number, also of kinds that are not registered
	monitors   monitors

	effects     [256]port.Handler             // of Ports.Server, by kind
	serverCalls port.Limits                   // of the actors with the trait EndsAtClose
	calls       map[reflect.Type]*port.Limits // of the others, by handler

	shards     []*shard // of all kinds
	shardPIDs  []*actor.PID
	dispatcher dispatcher
	lones      *lones
	pool       *pool
	asks       *asks
	pulse      *pulse
	alarms     alarms
	faults     faults
	losses     losses
	watchdog   watchdog
	workers    workers
	idle       idle

	closing        atomic.Bool   // nothing more from outside
	muted          atomic.Bool   // Config.CloseWait has passed
	quitting       atomic.Bool   // no more actors start
	hurry          atomic.Bool   // what is queued is dropped
	hookless       atomic.Bool   // see SkipStopHooks
	stoppedAtClose atomic.Bool   // an actor has begun to stop in this round of stopActors
	down           chan struct{} // closed: nobody waits any more
	closeOnce      sync.Once
	closed         chan struct{}
	closeErr       error
}

// Open starts a host for the given kinds of actor. reg may be nil, and a nil log is slog.Default().
// It fails on an invalid cfg or Spec, and on metrics that reg already has.
func Open(cfg Config, ports Ports, specs []Spec, reg prometheus.Registerer, log *slog.Logger) (*Host, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("host: %w", err)
	}
	if cfg.Shards == 0 {
		cfg.Shards = runtime.GOMAXPROCS(0)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if log == nil {
		log = slog.Default()
	}
	h := &Host{
		cfg: cfg, ports: ports, log: log, registry: reg,
		clock:   clock{now: cfg.Now, start: cfg.Now(), grain: cfg.Tick},
		metrics: newMetrics(),
		faults:  faults{log: log, now: cfg.Now},
		down:    make(chan struct{}),
		closed:  make(chan struct{}),
	}
	h.faults.name = h.name
	h.asks = newAsks(h)
	// Refs start at random, so that a Down for an earlier process matches no monitor.
	h.monitors = monitors{lastRef: rand.Uint64() &^ placedRef, targets: edges{}, watchers: edges{}}
	h.lones = &lones{h: h}
	h.pool = newPool(h)
	h.losses.recent, h.watchdog.warned, h.watchdog.h = map[loss]*unlogged{}, map[*kind]time.Time{}, h
	h.serverCalls = port.Limits{Name: "load", Workers: cfg.LoadWorkers, Queue: cfg.LoadQueue, Timeout: cfg.LoadTimeout}
	h.calls = ports.Services.open(port.Limits{Name: "call", Workers: cfg.LoadWorkers, Queue: cfg.LoadQueue, Timeout: cfg.LoadTimeout, App: true})
	h.connectServer()
	h.pulse = newPulse(h)
	if err := h.register(specs); err != nil {
		return nil, fmt.Errorf("host: %w", err)
	}
	for _, s := range h.shards {
		s.away = make([]*chunk, len(h.shards))
	}
	h.metrics.watch(h)
	if reg != nil {
		if err := reg.Register(h.metrics.own); err != nil {
			return nil, fmt.Errorf("host: metrics: %w", err)
		}
	}
	h.system = newSystem(log)
	h.dispatcher = newDispatcher(2*cfg.Shards, h.down)
	h.nursery = newNursery(h.system.Root, h.dispatcher)
	for n, s := range h.shards {
		if s.box.process == nil {
			continue
		}
		pid, err := h.nursery.start(fmt.Sprintf("shard:%d", n), s, &s.box)
		if err != nil {
			return nil, fmt.Errorf("host: shard %d: %w", n, err)
		}
		h.shardPIDs = append(h.shardPIDs, pid)
	}
	go h.pulse.run()
	return h, nil
}

// Send delivers m to an actor. If there is none, m is dropped and counted. It
// never blocks, and may be called from anywhere at any time.
//
// An address without a node goes where Spec.Placer says, unless a Dedicated actor with that
// address runs here: the results of Addresses stay reachable after their owner changes.
func (h *Host) Send(to actors.Address, m actors.Message) { _ = h.accept(h.find(to), m, false) }

// Start delivers m to an actor, which is started if there is none, on the node that
// Spec.Placer names. Otherwise it is as Send.
func (h *Host) Start(to actors.Address, m actors.Message) { _ = h.accept(h.place(to), m, true) }

// accept takes a message from outside the host. Its errors are those of Post.
func (h *Host) accept(to actors.Address, m actors.Message, start bool) error {
	return h.acceptWith(nil, to, m, start)
}

func (h *Host) acceptWith(b *baton, to actors.Address, m actors.Message, start bool) error {
	if h.closing.Load() {
		h.fail(to, &control{Message: delivery{msg: m}.message()}, afterStop)
		return ErrClosed
	}
	return h.sendWith(b, to, delivery{to.ID, starting(m, start)}, start)
}

// Deliver takes a message from another node. For a kind with the trait Backpressure it waits as
// Admit does, and then delivers the message in any case. It never waits for an application's actor.
func (h *Host) Deliver(d transit.Delivery) { h.deliver(nil, d) }

// deliver is Deliver with a baton, which may be nil.
func (h *Host) deliver(b *baton, d transit.Delivery) {
	if waits := h.traits[d.To.Kind].Backpressure; waits && h.Overloaded(d.To) {
		b.release().schedule() // it may hold the mailbox that has to drain
		_ = h.Admit(context.Background(), d.To)
	} else if k := h.kinds[d.To.Kind]; d.Start && k.refuses(d.To.ID) {
		h.forward(k, d.To.ID, d.Message)
		return
	}
	switch m := d.Message.(type) {
	case *transit.Question:
		h.onQuestion(b, d.To, m)
		return
	case *transit.Response:
		h.asks.settle(m.Ask, replyOf(m))
		return
	case *transit.Bounce:
		h.onBounce(d.To, m)
		return
	case *transit.Watch:
		// Even a host that closes says that it has no such actor, since a successor may wait for that.
		if d = signal(d.To, m); !h.traits[d.To.Kind].EndsAtClose {
			_ = h.sendWith(b, d.To, delivery{d.To.ID, d.Message}, false)
			return
		}
	case *actors.Down:
		d = signal(d.To, m)
	}
	_ = h.acceptWith(b, d.To, d.Message, d.Start)
}

// Ask sends the message that question makes, as Send does, and returns what the actor replies.
// ErrNoActor if there is none, ErrStopped if it ends without having answered,
// ErrBusy if too many questions are open or a queue is full, ErrMessageType, ErrTooLarge,
// ErrNoConnection, ErrClosed, or the error of ctx. If an application's actor replies with an error, Ask returns that.
//
// If ctx cannot end and the mailbox of an application's actor is idle, the caller's goroutine
// runs its turn.
func (h *Host) Ask(ctx context.Context, to actors.Address, question func(actors.Ask) actors.Message) (any, error) {
	if h.traits[to.Kind].Private {
		return h.Exchange(ctx, to, question)
	}
	return life.Outcome(h.Exchange(ctx, to, question))
}

// Exchange is Ask for a node, which must tell an error that an actor has replied from a failure to
// reach it. It returns the former as the answer.
func (h *Host) Exchange(ctx context.Context, to actors.Address, question func(actors.Ask) actors.Message) (any, error) {
	if h.closing.Load() {
		return nil, ErrClosed
	}
	if to = h.find(to); to.Node != 0 && h.ports.Remote == nil || h.kinds[to.Kind].broadcasts(to.ID) {
		return nil, ErrNoActor
	}
	q := h.asks.newQuestion(to)
	if err := h.asks.add(q); err != nil {
		return nil, err
	}
	switch m := question(q.ask); {
	case to.Node != 0:
		h.askAway(to, q.ask, m)
	case ctx.Done() != nil || h.traits[to.Kind].Registered:
		q.control = asking(q.ask, m)
		h.send(to, delivery{to.ID, &q.control}, q.control.start)
	default:
		var b baton
		q.control = asking(q.ask, m)
		if _ = h.sendWith(&b, to, delivery{to.ID, &q.control}, q.control.start); b.next != nil {
			b.next.runOnce()
		}
	}
	return h.await(ctx, q)
}

func (h *Host) await(ctx context.Context, q *question) (any, error) {
	var r reply
	if done := ctx.Done(); done == nil {
		r = <-q.reply
	} else {
		select {
		case r = <-q.reply:
		case <-done:
			if h.asks.withdraw(q.ask) != nil && q.at.Node != 0 {
				h.askAway(q.at, q.ask, nil)
			}
			return nil, ctx.Err()
		}
	}
	if r.err != nil && errors.Is(r.err, ErrNoConnection) { // the other node may have noticed the loss before the question
		h.askAway(q.at, q.ask, nil)
	}
	if r.err == nil { // otherwise its control may still be in a mailbox
		q.control.Message = nil
		h.asks.spare.Put(q)
	}
	return r.answer, r.err
}

// Count is the number of actors of a kind.
func (h *Host) Count(kind actors.Kind) int {
	if k := h.kinds[kind]; k != nil {
		return k.count()
	}
	return 0
}

// Wake makes the host look at Config.Now again, for a clock that was moved. When it
// returns, who has a timer due has been told.
func (h *Host) Wake() {
	h.pulse.beat()
	h.pulse.rouse()
}

func (h *Host) timers() int {
	n := h.alarms.len()
	for _, s := range h.shards {
		n += int(s.timers.Load())
	}
	return n
}

// shardFor returns the shard of a local actor, or nil if its kind is not sharded.
func (h *Host) shardFor(to actors.Address) *shard {
	if k := h.kinds[to.Kind]; k != nil && k.shards != nil {
		return k.shards[h.shardOf(to.ID)]
	}
	return nil
}

// shardOf is the number of an actor's shard among those of its kind.
func (h *Host) shardOf(id uint64) int {
	n, _ := bits.Mul64(mix(id), uint64(h.cfg.Shards))
	return int(n)
}

// mix spreads ids that follow one another over all 64 bits (the finaliser of
// splitmix64, Steele, Lea and Flood 2014).
func mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// apply does what a Core wants done, but for what its owner does itself: Send,
// Start, Reply, Monitor, Demonitor, Timer, Stop, and the Calls of its extension.
func (h *Host) apply(from port.Origin, e *actors.Effect) {
	switch {
	case e.Kind == actors.Call:
		h.call(from, e.Value, nil)
	case h.effects[e.Kind] != nil:
		h.effects[e.Kind](from, e)
	default:
		h.lose(from.Address, e.Value, noPort)
	}
}
