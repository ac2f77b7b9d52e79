package room

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// ownership is this node's right to serve the room (R8).
type ownership struct {
	until   time.Time       // of the latest Grant
	grantBy presence.Millis // when to stop waiting for the first one
	// suspended: the Grant has lapsed. Another node may have served the room since, so it
	// resumes only when the store confirms that the tenure is still the latest.
	suspended bool
}

func (t *turn) granted() bool { return !t.cfg.Shared || !registry.Reached(t.clock, t.until) }

// requestGrant asks the ledger for the pin, once the room's id is known.
func (t *turn) requestGrant(id presence.RoomID) {
	if t.cfg.Shared && t.grantBy == 0 {
		t.id, t.grantBy = id, t.now+millis(protocol.RoomPatience)
		t.changedPeers()
	}
}

// onGrant reports whether the room goes on.
func (t *turn) onGrant(m *protocol.Grant) bool {
	if t.id = m.Room; t.leaving || m.Revoked {
		return t.leaving || t.onRevoked()
	}
	switch t.until = m.Until; {
	case t.room != nil && !t.granted():
		t.suspend()
	case t.room == nil || t.suspended:
		t.retryAt = t.now
		t.retry()
	}
	return true
}

func (t *turn) suspend() {
	t.outdated = t.reading
	if !t.suspended {
		t.suspended = true
		t.refuseAll(protocol.NotNow)
		t.changedPeers()
	}
}

func (t *turn) resume() {
	t.suspended = false
	t.retryAt, t.moveAt = t.now, t.now
	t.retry()
	t.tellMoves()
}

// vacate stops serving, and sends the peers to look for the next owner.
func (t *turn) vacate() bool {
	for _, p := range t.peers {
		t.greet(p.stay.User, p.node)
	}
	for _, m := range t.waiting {
		if m, ok := m.(*protocol.Enter); ok {
			t.greet(m.Stay.User, m.Node)
		}
	}
	t.refuseAll(protocol.NotNow)
	return t.stop()
}
