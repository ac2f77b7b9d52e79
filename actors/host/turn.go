package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// Turn lets the goroutine that reads a link run an idle actor itself, which saves waking a thread.
// It holds the first mailbox that its deliveries wake. Run or Schedule must follow, without any
// wait in between. It implements cluster.Turn, and is not safe for concurrent use.
type Turn struct {
	h     *Host
	baton baton
	to    actors.Address // whose mailbox the baton holds
}

// NewTurn returns a Turn for the messages of one batch.
func (h *Host) NewTurn() *Turn { return &Turn{h: h} }

// Deliver is Host.Deliver.
func (t *Turn) Deliver(d transit.Delivery) {
	held := t.baton.next
	if t.h.deliver(&t.baton, d); t.baton.next != held {
		t.to = d.To
	}
}

// MayBlock reports whether Run would call an application's Step, or wait for a port.Fencer.
func (t *Turn) MayBlock() bool {
	if t.baton.next == nil {
		return false
	}
	traits := &t.h.traits[t.to.Kind]
	mustFence := traits.Fencer != nil && traits.Fencer.Lapse().After(t.h.shardFor(t.to).lapse)
	return mustFence || !traits.Brief
}

// Run runs one turn of the mailbox. Other goroutines run its later turns and the mailboxes that it wakes.
func (t *Turn) Run() {
	if m := t.baton.release(); m != nil {
		m.runOnce()
	}
}

// Schedule leaves the mailbox to another goroutine.
func (t *Turn) Schedule() { t.baton.release().schedule() }

// release returns the mailbox that b holds, or nil, and empties b, which may be nil.
func (b *baton) release() (m *mailbox) {
	if b != nil {
		m, b.next = b.next, nil
	}
	return m
}
