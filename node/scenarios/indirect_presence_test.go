package scenarios

import (
	"testing"
	"time"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// The state and the "last seen" time of a friend are those of her reports, wherever their fixes were.
func TestIndirectLeaks_AWithheldFixDoesNotDecideWhenAFriendWasSeen(t *testing.T) {
	const live = `"state":"live","user":"ann"`
	runLeakCases(t, map[string]leakCase{
		"a still follows a jump during a block": {func(s *leakScript) {
			s.jumpHold = 20 * time.Second
			s.toggleBlock("bob", false)
			s.report("phone", westSpot, goodFix)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.still("phone")
			s.toggleBlock("bob", false)
		}, live},
		"a jump waits at the tick of her area during a block": {func(s *leakScript) {
			s.jumpHold = 20 * time.Second
			s.share("", presence.Area)
			s.toggleBlock("bob", false)
			s.wait(areaTick - s.now - s.startsAfter() - 12*time.Second)
			s.report("phone", westSpot, goodFix)
			s.still("phone")
			s.reportEither(westSpot, distantSpot, goodFix)
			s.wait(time.Minute)
			s.toggleBlock("bob", false)
		}, live},
		"her phone first moves during a hide": {func(s *leakScript) {
			s.hangUp("phone")
			s.report("phone", westSpot, goodFix)
			s.wait(5 * time.Minute)
			s.share("", presence.None)
			s.reportEither(westSpot, northSpot, goodFix)
			s.restart(true)
			s.share("", presence.Exact)
			s.report("phone", eastSpot, goodFix)
			s.wait(20 * time.Minute)
		}, `far ann: {"acc":10`},
	})
}

// The first move of a phone saves the record that says which friendships are old enough for a late fix.
func TestIndirectLeaks_AWithheldMoveDoesNotDecideWhoGetsALateFix(t *testing.T) {
	lateFixAfter := func(change, endSession func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.StaleAfter = leakStaleAfter })
			s.report("phone", westSpot, goodFix)
			s.share("", presence.None)
			change(s)
			for range 2 {
				s.wait(time.Minute)
				s.reportEither(westSpot, northSpot, goodFix)
			}
			s.share("", presence.Exact)
			s.wait(time.Minute)
			s.take("phone", eastSpot, goodFix)
			endSession(s)
			s.wait(leakStaleAfter + time.Minute)
			s.connect("phone")
			s.upload("phone")
			s.wait(time.Minute)
		}, `far ann: {`}
	}
	herShare := func(s *leakScript) { s.share("bob", presence.Area) }
	hisShare := func(s *leakScript) {
		s.step(func(w *leakWorld) { w.choose("bob", msg{"type": "share", "user": "ann", "mode": "area"}) }, "bob shares his area")
		s.addPlace("home", distantSpot)
	}
	hangUp, crash := func(s *leakScript) { s.hangUp("phone") }, func(s *leakScript) { s.restart(true) }
	runLeakCases(t, map[string]leakCase{
		"after she changes her share": lateFixAfter(herShare, hangUp),
		"after he changes his share":  lateFixAfter(hisShare, hangUp),
		"after a change and a crash":  lateFixAfter(herShare, crash),
	})
}
