package user

import (
	"time"

	"github.com/kith-nearby/kith/presence"
)

// A user has one timer. Code that sets a deadline calls wakeBy. A Tick uses the timer up, so
// every deadline must be found again after it, in one of two ways:
//
//   - It is in eachDeadline.
//   - Its feature runs at the end of every turn (see finish), and calls wakeBy for what is not due.
//
// TestEveryTimeIsADeadlineOrExplained fails for a time in State that is not accounted for.

// eachDeadline lists the deadlines, in the order in which a Tick handles them. The first function
// returns the earliest time, or 0 for none. The second does what is due, and runs at every Tick.
//
// This is not a table of functions, because a call through one would move the turn to the heap.
func (t *turn) eachDeadline(p *deadlinePass) {
	p.always(t.friendsDue, t.expireFriends)
	p.ifExtra(t.silenceDue, t.withdrawSilent)
	p.ifExtra(t.sharesDue, t.endShares)
	p.ifExtra(t.gracesDue, t.endGraces)
	p.always(t.set.Due, t.reviewHeld)
	p.ifExtra(t.radiusDue, t.tickRadius)
	p.always(t.areaDue, t.tickArea)
	if t.extra == nil {
		return // spares most users the method values below, which must all be ifExtra
	}
	p.ifExtra(t.strangersDue, t.tickStrangers)
	p.ifExtra(t.settleDue, t.settle)
	p.ifExtra(t.retryDue, t.retryStore)
	p.ifExtra(t.greetingsDue, t.repeatGreetings)
	p.ifExtra(t.announceDue, t.announceNow)
	p.ifExtra(t.partingsDue, t.forgetPartings)
	p.ifExtra(t.roomsDue, t.checkRooms)
	p.ifExtra(t.offerDue, t.expireOffer)
}

// deadlinePass is one pass over eachDeadline. It handles the deadlines, or finds the earliest.
type deadlinePass struct {
	state   *State
	handles bool
	next    presence.Millis
}

func (p *deadlinePass) always(due func() presence.Millis, handle func()) {
	if p.handles {
		handle()
	} else {
		p.next = sooner(p.next, due())
	}
}

// ifExtra skips a deadline unless extra exists. An earlier handler may have allocated or freed it.
func (p *deadlinePass) ifExtra(due func() presence.Millis, handle func()) {
	if p.state.extra != nil {
		p.always(due, handle)
	}
}

// onTick ends the session, or else does all that is due.
func (t *turn) onTick() {
	t.wake = 0
	if t.conns == 0 && t.now >= t.quitAt() {
		t.endPlaces()
		t.leaveSOS()
		t.noteHeld()
		t.signOff()
		return
	}
	t.eachDeadline(&deadlinePass{state: t.State, handles: true})
	t.rearm()
}

// rearm asks for a Tick at the earliest deadline. It follows all handlers, because one may move
// the deadline of another.
func (t *turn) rearm() {
	p := deadlinePass{state: t.State}
	if t.conns == 0 {
		p.next = t.quitAt()
	}
	t.eachDeadline(&p)
	t.wakeBy(p.next)
}

// wakeBy makes sure of a Tick at or before at.
func (t *turn) wakeBy(at presence.Millis) {
	if at <= 0 || (t.wake != 0 && t.wake <= at) {
		return
	}
	t.wake = at
	t.out.Timer(time.UnixMilli(int64(at)))
}

// sooner returns the earlier of two deadlines, where 0 is none.
func sooner(a, b presence.Millis) presence.Millis {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
