package room

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// peer is somebody in the room.
type peer struct {
	stay     model.Stay
	came     uint64                     // the visit that began it
	shown    protocol.Shown             // where they are now
	told     protocol.Shown             // and what of it the others were told
	curbs    map[presence.UserID]shares // how others share with them, if that is less than exact
	entering bool                       // nobody knows of them yet: what lies between them and the others is being read
	reading  bool                       // it is
	again    bool                       // it has changed meanwhile
	held     []actors.Message           // what they asked for while entering

	node          mesh.Node // of the user's actor
	seq, reviews  uint64    // of the latest Enter and CurbsChanged
	sent          uint64    // number of News
	read, applied uint64    // numbers of the latest reading of curbs that began, and that was applied
	missed        int       // checks since the last Enter
	outsider      bool      // the store has once said that they do not belong to the room
	hiddenSince   uint64    // a visit that the store has as hidden: earlier ones show nothing

	arrived  uint64 // absentees.readings when they came
	admitted bool   // while entering: the curbs are known

	kept *model.RoomMember // their stored position, until they have a newer one
	listener

	messages, signals allowance
}

// onEnter lets somebody in, or shows them the room again.
func (t *turn) onEnter(m *protocol.Enter) {
	p := t.by[m.Stay.User]
	switch {
	case t.suspended: // without a confirmation the user looks for another owner
		t.hearSuspended(p, m)
		return
	case p == nil:
		p = &peer{stay: m.Stay, came: m.Stay.Visit, shown: m.Shown, entering: true, node: m.Node, seq: m.Seq, reviews: m.Reviews}
		p.listen(m)
		t.by[m.Stay.User] = p
		t.peers = append(t.peers, p)
		t.readCurbs(p)
		if p.arrived = t.readings; t.room.Keep {
			t.readMembers()
		}
		t.changedPeers()
		return
	case m.Stay.Visit < p.stay.Visit && p.missed < 2: // of two homes, the earlier one may be the survivor
		return
	}
	renamed, listensMore := p.stay.Name != m.Stay.Name, p.listen(m)
	t.keepAcrossVisits(p, m)
	p.stay, p.node, p.seq, p.missed = m.Stay, m.Node, m.Seq, 0
	t.review(p, m.Reviews)
	t.place(p, m.Shown)
	if p.entering {
		return
	}
	if renamed {
		t.tellPeer(p)
	}
	switch {
	case m.Behind, listensMore && (m.Conn == 0 || m.Tracker):
		t.tellState(p, 0)
	case m.Tracker:
		t.tellTracker(p, m.Conn)
	case m.Conn != 0:
		t.tellState(p, m.Conn)
	}
	t.confirm(p)
}

// confirm answers the latest Enter.
func (t *turn) confirm(p *peer) {
	if p.seq != 0 {
		t.out.Send(protocol.UserAt(p.stay.User, p.node), &protocol.Seated{Room: t.key, Tenure: t.tenure, Seq: p.seq, Sent: p.sent})
	}
}

// greet asks a user to find the room's owner and enter again.
func (t *turn) greet(user presence.UserID, node mesh.Node) {
	t.out.Send(protocol.UserAt(user, node), &protocol.Greet{Room: t.key})
}

// turnAway removes a peer whom the store does not admit.
func (t *turn) turnAway(p *peer, full bool) {
	part := &protocol.Part{User: p.stay.User, Visit: p.stay.Visit, Why: presence.WhyKicked}
	switch {
	case full:
		part.Why = presence.WhyOffline
		t.onPart(part)
		t.tellLast(p, &model.RoomNews{Event: model.PeerLeft, User: p.stay.Public, Why: part.Why}, 0)
	case p.outsider:
		t.onPart(part)
	default: // they may have left, and the Part with the true reason may be on its way
		p.outsider, p.again = true, true
		t.storeFailed()
	}
}

// tryEnter lets an admitted peer enter. With Keep, that needs a reading which says what they may
// see of the absent.
func (t *turn) tryEnter(p *peer) {
	if !t.room.Keep || t.applied > p.arrived {
		p.admitted = false
		t.place(p, p.shown)
		t.enter(p)
	}
}

// enter makes somebody known to all.
func (t *turn) enter(p *peer) {
	p.told = p.shown
	t.takeKept(p)
	t.tellPeer(p) // the others, while p is still entering
	p.entering = false
	t.tellApp(actors.RoomEvent{Type: actors.PeerJoined, User: p.stay.Public, Role: t.role(p)})
	t.tellState(p, 0)
	if t.warned {
		t.tell(p, t.endsSoon(), 0)
	}
	t.confirm(p)
	held := p.held
	p.held = nil
	for _, m := range held {
		t.handle(m)
	}
}

// onPart takes somebody out.
func (t *turn) onPart(m *protocol.Part) {
	p := t.by[m.User]
	if i := t.find(m.User); i >= 0 && m.Why != presence.WhyOffline && m.Visit >= t.away[i].Visit {
		t.noteChange(m.User)
		t.dropAbsent(i, m.Why)
	}
	switch {
	case p == nil && m.Why == presence.WhyOffline:
		t.endVisit(m.User, m.Visit)
		t.noteAbsent()
		return
	case p == nil:
		t.greet(m.User, m.Node)
		return
	case m.Visit < p.stay.Visit:
		return
	}
	offline := m.Why == presence.WhyOffline
	if offline && !p.entering {
		t.tellOffline(p)
	} else if !p.entering {
		t.release(m.User)
	}
	t.remove(p)
	if i := t.find(m.User); i >= 0 && p.entering {
		t.tellAbsent(nil, t.away[i]) // it was left to a PeerCame, which will not follow
	}
	t.appLeft(&p.stay, m.Why, !p.entering)
	if t.noteChange(m.User); offline && t.room.Keep {
		t.readMembers()
	}
	left := &model.RoomNews{Event: model.PeerLeft, User: p.stay.Public, Why: m.Why}
	if !offline && !p.entering {
		t.v++
		left.V = t.v
		t.tellAll(left)
	}
	switch m.Why {
	case presence.WhyOffline:
		t.endVisit(m.User, m.Visit)
		t.noteAbsent()
	case presence.WhyKicked:
		t.tellLast(p, &model.RoomNews{Event: model.RoomClosed, Why: presence.WhyKicked}, 0)
	default:
		t.tellLast(p, left, m.Conn)
	}
}

func (t *turn) remove(p *peer) {
	delete(t.by, p.stay.User)
	t.peers = slices.DeleteFunc(t.peers, func(o *peer) bool { return o == p })
	for _, o := range t.peers {
		delete(o.curbs, p.stay.User)
	}
	for _, m := range p.held {
		t.refuse(m, protocol.NotThere)
	}
	t.changedPeers()
}

// role is what p may do.
func (t *turn) role(p *peer) presence.Role {
	if p.stay.User == t.room.Owner {
		return presence.OwnerRole
	}
	return p.stay.Role
}
