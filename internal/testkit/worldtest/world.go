package worldtest

import (
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Loader answers what Cores ask the store.
type Loader interface {
	LoadFriends(id presence.UserID) *protocol.FriendsLoaded
	LoadFriend(id, friend presence.UserID) *protocol.FriendLoaded
}

// World also carries out the server's effects. Its fields are set before the first Start.
type World struct {
	*actorstest.World

	Loader Loader
	// Remember keeps a Place; nil = all are kept, and none is ever loaded.
	Remember func(id presence.UserID, r *protocol.Remembering) error
	// Permit says from where a user may look at strangers.
	Permit func(id presence.UserID, p *protocol.Permitting) *protocol.Permitted
	// Consult does what a room wishes of the store; nil = there are no rooms.
	Consult func(room model.RoomKey, w *protocol.RoomWish) *protocol.Consulted
	// Cache finds the users that a Core knows by name. nil = the users who run are online.
	Cache *Cache
	// Do carries out a command, and answers with Answer. nil = commands get no answer.
	Do func(from actors.Address, c registry.Command)
	// Stand hears how an instance stands. May be nil.
	Stand func(from actors.Address, s *registry.Standing)
	// Found sees each answer to a Locate before its asker. May be nil.
	Found func(by actors.Address, l *protocol.Located)
}

// NewWorld returns an empty World that starts at now.
func NewWorld(seed uint64, now time.Time) *World {
	w := &World{World: actorstest.NewWorld(seed, now)}
	w.Server = simulation{w}
	return w
}

// Story is the trace as text, with the names of the server's kinds.
func (w *World) Story() string {
	var names []string
	for kind := protocol.UserKind; kind <= protocol.LedgerKind; kind++ {
		names = append(names, kind.String()+":", protocol.KindName(kind)+":")
	}
	return strings.NewReplacer(names...).Replace(w.World.Story())
}

// simulation implements port.Simulation.
type simulation struct{ *World }

func (simulation) Text(e *actors.Effect) string { return protocol.EffectText(e) }
func (simulation) Lost() actors.Message         { return &protocol.Resync{} }

// Apply ignores the effects on clients, which a test sees through Watch.
func (w simulation) Apply(from actors.Address, e *actors.Effect) {
	id, args := presence.UserID(from.ID), protocol.ArgsOf(e) // the effect is reused
	answer := func(ask func() actors.Message) { w.AnswerLater(from, ask) }
	switch e.Kind {
	case protocol.ConsultEffect:
		room, wish := model.RoomKey(from.ID), e.Value.(*protocol.RoomWish)
		answer(func() actors.Message { return w.Consult(room, wish) })
	case protocol.PermitEffect:
		m := w.Permit(id, e.Value.(*protocol.Permitting))
		answer(func() actors.Message { return m })
	case protocol.DoEffect:
		if w.Do != nil {
			w.Do(from, e.Value.(registry.Command))
		}
	case protocol.StandEffect:
		if w.Stand != nil {
			w.Stand(from, e.Value.(*registry.Standing))
		}
	case protocol.LoadFriendsEffect:
		answer(func() actors.Message { return w.Loader.LoadFriends(id) })
	case protocol.LoadFriendEffect:
		answer(func() actors.Message { return w.Loader.LoadFriend(id, args.User) })
	case protocol.RememberEffect:
		m := &protocol.Remembered{}
		if w.Remember != nil {
			m.Err = w.Remember(id, e.Value.(*protocol.Remembering))
		}
		answer(func() actors.Message { return m })
	case protocol.LocateEffect:
		answer(func() actors.Message {
			l := w.locate(args.Users, args.Names)
			if w.Found != nil {
				w.Found(from, l)
			}
			return l
		})
	case protocol.CacheEffect, protocol.UncacheEffect:
		w.cache(from, e)
	}
}

func (w *World) locate(ids []presence.UserID, names []presence.PublicID) *protocol.Located {
	if w.Cache != nil && names != nil {
		return w.Cache.locate(w.Now, ids, names)
	}
	located := &protocol.Located{Asked: ids}
	for _, id := range ids {
		if w.Running(protocol.User(id)) {
			located.Online = append(located.Online, id)
		}
	}
	return located
}
