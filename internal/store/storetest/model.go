package storetest

import (
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// reference is a store of users and friendships that is too simple to be wrong.
type reference struct {
	users   map[presence.UserID]store.User
	shares  map[way]model.Share // of friendships, each way
	kept    map[way]model.Share // of friendships that ended
	asked   []way               // oldest first
	blocked map[way]bool
	removed map[way]bool // friendships that a user has ended, in both directions
}

// way is from one user to another.
type way struct{ from, to presence.UserID }

func (w way) back() way { return way{w.to, w.from} }

func newModel() *reference {
	return &reference{users: map[presence.UserID]store.User{}, shares: map[way]model.Share{}, kept: map[way]model.Share{}, blocked: map[way]bool{}, removed: map[way]bool{}}
}

// do says which of Became, Ended and Requested must happen.
func (m *reference) do(op store.Op, w way) (what store.Outcome, err error) {
	_, a := m.users[w.from]
	_, b := m.users[w.to]
	switch {
	case w.from == w.to:
		return what, store.ErrSelf
	case !a || !b || m.blocked[w.back()] && op != store.Befriend:
		return what, store.ErrNotFound
	case op == store.Befriend && (m.blocked[w] || m.blocked[w.back()]):
		return what, store.ErrBlocked
	case op == store.Befriend && m.removed[w]:
		return what, store.ErrRemoved
	}
	was := m.relation(w)
	defer func() {
		if is := m.relation(w); is != was {
			what.Was, what.Is, what.BackWas, what.BackIs = was, is, was.Reverse(), is.Reverse()
		}
	}()
	_, friends := m.shares[w]
	asked, wasAsked := slices.Contains(m.asked, w), slices.Contains(m.asked, w.back())
	switch op {
	case store.Request:
		switch {
		case wasAsked:
			return m.befriend(w), nil
		case friends || asked:
			return what, nil
		}
		delete(m.blocked, w)
		m.asked = append(m.asked, w)
		what.Requested = true
	case store.Accept:
		switch {
		case friends:
			return what, nil
		case !wasAsked:
			return what, store.ErrNotFound
		}
		return m.befriend(w), nil
	case store.Decline:
		if !wasAsked {
			return what, store.ErrNotFound
		}
		m.unask(w.back())
	case store.Remove:
		if !friends && !asked { // a list may have dropped the friend
			m.removed[w], m.removed[w.back()] = true, true
		}
		what.Ended = friends
		m.end(w)
		m.unask(w)
	case store.Block:
		what.Ended = friends
		m.end(w)
		m.unask(w)
		m.unask(w.back())
		m.blocked[w] = true
	case store.Unblock:
		delete(m.blocked, w)
	case store.Befriend:
		if !friends {
			return m.befriend(w), nil
		}
	}
	return what, nil
}

func (m *reference) relation(w way) model.Relation {
	_, friends := m.shares[w]
	switch {
	case friends:
		return model.Friends
	case slices.Contains(m.asked, w):
		return model.Asked
	case slices.Contains(m.asked, w.back()):
		return model.Asking
	case m.blocked[w]:
		return model.Blocked
	}
	return model.Unrelated
}

func (m *reference) befriend(w way) (what store.Outcome) {
	for _, w := range []way{w, w.back()} {
		m.unask(w)
		m.shares[w] = m.kept[w]
		delete(m.removed, w)
	}
	what.Became = true
	what.A.Mine, what.B.Mine = m.shares[w], m.shares[w.back()]
	return what
}

func (m *reference) end(w way) {
	for _, w := range []way{w, w.back()} {
		if share, friends := m.shares[w]; friends {
			m.kept[w], m.removed[w] = share, true
		}
		delete(m.shares, w)
	}
}

func (m *reference) unask(w way) {
	m.asked = slices.DeleteFunc(m.asked, func(o way) bool { return o == w })
}

func (m *reference) erase(id presence.UserID) (friends []presence.UserID) {
	friends = m.friends(id)
	delete(m.users, id)
	touches := func(w way) bool { return w.from == id || w.to == id }
	maps.DeleteFunc(m.shares, func(w way, _ model.Share) bool { return touches(w) })
	maps.DeleteFunc(m.kept, func(w way, _ model.Share) bool { return touches(w) })
	maps.DeleteFunc(m.blocked, func(w way, _ bool) bool { return touches(w) })
	m.asked = slices.DeleteFunc(m.asked, touches)
	return friends
}

func (m *reference) friends(id presence.UserID) (friends []presence.UserID) {
	for w := range m.shares {
		if w.from == id {
			friends = append(friends, w.to)
		}
	}
	slices.Sort(friends)
	return friends
}

func (m *reference) requests(id presence.UserID) (askers []presence.PublicID) {
	for _, w := range m.asked {
		if w.to == id {
			askers = append(askers, m.users[w.from].Public)
		}
	}
	return askers
}

// restrictInGap is SetShare for two who are not friends. Shares end at now or a second later.
func (m *reference) restrictInGap(w way, mode presence.Mode, until presence.Millis) {
	_, a := m.users[w.from]
	_, b := m.users[w.to]
	bothExist := a && b && w.from != w.to
	if !bothExist || m.blocked[w.back()] {
		return
	}
	kept := m.kept[w]
	want := model.NewShare(mode, until, nil, kept)
	phases := func(s model.Share) [3]presence.Mode { return [...]presence.Mode{s.At(0), s.At(now), s.At(now + 1000)} }
	var both [3]presence.Mode
	for i := range both {
		both[i] = max(phases(kept)[i], phases(want)[i])
	}
	tighter := model.Share{Mode: both[0], Until: now, Then: both[2]}
	if both[1] != both[2] {
		tighter = model.Share{Mode: max(both[0], both[1]), Until: now + 1000, Then: both[2]}
	}
	switch {
	case both == phases(want):
		m.kept[w] = want
	case both == phases(kept):
	case tighter.Mode == tighter.Then:
		m.kept[w] = model.NewShare(tighter.Mode, 0, nil, kept)
	default:
		m.kept[w] = tighter
	}
}
