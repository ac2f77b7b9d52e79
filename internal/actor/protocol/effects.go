package protocol

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// The server's effects, which package builtin carries out. The function of the same name appends each,
// and ArgsOf reads it. A new feature uses Outbox.Call and a service instead.
const (
	WelcomeEffect = actors.Stop + 1 + iota
	PushEffect
	NotifyEffect
	TellEffect
	CloseEffect
	LoadFriendsEffect
	LoadFriendEffect
	RememberEffect
	PermitEffect
	ConsultEffect
	LocateEffect
	CacheEffect
	UncacheEffect
	PublishEffect
	DoEffect
	StandEffect
)

func add(out *actors.Outbox, kind actors.EffectKind, number uint64, value any) {
	n := len(out.Effects)
	if n < cap(out.Effects) {
		out.Effects = out.Effects[:n+1] // Reset has cleared it, and filling it in place saves a copy
	} else {
		out.Effects = append(out.Effects, actors.Effect{})
	}
	e := &out.Effects[n]
	e.Kind, e.Ask, e.Value = kind, actors.Ask(number), value
}

// Welcome answers an Attach. It precedes all else on that connection.
func Welcome(out *actors.Outbox, conn model.ConnID, w *model.Welcome) {
	add(out, WelcomeEffect, uint64(conn), w)
}

// Push sends a change of the view to a connection, which conflates them. c need only be valid
// until the effects of this Step have been applied.
func Push(out *actors.Outbox, conn model.ConnID, c *model.Change) {
	add(out, PushEffect, uint64(conn), c)
}

// ChangeOf returns the Change of the current Step, which is empty at first. Nearly every Step
// pushes one, and this saves allocating it.
func ChangeOf(out *actors.Outbox) *model.Change {
	c, ok := out.Reused.(*model.Change)
	if !ok {
		c = new(model.Change)
		out.Reused = c
	}
	if !out.InUse {
		out.InUse = true
		empty(c)
	}
	return c
}

func empty(c *model.Change) {
	for i := range c.Near {
		c.Near[i].Position = nil
	}
	clear(c.Gone)
	c.Near = c.Near[:0]
	c.Gone = c.Gone[:0]
	c.Full = false
	if c.Self != nil || c.Far != nil { // a store would run write barriers
		c.Self, c.Far = nil, nil
	}
}

// Notify sends a notice to a connection, in order and without conflation.
func Notify(out *actors.Outbox, conn model.ConnID, n model.Notice) {
	add(out, NotifyEffect, uint64(conn), n)
}

// Tell sends news of a room to a connection, in order. Positions are conflated there.
func Tell(out *actors.Outbox, conn model.ConnID, n *model.RoomNews) {
	add(out, TellEffect, uint64(conn), n)
}

// Close ends a connection.
func Close(out *actors.Outbox, conn model.ConnID, code model.CloseCode) {
	add(out, CloseEffect, uint64(conn), code)
}

// LoadFriends reads all friendships of this user. It is answered by FriendsLoaded.
func LoadFriends(out *actors.Outbox) { add(out, LoadFriendsEffect, 0, nil) }

// LoadFriend reads one friendship. It is answered by FriendLoaded.
func LoadFriend(out *actors.Outbox, friend presence.UserID) {
	add(out, LoadFriendEffect, uint64(friend), nil)
}

// Remember stores a Place of this user. It is answered by Remembered.
func Remember(out *actors.Outbox, r *Remembering) { add(out, RememberEffect, 0, r) }

// Permit asks whether this user may look at strangers. It is answered by Permitted.
func Permit(out *actors.Outbox, p *Permitting) { add(out, PermitEffect, 0, p) }

// Consult passes a room's request to the store. It is answered by Consulted.
func Consult(out *actors.Outbox, w *RoomWish) { add(out, ConsultEffect, 0, w) }

type locating struct {
	ids   []presence.UserID
	names []presence.PublicID
}

// Locate asks which of ids are online. It is answered by Located.
func Locate(out *actors.Outbox, ids []presence.UserID) { LocateNamed(out, ids, nil) }

// LocateNamed is Locate with the public ids, in the same order, by which other nodes' users are found.
func LocateNamed(out *actors.Outbox, ids []presence.UserID, names []presence.PublicID) {
	add(out, LocateEffect, 0, &locating{ids, names})
}

// Cache writes the user's entry of the location cache, which fills in Node. The user gets a Resync if
// the previous entry was lost, and Superseded if it belongs to a later session. Every later Locate of
// this Core sees the write.
func Cache(out *actors.Outbox, e *model.Entry) { add(out, CacheEffect, 0, e) }

// Uncache deletes the user's entry, if it belongs to this session.
func Uncache(out *actors.Outbox, e *model.Entry) { add(out, UncacheEffect, 0, e) }

// Publish tells other services that the view has changed.
func Publish(out *actors.Outbox, t *model.Transition) { add(out, PublishEffect, 0, t) }

// Do asks Redis, gossip or a peer. It is answered by Done. A Core has only a few commands under way,
// and they may be carried out in any order.
func Do(out *actors.Outbox, c registry.Command) { add(out, DoEffect, 0, c) }

// Stand tells the node how its instance stands.
func Stand(out *actors.Outbox, s *registry.Standing) { add(out, StandEffect, 0, s) }

// ConnOf returns the connection of a Welcome, Push, Notify, Tell or Close.
func ConnOf(e *actors.Effect) model.ConnID { return model.ConnID(e.Ask) }

// Args holds the arguments of an effect that has several. A single one is the effect's Value.
type Args struct {
	Conn    model.ConnID
	Welcome *model.Welcome
	Change  *model.Change
	Notice  model.Notice
	Code    model.CloseCode
	User    presence.UserID // of LoadFriend
	Users   []presence.UserID
	Names   []presence.PublicID
}

// ArgsOf returns the arguments of any effect. Those that it does not have are zero.
func ArgsOf(e *actors.Effect) (a Args) {
	switch e.Kind {
	case WelcomeEffect:
		a.Conn, a.Welcome = ConnOf(e), e.Value.(*model.Welcome)
	case PushEffect:
		a.Conn, a.Change = ConnOf(e), e.Value.(*model.Change)
	case NotifyEffect:
		a.Conn, a.Notice = ConnOf(e), e.Value.(model.Notice)
	case TellEffect:
		a.Conn = ConnOf(e)
	case CloseEffect:
		a.Conn, a.Code = ConnOf(e), e.Value.(model.CloseCode)
	case LoadFriendEffect:
		a.User = presence.UserID(e.Ask)
	case LocateEffect:
		l := e.Value.(*locating)
		a.Users, a.Names = l.ids, l.names
	}
	return a
}
