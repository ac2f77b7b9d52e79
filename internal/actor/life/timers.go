package life

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

const (
	// MaxKey bounds the key of a timer or of a Name, in bytes.
	MaxKey    = 255
	maxTimers = 1 << 17
	// timersPerRing bounds the Steps that other messages of the mailbox wait for.
	timersPerRing = 256
)

// timer is a place in the queue. Keyed timers, requests and restarts each embed one.
type timer struct {
	place int // in the queue, plus one; 0 = not set
	owner interface{ expire(l *Life, now time.Time) }
}

// timers shares the runtime's one alarm among all timers of a Life.
type timers struct {
	queue   queue
	keyed   map[string]*keyedTimer
	order   uint64 // of the timer that was set last
	armed   bool   // a ring will come, at the latest at alarm
	alarm   int64
	horizon uint64 // the order at the last alarm
}

type keyedTimer struct {
	timer
	call    calls.After
	message actors.Message
}

// micros rounds up, so that no timer is early.
func micros(t time.Time) int64 { return t.Add(time.Microsecond - 1).UnixMicro() }

func (l *Life) after(call calls.After, at time.Time, m actors.Message) error {
	t := l.timers.keyed[call.Key]
	switch {
	case m == nil:
		if t != nil {
			l.cancel(&t.timer)
			delete(l.timers.keyed, call.Key)
		}
		return nil
	case t != nil:
	case len(call.Key) > MaxKey:
		return fmt.Errorf("the key of a timer has %d bytes; use at most %d", len(call.Key), MaxKey)
	case len(l.timers.keyed) >= maxTimers:
		return fmt.Errorf("an actor can have at most %d timers; cancel some, or spread them over more actors", maxTimers)
	default:
		if l.timers.keyed == nil {
			l.timers.keyed = map[string]*keyedTimer{}
		}
		t = &keyedTimer{call: call}
		t.owner, l.timers.keyed[call.Key] = t, t
	}
	t.message = m
	l.set(&t.timer, micros(at))
	return nil
}

func (t *keyedTimer) expire(l *Life, _ time.Time) {
	delete(l.timers.keyed, t.call.Key)
	l.step(t.message)
}

func (t *timers) anyActive() bool {
	for _, k := range t.keyed {
		if !k.call.Passive {
			return true
		}
	}
	return false
}

// set starts or moves a timer.
func (l *Life) set(t *timer, at int64) {
	l.timers.order++
	l.timers.queue.set(entry{at, l.timers.order, t})
	l.arm(at)
}

// arm never postpones the alarm, so that a request which is answered in time does not touch it.
func (l *Life) arm(at int64) {
	if t := &l.timers; !t.armed || at < t.alarm {
		t.armed, t.alarm = true, at
		l.runtime.Alarm(time.UnixMicro(at))
	}
}

func (l *Life) cancel(t *timer) { l.timers.queue.remove(t) }

// ring makes a Life look for due timers.
type ring struct {
	actors.Msg
	continued bool // the previous ring has left some
}

// Ring answers Transport.Alarm.
var Ring Signal = &ring{}

func (r *ring) receive(l *Life, now time.Time) {
	t := &l.timers
	if !r.continued {
		t.armed, t.horizon = false, t.order
	}
	for fired := 0; len(t.queue) > 0; fired++ {
		// A timer that a firing sets for the past waits for the next alarm. Otherwise the actor would never rest.
		next := t.queue[0]
		if next.at > now.UnixMicro() || next.order > t.horizon {
			l.arm(next.at)
			return
		}
		if fired == timersPerRing {
			l.runtime.Signal(l.self, &ring{continued: true})
			return
		}
		t.queue.remove(next.timer)
		next.timer.owner.expire(l, now)
	}
}
