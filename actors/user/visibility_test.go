package user_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// liftingTown records the ends of restrictions, as the store does.
type liftingTown struct {
	*town
	lifts map[presence.UserID][]model.Lift
}

func (tw *liftingTown) millis() presence.Millis { return presence.Millis(tw.world.Now.UnixMilli()) }

func (tw *liftingTown) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	m := tw.town.LoadFriends(id)
	m.Lifts = tw.lifts[id]
	return m
}

func (tw *liftingTown) lift(id presence.UserID, l model.Lift) {
	tw.lifts[id] = append(tw.lifts[id], l)
	tw.world.Send(protocol.User(id), &protocol.Lifted{Lift: l})
}

func (tw *liftingTown) replaceShare(id, friend presence.UserID, is model.Share) {
	key, now := [2]presence.UserID{id, friend}, tw.millis()
	was := tw.shares[key]
	if was.Mode > was.At(now) {
		tw.lift(id, model.Lift{Viewer: friend, Mode: was.Mode, At: was.Until})
	}
	if was.At(now) > is.Mode {
		tw.lift(id, model.Lift{Viewer: friend, Mode: was.At(now), At: now})
	}
	tw.revs++
	tw.shares[key] = is
	tw.world.Send(protocol.User(id), &protocol.ShareChanged{Friend: friend, Share: is, Rev: tw.revs})
}

// change draws one event for two users. A timed share ends after an odd number of minutes.
func (tw *liftingTown) change(rt *rapid.T, name, other presence.PublicID) {
	id, friend := tw.id(name), tw.id(other)
	modes := rapid.SampledFrom([]presence.Mode{presence.Exact, presence.Exact, presence.Area, presence.None})
	switch rapid.SampledFrom([]string{"share", "share", "share", "unblock", "room", "crash"}).Draw(rt, "event") {
	case "share":
		share := model.Share{Mode: modes.Draw(rt, "mode")}
		if lasts := rapid.SampledFrom([]presence.Millis{0, 60_000, 180_000}).Draw(rt, "lasts"); lasts != 0 {
			share.Until, share.Then = tw.millis()+lasts, modes.Draw(rt, "then")
		}
		tw.replaceShare(id, rapid.SampledFrom([]presence.UserID{0, friend}).Draw(rt, "with"), share)
	case "unblock":
		tw.lift(id, model.Lift{Viewer: friend, Mode: presence.None, At: tw.millis(), Block: true})
		tw.lift(friend, model.Lift{Viewer: id, Mode: presence.None, At: tw.millis(), Passive: true})
	case "room":
		tw.lift(id, model.Lift{Room: 1, Mode: presence.None, At: tw.millis()})
	case "crash":
		tw.world.Crash(tw.at(name))
		tw.connect(name, "phone")
	}
}

func (tw *liftingTown) pair(id, viewer presence.UserID) visibility.Pair {
	shares := func(a, b presence.UserID) visibility.Shares {
		return visibility.Shares{All: tw.shares[[2]presence.UserID{a, 0}], One: tw.shares[[2]presence.UserID{a, b}]}
	}
	p := visibility.Pair{User: shares(id, viewer), Viewer: shares(viewer, id), Mutual: tw.cfg.Mutual}
	for _, l := range tw.lifts[id] {
		if l.Room == 0 && (l.Viewer == 0 || l.Viewer == viewer) {
			p.Limits = append(p.Limits, model.Share{Mode: l.Mode, Until: l.At})
		}
	}
	return p
}

// areaWaits reports whether a user's area, which changes only at ticks, may be from before the viewer's unblocking.
func (tw *liftingTown) areaWaits(name, viewer presence.PublicID, taken presence.Millis) bool {
	pair := tw.pair(tw.id(name), tw.id(viewer))
	return pair.ModeOf(taken, tw.millis()) == presence.Area && slices.ContainsFunc(tw.lifts[tw.id(name)], func(l model.Lift) bool {
		return l.Passive && l.Viewer == tw.id(viewer) && tw.millis()-l.At < 2*presence.AreaTick
	})
}

// Each round lasts two minutes. Ann's fix may be older than the round's event, or than the end of a share.
func TestU26_FriendsSeeWhatVisibilityAllows(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		tw := &liftingTown{newTown(t, 8047, "ann", "bob", "cat"), map[presence.UserID][]model.Lift{}}
		tw.world.Loader, tw.cfg.Mutual = tw, rapid.Bool().Draw(rt, "mutual")
		home := point(t, 52.52, 13.405)
		for _, name := range tw.names {
			tw.connect(name, "phone")
			tw.fix(name, home)
		}
		for round := range 12 {
			tw.wait(70 * time.Second)
			two := rapid.Permutation(tw.names).Draw(rt, "users")
			tw.change(rt, two[0], two[1])
			tw.wait(5 * time.Second)
			taken := tw.millis() - rapid.SampledFrom([]presence.Millis{0, 10_000, 70_000}).Draw(rt, "delay")
			tw.fix("ann", geo.Offset(home, float64(round+1)*20, 0), func(f *model.Fix) { f.TS = taken })
			tw.fix("bob", home)
			tw.fix("cat", home)
			tw.wait(43500 * time.Millisecond) // longer than the grace of a user who hides
			for _, viewer := range tw.names[1:] {
				seen, pair := presence.None, tw.pair(tw.id("ann"), tw.id(viewer))
				for _, near := range tw.inspect(viewer).Near {
					if near.Position.User == "ann" {
						seen = near.Position.Precision
					}
				}
				// Without the viewer's area, ann cannot tell whether the viewer is in range.
				if seen == presence.None && (tw.areaWaits("ann", viewer, taken) || tw.areaWaits(viewer, "ann", tw.millis())) {
					continue
				}
				require.Equal(rt, pair.ModeOf(taken, tw.millis()), seen, "%s in round %d: %s", viewer, round, pair.Why(taken, tw.millis()))
			}
		}
	})
}
