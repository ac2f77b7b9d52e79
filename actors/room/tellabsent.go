package room

import (
	"cmp"
	"maps"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// refreshEvery is the least time between two states that a peer gets for changes among the absent.
const refreshEvery = presence.Millis(10_000)

// listener is how the connections of a peer learn of changes among the absent (R13).
type listener struct {
	events, states bool            // some connection gets AbsentChanged, and some needs a state
	stale          bool            // a state is needed at refreshAt
	refreshAt      presence.Millis // the earliest time for the next one
}

// listen takes in what an Enter asks for, and reports whether that is more than before.
func (l *listener) listen(m *protocol.Enter) (more bool) {
	more = m.AbsentEvents && !l.events || !m.NoRefresh && !l.states
	l.events, l.states = m.AbsentEvents, !m.NoRefresh
	return more
}

func samePlace(a, b *presence.Position) bool {
	return a == b || a != nil && b != nil && a.At == b.At && a.TS == b.TS && a.Precision == b.Precision && a.Coarse() == b.Coarse()
}

// withdraws reports whether a viewer of was may now see nothing, or only an area.
func withdraws(was, is *presence.Position) bool {
	return was != nil && (is == nil || is.Precision > was.Precision)
}

func storedAs(m *model.RoomMember, mode presence.Mode) *presence.Position {
	switch mode {
	case presence.Exact:
		return cmp.Or(m.Exact, m.Area)
	case presence.Area:
		return m.Area
	}
	return nil
}

func (p *peer) seesAbsent(m *model.RoomMember) *presence.Position {
	return storedAs(m, m.Curbs[p.stay.User])
}

// disclose returns at, a stored position of m, unless it is doubtful. The viewer then gets it after the next reading.
func (t *turn) disclose(viewer *peer, m *model.RoomMember, at *presence.Position) *presence.Position {
	if at == nil || !t.doubtful(m) {
		return at
	}
	if t.owed[m.User] == nil {
		put(&t.owed, m.User, viewers{})
	}
	t.owed[m.User][viewer.stay.User] = true
	return nil
}

func (t *turn) lookAbsent(m *model.RoomMember, at *presence.Position) *presence.RoomPeer {
	entry := t.look(&peer{stay: m.Stay}, at)
	entry.Card = m.Card
	return entry
}

// absentFor returns the list for a state.
func (t *turn) absentFor(viewer *peer) (all []presence.RoomPeer) {
	for _, m := range t.away {
		all = append(all, *t.lookAbsent(m, t.disclose(viewer, m, viewer.seesAbsent(m))))
	}
	return all
}

// variants holds the News of one event by the position that it shows, so that viewers share them.
type variants map[*presence.Position]*protocol.News

func (t *turn) sendVariant(viewer *peer, all variants, at *presence.Position, build func() *model.RoomNews) {
	if all[at] == nil {
		all[at] = t.news(build())
	}
	t.send(viewer, all[at])
}

// tellAbsent tells the peers who see a difference between two entries of a member. Without was, all
// do. Of a member who is entering it tells only withdrawals, since PeerCame is about to follow.
func (t *turn) tellAbsent(was, is *model.RoomMember) {
	owed := t.owed[is.User]
	delete(t.owed, is.User)
	forAll := was == nil || was.Name != is.Name
	if !forAll && owed == nil && samePlace(was.Exact, is.Exact) && samePlace(was.Area, is.Area) && maps.Equal(was.Curbs, is.Curbs) {
		return
	}
	entering, news := t.by[is.User] != nil, variants{}
	for _, p := range t.peers {
		var saw *presence.Position
		if was != nil {
			saw = p.seesAbsent(was)
		}
		if p.entering {
			continue
		}
		at := t.disclose(p, is, p.seesAbsent(is))
		urgent := withdraws(saw, at)
		if !urgent && (entering || !forAll && !owed[p.stay.User] && samePlace(saw, at)) {
			continue
		}
		if p.events {
			t.sendVariant(p, news, at, func() *model.RoomNews {
				return &model.RoomNews{Event: model.AbsentChanged, Peer: t.lookAbsent(is, at)}
			})
		}
		if p.stale = p.states; urgent {
			p.refreshAt = t.now
		}
		t.refresh(p)
	}
}

// refresh has a state sent to the connections of p that have missed a change among the absent. It
// is sent by a timer, so that one state covers all changes of a reading.
func (t *turn) refresh(p *peer) {
	if p.stale {
		t.expireBy(max(p.refreshAt, t.now))
	}
}

// sendRefresh sends the state that refresh has asked for, if it is time.
func (t *turn) sendRefresh(p *peer) {
	switch {
	case !p.stale:
	case t.now < p.refreshAt:
		t.refresh(p)
	case t.suspended:
		t.expireBy(t.now + millis(t.cfg.Retry))
	default:
		p.stale, p.refreshAt = false, t.now+refreshEvery
		news := t.news(t.state(p))
		news.Sent, news.Refresh = p.sent+1, true
		t.send(p, news)
	}
}

// tellOffline lists a peer among the absent, and tells the others. They keep seeing the position
// until the store has confirmed or withdrawn it. It needs their curbs, so it precedes remove.
func (t *turn) tellOffline(p *peer) {
	m := &model.RoomMember{Stay: p.stay, Curbs: map[presence.UserID]presence.Mode{}}
	switch {
	case p.showsKept():
		m.Exact, m.Area, m.Until = p.kept.Exact, p.kept.Area, p.kept.Until
		maps.Copy(m.Curbs, p.kept.Curbs)
	case p.stay.Kept():
		m.Exact, m.Area = p.told.Exact, p.told.Area
		put(&t.fresh, m.User, true)
	}
	t.away = append(t.away, m)
	t.v++
	news := variants{}
	for _, o := range t.peers {
		if o == p || o.entering {
			continue
		}
		if mode := t.storedMode(o, m); mode != presence.Exact {
			m.Curbs[o.stay.User] = mode
		}
		at := o.seesAbsent(m)
		if t.owed[m.User][o.stay.User] {
			at = nil
		}
		t.sendVariant(o, news, at, func() *model.RoomNews {
			return &model.RoomNews{Event: model.PeerLeft, V: t.v, User: m.Public, Why: presence.WhyOffline, Peer: t.look(p, at)}
		})
	}
}
