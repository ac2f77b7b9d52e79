package roomactor

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// retryAfter is the pause after a failure of the store.
const retryAfter = presence.Millis(1000)

var errAfterEnd = invalid("Wake is after the end of the room; the state was saved, but the deadline fires only if the room is extended")

// work carries out the actor's requests (D2).
type work struct {
	loaded  bool
	saved   Saved // as the store has it
	ops     []*op
	started int             // how many of ops the current attempt covers
	active  bool            // an attempt is under way
	retryAt presence.Millis // after a failed one
	refused bool            // it failed with ErrTenure
	doubt   bool            // a failed attempt at the first of ops may have been committed
	saves   uint64          // attempts, for Save.Seq
	done    uint64          // ops that have finished
}

// backlog is the cost of the requests that wait.
func (w *work) backlog() (cost int) {
	for _, o := range w.ops {
		cost += o.cost
	}
	return cost
}

// proceed starts the next attempt, and those after it if it finishes at once.
func (d *Driver) proceed(now presence.Millis, room Room, out *actors.Outbox) {
	if d.refused {
		d.refused = false
		room.CheckTenure()
	}
	for !d.active && now >= d.retryAt && (!d.loaded || len(d.ops) > 0) {
		if d.active = true; d.loaded {
			d.start(now, room, out)
		} else {
			out.Call(d.load)
		}
	}
}

func (d *Driver) start(now presence.Millis, room Room, out *actors.Outbox) {
	o, next := d.ops[0], d.saved
	d.started = 1
	switch r := o.request.(type) {
	case actors.RoomSend, actors.RoomSendAbout:
		if o.send.Key == "" { // a failed attempt may have been stored
			o.send.Key = fmt.Sprintf("#%d.%d", d.load.Tenure, d.done)
		}
		room.Post(*o.send)
	case actors.RoomKick:
		out.Call(Command{d.load, d.room, r.User})
	case actors.RoomClose:
		out.Call(Command{d.load, d.room, ""})
	case actors.RoomSave:
		for _, following := range d.ops[1:] { // of consecutive saves, only the last is written
			later, ok := following.request.(actors.RoomSave)
			if !ok {
				break
			}
			r, o = later, following
			d.started++
		}
		next.State, next.Wake, next.Handled = r.State, deadline(r.Wake), o.handled
		d.save(next, false, out)
	default:
		switch {
		case o.again:
			d.finish(now, nil, out)
		case o.erased != "":
			room.Forget(o.erased) // earlier sends may have been about the user
			out.Call(Forget{d.load.Room, o.erased})
		case o.acted != 0:
			next.Acted = o.acted
			d.save(next, true, out)
		case o.deadline == d.saved.Wake:
			next.Wake = 0
			d.save(next, true, out)
		default: // a save has replaced the deadline
			d.finish(now, nil, out)
		}
	}
}

func (d *Driver) save(s Saved, sameState bool, out *actors.Outbox) {
	d.saves++
	out.Call(Save{d.load, d.saves, s, sameState})
}

// onResult reports whether m answers a request of the Driver.
func (d *Driver) onResult(now presence.Millis, m *actors.Result, out *actors.Outbox) bool {
	switch m.Request.(type) {
	case Load, Save, Forget, Command:
	case SaveFault:
		if d.storing = false; m.Err != nil {
			d.stored, d.storeAt = nil, now+retryAfter
		}
		return true
	default:
		return false
	}
	switch {
	case errors.Is(m.Err, actors.ErrNoPeer) && d.doubt: // the earlier attempt has kicked the user
	case errors.Is(m.Err, actors.ErrNoPeer), errors.Is(m.Err, actors.ErrRoomRequest):
		d.finish(now, m.Err, out)
		return true
	case m.Err != nil:
		d.active, d.doubt, d.retryAt, d.refused = false, true, now+retryAfter, errors.Is(m.Err, ErrTenure)
		return true
	}
	switch r := m.Request.(type) {
	case Load:
		d.onLoaded(m.Value.(Loaded))
	case Save:
		d.saved = r.Saved
	}
	d.finish(now, nil, out)
	return true
}

func (d *Driver) onLoaded(l Loaded) {
	d.saved, d.loaded = l.Saved, true
	for _, e := range d.queue {
		if e.N != 0 { // the queue has this message and all later ones, also if the store has pruned them since
			l.Pruned = min(l.Pruned, e.N-1)
			d.unnumbered = l.Unnumbered && e.N <= l.Handled
			break
		}
	}
	d.lost = max(d.lost, l.Pruned)
}

// Posted ends an attempt of Room.Post. NotNow repeats it later.
func (d *Driver) Posted(now time.Time, why protocol.Refusal, out *actors.Outbox) {
	switch why {
	case protocol.NotRefused:
		d.finish(millis(now), nil, out)
	case protocol.NotThere:
		d.finish(millis(now), actors.ErrNoPeer, out)
	default:
		d.active, d.retryAt = false, millis(now)+retryAfter
	}
}

// finish removes the ops of the current attempt, and tells the actor. An actor that runs has
// requested them, because none starts while there are any.
func (d *Driver) finish(now presence.Millis, err error, out *actors.Outbox) {
	for _, o := range d.ops[:d.started] {
		d.done++
		switch {
		case o.request != nil:
			d.answer(now, o, err, out)
		case o.erased != "" && o.again:
			d.erased[o.erased] = false
			d.erasures.postpone(now)
		case o.erased != "":
			delete(d.erased, o.erased)
			d.erasures = repetition{}
		case o.deadline > 0 && d.life != nil:
			if d.life.firing = false; !o.again || d.repeated != o.deadline {
				d.repeated, d.deadlines = o.deadline, repetition{}
			}
			if o.again {
				d.deadlines.postpone(now)
			}
		}
	}
	clear(d.ops[:d.started])
	d.ops, d.started, d.active, d.doubt = d.ops[d.started:], 0, false, false
}

func (d *Driver) answer(now presence.Millis, o *op, err error, out *actors.Outbox) {
	if save, ok := o.request.(actors.RoomSave); ok && deadline(save.Wake) > d.until {
		err = errAfterEnd
	}
	if err != nil {
		d.fail(now, Refused, fmt.Sprintf("%T: %v", o.request, err), out)
	}
	if d.life != nil {
		d.deliver(&delivery{message: &actors.Result{Request: o.request, Err: err}, done: o}, out)
	}
}

// repetition paces a deadline or the erasures that are delivered again.
type repetition struct{ at, pause presence.Millis }

func (r *repetition) postpone(now presence.Millis) {
	r.pause = min(max(2*r.pause, firstBackoff), stableAfter)
	r.at = now + r.pause
}
