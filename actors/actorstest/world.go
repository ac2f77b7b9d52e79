package actorstest

import (
	"cmp"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// pace spreads resyncs, as a node does, so that they do not feed on each other.
const pace = 2 * time.Second

// Faults says what happens to messages between actors.
type Faults struct {
	Delay     time.Duration // each takes up to this long
	Reorder   bool          // a later message may overtake an earlier one
	Duplicate float64       // share of messages that arrive twice
	Drop      float64       // share that is lost
	// Database is the share of the loads and saves of durable actors that fail. Half of those
	// have taken effect.
	Database float64
}

// World runs Cores. Its fields are set before the first Start.
type World struct {
	Rand    *rand.Rand
	Faults  Faults
	Factory func(to actors.Address, now time.Time) actors.Core
	// Watch sees every effect as it is applied, in order.
	Watch func(from actors.Address, e *actors.Effect)
	// Route turns the address that an actor sends to into that of an actor of this
	// World, where several nodes have one of the same name. nil = they are the same.
	Route func(from, to actors.Address) actors.Address

	// Post carries what actors send. nil = the World does, with its Faults.
	Post func(from, to actors.Address, m actors.Message)

	// Server simulates the actors that are built into a node. It is nil in an application's tests.
	Server port.Simulation

	// Unfenced lets a stale copy of a durable actor commit, which no node does. A test of the
	// application's invariants should fail with it.
	Unfenced bool
	// Crashes lists the panics and the exceeded limits of the added kinds.
	Crashes []error

	Now     time.Time
	Counts  scratch.Counts
	Trace   []string // what was delivered, without positions; kept when Tracing
	Tracing bool

	cores   map[actors.Address]actors.Core
	life    map[actors.Address]int // incarnation, so that answers reach the one that asked
	clocks  map[actors.Address]*Clock
	frozen  map[actors.Address]*held
	timers  []timer // by address: there are few
	flight  flight
	last    map[[2]actors.Address]time.Time // latest arrival per pair, for order
	sent    uint64
	out     actors.Outbox
	shared  scratch.Shared
	asking  actors.Ask // of the next Step
	lastID  uint64     // given by Spawn
	replies map[actors.Ask]any
	resyncs map[actors.Address]bool // on their way

	monitors []*monitor

	kinds     map[actors.Kind]*kind
	serve     func(request any) (any, error)
	seats     map[actors.Address]*seat
	parents   map[actors.Address]actors.Address
	questions map[actors.Ask]*question
	started   map[actors.Address]*letter // by the current Step
	homes     map[actors.Address][]mesh.Node
	database  database
}

// NewWorld returns an empty World that starts at now.
func NewWorld(seed uint64, now time.Time) *World {
	return &World{
		Rand: rand.New(rand.NewPCG(seed, 0x6b697468)), Now: now, lastID: 1 << 63,
		cores: map[actors.Address]actors.Core{}, life: map[actors.Address]int{},
		clocks: map[actors.Address]*Clock{}, frozen: map[actors.Address]*held{},
		last:    map[[2]actors.Address]time.Time{},
		replies: map[actors.Ask]any{}, resyncs: map[actors.Address]bool{},
		kinds: map[actors.Kind]*kind{}, seats: map[actors.Address]*seat{}, parents: map[actors.Address]actors.Address{},
		questions: map[actors.Ask]*question{}, started: map[actors.Address]*letter{},
		homes:    map[actors.Address][]mesh.Node{},
		database: database{rows: map[actors.Name]*row{}, erased: map[presence.PublicID]bool{}},
	}
}

// parcel is one message under way.
type parcel struct {
	at    time.Time
	order uint64
	to    actors.Address
	life  int // 0 = whichever incarnation there is
	m     actors.Message
	do    func() // instead of a message
	timer bool   // Rest does not wait for it
	loss  bool   // it reports a lost message
}

// timer is when an actor is to be woken, in the World's time.
type timer struct {
	to actors.Address
	at time.Time
}

// flight implements heap.Interface, earliest first.
type flight []*parcel

func (f flight) Len() int      { return len(f) }
func (f flight) Swap(i, j int) { f[i], f[j] = f[j], f[i] }
func (f *flight) Push(p any)   { *f = append(*f, p.(*parcel)) }

func (f flight) Less(i, j int) bool {
	return cmp.Or(f[i].at.Compare(f[j].at), cmp.Compare(f[i].order, f[j].order)) < 0
}

func (f *flight) Pop() any {
	last := len(*f) - 1
	p := (*f)[last]
	*f = slices.Delete(*f, last, last+1)
	return p
}

// Start delivers m now to an actor, which is started if it does not run.
func (w *World) Start(to actors.Address, m actors.Message) {
	if w.kinds[to.Kind] != nil {
		w.deliverLetter(to, &letter{message: m, start: true})
		return
	}
	if w.cores[to] == nil {
		w.life[to]++
		w.cores[to] = w.Factory(to, w.local(to))
	}
	w.deliver(to, 0, m)
}

// starting is a message that starts its actor if there is none.
type starting struct{ actors.Message }

// Send delivers m now, if the actor runs.
func (w *World) Send(to actors.Address, m actors.Message) { w.deliver(to, 0, m) }

// Later delivers m within the delay, in no order: as one of many services would.
func (w *World) Later(to actors.Address, m actors.Message) {
	w.post(to, 0, m, w.delay())
}

// After does f when d has passed. It is the test's own: no fault touches it.
func (w *World) After(d time.Duration, f func()) {
	w.sent++
	heap.Push(&w.flight, &parcel{at: w.Now.Add(d), order: w.sent, do: f})
}

// background is After for a timer of the runtime.
func (w *World) background(d time.Duration, f func()) {
	w.sent++
	heap.Push(&w.flight, &parcel{at: w.Now.Add(d), order: w.sent, do: f, timer: true})
}

// Life names the incarnation of an actor that runs now, for Answer.
func (w *World) Life(of actors.Address) int { return w.life[of] }

// Answer delivers m now to that incarnation of an actor, if it still runs.
func (w *World) Answer(to actors.Address, life int, m actors.Message) { w.deliver(to, life, m) }

// Crash removes actors as a panic, or the end of their process, does. Only their monitors
// are told. An actor of an added kind crashes as by a panic, and is supervised.
func (w *World) Crash(all ...actors.Address) {
	var others []actors.Address
	for _, to := range all {
		if s := w.seats[to]; s != nil && w.kinds[to.Kind] != nil {
			s.End(actors.Panicked)
		} else {
			others = append(others, to)
		}
	}
	w.remove(actors.Panicked, false, others...)
}

// Running reports whether the actor runs.
func (w *World) Running(to actors.Address) bool { return w.cores[to] != nil }

// Ask delivers a question and returns the answer, or nil if the actor does not run.
func (w *World) Ask(to actors.Address, question func(actors.Ask) actors.Message) any {
	w.sent++
	ask := actors.Ask(w.sent)
	w.asking = ask
	w.Send(to, question(ask))
	w.asking = 0
	answer := w.replies[ask]
	delete(w.replies, ask)
	return answer
}

// RunFor lets time pass: everything that falls due meanwhile happens.
func (w *World) RunFor(d time.Duration) {
	end := w.Now.Add(d)
	for w.next(end) {
	}
	w.Now = later(end, w.Now) // a function of After may have waited for a Request
}

// Rest runs until nothing is under way, at most for limit. Faults are off
// meanwhile; timers that fall due within it run.
func (w *World) Rest(limit time.Duration) {
	faults := w.Faults
	w.Faults = Faults{}
	w.RunFor(limit)
	w.Faults = faults
	if n := len(slices.DeleteFunc(slices.Clone(w.flight), func(p *parcel) bool { return p.timer })); n > 0 {
		panic(fmt.Sprintf("actorstest: %d messages still under way after %v: the actors talk for ever", n, limit))
	}
}

// next does the earliest thing due until end.
func (w *World) next(end time.Time) bool {
	first, due := -1, end.Add(1)
	for i := range w.timers {
		if w.timers[i].at.Before(due) {
			first, due = i, w.timers[i].at
		}
	}
	if waiting := w.flight; len(waiting) > 0 && !waiting[0].at.After(due) && !waiting[0].at.After(end) {
		p := heap.Pop(&w.flight).(*parcel)
		w.Now = later(p.at, w.Now)
		if p.loss {
			delete(w.resyncs, p.to)
		}
		switch m := p.m.(type) {
		case nil:
			p.do()
			return true
		case *late:
			p.m = m.ask()
		}
		w.deliver(p.to, p.life, p.m)
		return true
	}
	if first < 0 || due.After(end) {
		return false
	}
	w.Now = later(due, w.Now)
	to := w.timers[first].to
	w.disarm(to)
	w.step(to, &actors.Tick{})
	return true
}

// unheard is a message that is answered also where the actor is not there.
type unheard interface {
	Nobody() (actors.Address, actors.Message)
}

// deliver gives m to an actor, now or once it is thawed.
func (w *World) deliver(to actors.Address, life int, m actors.Message) {
	if w.signal(m) {
		return
	}
	if s, ok := m.(*starting); ok {
		w.Start(to, s.Message)
		return
	}
	if r, ok := m.(*response); ok {
		w.onResponse(r)
		return
	}
	l, lettered := m.(*letter)
	if !lettered && w.seats[to] != nil {
		l, lettered = &letter{message: m}, true
	}
	if lettered && (life == 0 || life == w.life[to]) {
		w.deliverLetter(to, l)
		return
	}
	if w.cores[to] == nil {
		if m, ok := m.(unheard); ok {
			who, answer := m.Nobody()
			w.carry(to, who, answer)
		}
		return
	}
	if life != 0 && life != w.life[to] {
		return
	}
	if h := w.frozen[to]; h != nil {
		h.messages = append(h.messages, m)
		return
	}
	w.step(to, m)
}

func (w *World) place(to actors.Address) (int, bool) {
	return slices.BinarySearchFunc(w.timers, to, func(t timer, to actors.Address) int {
		return cmp.Or(cmp.Compare(t.to.Kind, to.Kind), cmp.Compare(t.to.ID, to.ID), cmp.Compare(t.to.Node, to.Node))
	})
}

func (w *World) arm(to actors.Address, at time.Time) {
	i, ok := w.place(to)
	if !ok {
		w.timers = slices.Insert(w.timers, i, timer{to: to})
	}
	w.timers[i].at = at
}

func (w *World) disarm(to actors.Address) {
	if i, ok := w.place(to); ok {
		w.timers = slices.Delete(w.timers, i, i+1)
	}
}

func (w *World) step(to actors.Address, m actors.Message) { w.stepAs(w.cores[to], to, m) }

// stepAs runs a Step of an actor. core is its Core, or its stop hook.
func (w *World) stepAs(core actors.Core, to actors.Address, m actors.Message) {
	if w.Tracing {
		w.Trace = append(w.Trace, fmt.Sprintf("%s %v <- %T %v", w.Now.Format("15:04:05.000"), to, m, describe(m)))
	}
	out := w.out // a Core may be stepped from Watch
	w.out = actors.Outbox{}
	out.Reset()
	out.Self, out.Asker, out.LastID, out.Shared = to, w.asking, w.lastID, &w.shared
	w.asking = 0
	if k := w.kinds[to.Kind]; k != nil && k.durable {
		out.Self.Node = 0
	}
	s, asker := w.seats[to], out.Asker
	if s != nil && s.keeps {
		m = life.Mark(m, &out)
	}
	if !w.guard(to, func() { core.Step(w.local(to), m, &out) }) {
		w.seats[to].ends, w.seats[to].why = true, actors.Panicked
	}
	if s != nil && asker != 0 && !s.keeps {
		s.keeps = !slices.ContainsFunc(out.Effects, func(e actors.Effect) bool { return e.Kind == actors.Reply && e.Ask == asker })
	}
	w.lastID = out.LastID
	for i := range out.Counts {
		w.Counts[i] += out.Counts[i]
		out.Counts[i] = 0
	}
	for i := range out.Effects {
		if s := w.seats[to]; s != nil && s.ends {
			break
		}
		w.apply(to, &out.Effects[i])
	}
	w.out = out
	clear(w.started)
	if s := w.seats[to]; s != nil {
		s.settle()
	}
}

func describe(m actors.Message) string {
	if s, ok := m.(fmt.Stringer); ok {
		return s.String()
	}
	return ""
}

func (w *World) apply(from actors.Address, e *actors.Effect) {
	if w.Tracing {
		w.Trace = append(w.Trace, fmt.Sprintf("%s %v    %v", w.Now.Format("15:04:05.000"), from, w.effectText(e)))
	}
	if w.Watch != nil {
		w.Watch(from, e)
	}
	switch e.Kind {
	case actors.Start:
		w.carry(from, w.route(from, e.To), w.letterOf(from, e))
	case actors.Send:
		to := e.To
		if w.Route != nil {
			to = w.Route(from, to)
		}
		if w.Post != nil {
			w.Post(from, to, e.Message)
		} else {
			w.carry(from, w.route(from, to), w.letterOf(from, e))
		}
	case actors.Timer:
		w.arm(from, w.global(from, e.At))
	case actors.Reply:
		if !w.respond(e.Ask, e.Value, nil) {
			w.replies[e.Ask] = e.Value
		}
	case actors.Call:
		w.call(from, e)
	case actors.Stop:
		if s := w.seats[from]; s != nil {
			s.ends, s.why = true, actors.Stopped
		} else {
			w.remove(actors.Stopped, false, from)
		}
	case actors.Monitor, actors.Demonitor:
		w.monitor(from, e)
	default:
		w.Server.Apply(from, e)
	}
}

func (w *World) effectText(e *actors.Effect) string {
	if w.Server == nil {
		return e.String()
	}
	return w.Server.Text(e)
}

// AnswerLater delivers the answer of a service to the current life of an actor, within the delay. It calls ask now or
// on arrival, as the seed says, since a real answer may be from either side of a change that is made meanwhile.
func (w *World) AnswerLater(to actors.Address, ask func() actors.Message) {
	if m := ask(); w.Rand.IntN(2) == 0 {
		w.post(to, w.life[to], m, w.delay())
		return
	}
	w.post(to, w.life[to], &late{ask: ask}, w.delay())
}

// late is a question to the store or directory that is answered on arrival.
type late struct {
	actors.Msg
	ask func() actors.Message
}

// carry takes a message from one actor to another, with all faults.
func (w *World) carry(from, to actors.Address, m actors.Message) {
	if w.related(from, to) {
		w.carryInOrder(from, to, m)
		return
	}
	if w.Rand.Float64() < w.Faults.Drop {
		w.resync(from)
		w.resync(to)
		return
	}
	delay := w.delay()
	pair := [2]actors.Address{from, to}
	if at := w.Now.Add(delay); !w.Faults.Reorder && at.Before(w.last[pair]) {
		delay = w.last[pair].Sub(w.Now)
	}
	w.last[pair] = w.Now.Add(delay)
	w.post(to, 0, m, delay)
	if w.Rand.Float64() < w.Faults.Duplicate {
		w.post(to, 0, m, delay+w.delay())
	}
}

// carryInOrder takes a message to an actor on the sender's node, with no fault but the delay.
func (w *World) carryInOrder(from, to actors.Address, m actors.Message) {
	pair := [2]actors.Address{from, to}
	w.last[pair] = later(w.Now.Add(w.delay()), w.last[pair])
	w.post(to, 0, m, w.last[pair].Sub(w.Now))
}

// resync tells one end of a loss, some time after it. One that is on its way
// already serves for this loss too, as one reset of a link serves for all.
func (w *World) resync(to actors.Address) {
	if w.resyncs[to] {
		return
	}
	w.resyncs[to] = true
	w.sent++
	delay := w.delay() + w.Faults.Delay + time.Duration(w.Rand.Int64N(int64(pace)))
	p := &parcel{at: w.Now.Add(delay), order: w.sent, to: to, loss: true, do: func() {}}
	if w.Server != nil { // an application's actors are not told
		p.m = w.Server.Lost()
	}
	heap.Push(&w.flight, p)
}

func (w *World) delay() time.Duration {
	if w.Faults.Delay <= 0 {
		return 0
	}
	return time.Duration(w.Rand.Int64N(int64(w.Faults.Delay)))
}

func (w *World) post(to actors.Address, life int, m actors.Message, delay time.Duration) {
	w.sent++
	heap.Push(&w.flight, &parcel{at: w.Now.Add(delay), order: w.sent, to: to, life: life, m: m})
}

// Story is the trace as text.
func (w *World) Story() string { return strings.Join(w.Trace, "\n") }
