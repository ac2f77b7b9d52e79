package scenarios

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// leakCase is a directed script. Both runs must show bob the same, and that must include want.
type leakCase struct {
	write func(s *leakScript)
	want  string
}

func runLeakCases(t *testing.T, cases map[string]leakCase) {
	t.Parallel()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newLeakScript("bob")
			s.connect("phone")
			c.write(s)
			s.poll()
			compared := lines(requireNoLeak(t, s))
			require.Contains(t, compared, "bob GET /v1/nearby 200", "the runs are compared to their end")
			require.True(t, strings.Contains(compared, c.want), "bob has not received %s:\n%s", c.want, compared)
		})
	}
}

// reportEither sends a fix of the phone that is at a different point in each run.
func (s *leakScript) reportEither(first, second geo.Point, accuracy int) {
	s.report("phone", first, accuracy).at[1] = second
}

var (
	westSpot, eastSpot = spotAt(0, -450), spotAt(0, 450) // in one cell
	northSpot          = spotAt(3000, 0)
	distantSpot        = spotAt(40_000, 0)
)

// Bob stands at the withheld fix with a small radius, while ann has only a coarse fix elsewhere.
func TestIndirectLeaks_AWithheldFixDoesNotDecideWhoIsNear(t *testing.T) {
	search := func(s *leakScript) {
		s.probe(westSpot, 100)
		s.poll()
		s.probe(eastSpot, 100)
	}
	const coarseIsShown = `far ann: {"acc":1500`
	runLeakCases(t, map[string]leakCase{
		"after an area": {func(s *leakScript) {
			s.share("", presence.Area)
			s.reportEither(westSpot, eastSpot, goodFix)
			s.share("", presence.Exact)
			s.report("phone", northSpot, coarseFix)
			search(s)
		}, coarseIsShown},
		"after a timed area for one friend, in a backlog over HTTP": {func(s *leakScript) {
			s.hangUp("phone")
			s.shareFor("bob", presence.Area, 10*time.Second, presence.Exact)
			s.take("phone", westSpot, goodFix).at[1] = eastSpot
			s.wait(time.Minute)
			s.report("phone", northSpot, coarseFix)
			search(s)
		}, coarseIsShown},
		"after the viewer's own block": {func(s *leakScript) {
			s.toggleBlock("bob", true)
			s.reportEither(westSpot, eastSpot, goodFix)
			s.toggleBlock("bob", true)
			s.report("phone", northSpot, coarseFix)
			search(s)
		}, coarseIsShown},
	})
}

// A jump or a rough fix waits depending on the distance between two fixes.
func TestIndirectLeaks_AWithheldFixDoesNotDecideWhichFixWaits(t *testing.T) {
	const isNear = "friends ann: {"
	runLeakCases(t, map[string]leakCase{
		"a jump from it": {func(s *leakScript) {
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.share("", presence.Exact)
			s.report("phone", westSpot, goodFix)
		}, isNear},
		"a jump from it that a still confirms": {func(s *leakScript) {
			s.jumpHold = time.Minute
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.report("phone", westSpot, goodFix)
			s.share("", presence.Exact)
			s.still("phone")
		}, isNear},
		"a jump that a coarse fix repeats": {func(s *leakScript) {
			s.jumpHold = time.Minute
			s.share("", presence.None)
			s.report("phone", westSpot, goodFix)
			s.reportEither(northSpot, distantSpot, goodFix)
			s.share("", presence.Exact)
			s.report("phone", northSpot, coarseFix)
			s.wait(time.Minute)
		}, `"acc":1500`},
		"a jump from it after a coarse fix": {func(s *leakScript) {
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.share("", presence.Exact)
			s.wait(11 * time.Minute)
			s.report("phone", westSpot, coarseFix)
			s.report("phone", westSpot, goodFix)
		}, isNear},
		"a jump from the coarse fix that follows a jump to it": {func(s *leakScript) {
			s.jumpHold = 20 * time.Second
			s.report("phone", westSpot, goodFix)
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.share("", presence.Exact)
			s.report("phone", northSpot, coarseFix)
			s.wait(5 * time.Minute)
			s.report("phone", spotAt(-80_000, 0), goodFix)
			s.wait(time.Minute)
		}, isNear},
		"a jump to it": {func(s *leakScript) {
			s.jumpHold = time.Minute
			s.report("phone", westSpot, goodFix)
			s.share("", presence.None)
			s.reportEither(westSpot, distantSpot, goodFix)
			s.share("", presence.Exact)
		}, isNear},
		"it is rough": {func(s *leakScript) {
			s.report("phone", westSpot, goodFix)
			s.share("", presence.None)
			s.reportEither(westSpot, northSpot, roughFix)
			s.share("", presence.Exact)
		}, isNear},
		"a move from it precedes a rough fix": {func(s *leakScript) {
			s.share("", presence.None)
			s.reportEither(westSpot, northSpot, goodFix)
			s.wait(40 * time.Second)
			s.share("", presence.Exact)
			s.report("phone", westSpot, goodFix)
			s.report("phone", westSpot, roughFix)
			s.wait(200 * time.Second)
		}, `friends ann: {"acc":400`},
	})
}

func TestIndirectLeaks_AnAreaDoesNotDependOnPointsWithinItsCell(t *testing.T) {
	const isArea = `"precision":"area"`
	// The second fix is 2.6 or 3.4 km from the first, and comes 30 s later, just before a tick.
	twoFixes := func(s *leakScript, accuracy int) {
		s.share("", presence.Area)
		s.wait(260*time.Second - s.now)
		s.reportEither(spotAt(400, 0), spotAt(-400, 0), goodFix)
		s.wait(28 * time.Second)
		s.report("phone", northSpot, accuracy)
		s.wait(30 * time.Second)
	}
	runLeakCases(t, map[string]leakCase{
		"a deferred fix": {func(s *leakScript) { twoFixes(s, coarseFix) }, isArea},
		"a jump": {func(s *leakScript) {
			s.jumpHold = time.Minute
			twoFixes(s, goodFix)
		}, isArea},
		"a coarse fix that a restart finds in history": {func(s *leakScript) {
			s.share("", presence.Area)
			s.report("tablet", distantSpot, coarseFix)
			s.reportEither(spotAt(400, 0), spotAt(-400, 0), goodFix)
			s.wait(11 * time.Minute)
			s.hangUp("phone")
			s.report("phone", northSpot, coarseFix)
			s.restart(false)
			s.wait(areaTick)
		}, isArea},
		"a coarse fix": {func(s *leakScript) {
			s.share("", presence.Area)
			s.report("phone", westSpot, goodFix)
			s.wait(11 * time.Minute)
			cell := presence.AreaGrid.Snap(spotAt(1000, 1000))
			s.reportEither(shiftedBy(cell, -400, -400), shiftedBy(cell, 400, 400), coarseFix)
			s.wait(5 * time.Minute)
		}, isArea},
	})
}

// A new restriction spares the position that bob has seen, but not the older cell from the time of his block.
func TestIndirectLeaks_AWithheldCellIsNotShownWhenAShareNarrows(t *testing.T) {
	runLeakCases(t, map[string]leakCase{
		"after the viewer's own block": {func(s *leakScript) {
			s.share("cat", presence.Area)
			s.toggleBlock("bob", true)
			s.reportEither(northSpot, distantSpot, goodFix)
			s.toggleBlock("bob", true)
			s.report("phone", westSpot, goodFix)
			s.share("bob", presence.Area)
			s.wait(areaTick)
		}, `"precision":"area"`},
	})
}

// The store keeps the last arrival at each place, which bob's tracking app has not fetched yet.
func TestIndirectLeaks_AWithheldArrivalDoesNotReplaceAnEarlierOne(t *testing.T) {
	arriveTwice := func(s *leakScript, restrict func()) {
		s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 0 })
		s.addPlace("home", westSpot)
		for _, at := range []geo.Point{northSpot, westSpot, northSpot} {
			s.report("phone", at, goodFix)
			s.wait(time.Minute)
		}
		restrict()
		s.reportEither(westSpot, northSpot, goodFix)
		s.wait(time.Minute)
	}
	runLeakCases(t, map[string]leakCase{
		"a hide from one friend": {func(s *leakScript) {
			arriveTwice(s, func() { s.share("bob", presence.None) })
		}, `"event":"arrived"`},
		"a block": {func(s *leakScript) {
			arriveTwice(s, func() { s.toggleBlock("bob", false) })
			s.toggleBlock("bob", false)
			s.report("phone", northSpot, goodFix)
		}, `"event":"arrived"`},
	})
}

// Ann is at home during a hide in one run, and elsewhere in the other.
func TestIndirectLeaks_AWithheldFixDoesNotDecideArrivalsOrDepartures(t *testing.T) {
	hide := func(s *leakScript) {
		s.addPlace("home", westSpot)
		s.share("", presence.None)
		s.reportEither(westSpot, northSpot, goodFix)
		s.wait(time.Minute)
	}
	visit := func(s *leakScript, at geo.Point) {
		s.report("phone", at, goodFix)
		s.poll()
		s.wait(6 * time.Minute)
	}
	runLeakCases(t, map[string]leakCase{
		"she reappears elsewhere, and comes home": {func(s *leakScript) {
			hide(s)
			s.share("", presence.Exact)
			visit(s, northSpot)
			visit(s, westSpot)
		}, `"event":"arrived"`},
		"she reappears at home, and leaves": {func(s *leakScript) {
			hide(s)
			s.share("", presence.Exact)
			visit(s, westSpot)
			visit(s, northSpot)
		}, `"event":"left"`},
		"she reappears at home after a restart": {func(s *leakScript) {
			hide(s)
			s.restart(false)
			s.share("", presence.Exact)
			visit(s, westSpot)
			visit(s, northSpot)
		}, `{"visits":[{"name":"home"`},
		"she reappears at home with a rough fix": {func(s *leakScript) {
			hide(s)
			s.share("", presence.Exact)
			s.report("phone", westSpot, roughFix)
		}, `"acc":400`},
		"she reappears by a still": {func(s *leakScript) {
			hide(s)
			s.report("phone", westSpot, goodFix)
			s.share("", presence.Exact)
			s.still("phone")
			s.poll()
			s.wait(4 * time.Minute)
			visit(s, northSpot)
		}, `"event":"left"`},
	})
}

// Ann's session has read her shares, but has no position yet, and so no entry for bob.
func TestIndirectLeaks_AShareBeforeTheFirstFixDecidesHowABacklogIsJudged(t *testing.T) {
	backlogAfter := func(change func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			s.take("phone", spotAt(250, -200), goodFix)
			change(s)
			s.wait(40 * time.Second)
			s.reportEither(spotAt(2650, -60), spotAt(3320, 370), coarseFix)
			s.wait(areaTick)
		}, `"precision":"area"`}
	}
	runLeakCases(t, map[string]leakCase{
		"an area for one friend": backlogAfter(func(s *leakScript) { s.share("bob", presence.Area) }),
		"an area that follows a timed share": backlogAfter(func(s *leakScript) {
			s.shareFor("bob", presence.Exact, 20*time.Second, presence.Area)
		}),
		"an area that returns with a friendship": backlogAfter(func(s *leakScript) {
			s.share("bob", presence.Area)
			s.toggleBlock("bob", true)
			s.restart(false)
			s.connect("phone")
			s.toggleBlock("bob", true)
			s.unsent["phone"] = nil
			s.take("phone", spotAt(250, -200), goodFix)
		}),
	})
}
