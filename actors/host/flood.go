package host

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// A sender pauses for floodCost per message that it has added to a flooded mailbox, between one
// floodPoll and longestPause. A pause always ends, so actors that flood each other cannot deadlock.
const (
	floodCost    = 10 * time.Microsecond
	floodPoll    = time.Millisecond
	longestPause = 100 * time.Millisecond
)

// flood records what a turn of an application's actors has added to mailboxes beyond their bound.
type flood struct {
	added int
	box   *mailbox // the last of them
	to    actors.Address
	from  actors.Address
}

func (w *worker) noteFlood(n int, box *mailbox, to actors.Address) {
	w.flood = flood{added: w.flood.added + n, box: box, to: to, from: w.out.Self}
}

// slowDown ends a turn that has handled some messages of own, and has added to a flood.
func (w *worker) slowDown(own *mailbox, handled int) {
	h, f := w.h, &w.flood
	added, flooded := f.added, f.box
	if _, speak := h.faults.lines.Allow(subject{"flood", f.to.Kind}, h.clock.now()); speak {
		h.log.Warn("an actor is far behind, so its senders are slowed; send less, or set Spec.Mailbox to drop the excess",
			"actor", h.name(f.to), "queued", flooded.depth.Load(), "sender", h.name(f.from))
	}
	*f = flood{}
	// A pause would only prolong the flood that this turn is working off.
	if catchesUp := own.overBound() && added <= handled; catchesUp {
		return
	}
	pause := min(time.Duration(added)*floodCost, longestPause)
	if flooded == own {
		pause = 0
	}
	own.suspend(true)
	own.resumeAfter(pause, flooded)
}

// resumeAfter ends a pause, earlier if the flood has ended.
func (m *mailbox) resumeAfter(pause time.Duration, flooded *mailbox) {
	time.AfterFunc(floodPoll, func() {
		if pause > floodPoll && flooded.overBound() {
			m.resumeAfter(pause-floodPoll, flooded)
		} else {
			m.suspend(false)
		}
	})
}
