package roomactor

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// retryAfter is the pause after a failure of the store.
const retryAfter = presence.Millis(1000)

// work carries out the actor's requests (D2).
type work struct {
	loaded  bool
	saved   Saved // as the store has it
	ops     []*op
	started int             // how many of ops the current attempt covers
	active  bool            // an attempt is under way
	retryAt presence.Millis // after a failed one
	refused bool            // it failed with ErrTenure
	saves   uint64          // attempts, for Save.Seq
	done    uint64          // ops that have finished
}

// proceed starts the next attempt, and those after it if it finishes at once.
func (d *Driver) proceed(now presence.Millis, room Room, out *actors.Outbox) {
	if d.refused {
		d.refused = false
		room.CheckTenure()
	}
	for !d.active && now >= d.retryAt && (!d.loaded || len(d.ops) > 0) {
		if d.active = true; d.loaded {
			d.start(room, out)
		} else {
			out.Call(d.load)
		}
	}
}

func (d *Driver) start(room Room, out *actors.Outbox) {
	o := d.ops[0]
	d.started = 1
	switch r := o.request.(type) {
	case actors.RoomSend:
		if r.Key == "" { // a failed attempt may have been stored
			r.Key = fmt.Sprintf("#%d.%d", d.load.Tenure, d.done)
		}
		room.Post(r)
	case actors.RoomSave:
		for _, next := range d.ops[1:] { // of consecutive saves, only the last is written
			later, ok := next.request.(actors.RoomSave)
			if !ok {
				break
			}
			r = later
			d.started++
		}
		d.save(Saved{r.State, deadline(r.Wake)}, out)
	default:
		switch {
		case o.erased != "":
			out.Call(Forget{d.load.Room, o.erased})
		case o.deadline == d.saved.Wake:
			d.save(Saved{State: d.saved.State}, out)
		default: // a save has replaced the deadline
			d.finish(nil, out)
		}
	}
}

func (d *Driver) save(s Saved, out *actors.Outbox) {
	d.saves++
	out.Call(Save{d.load, d.saves, s})
}

// onResult reports whether m answers a request of the Driver.
func (d *Driver) onResult(now presence.Millis, m *actors.Result, out *actors.Outbox) bool {
	switch m.Request.(type) {
	case Load, Save, Forget:
	default:
		return false
	}
	if m.Err != nil {
		d.active, d.retryAt, d.refused = false, now+retryAfter, errors.Is(m.Err, ErrTenure)
		return true
	}
	switch r := m.Request.(type) {
	case Load:
		d.saved, d.loaded = m.Value.(Saved), true
	case Save:
		d.saved = r.Saved
	}
	d.finish(nil, out)
	return true
}

// Posted ends an attempt of Room.Post. NotNow repeats it later.
func (d *Driver) Posted(now time.Time, why actors.Refusal, out *actors.Outbox) {
	switch why {
	case actors.NotRefused:
		d.finish(nil, out)
	case actors.NotThere:
		d.finish(actors.ErrNoPeer, out)
	default:
		d.active, d.retryAt = false, millis(now)+retryAfter
	}
}

// finish removes the ops of the current attempt, and tells the actor. An actor that runs has
// requested them, because none starts while there are any.
func (d *Driver) finish(err error, out *actors.Outbox) {
	for _, o := range d.ops[:d.started] {
		d.done++
		switch {
		case o.erased != "":
			delete(d.erased, o.erased)
		case d.life == nil:
		case o.request != nil:
			d.deliver(&delivery{message: &actors.Result{Request: o.request, Err: err}, done: o}, out)
		case o.deadline > 0:
			d.life.firing = false
		}
	}
	clear(d.ops[:d.started])
	d.ops, d.started, d.active = d.ops[d.started:], 0, false
}
