package instance

import (
	"time"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// expire pauses an instance whose time has come, before anything else is done at
// that time.
func (t *turn) expire() {
	if t.phase != registry.Serving || !t.reached(t.until) {
		return
	}
	t.phase, t.until = registry.Paused, time.Time{}
	t.stand(t.standing())
}

// beat says that this life lives. Its marker is new each time: one that was
// written before, and came back after Redis lost its data, would hide the loss
// from the others.
func (t *turn) beat() {
	t.ask(registry.Beat{Life: t.life, Draining: t.draining, Marker: t.word()})
}

func (t *turn) onBeat(a attempt, c registry.Beat, d registry.Done) {
	switch d.Code {
	case registry.OK:
		t.counts.Beats++
		t.seq = d.Seq
		t.look(a, d)
		t.acknowledged(a, d, c.Draining)
	case registry.Denied:
		t.fence(d)
	case registry.Missing:
		t.onMissing(d)
	default:
		t.failed()
	}
}

// onMissing: Redis has lost this life. If nobody can have reaped it, it is
// registered again.
func (t *turn) onMissing(d registry.Done) {
	if t.reached(t.acked.Add(t.cfg.Stale)) {
		t.fence(d)
		return
	}
	t.lost = true
	t.ask(registry.Reassert{
		Life: t.life, Addresses: t.cfg.Addresses, Draining: t.draining,
		LastAck: t.stored, Window: presence.Millis(t.cfg.Stale.Milliseconds()),
	})
}

func (t *turn) onReassert(a attempt, c registry.Reassert, d registry.Done) {
	switch d.Code {
	case registry.OK:
		t.counts.Reasserted++
		t.look(a, d)
		t.acknowledged(a, d, c.Draining)
	case registry.Denied:
		t.fence(d)
	default:
		t.failed()
	}
}

// look notes which data on which server answered, and by which clock. What
// answered first is only remembered, and an empty name says nothing. If Redis
// TIME steps ahead, this instance looks silent at once, and others may take its
// rooms although it beats.
func (t *turn) look(a attempt, d registry.Done) {
	changed := func(known *string, seen string) bool {
		if seen == "" {
			return false
		}
		differs := *known != "" && *known != seen
		*known = seen
		return differs
	}
	marker, server := changed(&t.marker, d.Marker), changed(&t.server, d.Server)
	if stepped := t.stepped(a, d); marker || server || stepped {
		t.counts.Discontinuities++
		t.lost = true
	}
}

// stepped says whether Redis TIME went on otherwise than the node's clock by more
// than a heartbeat since it was last heard. Neither answer says more than that it
// was given between the question and its coming.
func (t *turn) stepped(a attempt, d registry.Done) bool {
	if t.acked.IsZero() {
		return false
	}
	passed := time.Duration(d.Now-t.stored) * time.Millisecond
	return passed < a.start.Sub(t.heard)-t.cfg.Heartbeat || passed > t.now.Sub(t.acked)+t.cfg.Heartbeat
}

// acknowledged: Redis has this life. Draining is what it was told of that.
func (t *turn) acknowledged(a attempt, d registry.Done, draining bool) {
	t.acked, t.heard, t.stored = t.began(a), t.now, d.Now
	t.doubt, t.failures = time.Time{}, 0
	t.nudged, t.exited = false, false
	t.due = t.acked.Add(t.cfg.Heartbeat - t.upTo(t.cfg.Heartbeat/10))
	if t.draining && !draining {
		t.due = t.now
	}
	t.serve(t.acked.Add(t.cfg.TTL))
}

// serve goes on until then. If that is over already, the answer came too late to
// serve by it.
func (t *turn) serve(until time.Time) {
	was := t.phase
	if t.reached(until) {
		t.phase, t.until = registry.Paused, time.Time{}
		if was != registry.Paused {
			t.stand(t.standing())
		}
		return
	}
	t.phase, t.until = registry.Serving, until
	s := t.standing()
	s.Lost = t.lost || was == registry.Paused
	t.lost = false
	t.stand(s)
}
