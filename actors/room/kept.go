package room

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/roompos"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A peer who has no position, or an older one than the store, is shown as if absent (R14).

func (p *peer) showsKept() bool {
	return p.kept != nil && (p.kept.Exact != nil || p.kept.Area != nil)
}

// seesKept is what viewer may see of the stored position of p, whether or not it is doubtful.
func (t *turn) seesKept(viewer, p *peer) *presence.Position {
	return storedAs(p.kept, t.storedMode(viewer, p.kept))
}

// storedMode applies the viewer's curbs, and the one that was read with m, to the position of m.
func (t *turn) storedMode(viewer *peer, m *model.RoomMember) presence.Mode {
	all := append(shares{{Mode: m.Curbs[viewer.stay.User]}}, viewer.curbs[m.User]...)
	return all.of(protocol.Shown(storedPair(m)), t.now)
}

// takeKept removes a peer who enters from the absent.
func (t *turn) takeKept(p *peer) {
	if i := t.find(p.stay.User); i >= 0 {
		p.kept = t.away[i]
		t.away = slices.Delete(t.away, i, i+1)
		t.dropKept(p)
	}
}

// dropKept ends the use of the stored position once it is not the newest. After a failed reading,
// a peer without any position waits for the next one.
func (t *turn) dropKept(p *peer) {
	awaited := p.told == protocol.Shown{} && t.doubtful(p.kept)
	if !awaited && !storedPair(p.kept).NewerThan(roompos.Pair(p.told)) {
		p.kept = nil
		t.release(p.stay.User)
	}
}

// keepAcrossVisits keeps the position of a peer whose new session does not know it, as after the
// death of the user's node. The store has to confirm it.
func (t *turn) keepAcrossVisits(p *peer, m *protocol.Enter) {
	if m.Stay.Visit <= p.stay.Visit || !m.Stay.Kept() || m.Stay.Hidden || p.entering || p.kept != nil {
		return
	}
	if is := roompos.Pair(m.Shown); roompos.Pair(p.told).NewerThan(is) && roompos.Pair(p.shown).NewerThan(is) {
		p.kept = &model.RoomMember{Stay: m.Stay, Exact: p.told.Exact, Area: p.told.Area}
		t.noteChange(m.Stay.User)
		t.readMembers()
	}
}

// retell makes a change to a peer who has a stored position, and tells those who see a difference.
func (t *turn) retell(p *peer, change func()) {
	saw := make([]*presence.Position, len(t.peers))
	for i, viewer := range t.peers {
		if p.showsKept() {
			saw[i] = t.seesKept(viewer, p)
		} else {
			saw[i] = t.sees(viewer, p)
		}
	}
	owed := t.owed[p.stay.User]
	delete(t.owed, p.stay.User)
	change()
	t.dropKept(p)
	news := variants{}
	for i, viewer := range t.peers {
		if viewer.entering || p.showsKept() && !owed[viewer.stay.User] && sameLook(saw[i], t.seesKept(viewer, p)) {
			continue // a doubtful position stays with those who have it
		}
		if at := t.sees(viewer, p); owed[viewer.stay.User] || !sameLook(saw[i], at) {
			t.sendVariant(viewer, news, at, func() *model.RoomNews {
				return &model.RoomNews{Event: model.PeersMoved, Positions: []model.RoomPosition{{User: p.stay.Public, Position: at}}}
			})
		}
	}
}

// sameLook reports whether two positions have the same place and the same state, such as live or idle.
func sameLook(a, b *presence.Position) bool {
	return samePlace(a, b) && (a == nil || a.State == b.State)
}

// tellKeptPeer is tellPeer for a peer who is shown at the stored position.
func (t *turn) tellKeptPeer(p *peer) {
	news := variants{}
	for _, viewer := range t.peers {
		if !viewer.entering {
			at := t.sees(viewer, p)
			t.sendVariant(viewer, news, at, func() *model.RoomNews {
				return &model.RoomNews{Event: model.PeerCame, V: t.v, Peer: t.look(p, at)}
			})
		}
	}
}
