package roomactor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxPending  = 4 << 20 // bytes of requests without a Result
	requestCost = 1 << 10 // added to the size of each

	// Those of a client's message.
	maxText, maxData, maxKey = 4096, 16_384, 64

	// hold is how long a message keeps an empty room running, before the room's own linger.
	hold = presence.Millis(10_000)
)

// Wrap returns the Core that runs an application's Core for a Driver.
func Wrap(core actors.Core) actors.Core { return &wrapper{core: core} }

type wrapper struct {
	core                actors.Core
	permit              *permit // nil until RoomBegan
	delivered, reported uint64

	pending int             // cost of the requests without a Result
	wake    presence.Millis // the deadline once those are carried out
	busy    presence.Millis // as last reported
}

// Release implements actors.Releaser.
func (w *wrapper) Release() {
	if r, ok := w.core.(actors.Releaser); ok {
		r.Release()
	}
}

// Step passes m to the Core, and its saves and sends to the room.
func (w *wrapper) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	room := actors.Room(presence.RoomKey(out.Self.ID))
	d, fromRoom := m.(*delivery)
	if fromRoom && w.permit == nil {
		w.permit = d.permit
		out.Monitor(room)
	}
	down, _ := m.(*actors.Down)
	if w.permit == nil || !w.permit.valid(now) || down != nil && down.Actor == room ||
		fromRoom && (d.permit != w.permit || d.seq != w.delivered+1) {
		if out.Asker != 0 {
			out.Reply(out.Asker, Failure{})
		}
		out.Stop()
		return
	}
	if fromRoom {
		m = w.accept(d, out)
	} else {
		d = &delivery{}
	}
	first := len(out.Effects)
	if m != nil {
		w.core.Step(now, m, out)
	}
	r := report{permit: w.permit}
	if !fromRoom {
		r.busy = millis(now)
	}
	stop := w.collect(&r, first, d.then != nil, out)
	if e, ok := m.(*actors.RoomEvent); ok && fromRoom && e.Type == actors.RoomEnded {
		out.Stop()
		return
	}
	if w.complete(&r, d) {
		out.Send(room, &r)
	}
	if stop {
		out.Stop()
	}
}

// accept returns the message of d for the Core, or nil.
func (w *wrapper) accept(d *delivery, out *actors.Outbox) actors.Message {
	w.delivered = d.seq
	switch m := d.message.(type) {
	case *actors.RoomBegan:
		w.wake = deadline(m.Wake)
	case *actors.RoomEvent:
		if m.Type == actors.DeadlinePassed && d.then.deadline != w.wake {
			return nil // the Core has replaced it, and that save is under way
		}
	case *actors.Result:
		w.pending -= d.done.cost
		for _, e := range d.done.replies {
			reply(e, m.Err, out)
		}
	}
	return d.message
}

func reply(e actors.Effect, err error, out *actors.Outbox) {
	if err != nil {
		e.Value = Failure{err.Error()}
	}
	out.Reply(e.Ask, e.Value)
}

// collect moves the Core's saves and sends, and the replies that follow them, from the effects
// to r. It removes Stop, and reports whether there was one. A Step that ends a deadline or an
// erasure is exempt from maxPending, since it is not repeated.
func (w *wrapper) collect(r *report, first int, exempt bool, out *actors.Outbox) (stop bool) {
	var refused error
	full := w.pending > maxPending && !exempt
	all := out.Effects[first:]
	out.Effects = out.Effects[:first] // each effect is replaced by at most one
	defer func() { clear(all[len(out.Effects)-first:]) }()
	for _, e := range all {
		switch {
		case e.Kind == actors.Stop:
			return true
		case e.Kind == actors.Reply && refused != nil:
			reply(e, refused, out)
		case e.Kind == actors.Reply && len(r.ops) > 0:
			last := r.ops[len(r.ops)-1]
			last.replies = append(last.replies, e)
		case e.Kind == actors.Call && forRoom(e.Value):
			if o, err := w.admit(e.Value, full); err == nil {
				r.ops = append(r.ops, o)
			} else {
				refused = err
				out.Send(out.Self, &actors.Result{Request: e.Value, Err: err})
			}
		case e.Kind == actors.Timer:
			r.busy = max(r.busy, millis(e.At))
			fallthrough
		default:
			out.Effects = append(out.Effects, e)
		}
	}
	return false
}

func forRoom(request any) bool {
	switch request.(type) {
	case actors.RoomSave, actors.RoomSend:
		return true
	}
	return false
}

// admit checks a request. It copies the bytes, since the room keeps them.
func (w *wrapper) admit(request any, full bool) (*op, error) {
	if full {
		return nil, actors.ErrRoomBacklog
	}
	o := &op{cost: requestCost}
	switch r := request.(type) {
	case actors.RoomSave:
		if len(r.State) > actors.MaxRoomState {
			return nil, fmt.Errorf("%w: the state has %d bytes; keep it within 64 KiB", actors.ErrRoomRequest, len(r.State))
		}
		r.State, w.wake = bytes.Clone(r.State), deadline(r.Wake)
		o.request, o.cost = r, o.cost+len(r.State)
	case actors.RoomSend:
		if fault := checkSend(&r); fault != "" {
			return nil, fmt.Errorf("%w: %s", actors.ErrRoomRequest, fault)
		}
		r.Data = append([]byte(nil), r.Data...) // nil if empty
		o.request, o.cost = r, o.cost+len(r.Text)+len(r.Data)
	}
	w.pending += o.cost
	return o, nil
}

func checkSend(s *actors.RoomSend) (fault string) {
	switch {
	case len(s.Text) > maxText || len(s.Data) > maxData || len(s.Key) > maxKey:
		return fmt.Sprintf("keep Text within %d bytes, Data within %d and Key within %d", maxText, maxData, maxKey)
	case !utf8.ValidString(s.Text) || !utf8.ValidString(s.Key) || !utf8.Valid(s.Data):
		return "encode Text, Data and Key in UTF-8"
	case len(s.Data) > 0 && !json.Valid(s.Data):
		return "encode Data as JSON"
	case s.To != "" && (s.Text != "" || len(s.Data) == 0):
		return "with To, set Data and no Text"
	case s.Text == "" && len(s.Data) == 0:
		return "set Text or Data"
	}
	return ""
}

// complete adds what the Driver must learn about d, and reports whether r is worth sending.
func (w *wrapper) complete(r *report, d *delivery) bool {
	if d.then != nil {
		r.ops = append(r.ops, d.then)
	}
	if d.last {
		r.handled = d.seq
	}
	if r.busy > w.busy {
		w.busy = r.busy + hold
	} else if len(r.ops) == 0 && !d.last {
		return false
	}
	w.reported++
	r.seq, r.busy = w.reported, w.busy
	return true
}
