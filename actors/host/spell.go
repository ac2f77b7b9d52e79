package host

import "runtime"

// baton lets a goroutine that is about to be idle run the mailbox that it has just woken.
// Waking another goroutine for it would cost several times as much as a message.
type baton struct {
	next   *mailbox // marked as running; the holder must run it or schedule it
	worker *worker  // takes all woken mailboxes instead; may be nil
	effort int32    // deliveries of the last turn
}

// take reports whether b takes charge of m. A nil baton never does.
func (b *baton) take(m *mailbox) bool {
	switch {
	case b == nil || b.next != nil:
		return false
	case b.worker != nil:
		b.worker.wake(m)
	default:
		b.next = m
	}
	return true
}

// workerOf returns the worker that sends with b, or nil.
func (b *baton) workerOf() *worker {
	if b == nil {
		return nil
	}
	return b.worker
}

// fromApp reports whether one of an application's actors sends with b.
func (b *baton) fromApp() bool { return b.workerOf() != nil && b.worker.runsApp }

func (b *baton) workerID() uint32 {
	if w := b.workerOf(); w != nil {
		return w.id
	}
	return 0
}

// fullTurn is the number of deliveries from which a turn counts as a whole chunk of
// the dispatcher's Throughput.
const fullTurn = 64

// schedule passes a mailbox that is marked as running to another goroutine. m may be nil.
func (m *mailbox) schedule() {
	switch {
	case m == nil:
	case m.process != nil:
		m.dispatcher.Schedule(m.run)
	case m.kind.Placement == Sharded: // there are too few to need a queue
		m.kind.h.dispatcher.Schedule(m.run)
	default:
		m.kind.queue.push(m)
	}
}

// run is one spell of the actor: until nothing is left to do. It then continues with the
// mailbox that its last turn woke.
func (m *mailbox) run() {
	var next *mailbox
	for effort := 0; m != nil; {
		if m.process == nil {
			w := m.kind.h.borrowWorker()
			m = w.run(m)
			w.giveBack()
			continue
		}
		system, work := m.take()
		if system == nil && work == nil {
			m, next = next, nil
			continue
		}
		next.schedule()
		if effort >= m.dispatcher.Throughput()*fullTurn {
			effort = 0
			runtime.Gosched()
		}
		b := m.invoke(system, work)
		next, effort = b.next, effort+min(1+int(b.effort), fullTurn)
	}
}

// runOnce is run for a caller that has work of its own: other goroutines do all but the first turn.
func (m *mailbox) runOnce() {
	if m.process == nil {
		w := m.kind.h.borrowWorker()
		if w.turn(m, 1) {
			m.schedule()
		}
		w.scheduleWoken()
		w.giveBack()
		return
	}
	system, work := m.take()
	if system == nil && work == nil {
		return
	}
	m.invoke(system, work).next.schedule()
	m.mu.Lock()
	m.running = false
	m.unlockAndWake()
}

// invoke runs one turn, and returns its baton.
func (m *mailbox) invoke(system any, work *chunk) (b baton) {
	defer func() {
		// Cores are recovered further in; this is for a fault of the host itself.
		if r := recover(); r != nil {
			m.invoker.EscalateFailure(r, nil)
		}
		b, m.baton = m.baton, baton{}
	}()
	if system != nil {
		m.handleSystem(system)
	} else {
		m.invoker.InvokeUserMessage(work)
	}
	return b
}
