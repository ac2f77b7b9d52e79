package room

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/presence"
)

// maxUnsaved bounds the messages that wait for the store.
const maxUnsaved = 1024

// journal holds the messages of a room with Keep until they are durable (R11). A write that has
// failed may have been committed, so it is repeated with the same numbers.
type journal struct {
	unsaved []*presence.RoomMessage // numbered, in order
	askers  []asker
	saving  bool
	failing bool                    // the last write has failed
	erased  []*presence.RoomMessage // of unsaved: never published, so clients find a gap and ask for the state
}

// asker is a Say that is answered when message n is durable.
type asker struct {
	say *protocol.Say
	n   uint64
}

// post numbers a message and publishes it, in a room with Keep once it is durable. It answers by,
// which may be nil.
func (t *turn) post(said *presence.RoomMessage, by *protocol.Say) {
	repeats := func(m *presence.RoomMessage) bool { return m.Key == said.Key && m.User == said.User }
	if said.Key != "" {
		for _, list := range [...][]*presence.RoomMessage{t.messages, t.unsaved} {
			if i := slices.IndexFunc(list, repeats); i >= 0 {
				t.await(by, list[i].N)
				return
			}
		}
	}
	if t.failing || len(t.unsaved) >= maxUnsaved {
		if by != nil {
			t.refuse(by, protocol.NotNow)
		}
		return
	}
	said.N = t.n + uint64(len(t.unsaved)) + 1
	if t.room.Keep {
		t.unsaved = append(t.unsaved, said)
		t.saveMessages()
	} else {
		t.publish(said)
	}
	t.await(by, said.N)
}

// await answers a Say once message n has been published.
func (t *turn) await(by *protocol.Say, n uint64) {
	switch {
	case by == nil:
	case n <= t.n:
		t.answer(by.User, by.Node, by.Ask, protocol.RoomAnswer{N: n})
	case len(t.askers) >= 2*maxUnsaved:
		t.refuse(by, protocol.NotNow)
	default:
		t.askers = append(t.askers, asker{by, n})
	}
}

func (t *turn) saveMessages() {
	if t.saving || len(t.unsaved) == 0 {
		return
	}
	t.saving = true
	batch := slices.Clone(t.unsaved[:min(len(t.unsaved), MaxMessages)])
	all := slices.Concat(t.messages, batch)
	first, _ := roomactor.FirstKept(all, sizeOf(all))
	protocol.Consult(t.out, &protocol.RoomWish{What: protocol.SaveMessages, Tenure: t.tenure, Messages: batch, Oldest: all[first].N})
}

// onMessagesSaved reports whether the room goes on.
func (t *turn) onMessagesSaved(m *protocol.Consulted) bool {
	t.saving = false
	switch {
	case m.Gone:
		return t.gone()
	case m.Err != nil, t.suspended:
		t.failing = true
		t.refuseAskers(protocol.NotNow)
		t.storeFailed()
		return true
	case m.Tenure != t.tenure:
		return t.vacate()
	}
	t.failing = false
	for _, said := range m.Wish.Messages {
		if t.n = said.N; !slices.Contains(t.erased, said) {
			t.publish(said)
		}
	}
	if t.unsaved = slices.Delete(t.unsaved, 0, len(m.Wish.Messages)); len(t.unsaved) == 0 {
		t.erased = nil
	}
	askers := t.askers
	t.askers = nil
	for _, a := range askers {
		t.await(a.say, a.n)
	}
	t.saveMessages()
	return true
}

func (t *turn) refuseAskers(why protocol.Refusal) {
	for _, a := range t.askers {
		t.refuse(a.say, why)
	}
	t.askers = nil
}
