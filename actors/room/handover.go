package room

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
)

// The other node can pin the room only after Redis has released it, so it is woken repeatedly.
const (
	handoverWakes = 10
	handoverPause = 100 * time.Millisecond
)

// kindLocator is an optional part of Config.Kinds.
type kindLocator interface {
	// Elsewhere returns another node that can run the actor of a room. It must not block.
	Elsewhere(kind string, room model.RoomKey) (mesh.Node, bool)
}

// handover moves a room whose kind this node lacks to a node that has it.
type handover struct {
	to       mesh.Node // 0 = it has not begun
	wakes    int
	reported bool // that the room runs without its actor
}

// handsOver reports whether the room no longer serves, and if so handles m, which may be nil. It
// precedes every message, so that none is confirmed while another node could run the actor.
func (t *turn) handsOver(m actors.Message) bool {
	if t.handover.to == 0 && !t.beginHandover() {
		return false
	}
	switch m.(type) {
	case *actors.Tick:
		if t.handover.wakes == handoverWakes {
			t.vacate() // only now, or the first of the peers would pin the room here again
		} else {
			t.wakeSuccessor()
		}
	default:
		t.yield(m)
	}
	return true
}

func (t *turn) beginHandover() bool {
	if t.room == nil || t.room.Kind == "" || t.app != nil || t.yielding {
		return false
	}
	kinds, ok := t.cfg.Kinds.(kindLocator)
	if !ok {
		return false
	}
	to, found := kinds.Elsewhere(t.room.Kind, t.key)
	if found {
		t.handover.to = to
		t.refuseAll(protocol.NotNow)
		t.wakeSuccessor()
	} else if !t.handover.reported {
		t.handover.reported = true
		t.out.Call(roomactor.Unattended{Room: t.id, Kind: t.room.Kind})
	}
	return found
}

// wakeSuccessor also releases the pin, which a user of this node may have taken again.
func (t *turn) wakeSuccessor() {
	successor := protocol.Room(t.key)
	successor.Node = t.handover.to
	t.handover.wakes++
	t.out.Send(protocol.Ledger, &protocol.Roll{Room: t.id, Key: t.key})
	t.out.Start(successor, &roomactor.Wake{Room: t.id})
	t.out.Timer(t.clock.Add(handoverPause))
}
