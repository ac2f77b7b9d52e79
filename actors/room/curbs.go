package room

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// shares is all that limits one peer toward another: a share, blocks, and restrictions that have
// ended, which still apply to earlier positions.
type shares []model.Share

func (all shares) equal(other shares) bool {
	return len(all) == len(other) && !slices.ContainsFunc(all, func(s model.Share) bool { return !slices.Contains(other, s) })
}

// of returns which form of s may be shown. The results for several lists cannot be combined: the
// area is older than the exact position, so a curb that allows the latter may forbid the former.
func (all shares) of(s protocol.Shown, now presence.Millis) presence.Mode {
	allowed := func(p *presence.Position) presence.Mode {
		taken := now
		if p != nil {
			taken = min(p.TS, now) // the device's clock may be ahead
		}
		return visibility.Pair{Limits: all}.ModeOf(taken, now)
	}
	if allowed(cmp.Or(s.Exact, s.Area)) == presence.Exact {
		return presence.Exact
	}
	return visibility.Tightest(presence.Area, allowed(cmp.Or(s.Area, s.Exact)))
}

// review reads the curbs of p again if a CurbsChanged was lost.
func (t *turn) review(p *peer, reviews uint64) {
	if reviews != p.reviews {
		p.reviews = reviews
		t.readCurbs(p)
	}
}

// readCurbs asks the store what lies between p and the others. It is read after p is
// among them: who changes it later has the room look again (R3).
func (t *turn) readCurbs(p *peer) {
	if p.reading {
		p.again = true
		return
	}
	p.reading, p.again = true, false
	t.curbReads++
	p.read = t.curbReads
	protocol.Consult(t.out, &protocol.RoomWish{What: protocol.ReadCurbs, User: p.stay.User, Visit: p.stay.Visit})
}

func (t *turn) onCurbsChanged(m *protocol.CurbsChanged) {
	if p := t.by[m.User]; p != nil {
		p.reviews = m.Reviews
		t.readCurbs(p)
	}
}

// onCurbs takes in what lies between somebody and the others.
func (t *turn) onCurbs(m *protocol.Consulted) {
	p := t.by[m.Wish.User]
	if p == nil || !p.reading {
		return
	}
	p.reading = false
	switch {
	case m.Err != nil: // nobody new is shown until there is an answer, and who is known stays as they are
		p.again = true
		t.storeFailed()
		return
	case p.again:
		t.readCurbs(p)
		return
	case t.suspended:
		t.addCurbs(m.Curbs)
		p.again = true
		t.storeFailed()
		return
	case m.Outsider, m.Full:
		t.turnAway(p, m.Full)
		return
	}
	p.outsider = false
	if m.Stay.Hidden {
		p.hiddenSince = m.Stay.Visit
	}
	changed := t.curb(p, m)
	t.noteLimits(p, m.Curbs)
	if p.entering {
		p.admitted = true
		t.tryEnter(p)
		return
	}
	for _, pair := range changed {
		t.tellMove(pair.viewer, pair.of)
	}
	t.place(p, p.shown) // it may have been withheld
}

// pair is one peer as another sees them.
type pair struct{ viewer, of *peer }

// curb replaces what lies between p and the others, and returns the pairs that changed.
func (t *turn) curb(p *peer, m *protocol.Consulted) (changed []pair) {
	blocked := shares{{Mode: presence.None}}
	read := map[pair]shares{}
	for _, c := range m.Curbs {
		k := pair{t.by[c.To], t.by[c.From]}
		read[k] = append(read[k], c.Share)
	}
	p.applied = p.read
	for _, o := range t.peers {
		if o.applied >= p.read { // p itself, or a later reading has covered the pair
			continue
		}
		if _, present := m.Present[o.stay.User]; !present && m.Present != nil {
			// The store says nothing about somebody who has left or was kicked.
			read[pair{p, o}], read[pair{o, p}] = blocked, blocked
			if o.read < p.read && !o.again {
				t.readCurbs(o)
			}
		}
		for _, k := range [...]pair{{p, o}, {o, p}} {
			if share, curbed := read[k]; k.set(share, curbed) {
				changed = append(changed, k)
			}
		}
	}
	return changed
}

// set stores or removes the curb of a pair, and reports whether that is a change.
func (k pair) set(share shares, curbed bool) bool {
	user := k.of.stay.User
	switch was, wasCurbed := k.viewer.curbs[user]; {
	case wasCurbed == curbed && share.equal(was):
		return false
	case !curbed:
		delete(k.viewer.curbs, user)
	case k.viewer.curbs == nil:
		k.viewer.curbs = map[presence.UserID]shares{user: share}
	default:
		k.viewer.curbs[user] = share
	}
	return true
}
