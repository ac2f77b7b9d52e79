package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/sosnotice"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// lowEvery is the least time between two observations of a low battery.
const lowEvery = presence.Millis(10 * 60_000)

// alerts exists only for a user with something to watch (U25). See docs/design/delivery.md#alerts.
type alerts struct {
	model.Watchlist
	checked bool // the list has been compared with the user's position and all friends

	sos   sosState
	lowAt presence.Millis // when a low battery is recorded again, for friends who could not be told

	unordered []model.Fix     // of a backlog, at most maxFollowed; see backlog.go
	orderAt   presence.Millis // when places follow them

	resuming []resumption // see placesresume.go
}

// empty is also true of a list without entries, which is kept only so that its Rev can reject
// an older list from a read that is still under way.
func (a *alerts) empty() bool {
	return a == nil || a.Empty() && !a.checked && a.sos == sosState{} && a.SOSDevice == "" && a.SOSRequested == 0 && a.lowAt == 0 &&
		a.Stop == model.Stop{} && a.GapFrom == 0 && a.GapTo == 0 && len(a.unordered) == 0 && a.orderAt == 0 && a.Power == model.Power{} &&
		len(a.resuming) == 0
}

// watchlistState is the reads of the list. They may precede the user's alerts.
type watchlistState struct {
	listReads int32 // ReadWatchlist calls under way
}

func (w *watchlistState) empty() bool { return w.listReads == 0 }

// stepAlerts handles the messages about alerts, and reports whether m is one.
func (t *turn) stepAlerts(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.WatchlistChanged:
		t.readWatchlist()
	case *protocol.Closing:
		t.endPlaces()
		t.leaveSOS()
		t.noteHeld()
	case *sosnotice.Revise:
		t.onRevise(m)
	case *protocol.AskPosition:
		t.out.Reply(m.Ask, t.ownPosition(m.Sent))
	case *actors.Result:
		if _, ok := m.Request.(protocol.ReadWatchlist); !ok {
			return false
		}
		if x := t.more(); x.listReads > 0 {
			x.listReads--
		}
		if m.Err != nil {
			t.sync() // it reads the list too, and retries
		} else {
			if t.watch(m.Value.(*model.Watchlist)); t.marked(listRead) { // otherwise the stored devices come first
				t.followSender()
			}
			t.slim()
		}
	default:
		return false
	}
	return true
}

func (t *turn) readWatchlist() {
	t.more().listReads++
	t.out.Call(protocol.ReadWatchlist{User: t.id})
}

// watch replaces the list, unless it is older. For entries that stay, the actor's own state
// is kept, since the store may not have its last observations yet.
func (t *turn) watch(list *model.Watchlist) {
	was := t.watching()
	if list == nil || was != nil && list.Rev < was.Rev {
		return
	}
	t.learn(list.AsOf)
	next := &alerts{Watchlist: *list.Clone()}
	convertShares(&next.Watchlist, cmp.Or(list.AsOf, t.asOf), t.asOf)
	next.AsOf = 0 // from now on it is State.asOf
	t.resumeWaits(&next.Watchlist)
	if was != nil {
		next.Hides = next.Hides || next.SOS && was.Hides // the list may have been read before a share changed
		next.sos = was.continueSOS(list)
		if len(next.Fences) > 0 {
			next.Stop, next.GapFrom, next.GapTo, next.unordered, next.orderAt = was.Stop, was.GapFrom, was.GapTo, was.unordered, was.orderAt
		}
		if !next.Empty() {
			next.Power = was.Power
		}
		for i, f := range next.Fences {
			if j := slices.IndexFunc(was.Fences, func(w model.Fence) bool { return w.Rev == f.Rev && max(w.TS, w.Last) >= f.TS }); j >= 0 {
				next.Fences[i] = was.Fences[j]
			}
		}
		for i, n := range next.Near {
			if w := was.nearWatch(n.Friend); w != nil {
				next.Near[i] = *w
			}
		}
	}
	t.more().alerts = next
	if t.marked(listRead) && len(next.Fences) > 0 && (was == nil || len(was.Fences) == 0) { // a fix may have overtaken the first place
		t.notePosition(next.Power)
	}
}

func (s *State) watching() *alerts {
	if s.extra == nil {
		return nil
	}
	return s.extra.alerts
}

func (a *alerts) nearWatch(id presence.UserID) *model.NearWatch {
	i, found := slices.BinarySearchFunc(a.Near, id, func(n model.NearWatch, id presence.UserID) int { return cmp.Compare(n.Friend, id) })
	if !found {
		return nil
	}
	return &a.Near[i]
}

// trusted reports whether the position may decide a place. A restored one may be a jump whose
// record was lost, and the first of a session may yet yield to the stored leading device.
func (t *turn) trusted() bool {
	return t.ready && t.hasPrecise() && !t.marked(restored|late) && !t.jumping() && t.fresh()
}

// decidesNear is trusted for alerts about distance, which a coarse position decides too.
func (t *turn) decidesNear() bool {
	if t.position == nil || !t.position.Coarse() {
		return t.trusted()
	}
	return t.ready && !t.marked(restored|late) && !t.unconfirmed() && t.fresh()
}

// fresh reports whether friends are shown the position as live.
func (t *turn) fresh() bool {
	return t.now < model.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts())
}

// finishAlerts ends every turn of a user who has extra state.
func (t *turn) finishAlerts(m actors.Message) {
	a := t.extra.alerts
	if a == nil || a.Empty() || t.stopped() {
		return
	}
	var from presence.UserID
	switch m := m.(type) {
	case *protocol.Told:
		from = m.From
	case *protocol.Hello:
		from = m.Told.From
	case *protocol.ShareChanged:
		a.Widened, a.Hides = t.shareRev(), a.Hides || a.SOS && m.Friend != 0
	case *protocol.FriendChanged:
		a.Widened, a.Hides = t.shareRev(), a.Hides || a.SOS && m.Friends && m.Friendship.Mine != (model.Share{})
	case *protocol.Lifted: // a friendship may follow the end of a block, and reveal the stored position
		a.Hides = a.Hides || a.SOS
	}
	if a.SOS {
		t.updateSOS(a)
	}
	switch {
	case t.located && (!t.ready || t.settling()): // it is not known yet who is in range
		a.checked = false
	case from != 0 && a.checked:
		if w := a.nearWatch(from); w != nil {
			t.checkNear(w)
		}
	default:
		a.checked = true
		places := placeTurn{turn: t, alerts: a}
		places.followTrail()
		places.checkPlaces()
		t.checkBattery(a)
		for i := range a.Near {
			t.checkNear(&a.Near[i])
		}
	}
}

func (t *turn) checkBattery(a *alerts) {
	if !a.Battery || t.position == nil || t.marked(restored|late) || !t.fresh() {
		return
	}
	level := t.position.Battery
	if a.Power.Known {
		level = a.Power.Level
	}
	if low := level <= model.BatteryLow && !a.Power.Charging; low && (a.BatteryFine || t.now >= a.lowAt) || level >= model.BatteryRecovered && !a.BatteryFine {
		a.BatteryFine, a.lowAt = !low, t.now+lowEvery
		t.out.Call(t.witness(&model.Observation{Kind: model.BatteryAlert, On: low, TS: t.position.TS, Shares: t.shareRev()}))
	}
}

// checkNear changes w only by distance, so that a friend who reconnects nearby causes no alert.
// Nor does a change of the user's radius, which lasts only while a map is open.
func (t *turn) checkNear(w *model.NearWatch) {
	if !t.decidesNear() {
		return
	}
	isNear, radius := w.Near, min(t.radius, t.cfg.Radius)
	if i, ok := t.activePlace(w.Friend); !ok {
		_, far := t.dormantPlace(w.Friend)
		isNear = isNear && !far
	} else if f := &t.active[i]; f.has(knows) && !f.has(jumped|hides) {
		if isNear {
			isNear = !t.clearlyBeyond(t.cfg.Radius, f.slot.shown, t.to(f))
		} else {
			isNear = f.has(near) && t.clearlyWithin(radius, f.slot.shown, t.to(f))
		}
	}
	if isNear != w.Near {
		w.Near = isNear
		t.out.Call(&model.Observation{Kind: model.NearAlert, User: t.id, Friend: w.Friend, On: isNear, TS: t.now})
	}
}

// witnessWait is how long friends have to answer a new session whose reports may cause alerts.
const witnessWait = presence.Millis(3000)

// awaitWitnesses extends the wait of the first view, which alerts share. Config.Settle counts from
// the first fix, so a slow read can use it up before any friend has been greeted.
func (t *turn) awaitWitnesses() {
	a := t.watching()
	// Without Far, these alerts reach only the friends who are known to be in range, and are decided once.
	needsRange := !t.cfg.Far && a != nil && (len(a.Fences) > 0 || a.Battery)
	if needsRange && !t.ready {
		t.extra.settleBy = max(t.extra.settleBy, t.now+witnessWait)
		t.wakeBy(t.extra.settleBy)
	}
}

// witness adds the user, and the friends who are close enough to know, to a change of the user's own.
func (t *turn) witness(o *model.Observation) *model.Observation {
	o.User, o.AsOf, o.Everywhere = t.id, t.asOf, t.cfg.Far
	for i := 0; i < len(t.active) && !o.Everywhere; i++ {
		f := &t.active[i]
		limit := f.exitRadius()
		if shown := f.slot.shown; shown != nil && shown.Precision == presence.Area {
			limit -= float64(leastStray)
		}
		if f.has(toldFollows) && f.has(knows) && t.to(f) <= limit {
			o.InRange = append(o.InRange, f.id())
		}
	}
	return o
}
