package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// A told message is a *life.Keyed for which nobody awaits an answer. Between nodes it travels as a
// Question, whose Ask has toldFlag, the number of hops in the next three bits, and a serial number.
// Ordinary Asks begin below toldFlag.
const (
	toldFlag   actors.Ask = 1 << 63
	hopsShift             = 60
	serialMask actors.Ask = 1<<hopsShift - 1
)

func isTold(q *transit.Question) bool { return q.Ask&toldFlag != 0 }

// tellAway sends a told message to another node, and returns the failures that are known at once.
func (h *Host) tellAway(to actors.Address, m *life.Keyed, hops uint8) error {
	ask := toldFlag | actors.Ask(hops)<<hopsShift | h.asks.serial()&serialMask
	return h.offerAway(transit.Delivery{To: to, Message: questionOf(ask, m)})
}

func (h *Host) offerAway(d transit.Delivery) error {
	if remote, ok := h.ports.Remote.(offerer); ok {
		return errorOf(remote.Offer(d))
	}
	h.sendAway([]transit.Delivery{d})
	return nil
}

// onTold delivers a told message from another node as a Start, so that it follows an actor that has moved.
func (h *Host) onTold(b *baton, to actors.Address, q *transit.Question) {
	if q.Key == "" || !isDurable(h.placers[to.Kind]) {
		h.lose(to, q.Message, noActor)
		return
	}
	hops := uint8(q.Ask &^ toldFlag >> hopsShift)
	m := &transit.Tracked{Message: &life.Keyed{Key: q.Key, Message: q.Message}, Hops: hops}
	h.deliver(b, transit.Delivery{To: to, Message: m, Start: true})
}

// serial returns a number that no other question of this node has.
func (a *asks) serial() actors.Ask {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last++
	return a.last
}
