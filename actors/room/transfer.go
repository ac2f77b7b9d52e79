package room

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// transfer passes the messages of a room without Keep to its next owner (R15). A peer may lack some:
// its client is reconnecting, or the next owner's state overtakes them. They pass through the
// store, which applies the kicks and erasures that happen in between.
type transfer struct {
	leaving   bool      // the Grant is revoked, and the messages are not stored yet
	leaveBy   time.Time // the end of the last Grant; a failed write is repeated until then
	inherited bool      // the store still has the messages of an earlier tenure
}

// onRevoked reports whether the room goes on. It holds the pin until its messages are stored.
func (t *turn) onRevoked() bool {
	if len(t.messages) == 0 || len(t.peers) == 0 || t.room.Keep {
		return t.vacate()
	}
	t.leaving, t.leaveBy, t.until = true, t.until, time.Time{}
	t.suspend()
	t.writeTransfer()
	return true
}

// writeTransfer stores the messages of a room that is leaving, and otherwise deletes inherited ones.
func (t *turn) writeTransfer() {
	if t.saving || !t.leaving && !t.inherited {
		return
	}
	w := &protocol.RoomWish{What: protocol.SaveMessages, Tenure: t.tenure, Oldest: t.n + 1}
	if t.leaving && len(t.messages) > 0 {
		w.Messages, w.Oldest = slices.Clone(t.messages), t.messages[0].N
	}
	t.saving = true
	protocol.Consult(t.out, w)
}

// onTransferWritten reports whether the room goes on.
func (t *turn) onTransferWritten(m *protocol.Consulted) bool {
	t.saving = false
	switch {
	case m.Gone:
		return t.gone()
	case m.Err != nil && (!t.leaving || !registry.Reached(t.clock, t.leaveBy)):
		t.storeFailed()
	case m.Err == nil && t.inherited && len(m.Wish.Messages) == 0:
		t.inherited = false
		t.writeTransfer() // a drain may have begun meanwhile
	default:
		return t.vacate()
	}
	return true
}
