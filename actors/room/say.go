package room

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// speaker returns the peer who asks for something, if it can be done now; else m is
// answered, or will be.
func (t *turn) speaker(user presence.UserID, node mesh.Node, m actors.Message) *peer {
	p := t.by[user]
	switch {
	case t.suspended:
		t.refuse(m, protocol.NotNow)
	case p == nil:
		t.refuse(m, protocol.NotNow) // their actor says that they are: this one has lost it
		t.greet(user, node)
	case p.entering && len(p.held) < t.cfg.Burst:
		p.held = append(p.held, m)
	case p.entering || !t.spend(p, m):
		t.refuse(m, protocol.TooOften)
	default:
		return p
	}
	return nil
}

// A message counts once per messageUnit bytes, a signal once per signalUnit. Setting up a
// WebRTC call of eight takes about 200 signals at once, a few of them large.
const (
	messageUnit = 4096
	signalUnit  = 2048
	signalRate  = 2 // times Config.PerS
	signalBurst = 6 // times Config.Burst
)

// allowance is a token bucket. The zero value is full.
type allowance struct {
	used float64
	at   presence.Millis
}

func (a *allowance) take(now presence.Millis, perS float64, burst int, units float64) bool {
	a.used, a.at = max(0, a.used-perS*float64(max(now-a.at, 0))/1000), now
	price := min(float64(burst), max(1, units))
	if a.used+price > float64(burst) {
		return false
	}
	a.used += price
	return true
}

// spend takes m from what p may write.
func (t *turn) spend(p *peer, m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.Say:
		return p.messages.take(t.now, t.cfg.PerS, t.cfg.Burst, float64(len(m.Text)+len(m.Data))/messageUnit)
	case *protocol.Signal:
		return p.signals.take(t.now, signalRate*t.cfg.PerS, signalBurst*t.cfg.Burst, float64(len(m.Data))/signalUnit)
	}
	return false
}

func (t *turn) onSay(m *protocol.Say) {
	p := t.speaker(m.User, m.Node, m)
	if p == nil {
		return
	}
	said := &presence.RoomMessage{User: p.stay.Public, TS: t.now, Text: m.Text, Data: m.Data, Key: m.Key}
	if m.User.Guest() {
		said.Name = p.stay.Name
	} else {
		said.Author = m.User
	}
	t.post(said, m)
}

// publish adds a numbered message to the last ones, and tells everybody.
func (t *turn) publish(said *presence.RoomMessage) {
	t.n, t.messages = said.N, append(t.messages, said)
	first, bytes := roomactor.FirstKept(t.messages, t.bytes+said.Size())
	t.messages, t.bytes = slices.Delete(t.messages, 0, first), bytes
	t.tellAll(&model.RoomNews{Event: model.RoomSaid, Message: said})
	t.appSaid(said)
}

func sizeOf(all []*presence.RoomMessage) (bytes int) {
	for _, m := range all {
		bytes += m.Size()
	}
	return bytes
}

// onForget drops the messages of an erased or kicked user, and an erased user's entry among the absent.
func (t *turn) onForget(m *protocol.Forget) {
	if m.Kicked {
		t.retract(m.User)
		return
	}
	if i := slices.IndexFunc(t.away, func(a *model.RoomMember) bool { return a.Public == m.User }); i >= 0 {
		t.noteChange(t.away[i].User)
		t.dropAbsent(i, presence.WhyLeft)
	}
	t.dropMessages(m.User)
}

// retract drops an author's messages, and tells the peers.
func (t *turn) retract(author presence.PublicID) {
	had := len(t.messages)
	if t.dropMessages(author); len(t.messages) == had || t.suspended {
		return
	}
	t.tellAll(&model.RoomNews{Event: model.Retracted, User: author})
}

// dropMessages also withholds those that are being saved. Their numbers stay used.
func (t *turn) dropMessages(author presence.PublicID) {
	matches := func(said *presence.RoomMessage) bool { return said.User == author }
	for _, said := range t.unsaved {
		if matches(said) {
			t.erased = append(t.erased, said)
		}
	}
	t.messages = slices.DeleteFunc(t.messages, matches)
	t.bytes = sizeOf(t.messages)
}

// onSignal passes something on to one peer.
func (t *turn) onSignal(m *protocol.Signal) {
	p := t.speaker(m.User, m.Node, m)
	if p == nil {
		return
	}
	if roomactor.IsActor(m.To) {
		t.answer(m.User, m.Node, m.Ask, protocol.RoomAnswer{Refusal: t.signalApp(p, m)})
		return
	}
	i := slices.IndexFunc(t.peers, func(o *peer) bool { return o.stay.Public == m.To && !o.entering })
	if i < 0 {
		t.refuse(m, protocol.NotThere)
		return
	}
	t.tell(t.peers[i], &model.RoomNews{Event: model.RoomSignal, User: p.stay.Public, Data: m.Data}, 0)
	t.answer(m.User, m.Node, m.Ask, protocol.RoomAnswer{})
}
