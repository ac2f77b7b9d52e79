package host

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// offerer is a Remote that can say at once that it refuses a message.
type offerer interface {
	Offer(d transit.Delivery) (failure uint8)
}

// Post is Send, or Start if d.Start is set, and returns the failures that are known at once:
// ErrBusy for a full mailbox here or a full queue to another node, ErrMessageType, ErrTooLarge
// or ErrClosed, and ErrCrashLoop for a Start on this node. A missing actor is no error.
func (h *Host) Post(d transit.Delivery) error {
	if d.Start {
		d.To = h.place(d.To)
	} else {
		d.To = h.find(d.To)
	}
	if m, told := d.Message.(*life.Keyed); told && d.To.Node != 0 && !h.closing.Load() {
		return h.tellAway(d.To, m, 0)
	}
	if remote, ok := h.ports.Remote.(offerer); ok && d.To.Node != 0 && !h.closing.Load() {
		return errorOf(remote.Offer(d))
	}
	if k := h.kinds[d.To.Kind]; d.Start && d.To.Node == 0 && k != nil && k.supervisor.refuses(d.To.ID) {
		h.abandon(d.To, nil, d.Message)
		h.lose(d.To, d.Message, crashLoop)
		return ErrCrashLoop
	}
	return h.accept(d.To, d.Message, d.Start)
}

// track returns the message of a tracked Send or Start.
func track(from port.Origin, e *actors.Effect) actors.Message {
	return &transit.Tracked{Message: e.Message, From: from.Address, Incarnation: from.Incarnation, Ref: uint64(e.Ask)}
}

// untracked returns what a Core sees of m.
func untracked(m actors.Message) actors.Message {
	if t, ok := m.(*transit.Tracked); ok {
		return t.Message
	}
	return m
}

// bounce tells the sender of m why it did not arrive, if m is tracked.
func (h *Host) bounce(to actors.Address, m actors.Message, why error) {
	t, ok := m.(*transit.Tracked)
	if !ok {
		return
	}
	switch d, ok := t.Bounce(to, uint8(slices.Index(failures, why))); {
	case !ok:
	case d.To.Node == 0:
		h.onBounce(d.To, d.Message.(*transit.Bounce))
	default:
		h.sendAway([]transit.Delivery{d})
	}
}

func (h *Host) onBounce(sender actors.Address, b *transit.Bounce) {
	h.answer(port.Origin{Address: sender, Incarnation: b.Incarnation}, &actors.Undelivered{To: b.To, Ref: b.Ref, Err: errorOf(b.Failure)})
}
