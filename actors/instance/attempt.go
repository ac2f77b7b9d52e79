package instance

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// attempt is the command that is under way, or that was given up last.
type attempt struct {
	command registry.Command // nil = none, or answered
	start   time.Time
	open    bool // under way
}

// ask sends a command to Redis.
func (t *turn) ask(c registry.Command) {
	t.last = attempt{command: c, start: t.now, open: true}
	protocol.Do(t.out, c)
}

// onDone takes in the answer to the last command, also if that was given up
// meanwhile. One to an earlier command is too old to act on: what it says of this
// life, the next answer will say too.
func (t *turn) onDone(m *protocol.Done) {
	if t.last.command == nil || m.Command != t.last.command {
		return
	}
	a := t.last
	t.last = attempt{}
	d, ok := m.Reply.(registry.Done)
	ok = ok && m.Err == nil
	if ok {
		t.counts.RoundTrip = registry.Elapsed(t.now, a.start)
	}
	switch {
	case t.farewell.begun:
		t.onFarewell(a, d, ok)
	case !ok:
		t.failed()
	default:
		t.onAnswer(a, d)
	}
}

func (t *turn) onAnswer(a attempt, d registry.Done) {
	switch c := a.command.(type) {
	case registry.Register:
		t.onRegister(a, c, d)
	case registry.Beat:
		t.onBeat(a, c, d)
	case registry.Reassert:
		t.onReassert(a, c, d)
	}
}

// began is when an acknowledged attempt surely had begun. Beats differ by their
// markers, but an answer to another command may be that to an equal one that was
// given up: so the start of the first of those counts.
func (t *turn) began(a attempt) time.Time {
	if _, ok := a.command.(registry.Beat); ok || t.doubt.IsZero() {
		return a.start
	}
	return t.doubt
}

// giveUp no longer waits for a command whose answer should be here.
func (t *turn) giveUp() {
	if !t.last.open || !t.reached(t.last.start.Add(patience*t.cfg.Deadline())) {
		return
	}
	t.last.open = false
	if _, ok := t.last.command.(registry.Beat); !ok && t.doubt.IsZero() {
		t.doubt = t.last.start
	}
	t.failed()
}

// failed puts the next attempt off: the more failures in a row the longer, up to
// a heartbeat, and by chance, so that not all come at once when Redis is back.
func (t *turn) failed() {
	t.counts.Failed++
	t.failures++
	pause := t.cfg.Heartbeat >> max(0, retries+1-t.failures)
	t.due = t.now.Add(pause - t.upTo(pause/2))
}

// upTo is a random duration from 0 to d.
func (t *turn) upTo(d time.Duration) time.Duration {
	return time.Duration(t.rand.Int64N(int64(d) + 1))
}
