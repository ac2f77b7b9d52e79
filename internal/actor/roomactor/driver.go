package roomactor

import (
	"bytes"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// The pause before a restart doubles, until the actor has run for stableAfter.
	firstBackoff, lastBackoff = presence.Millis(100), presence.Millis(10_000)
	stableAfter               = presence.Millis(60_000)

	// probeEvery is how often an unfinished round is checked for a loss (D4).
	probeEvery = presence.Millis(5000)

	// skipPause precedes the restart after a peer's message has caused a panic.
	skipPause = presence.Millis(10)
	// stuckAfter is the age at which a stored deadline is left to the Epilogue when the room ends.
	stuckAfter = presence.Millis(2000)
)

// Room is what a Driver needs of its room.
type Room interface {
	// Positions visits each peer, with what the actor may see of it or nil. A position that
	// has not changed is the same pointer.
	Positions(visit func(presence.PublicID, *presence.Position))
	// Post carries out a send, and calls Driver.Posted at once or later.
	Post(actors.RoomSendAbout)
	// Forget drops the messages that concern an erased user.
	Forget(presence.PublicID)
	// Members returns all who belong to the room, without positions.
	Members() []presence.RoomPeer
	// Until returns the end of the room.
	Until() presence.Millis
	// CheckTenure is called when the store has refused the tenure.
	CheckTenure()
}

// Driver runs the actor of one room for one tenure.
type Driver struct {
	room  presence.RoomID
	actor actors.Address
	load  Load

	life               *life // nil = the actor is not running
	restartAt, backoff presence.Millis
	busyUntil          presence.Millis
	until              presence.Millis      // the end of the room
	culprit            actors.RoomEventType // of the last panic, unless a peer sent it
	unnumbered         bool                 // the next RoomBegan follows messages that release 0.6 may have lost

	erasures, deadlines repetition
	repeated            presence.Millis // the deadline that deadlines applies to

	events
	work
	faults
}

// life is the Driver's side of one life of the actor.
type life struct {
	permit
	began               presence.Millis
	delivered, reported uint64
	round               uint64          // the last delivery of the unfinished round; 0 = none
	probeAt             presence.Millis // while there is one
	firing              bool            // the deadline was delivered, and its op has not finished
}

// NewDriver returns the Driver for a tenure of a room. kept are the messages of earlier tenures.
func NewDriver(room *model.Room, tenure uint64, kind actors.Kind, kept []*presence.RoomMessage) *Driver {
	d := &Driver{
		room: room.ID, actor: actors.Address{Kind: kind, ID: uint64(room.Key)}, load: Load{room.Key, tenure}, until: room.Until,
		events: events{keep: room.Keep, peers: map[presence.PublicID]*peer{}, erased: map[presence.PublicID]bool{}},
		faults: faults{vitals: newVitals(room)},
	}
	for _, m := range kept {
		d.Said(m)
	}
	return d
}

// Handle reports whether m was for the Driver.
func (d *Driver) Handle(now time.Time, m actors.Message, out *actors.Outbox) bool {
	switch m := m.(type) {
	case *report:
		d.onReport(millis(now), m, out)
	case *Inspect:
		out.Reply(out.Asker, d.status(millis(now)))
	case *Wake:
		d.busyUntil = max(d.busyUntil, millis(now)+hold)
		d.noteErased(m.Erased)
		if out.Asker != 0 { // a question must not overtake the replay
			out.Reply(out.Asker, d.life != nil && !d.waits(func(e *entry) bool { return e.overdue }))
		}
	case *actors.Down:
		if m.Actor != d.actor {
			return false
		}
		d.onDown(millis(now), m.Reason, out)
	case *actors.Result:
		return d.onResult(millis(now), m, out)
	default:
		return false
	}
	return true
}

func (d *Driver) onReport(now presence.Millis, r *report, out *actors.Outbox) {
	l := d.life
	if l == nil || r.permit != &l.permit {
		return
	}
	if l.reported++; r.seq != l.reported {
		d.halt(now, out)
		return
	}
	d.ops, d.busyUntil = append(d.ops, r.ops...), max(d.busyUntil, r.busy)
	if r.handled >= l.round {
		l.round, l.probeAt = 0, 0
		d.land(d.saved.Handled)
	}
}

func (d *Driver) onDown(now presence.Millis, why actors.ExitReason, out *actors.Outbox) {
	if d.life == nil {
		return
	}
	var m actors.Message
	if current := d.life.current.Load(); why == actors.Panicked && current != nil {
		m = current.message
	}
	if why == actors.Panicked && !d.life.explained.Load() {
		d.fail(now, Panic, "an effect of its Step panicked, such as the handler of a Call", out)
	}
	if e, ok := m.(*actors.RoomEvent); ok && !fromPeer(m) {
		d.culprit = e.Type
	}
	d.ended(now, fromPeer(m))
}

// Drive does all that is due. The room calls it after each Step under its grant, which lasts
// until the given time, or without a limit if that is zero.
func (d *Driver) Drive(now, until time.Time, room Room, out *actors.Outbox) {
	ms := millis(now)
	if d.until = room.Until(); d.queued > maxQueued {
		d.fail(ms, Overflow, "more than 1 MiB of events waited for the actor; they were dropped, and it restarts", out)
		d.halt(ms, out)
		d.discard(d.saved.Handled)
	}
	d.storeFault(ms, out)
	d.proceed(ms, room, out)
	switch l := d.life; {
	case l != nil:
		if *l.until.Load() != until {
			l.until.Store(new(until))
		}
		if l.round == 0 {
			if ms-l.began >= stableAfter {
				d.culprit = 0
			}
			d.deliverRound(ms, d.news(ms, room), out)
		} else if ms >= l.probeAt {
			l.probeAt = ms + probeEvery
			d.deliver(&delivery{last: true}, out)
		}
	case d.loaded && len(d.ops) == 0 && ms >= d.restartAt:
		d.begin(ms, until, room, out)
	}
}

// begin starts the actor. A deadline precedes the peers, so that a position on which the actor
// always panics cannot keep it from firing.
func (d *Driver) begin(now presence.Millis, until time.Time, room Room, out *actors.Outbox) {
	d.life = &life{began: now, permit: permit{vitals: d.vitals}}
	d.life.until.Store(&until)
	d.drop(func(e *entry) bool { return d.keep && e.N != 0 && e.N <= d.saved.Handled })
	for _, e := range d.queue {
		e.overdue = fromPeer(&e.RoomEvent)
	}
	began := &actors.RoomBegan{
		Room: d.room, Tenure: d.load.Tenure, State: bytes.Clone(d.saved.State),
		Members: room.Members(), Until: time.UnixMilli(int64(d.until)), Missed: d.lost > d.saved.Handled || d.unnumbered,
	}
	d.unnumbered = false
	first := &delivery{message: began, n: max(d.saved.Handled, d.lost)}
	if wake := d.saved.Wake; wake > 0 {
		began.Wake = time.UnixMilli(int64(wake))
	} else if wake < 0 {
		first.then = &op{deadline: wake}
	}
	d.deliverRound(now, d.appendDeadline([]*delivery{first}, now), out)
	out.Monitor(d.actor)
}

func (d *Driver) appendDeadline(round []*delivery, now presence.Millis) []*delivery {
	wake := d.saved.Wake
	if wake <= 0 || now < wake || d.life.firing || wake == d.repeated && now < d.deadlines.at || d.deadlineWaits() {
		return round
	}
	d.life.firing = true
	return append(round, &delivery{message: &actors.RoomEvent{Type: actors.DeadlinePassed}, then: &op{deadline: wake}})
}

// deadlineWaits reports whether messages must be handled first: those sent before the deadline,
// or all if the deadline causes panics. It does not wait behind other events that keep causing them.
func (d *Driver) deadlineWaits() bool {
	failing := d.culprit == actors.DeadlinePassed
	if d.culprit != 0 && !failing && d.backoff > firstBackoff {
		return false
	}
	return d.waits(func(e *entry) bool { return fromPeer(&e.RoomEvent) && (failing || e.at < d.saved.Wake) })
}

func (d *Driver) deliverRound(now presence.Millis, round []*delivery, out *actors.Outbox) {
	for i, m := range round {
		m.last = i == len(round)-1
		d.deliver(m, out)
		d.life.round, d.life.probeAt = m.seq, now+probeEvery
	}
}

func (d *Driver) deliver(m *delivery, out *actors.Outbox) {
	d.life.delivered++
	if m.permit, m.seq = &d.life.permit, d.life.delivered; m.seq == 1 {
		out.Start(d.actor, m)
	} else {
		out.Send(d.actor, m)
	}
}

// Suspend stops the actor while the room has no grant. The next Drive starts it again.
func (d *Driver) Suspend(now time.Time, out *actors.Outbox) { d.halt(millis(now), out) }

func (d *Driver) halt(now presence.Millis, out *actors.Outbox) {
	if d.life != nil {
		d.Revoke()
		out.Demonitor(d.actor)
		d.deliver(&delivery{}, out) // so that it stops before its successor starts
		d.ended(now, false)
	}
}

// ended schedules the restart of an actor that no longer steps. skip: a peer's message caused its panic.
func (d *Driver) ended(now presence.Millis, skip bool) {
	if now-d.life.began >= stableAfter {
		d.backoff = 0
	}
	if d.restartAt = now + skipPause; !skip {
		d.backoff = min(max(2*d.backoff, firstBackoff), lastBackoff)
		d.restartAt = now + d.backoff
	}
	d.recall(d.life.begun.Load(), skip)
	d.rewind(d.saved.Handled)
	d.life = nil
}

// Revoke keeps the actor from stepping again. The room calls it when it stops.
func (d *Driver) Revoke() {
	if d.life != nil {
		d.life.until.Store(nil)
	}
}

// End delivers the remaining events and the end of the room. The actor keeps its permit for
// them, since no other node can serve a room that has ended.
func (d *Driver) End(now time.Time, why presence.Why, out *actors.Outbox) {
	if d.life == nil {
		return
	}
	ms, wake := millis(now), d.saved.Wake
	expired, due := why == presence.WhyEnded, wake > 0 && wake <= min(ms, d.until)
	if expired && due && ms-wake > stuckAfter { // the store may not learn that it was handled
		d.halt(ms, out)
		return
	}
	if d.active && len(d.ops) > 0 {
		if _, closing := d.ops[0].request.(actors.RoomClose); closing { // the end has overtaken its Result
			d.finish(ms, nil, out)
		}
	}
	round := d.take(len(d.queue), d.saved.Acted)
	if due {
		round = d.appendDeadline(round, ms)
	}
	if expired && (due || len(d.ops) > 0) { // so that no Epilogue follows
		last := d.saved
		last.Wake = 0
		d.save(last, true, out)
	}
	d.deliverRound(ms, append(round, &delivery{message: &actors.RoomEvent{Type: actors.RoomEnded, Why: why}}), out)
	d.life = nil
}

// Busy reports whether the room must keep running although it has no peers.
func (d *Driver) Busy(now presence.Millis) bool {
	return len(d.ops) > 0 || now < d.busyUntil || d.saved.Wake > 0 && d.saved.Wake <= now
}

// Next returns the next time after now at which the room must call Drive, or 0.
func (d *Driver) Next(now presence.Millis) (next presence.Millis) {
	var probeAt presence.Millis
	if d.life != nil {
		probeAt = d.life.probeAt
	}
	for _, at := range [...]presence.Millis{d.retryAt, d.restartAt, d.busyUntil, d.saved.Wake, probeAt, d.erasures.at, d.deadlines.at, d.storeAt} {
		if at > now && (next == 0 || at < next) {
			next = at
		}
	}
	return next
}
