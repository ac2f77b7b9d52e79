package courier

import (
	"fmt"
	"reflect"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// appBytes bounds the encoded messages that wait in one node's application lane.
const appBytes = 64 << 20

// Offer is Send for one message. It returns the failure of a message that it refuses, as in
// transit.Response, instead of reporting it.
func (c *Courier) Offer(d transit.Delivery) (failure uint8) {
	defer c.dispatch(d)
	return c.offer(d, new(encodings))
}

// encodings remembers the last message for a few nodes, so that one for many actors is encoded once (C5).
type encodings [8]struct {
	to      mesh.Node
	message actors.Message
	packed  *packed
}

// offer encodes a message in the sender's goroutine, where a slow one delays nobody else, and queues it.
func (c *Courier) offer(d transit.Delivery, recent *encodings) (failure uint8) {
	m, to := d.Message, d.To.Node
	last := &recent[int(to)%len(recent)]
	p := last.packed
	if p == nil || last.to != to || last.message != m {
		p = c.types.pack(m, to, c.now())
	}
	why := homely
	switch {
	case p == nil:
		failure = transit.FailedType
	case len(p.body) > maxItem-usualMessage:
		why, failure = tooLarge, transit.FailedSize
	default:
		if reflect.TypeOf(m).Kind() == reflect.Pointer && len(p.body) < maxItem/2 { // with room for many recipients
			last.to, last.message, last.packed = to, m, p
		}
		if failure = c.queuePacked(d, p); failure == transit.FailedBusy {
			why = tooMany
		}
	}
	if failure != 0 {
		c.metrics.drop(why, 1)
	}
	if failure != 0 && failure != transit.FailedClosed {
		c.logDrop(to, why, fmt.Sprintf("%T", content(m)))
	}
	return failure
}

func (c *Courier) queuePacked(d transit.Delivery, p *packed) (failure uint8) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return transit.FailedClosed
	}
	e := envelope{message: p, kind: d.To.Kind, start: d.Start}
	if !ofApp(d) {
		c.queueLocked(d.To, e).hurry()
		return 0
	}
	n := c.nodeLocked(d.To.Node)
	l, bound := &n.app, c.cfg.Most/4
	waits := len(l.waiting.ids)
	switch _, bounce := d.Message.(*transit.Bounce); {
	case bounce && waits >= 2*bound:
		return transit.FailedBusy
	case bounce:
	case !essential(d.Message) && (waits >= bound || l.waiting.bytes >= appBytes):
		return transit.FailedBusy
	case waits >= c.cfg.Most:
		c.abandon(d.To.Node, n, l)
	}
	parcels := len(l.waiting.parcels)
	if l.waiting.add(d.To.ID, e); len(l.waiting.parcels) > parcels {
		l.waiting.bytes += len(p.body)
	}
	c.queuedLocked(d.To.Node, n, l)
	l.hurry() // waiting gathers positions, but would add to every step of an exchange
	return 0
}

// ofApp reports whether a delivery belongs to the application's lane.
func ofApp(d transit.Delivery) bool {
	switch m := d.Message.(type) {
	case *transit.Question:
		return d.To.Kind >= actors.FirstAppKind
	case *transit.Response:
		return max(d.To.Kind, m.Kind) >= actors.FirstAppKind
	case *transit.Tracked:
		d.Message = m.Message
	}
	return d.To.Kind >= actors.FirstAppKind || typeOf(d.Message) == 0
}

// essential reports whether refusing m would leave a monitor or an Ask open.
func essential(m actors.Message) bool {
	switch m.(type) {
	case *transit.Watch, *actors.Down:
		return true
	case *transit.Question, *transit.Response:
		return content(m) == nil
	}
	return false
}

// refuse tells the asker or the tracking sender of a message why it does not arrive. Either end
// of the link calls it, with the addresses as it sees them.
func (c *Courier) refuse(d transit.Delivery, failure uint8) {
	var notice transit.Delivery
	ok := true
	switch m := d.Message.(type) {
	case *transit.Question:
		notice = transit.Delivery{To: actors.Address{Node: m.Node}, Message: &transit.Response{Ask: m.Ask, Kind: d.To.Kind, Failure: failure}}
	case *transit.Response:
		notice = transit.Delivery{To: d.To, Message: &transit.Response{Ask: m.Ask, Kind: m.Kind, Failure: failure}}
	case *transit.Tracked:
		notice, ok = m.Bounce(d.To, failure)
	default:
		return
	}
	switch {
	case !ok:
	case notice.To.Node != 0:
		c.Offer(notice)
	case c.deliver != nil:
		c.deliver(notice)
	}
}
