package user_test

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// published is who is near whom by what the users' actors have published.
type published struct {
	near map[presence.UserID]map[presence.UserID]bool
	// Whose last actor has ended without a word. What was published is reviewed then, as
	// webhooks do it.
	silent map[presence.UserID]bool
}

func newPublished() published {
	return published{map[presence.UserID]map[presence.UserID]bool{}, map[presence.UserID]bool{}}
}

// begins notes that a user has a new actor.
func (p *published) begins(id presence.UserID) {
	if len(p.near[id]) > 0 {
		p.silent[id] = true
	}
}

// watchPublished applies transitions, and requires that a session that ends leaves nobody
// near, unless it goes on elsewhere.
func (s *scene) watchPublished(id presence.UserID, e *actors.Effect) {
	p := &s.published
	switch e.Kind {
	case protocol.PublishEffect:
		t := e.Value.(*model.Transition)
		if t.User != id || !t.Near && t.Distance != 0 {
			s.fail("%d publishes %+v", id, t)
		}
		if !t.Near {
			delete(p.near[id], t.Friend)
			return
		}
		if p.near[id] == nil {
			p.near[id] = map[presence.UserID]bool{}
		}
		p.near[id][t.Friend] = true
	case actors.Stop:
		if len(p.near[id]) > 0 && !p.silent[id] && !s.superseded[id] {
			s.fail("%d has signed off, and by what was published sees %v", id, p.near[id])
		}
	}
}

// comparePublished requires that who applies what a user has published has the view (U16).
func (s *scene) comparePublished(viewer *person, view map[presence.PublicID]bool) {
	p := &s.published
	if p.silent[viewer.id] {
		var told []presence.UserID
		for id := range p.near[viewer.id] {
			told = append(told, id)
		}
		slices.Sort(told)
		answer := s.world.Ask(protocol.User(viewer.id), func(a actors.Ask) actors.Message { return &protocol.Review{Ask: a, Near: told} })
		if answer != nil && answer != true {
			s.fail("Review without ListMissing is answered by %v", answer)
		}
		p.silent[viewer.id] = false
	}
	for _, friend := range s.people {
		if friend.jumpedAt != 0 && view[friend.public] && s.mode(friend, viewer, s.now()) == presence.None {
			continue // the fix that confirmed the jump may have come after they hid
		}
		withheld := viewer.unconfirmed() || friend.unconfirmed()
		ghost := friend.ghost != 0 && !s.shown(friend, s.now()).located
		if p.near[viewer.id][friend.id] != view[friend.public] && !withheld && !ghost {
			s.fail("%s sees %s: %t; what was published says otherwise", viewer.public, friend.public, view[friend.public])
		}
	}
}
