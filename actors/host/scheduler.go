package host

// The scheduler of an application's actors. It runs the mailboxes of dedicated actors and of shards alike.
//
// Passing an actor to another thread costs as much as fifty small Steps. A worker therefore runs the
// actors that its Steps wake, as long as that delays none of them. While its Steps are short, it
// holds one of Config.Shards lanes, which is a queue of its own. A timer inspects each lane. It
// shares the queue if another lane is free, and empties it if the worker has stalled.
//
// Invariants:
//
//	W1 A mailbox that is marked as running is in exactly one place: a worker's hand, its list of
//	   woken mailboxes, its lane, the run queue of its kind, or on its way to a goroutine.
//	W2 No Step begins while a mailbox waits behind it anywhere but in a lane.
//	W3 A lane is inspected every inspectEvery, and is emptied at the second inspection of one Step.
//	   Without a lane, a worker has no timer.
//	W4 A Step's now is not before that of the actor's previous Step, or the sending of its message.
//	   Only a worker with a lane skips readings of the clock, and never after an inspection.

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

const (
	// Steps are short if, with their messages, they average less than shortStep over at least paceRun.
	shortStep = 2 * time.Microsecond
	paceRun   = 64

	inspectEvery = time.Millisecond
	// timeSlice is how long a worker runs before other goroutines get its processor.
	timeSlice = time.Millisecond
	// recentActors is the size of a worker's cache of receivers.
	recentActors = 1024
)

// owner is a dedicated actor or a shard.
type owner interface {
	// work handles a chunk. It returns the number of deliveries, and whether the owner has ended.
	work(*worker, *chunk) (handled int, ended bool)
}

// worker has what a turn needs, so that an idle actor holds none of it. A Registered actor borrows one too.
// All but the fields below mu belong to the goroutine that has borrowed it.
type worker struct {
	h       *Host
	id      uint32
	runsApp bool // rather than a Registered actor
	out     actors.Outbox
	baton   baton // for what the Steps send
	flood   flood
	away    remoteBatch
	watches startWatches
	probe   probe
	recent  *[recentActors]*lone // nil until it has had a lane, since each blocked Step holds a worker

	woken  []*mailbox
	keeps  bool // it had a lane when it last looked
	queued bool // and mailboxes waited there

	now    time.Time
	left   int       // Steps until the next reading of the clock
	began  time.Time // of its time slice; zero = at the next reading
	yields bool      // that slice is over
	paced  time.Time // when effort was 0
	effort int       // Steps and effects
	short  bool      // the result of the last measurement

	inspected atomic.Bool // set by the inspector, cleared before the next Step

	mu        sync.Mutex
	hasLane   bool
	lane      fifo[*mailbox]
	inspector *time.Timer
	armed     bool
}

// workers lends out workers, and counts their lanes.
type workers struct {
	idle   sync.Pool
	lastID atomic.Uint32
	lanes  atomic.Int32
}

func (h *Host) borrowWorker() *worker {
	if w, ok := h.workers.idle.Get().(*worker); ok {
		return w
	}
	w := &worker{h: h, id: h.workers.lastID.Add(1)}
	w.out.LastID, w.out.PackPool = firstID(), &packs
	w.baton.worker, w.probe.watchdog = w, &h.watchdog
	return w
}

// giveBack ends the loan of a worker that holds no mailbox.
func (w *worker) giveBack() {
	if w.keeps {
		w.leaveLane()
	}
	if cap(w.out.Effects) > keepEffects {
		w.out.Effects = nil
	}
	w.left, w.began, w.yields = 0, time.Time{}, false
	if w.runsApp {
		w.probe.rest()
	}
	w.h.workers.idle.Put(w)
}

// run begins with m, and ends when nothing waits. If the last Step has woken a mailbox that
// protoactor runs, it returns that.
func (w *worker) run(m *mailbox) *mailbox {
	for m != nil && m.process == nil {
		if w.turn(m, chunkSize) {
			w.woken = append(w.woken, m)
		}
		if m = w.next(); m != nil && w.yields {
			runtime.Gosched()
			w.left, w.began, w.yields = 0, time.Time{}, false
		}
	}
	return m
}

// turn handles chunks until it has handled at least most messages, and reports whether more wait.
func (w *worker) turn(m *mailbox, most int) (more bool) {
	returned := false
	defer func() {
		if !returned { // a fault of the host; Cores are recovered further in
			w.h.faults.report(recover(), "turn", w.out.Self)
			more = true
		}
	}()
	for w.runsApp = true; ; {
		work, own, more := m.takeFor(w.id, most > 0)
		if returned = work == nil; returned {
			return more
		}
		if !own {
			w.left = 0
		}
		handled, ended := m.owner.work(w, work)
		if most -= handled; w.flood.added > 0 {
			w.slowDown(m, handled)
		}
		if returned = ended; ended {
			return false
		}
	}
}

// beginStep makes now the time for a Step.
func (w *worker) beginStep() {
	if len(w.woken) > 0 {
		w.handOn()
	}
	if w.left--; w.left < 0 || w.inspected.Load() {
		w.readClock()
	}
}

// stepTime is beginStep, and returns that time.
func (w *worker) stepTime() time.Time {
	w.beginStep()
	return w.now
}

// prepare returns the message for the Core of an application's actor, which keeps a question or not.
func (w *worker) prepare(k *kind, m actors.Message, keeps bool) actors.Message {
	w.probe.handles(k, m)
	if w.out.Packs = true; keeps && w.out.Asker != 0 {
		return life.Mark(m, &w.out)
	}
	return m
}

func (w *worker) readClock() {
	// The flag is cleared first, so that an inspector who takes the lane later leaves it set.
	inspected := w.inspected.Load() && w.inspected.Swap(false)
	if w.now, w.left = w.h.clock.now(), 0; !w.runsApp {
		return
	}
	w.probe.advance()
	if w.began.IsZero() {
		w.began, w.paced, w.effort = w.now, w.now, 0
	} else {
		w.yields = w.now.Sub(w.began) > timeSlice
	}
	if provesPace := !w.keeps && w.effort >= paceRun; provesPace || inspected {
		w.judgePace()
	}
	if w.keeps {
		w.left = 4 * paceRun
	}
}

// judgePace decides whether the worker should have a lane.
func (w *worker) judgePace() {
	if w.effort > 0 {
		w.short = w.now.Sub(w.paced) < time.Duration(w.effort)*shortStep
	}
	if w.paced, w.effort = w.now, 0; w.short {
		w.takeLane()
	} else {
		w.leaveLane()
	}
}

// wake takes charge of a mailbox that a message of the current Step has marked as running.
func (w *worker) wake(m *mailbox) {
	// Applying a wide Step takes long, so other processors may begin meanwhile.
	if len(w.woken) == paceRun {
		w.handOn()
	}
	w.woken = append(w.woken, m)
}

// handOn empties the list of woken mailboxes.
func (w *worker) handOn() {
	if w.mayKeep() {
		w.mu.Lock()
		w.queueWoken()
		w.mu.Unlock()
		return
	}
	w.scheduleWoken()
}

// next returns the mailbox that has waited longest, or nil.
func (w *worker) next() (m *mailbox) {
	alone := !w.queued && len(w.woken) <= 1
	if alone || !w.mayKeep() {
		m = w.lastWoken()
		w.scheduleWoken()
		return m
	}
	w.mu.Lock()
	if w.queueWoken(); w.lane.len() > 0 {
		m = w.lane.pop()
	}
	w.queued = w.lane.len() > 0
	w.mu.Unlock()
	return m
}

func (w *worker) lastWoken() (m *mailbox) {
	if last := len(w.woken) - 1; last >= 0 {
		m, w.woken[last], w.woken = w.woken[last], nil, w.woken[:last]
	}
	return m
}

func (w *worker) scheduleWoken() {
	for i, m := range w.woken {
		m.schedule()
		w.woken[i] = nil
	}
	w.woken = w.woken[:0]
}

// queueWoken needs mu. The inspector may have taken the lane.
func (w *worker) queueWoken() {
	for i, m := range w.woken {
		if w.hasLane && m.process == nil {
			w.lane.push(m)
		} else {
			m.schedule()
		}
		w.woken[i] = nil
	}
	w.woken, w.keeps, w.queued = w.woken[:0], w.hasLane, w.lane.len() > 0
}

// mayKeep reports whether the worker has a lane, which it takes if it has several actors to run.
func (w *worker) mayKeep() bool {
	if wants := !w.keeps && w.short && w.runsApp && !w.inspected.Load(); wants {
		w.takeLane()
	}
	return w.keeps
}

// takeLane keeps the worker's lane, or takes one if one is free.
func (w *worker) takeLane() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.hasLane {
		taken := w.h.workers.lanes.Load()
		w.hasLane = int(taken) < w.h.cfg.Shards && w.h.workers.lanes.CompareAndSwap(taken, taken+1)
	}
	if w.keeps, w.queued = w.hasLane, w.lane.len() > 0; !w.hasLane || w.armed {
		return
	}
	if w.armed = true; w.inspector == nil {
		w.recent, w.inspector = new([recentActors]*lone), time.AfterFunc(inspectEvery, w.inspect)
	} else {
		w.inspector.Reset(inspectEvery)
	}
}

func (w *worker) leaveLane() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.emptyLane()
	w.keeps, w.queued = false, false
}

// emptyLane needs mu.
func (w *worker) emptyLane() {
	if w.hasLane {
		w.hasLane = false
		w.h.workers.lanes.Add(-1)
	}
	for w.lane.len() > 0 {
		w.lane.pop().schedule()
	}
}

func (w *worker) inspect() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.armed = w.hasLane && !w.inspected.Swap(true); !w.armed {
		w.emptyLane()
		return
	}
	w.inspector.Reset(inspectEvery)
	if laneIsFree := int(w.h.workers.lanes.Load()) < w.h.cfg.Shards; laneIsFree && w.lane.len() > 0 {
		w.share()
	}
}

// share gives the older half of the lane to another goroutine. It needs mu.
func (w *worker) share() {
	half := make([]*mailbox, (w.lane.len()+1)/2)
	for i := range half {
		half[i] = w.lane.pop()
	}
	go func() { // the inspector's goroutine ends at once, so this one gets its processor
		other := w.h.borrowWorker()
		other.woken, other.short, other.runsApp = append(other.woken, half...), true, true
		m := other.run(other.next())
		other.giveBack()
		m.schedule()
	}()
}

// find is lones.find for the worker's Steps. It may return an actor that has ended, whose mailbox is closed.
func (w *worker) find(to actors.Address) *lone {
	if w == nil || w.recent == nil {
		return nil
	}
	if o := *w.slot(to); o != nil && o.Address == to {
		return o
	}
	return nil
}

func (w *worker) remember(o *lone) {
	if w != nil && w.recent != nil {
		*w.slot(o.Address) = o
	}
}

func (w *worker) slot(a actors.Address) **lone {
	return &w.recent[(a.ID+uint64(a.Kind)*397)%recentActors]
}
