package scenarios

import (
	"testing"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// A rough or coarse fix decides little, so an earlier fix remains in use. It must not be a withheld one.
func TestIndirectLeaks_AnInaccurateFixDoesNotKeepAWithheldOneInUse(t *testing.T) {
	runLeakCases(t, map[string]leakCase{
		"for the side of a place": {func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 0 })
			s.addPlace("home", westSpot)
			s.addPlace("work", northSpot)
			s.report("phone", westSpot, goodFix)
			s.share("bob", presence.Area)
			s.wait(time.Minute)
			s.reportEither(northSpot, shiftedBy(northSpot, 0, 400), goodFix)
			s.share("bob", presence.Exact)
			s.report("phone", northSpot, roughFix)
			s.report("phone", shiftedBy(northSpot, -450, 0), goodFix)
		}, `friends ann: {"acc":400`},
		"for the time of an area": {func(s *leakScript) {
			s.report("phone", westSpot, goodFix)
			s.share("bob", presence.Area)
			s.wait(areaTick)
			s.reportEither(shiftedBy(westSpot, 20, 0), eastSpot, roughFix)
			s.report("phone", distantSpot, goodFix)
			s.toggleSOS()
		}, `"type":"sos"`},
	})
}

// What a withheld fix has decided at a place, or left undecided, does not affect the next crossing.
func TestIndirectLeaks_ACrossingDoesNotDependOnAWithheldSide(t *testing.T) {
	runLeakCases(t, map[string]leakCase{
		"that was never decided": {func(s *leakScript) {
			s.addPlace("work", northSpot)
			s.share("", presence.None)
			s.reportEither(northSpot, westSpot, roughFix)
			s.share("", presence.Exact)
			s.report("phone", spotAt(-500, 0), coarseFix)
			s.report("phone", northSpot, goodFix)
			s.wait(5 * time.Minute)
		}, `friends ann: {"acc":10`},
		"that arrived after the restriction": {func(s *leakScript) {
			s.addPlace("home", westSpot)
			s.shareFor("", presence.None, 10*time.Second, presence.Exact)
			s.take("phone", westSpot, goodFix).at[1] = distantSpot
			s.wait(10 * time.Second)
			s.upload("phone")
			s.wait(time.Minute)
			s.report("phone", northSpot, goodFix)
			s.wait(5 * time.Minute)
		}, `friends ann: {"acc":10`},
		"that was about to change at a restart": {func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 30 * time.Second })
			s.addPlace("home", westSpot)
			s.addPlace("work", northSpot)
			s.report("phone", northSpot, goodFix)
			s.share("", presence.None)
			s.wait(5 * time.Minute)
			s.reportEither(northSpot, shiftedBy(northSpot, -400, 0), goodFix)
			s.wait(5 * time.Minute)
			s.report("phone", spotAt(0, 3000), goodFix)
			s.restart(false)
			s.share("", presence.Exact)
			s.report("phone", westSpot, goodFix)
		}, `"visits":[{"name":"home"`},
	})
}

// Whether a second device agrees with the phone depends on where its fix is.
func TestIndirectLeaks_ASecondDeviceDoesNotRevealItsWithheldFix(t *testing.T) {
	tabletReports := func(s *leakScript, second geo.Point) {
		s.report("tablet", westSpot, coarseFix).at[1] = second
	}
	runLeakCases(t, map[string]leakCase{
		"by keeping the earlier position live": {func(s *leakScript) {
			s.report("phone", westSpot, goodFix)
			s.share("bob", presence.None)
			s.wait(time.Minute)
			tabletReports(s, distantSpot)
			s.share("bob", presence.Exact)
			s.wait(11 * time.Minute)
		}, `friends ann: {"acc":10`},
		"by the time when she was last seen": {func(s *leakScript) {
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.wait(time.Minute)
			tabletReports(s, westSpot)
			s.share("", presence.Exact)
			s.share("bob", presence.None)
		}, `"state":"offline"`},
	})
}

// Cat may still fetch an arrival that was withheld from bob. Bob must get the next one all the same.
func TestIndirectLeaks_AnArrivalIsKeptForEachFriendWhoWasToldOfIt(t *testing.T) {
	runLeakCases(t, map[string]leakCase{
		"in a tracking app": {func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 0 })
			s.addPlace("home", westSpot)
			visit := func(first, second geo.Point) {
				s.reportEither(first, second, goodFix)
				s.wait(time.Minute)
			}
			visit(northSpot, northSpot)
			s.share("bob", presence.None)
			visit(westSpot, northSpot)
			s.share("bob", presence.Exact)
			s.share("cat", presence.None)
			visit(northSpot, northSpot)
			visit(westSpot, westSpot)
		}, `"event":"enter"`},
	})
}

// Nobody had `area` when the fixes came, so their exact distance has decided whether the jump is confirmed.
func TestIndirectLeaks_TheAreaOfAnSOSDoesNotDependOnAWithheldJump(t *testing.T) {
	runLeakCases(t, map[string]leakCase{
		"when a hide becomes an area": {func(s *leakScript) {
			s.report("phone", westSpot, goodFix)
			s.share("bob", presence.None)
			s.toggleSOS()
			s.report("phone", westSpot, goodFix)
			s.report("phone", shiftedBy(northSpot, 0, -450), goodFix)
			s.reportEither(shiftedBy(northSpot, 0, -400), shiftedBy(northSpot, 0, 0), roughFix)
			s.wait(time.Minute)
			s.share("bob", presence.Area)
		}, `"precision":"area"`},
	})
}

// She stays, or walks 400 m within her cell. Then her phone sends a coarse fix, so that the area is older than her position.
func TestIndirectLeaks_TheTimeOfAnAreaDoesNotTellOfAMoveWithinItsCell(t *testing.T) {
	const isArea = `"precision":"area"`
	stayOrWalk := func(s *leakScript, coarse geo.Point) {
		cell := presence.AreaGrid.Snap(spotAt(0, 0))
		s.report("phone", spotAt(-3000, 0), goodFix)
		s.wait(3 * time.Minute)
		s.share("", presence.Area)
		s.report("phone", cell, goodFix)
		s.wait(3 * time.Minute)
		for range 3 {
			s.reportEither(cell, shiftedBy(cell, 400, 0), goodFix)
			s.wait(10 * time.Second)
		}
		s.wait(8 * time.Minute)
		s.report("phone", coarse, coarseFix)
		s.wait(areaTick)
	}
	jump := func(s *leakScript) {
		s.report("phone", spotAt(200_000, 0), goodFix)
		s.wait(areaTick)
		s.reconnectViewers()
	}
	// The tablet reports first, so the phone's last fixes come from history.
	afterRestart := func(s *leakScript, coarse geo.Point) {
		s.report("tablet", northSpot, coarseFix)
		stayOrWalk(s, coarse)
		s.restart(false)
		s.report("tablet", northSpot, coarseFix)
	}
	runLeakCases(t, map[string]leakCase{
		"a jump": {func(s *leakScript) {
			stayOrWalk(s, distantSpot)
			jump(s)
		}, isArea},
		"a restart": {func(s *leakScript) {
			afterRestart(s, spotAt(0, 0))
			s.wait(areaTick)
		}, isArea},
		"a restart and a jump": {func(s *leakScript) {
			afterRestart(s, distantSpot)
			jump(s)
		}, isArea},
	})
}
