package scenarios

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Near the edge of a cell, the area depends on where the user has been before, and where they have rested.

var (
	insideEdge, beyondEdge = spotAt(470, 0), spotAt(620, 0) // in adjacent cells
	elsewhereSpot          = spotAt(-6000, 3000)
)

// longRest includes a tick at which the user has rested for long enough.
const longRest = areaTick + 3*time.Minute

func shareAreaWithBob(s *leakScript) {
	s.config = append(s.config, func(c *config.Config) { c.Presence.StaleAfter = 10 * time.Minute })
	s.share("bob", presence.Area)
}

func TestIndirectLeaks_ARestDuringAHideDoesNotDecideALaterCell(t *testing.T) {
	afterRest := func(rest func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			shareAreaWithBob(s)
			s.share("", presence.None)
			rest(s)
			s.report("phone", elsewhereSpot, goodFix)
			s.wait(longRest)
			s.share("", presence.Exact)
			s.report("phone", beyondEdge, goodFix)
			s.wait(areaTick)
		}, `"precision":"area"`}
	}
	runLeakCases(t, map[string]leakCase{
		"within the hide": afterRest(func(s *leakScript) {
			s.reportEither(insideEdge, distantSpot, goodFix)
			s.wait(6 * time.Minute)
		}),
		"that outlasts the hide": afterRest(func(s *leakScript) {
			s.reportEither(insideEdge, distantSpot, goodFix)
			s.share("", presence.Exact)
			s.wait(longRest)
		}),
		"from a backlog": afterRest(func(s *leakScript) {
			s.take("phone", insideEdge, goodFix).at[1] = distantSpot
			s.wait(time.Minute)
			s.share("", presence.Exact)
			s.upload("phone")
			s.wait(longRest)
		}),
	})
}

// TestIndirectLeaksAtEdges is TestIndirectLeaks for a user who rests around the corner of four cells.
// It moves only the fixes that she has hidden from everyone, because docs/privacy.md exempts other rests.
func TestIndirectLeaksAtEdges(t *testing.T) {
	t.Parallel()
	for _, seed := range seedsOf(t, 3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			require.Contains(t, lines(requireNoLeak(t, randomEdgeScript(uint64(seed)))), `"precision":"area"`)
		})
	}
}

func randomEdgeScript(seed uint64) *leakScript {
	a := &leakAuthor{leakScript: newLeakScript("bob"), rng: rand.New(rand.NewPCG(seed, 105))}
	nearCorner := func() geo.Point { return spotAt(250+a.rng.Float64()*500, 250+a.rng.Float64()*500) }
	visit := func() {
		a.report("phone", nearCorner(), drawn(a, goodFix, goodFix, goodFix, roughFix, coarseFix)).at[1] = nearCorner()
		a.wait(drawn(a, 0, time.Minute, longRest, longRest))
		switch a.rng.IntN(8) {
		case 0:
			a.still("phone")
		case 1:
			a.restart(a.oneIn(2))
		}
	}
	a.connect("phone")
	shareAreaWithBob(a.leakScript)
	for range 2 {
		if a.oneIn(3) {
			a.shareFor("", presence.None, longRest, presence.Exact)
		} else {
			a.share("", presence.None)
		}
		visit()
		visit()
		a.share("", drawn(a, presence.Exact, presence.Area))
		a.wait(drawn(a, 0, 0, longRest))
		visit()
		visit()
	}
	a.report("phone", nearCorner(), goodFix)
	a.wait(areaTick)
	a.poll()
	for _, f := range a.fixes {
		if f.allowed != presence.None {
			f.at[1] = f.at[0]
		}
	}
	return a.leakScript
}
