package user

import (
	"cmp"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Quiet zones (docs/design/presence.md). For a pair let u, v be what they told each
// other last and R the larger exit radius, where that of a side that tells its
// area is grown by how far it may be from it. Beyond R, each may move (d(u,v) - R)/2
// from what it told without a word, and the pair still cannot come within R:
//
//	d(now, v') >= d(u,v) - d(now,u) - d(v',v) >= R
//
// Within R every report is owed ("follows"), and a friend enters a view only
// while it follows, so that nobody enters on an outdated position. Uncertainty
// brings nobody in from beyond R, so it leaves quiet zones as they are. It can
// keep a friend in a view beyond R, and such a pair goes on following.

// why says what made a friend's turn come.
type why uint8

const (
	met      why = 0         // they told us something
	reported why = 1 << iota // we have a new report
	asked                    // they want to be told, whatever the quiet zone says
	asking                   // and we want to be told in return
	ticked                   // what `area` friends are shown was made anew
)

// owe tells f what is owed to it, and reports whether anything was.
func (t *turn) owe(f *friend, why why) bool {
	mode := t.modeTo(f)
	switch {
	case t.located && !t.ready:
		return false // U3: whom we share with is not known yet
	case t.ready && mode == presence.None && t.hidesFrom(f):
		return t.oweNothing(f, why)
	case t.ready && mode == presence.None:
		return t.oweNoPosition(f, why)
	case mode == presence.Area && (why == reported || why&asking == 0 && t.located && !t.areaShown()):
		return false // they hear of no single report
	case !t.located || (t.cfg.Mutual && f.has(hides)) || mode == presence.Area && !t.areaShownTo(f):
		f.put(hasTold|toldFollows, false)
		f.tidySlot()
		if why&asked == 0 {
			return false
		}
		t.send(f, &protocol.Told{Kind: protocol.NoPosition}, why)
		return true
	}
	at := t.seenAt(mode)
	follow := t.mustFollow(f, at, mode)
	if why&asked == 0 && !t.due(f, at, mode, follow, why) {
		return false
	}
	if why == reported && mode == presence.Exact && t.tooRough(f) {
		why |= asking
	}
	t.sendPosition(f, mode, follow, why)
	f.told = at
	f.rough &^= roughTold
	f.put(hasTold, true)
	f.put(toldHidden, false)
	f.put(toldFollows, follow)
	if follow {
		f.put(ranged, true)
	} else {
		f.tidySlot()
		t.narrow(f) // it is far from now on
	}
	return true
}

// tooRough reports whether we have come so close to f that the rounding of its position
// would use up much of the quiet zone. Only an answer restores the exact one.
func (t *turn) tooRough(f *friend) bool {
	g := f.rough.at()
	return g != 0 && f.has(knows) && geo.Distance(t.at, f.at)-t.reach(f, presence.Exact) < 8*g.doubt()
}

// oweNothing tells f, once, that we do not share with it.
func (t *turn) oweNothing(f *friend, why why) bool {
	if f.has(hasTold) {
		t.beginGrace(f)
	}
	f.put(hasTold|toldFollows, false)
	if t.cfg.Mutual {
		f.put(follows, false) // it stops telling us
	}
	f.tidySlot()
	if f.has(toldHidden) && why&asked == 0 {
		return false
	}
	f.put(toldHidden, true)
	t.send(f, t.notShared(f), why)
	t.wakeBy(t.graceEndFor(f.id()))
	return true
}

// oweNoPosition tells f, once, that we share but have no position to show. Unlike after
// oweNothing, f still lets us see it from afar.
func (t *turn) oweNoPosition(f *friend, why why) bool {
	if f.has(toldHidden | hasTold) {
		why |= asked | asking
	}
	f.put(hasTold|toldFollows|toldHidden|follows, false)
	f.tidySlot()
	if why&asked != 0 {
		t.send(f, &protocol.Told{Kind: protocol.NoPosition}, why)
	}
	return why&asked != 0
}

// due reports whether a position is owed without having been asked for.
func (t *turn) due(f *friend, at geo.Point, mode presence.Mode, follow bool, why why) bool {
	switch {
	case follow:
		return why&(reported|ticked) != 0 || !f.has(toldFollows)
	case f.has(toldFollows): // they must know that it ends
		return true
	case !f.has(knows): // they have no position, and ask as soon as they have
		return false
	case !f.has(hasTold):
		return true
	}
	return t.leeway(f, mode, at, 0) < 0
}

// leeway is how far from a point we may go before f must be told again; below 0, the point
// is outside the quiet zone. If cheap bounds show that it is enough, it is a lower bound.
func (t *turn) leeway(f *friend, mode presence.Mode, from geo.Point, enough float64) float64 {
	doubt := f.rough.told().doubt()
	reach := t.reach(f, mode) + doubt + f.rough.at().doubt()
	if bound := (geo.DistanceAtLeast(f.told, f.at)-reach)/2 - geo.DistanceAtMost(from, f.told) - doubt; bound >= enough {
		return bound
	}
	return max(0, (geo.Distance(f.told, f.at)-reach)/2) - geo.Distance(from, f.told) - doubt
}

// reach is R of the pair.
func (t *turn) reach(f *friend, mode presence.Mode) float64 {
	r := float64(model.ExitRadius(t.radius))
	if mode == presence.Area {
		r += float64(t.area.stray)
	}
	return max(r, f.exitRadius())
}

// mustFollow reports whether every report of ours is owed to f.
func (t *turn) mustFollow(f *friend, at geo.Point, mode presence.Mode) bool {
	if !f.has(knows) || f.has(hides) {
		// Where they are we may not know, but they may see us.
		return f.has(hides) && !t.cfg.Mutual
	}
	if f.has(toldFollows) && (f.has(jumped) || mode == presence.Exact && t.unconfirmed()) {
		return true // the pair may still be in range
	}
	reach := t.reach(f, mode)
	if f.has(ranged) {
		reach += extension(t.positionFor(mode), f.slot.shown)
	} else if geo.DistanceAtLeast(at, f.at) > reach {
		return false
	}
	if mode == presence.Area {
		return geo.Distance(at, f.at) <= reach
	}
	return t.to(f) <= reach
}

// shareWith is how we share with f now.
func (s *State) shareWith(f *friend) presence.Mode { return model.Tighter(s.all, f.mode()) }

// modeTo is how precisely f may see our position.
func (s *State) modeTo(f *friend) presence.Mode {
	if s.marks&limited == 0 {
		return s.shareWith(f)
	}
	return model.Tighter(s.shareWith(f), s.limit(f.user, 0))
}

// hidesFrom reports whether f, who may not see our position, is told that we do not share.
func (s *State) hidesFrom(f *friend) bool { return !s.cfg.Mutual || s.shareWith(f) == presence.None }

// seenAt is what decides for a friend with mode where we are.
func (s *State) seenAt(mode presence.Mode) geo.Point {
	if mode == presence.Area {
		return s.positionFor(mode).At
	}
	return s.at
}

// sendPosition tells f where we are, with the Told that others in the same case
// got in this turn.
func (t *turn) sendPosition(f *friend, mode presence.Mode, follow bool, why why) {
	form := 0
	if mode == presence.Area {
		form = 1
	}
	if follow {
		form |= 2
	}
	if why&asking != 0 {
		form |= 4
	}
	if t.made[form] == nil {
		told := &protocol.Told{Kind: protocol.AtPosition, Follows: follow, At: t.seenAt(mode), Position: t.positionFor(mode)}
		told.Unconfirmed, told.Resumed = t.unconfirmed(), mode == presence.Exact && t.marked(restored)
		t.address(told, why)
		if mode == presence.Area {
			t.blur(told)
		}
		t.made[form] = told
	}
	t.post(f, t.made[form])
}

// send tells f something that is for it alone.
func (t *turn) send(f *friend, told *protocol.Told, why why) {
	t.address(told, why)
	t.post(f, told)
}

// post sends told to f, as a Hello if the friendships have just been read.
func (t *turn) post(f *friend, told *protocol.Told) {
	var m actors.Message = told
	if row := rowOf(t.rows, f.id()); row != nil {
		m = &protocol.Hello{Told: told, Share: row.Theirs, Rev: row.Rev, AsOf: t.rows.AsOf}
	}
	t.sendToHomes(f, m)
}

// address fills in what every Told says.
func (t *turn) address(told *protocol.Told, why why) {
	t.said++
	told.From = t.id
	told.Version = model.Version(t.session) + model.Version(t.said)
	told.Answer = why&asking != 0
	told.Radius = model.ExitRadius(t.radius)
	told.Heard = t.heard
}

// positionFor is what a friend with mode is shown.
func (s *State) positionFor(mode presence.Mode) *presence.Position {
	if mode == presence.Area {
		return cmp.Or(s.area.coarse, s.area.shown)
	}
	return s.position
}

// oweReport tells everybody to whom the new report is owed. moved says that at
// has changed: far friends may have to be told too, and the view looks different.
func (t *turn) oweReport(moved bool) {
	sent := 0
	moved, t.untold = moved || t.untold, false
	if moved && t.farMatter() {
		sent = t.oweEverybody()
	} else {
		for i := len(t.active) - 1; i >= 0; i-- {
			f := &t.active[i]
			if !f.has(ranged) {
				continue
			}
			if t.steady(f) {
				t.sendPosition(f, presence.Exact, true, reported)
				f.told = t.at
				if sent++; moved {
					t.show(f)
				}
				continue
			}
			if t.owe(f, reported) {
				sent++
			}
			if moved {
				t.look(f, true)
			}
		}
	}
	protocol.Count(t.out, protocol.Owed, sent)
	protocol.Count(t.out, protocol.Avoided, t.online()-sent)
}

// farMatter reports whether a friend out of range may have to be told: not
// while we are within the smallest of all their quiet zones.
func (t *turn) farMatter() bool {
	return geo.Distance(t.at, t.anchor) > float64(t.margin)
}

// oweEverybody looks at every friend, and finds the margin anew.
func (t *turn) oweEverybody() (sent int) {
	t.dropAnchor()
	margin := t.activateDue()
	for i := range t.active {
		f := &t.active[i]
		if t.owe(f, reported) {
			sent++
		}
		if f.has(ranged) {
			t.look(f, true)
		}
		margin = min(margin, t.marginOf(f, margin))
	}
	t.margin = narrowed(margin)
	return sent
}

// activateDue activates the dormant friends who may have to be told, and returns the margin
// of the others.
func (t *turn) activateDue() float64 {
	if !t.packs() {
		t.everyone()
	}
	margin := float64(farthest)
	for i := t.dormant.len() - 1; i >= 0; i-- {
		f := t.unpack(&t.dormant.all()[i])
		if m := t.marginOf(&f, margin); m < 0 {
			t.activate(i)
		} else {
			margin = min(margin, m)
		}
	}
	return margin
}

// narrowed is metres as a margin; rounding must not add to it.
func narrowed(metres float64) float32 { return float32(metres) * (1 - 1e-6) }

// lookAtAll makes the next report look at every friend.
func (s *State) lookAtAll() { s.margin = -1 }

// marginOf is how far from the anchor we may go before f, if it is far, could
// have to be told. A result above enough may be too low.
func (t *turn) marginOf(f *friend, enough float64) float64 {
	mode := t.modeTo(f)
	if f.has(toldFollows) || !f.has(hasTold) || !f.has(knows) || mode != presence.Exact {
		return farthest // in range, not told anything, or told at ticks
	}
	// A millimetre and a half for rounding, see geo G3. Below 0: always look.
	return t.leeway(f, mode, t.anchor, enough+1) - 0.0015
}

// narrow takes what f just told, or was told, into the margin.
func (t *turn) narrow(f *friend) {
	if !t.ready || !t.located || f.has(toldFollows) {
		return
	}
	t.repack = true
	if t.margin >= 0 {
		t.margin = min(t.margin, narrowed(t.marginOf(f, float64(t.margin))))
	}
}
