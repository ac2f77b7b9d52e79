package actorstest

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Clock is the clock of a machine: it may be wrong, run too fast or too slow,
// and be set.
type Clock struct {
	since time.Time // the World's time when it last was set
	shows time.Time // and what it was set to
	rate  float64   // how much it goes on in a second of the World
}

// NewClock returns a clock that is off by offset now and goes at rate (1 = right).
func (w *World) NewClock(offset time.Duration, rate float64) *Clock {
	return &Clock{since: w.Now, shows: w.Now.Add(offset), rate: rate}
}

// At is what the clock shows at the World's time now.
func (c *Clock) At(now time.Time) time.Time {
	return c.shows.Add(time.Duration(float64(now.Sub(c.since)) * c.rate))
}

// Set moves the clock by d at the World's time now. Timers that are armed wait as
// long as they were meant to, as those of a host do.
func (c *Clock) Set(now time.Time, d time.Duration) {
	c.shows, c.since = c.At(now).Add(d), now
}

// Wear gives an actor a clock. Without one it sees the World's time.
func (w *World) Wear(c *Clock, all ...actors.Address) {
	for _, a := range all {
		w.clocks[a] = c
	}
}

func (w *World) local(to actors.Address) time.Time {
	if c := w.clocks[to]; c != nil {
		return c.At(w.Now)
	}
	return w.Now
}

// global is when an actor's clock shows at, if nobody sets it until then; never
// earlier.
func (w *World) global(of actors.Address, at time.Time) time.Time {
	c := w.clocks[of]
	if c == nil {
		return at
	}
	wait := at.Sub(c.At(w.Now))
	if wait <= 0 {
		return w.Now
	}
	return w.Now.Add(time.Duration(float64(wait)/c.rate) + time.Microsecond)
}

// held is what waits for an actor that stands still.
type held struct {
	messages []actors.Message
	timer    time.Time // zero = none
}

// Freeze makes actors stand still, as SIGSTOP does a process: what comes for
// them waits, and so do their timers.
func (w *World) Freeze(all ...actors.Address) {
	for _, to := range all {
		if w.cores[to] == nil || w.frozen[to] != nil {
			continue
		}
		h := &held{}
		if i, ok := w.place(to); ok {
			h.timer = w.timers[i].at
			w.disarm(to)
		}
		w.frozen[to] = h
	}
}

// Frozen reports whether an actor stands still.
func (w *World) Frozen(a actors.Address) bool { return w.frozen[a] != nil }

// Thaw ends that. All that has come meanwhile comes at once, in order, and the
// timer somewhere between.
func (w *World) Thaw(all ...actors.Address) {
	for _, to := range all {
		h := w.frozen[to]
		if h == nil {
			continue
		}
		delete(w.frozen, to)
		first := w.Rand.IntN(2) == 0
		if !h.timer.IsZero() && first {
			w.arm(to, later(h.timer, w.Now))
		}
		for _, m := range h.messages {
			w.post(to, w.life[to], m, 0)
		}
		if !h.timer.IsZero() && !first {
			w.After(0, func() {
				if _, armed := w.place(to); w.cores[to] != nil && !armed && w.frozen[to] == nil {
					w.arm(to, later(h.timer, w.Now))
				}
			})
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
