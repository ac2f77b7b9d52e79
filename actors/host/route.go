package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// send posts d to the actor's mailbox. start: make the actor if there is none.
func (h *Host) send(to actors.Address, d delivery, start bool) { _ = h.sendWith(nil, to, d, start) }

// sendWith is send with a baton, which may be nil. Its errors are those of Post.
func (h *Host) sendWith(b *baton, to actors.Address, d delivery, start bool) error {
	if to.Node != 0 {
		h.sendAway([]transit.Delivery{{To: to, Message: d.message(), Start: start}})
		return nil
	}
	s := h.shardFor(to)
	if s == nil {
		return h.sendLone(b, to, d, start)
	}
	switch s.box.postWith(b, d, false) {
	case flooded:
		b.worker.noteFlood(1, &s.box, to)
		return nil
	case refused:
		h.dropDelivery(to.Kind, d, boxFull)
		return ErrBusy
	case closed:
		h.dropDelivery(to.Kind, d, afterStop)
		return ErrClosed
	default:
		return nil
	}
}

// find is place for Send and Ask.
func (h *Host) find(to actors.Address) actors.Address {
	if h.placers[to.Kind] == nil || h.traits[to.Kind].SelfAddressed || h.lones.find(to) != nil {
		return to
	}
	return h.place(to)
}

// place returns the address to which a message goes. Messages from other nodes are not
// placed, so nodes that disagree on an owner never pass a message back and forth.
func (h *Host) place(to actors.Address) actors.Address {
	if p := h.placers[to.Kind]; p != nil && to.Node == 0 {
		to.Node = p.Owner(to.ID)
	}
	return to
}

// sendAway hands over what is for other nodes.
func (h *Host) sendAway(all []transit.Delivery) {
	if h.ports.Remote == nil {
		for _, d := range all {
			h.fail(d.To, &control{Message: d.Message}, noPort)
		}
		return
	}
	h.ports.Remote.Send(all)
}

func (h *Host) sendLone(b *baton, to actors.Address, d delivery, start bool) error {
	k := h.kinds[to.Kind]
	if k.broadcasts(to.ID) {
		h.sendAll(b, to.Kind, d.msg)
		return nil
	}
	if k == nil {
		h.dropDelivery(to.Kind, d, noActor)
		return nil
	}
	w := b.workerOf()
	for o := w.find(to); ; o = nil {
		added := false
		switch {
		case o != nil:
		case start:
			if o, added = h.lones.findOrAdd(to, b.workerID()); o == nil {
				h.dropDelivery(to.Kind, d, afterStop)
				return ErrClosed
			}
			w.remember(o)
		default:
			if o = h.lones.find(to); o != nil {
				w.remember(o)
			}
		}
		if o == nil {
			h.dropDelivery(to.Kind, d, noActor)
			return nil
		}
		got := o.box.postWith(b, d, false)
		if added {
			h.spawnLone(b, o)
		}
		switch got {
		case accepted:
			return nil
		case flooded:
			w.noteFlood(1, &o.box, to)
			return nil
		case refused:
			h.dropDelivery(to.Kind, d, boxFull)
			return ErrBusy
		case closed: // it has just gone; its place is free, or taken by the next
		}
	}
}

// answer posts what an actor asked for to the same life of it.
func (h *Host) answer(to port.Origin, m actors.Message) {
	c := &control{Message: m, incarnation: to.Incarnation}
	if h.shardFor(to.Address) != nil {
		h.send(to.Address, delivery{to.ID, c}, false)
		return
	}
	o := h.lones.find(to.Address)
	if o == nil || o.box.post(delivery{to.ID, c}, true) == closed {
		h.drop(staleFor, 1)
	}
}
