package reaper

import (
	"reflect"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// slot is what a command is part of. Of each there is one under way, of probes
// maxProbes.
type slot uint8

const (
	slotCycle slot = iota
	slotLease
	slotClaim
	slotPurge
	slotSweep
	slotJoin
	slotNudge
	slotProbe
)

// op is a command under way.
type op struct {
	slot    slot
	command registry.Command
	at      time.Time // when it was begun
	gone    time.Time // when it was given up; zero = it is waited for
}

// free reports whether a command may be begun in that slot.
func (t *turn) free(s slot) bool {
	n := 0
	for i := range t.ops {
		if t.ops[i].slot == s {
			n++
		}
	}
	if s == slotProbe {
		return n < maxProbes
	}
	return n == 0
}

// do begins a command.
func (t *turn) do(s slot, c registry.Command) {
	t.ops = append(t.ops, op{slot: s, command: c, at: t.now})
	protocol.Do(t.out, c)
}

// giveUp stops waiting for what did not come. Its slot stays taken as long again,
// so that a late answer is not mistaken for that of the same command asked anew.
func (t *turn) giveUp() {
	limit := t.cfg.patience()
	for i := range t.ops {
		if o := &t.ops[i]; o.gone.IsZero() && t.now.Sub(o.at) >= limit {
			o.gone = t.now
			t.onFailed(*o)
		}
	}
	kept := t.ops[:0]
	for _, o := range t.ops {
		if o.gone.IsZero() || t.now.Sub(o.gone) < limit {
			kept = append(kept, o)
		}
	}
	clear(t.ops[len(kept):])
	t.ops = kept
}

// abandoned are the commands under way, with none waited for.
func (t *turn) abandoned() []op {
	ops := append([]op(nil), t.ops...)
	for i := range ops {
		if ops[i].gone.IsZero() {
			ops[i].gone = t.now
		}
	}
	return ops
}

// onDone matches an answer to the command under way.
func (t *turn) onDone(m *protocol.Done) {
	for i := range t.ops {
		if !reflect.DeepEqual(t.ops[i].command, m.Command) {
			continue
		}
		o := t.ops[i]
		t.ops = append(t.ops[:i], t.ops[i+1:]...)
		switch {
		case !o.gone.IsZero():
			t.onLate(o, m)
		case m.Err != nil || m.Reply == nil:
			t.onFailed(o)
		default:
			t.onAnswer(o, m.Reply)
		}
		return
	}
	t.counts.unasked++
}

// onLate takes from an answer that was given up what would be lost otherwise:
// deaths, which gossip shows once.
func (t *turn) onLate(_ op, m *protocol.Done) {
	t.counts.unasked++
	if v, ok := m.Reply.(registry.View); ok {
		t.remember(v.Seen)
	}
}

// onAnswer hands a reply to whoever asked. One of a type that does not belong to
// its command is no answer.
func (t *turn) onAnswer(o op, r registry.Reply) {
	ok := false
	switch o.slot {
	case slotCycle:
		ok = t.serving() && t.asks == nil && t.onCycle(o, r)
	case slotLease:
		ok = t.onLease(o, r)
	case slotClaim:
		ok = t.onClaimed(o, r)
	case slotPurge:
		ok = t.onPurged(o, r)
	case slotSweep:
		ok = t.onSwept(o, r)
	case slotProbe:
		ok = t.onProbed(o, r)
	case slotJoin, slotNudge:
		ok = true
	}
	if !ok {
		t.onFailed(o)
	}
}

// onFailed: it is not known what came of the command. Redis and gossip failing
// end all deleting of this cycle; peers that cannot be reached do not.
func (t *turn) onFailed(o op) {
	switch o.slot {
	case slotJoin, slotNudge:
	case slotProbe:
		// No answer came back from whoever asks, so the instance may have answered.
	default:
		t.failCycle()
		t.onStepFailed(o)
	}
}

// onStepFailed tells whoever asked.
func (t *turn) onStepFailed(o op) {
	switch o.slot {
	case slotCycle:
		t.endCycle()
	case slotLease:
		t.endLeasing()
	case slotPurge:
		if t.job != nil {
			t.park(t.job)
		}
	case slotSweep:
		t.onSweepFailed()
	case slotClaim, slotJoin, slotNudge, slotProbe:
	}
}

// failCycle ends what is destructive in this cycle.
func (t *turn) failCycle() {
	if !t.cycle.failed {
		t.counts.failed++
	}
	t.cycle.failed, t.cycle.proven = true, false
	t.claims = nil
}

// coded says what the outcome of a destructive command means for the lease, and
// counts it. It is false if the caller should do no more.
func (t *turn) coded(c registry.Code) bool {
	switch c {
	case registry.NotLeader:
		t.counts.notLeader++
		t.stepDown(false)
		return false
	case registry.Changed:
		t.counts.changed++
	case registry.Denied:
		t.counts.denied++
	case registry.OK, registry.Missing, registry.Busy, registry.Held:
	}
	return true
}
