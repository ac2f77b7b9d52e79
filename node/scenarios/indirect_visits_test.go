package scenarios

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Without presence.mutual, bob still sees the position from before a short restriction. Whether it counts
// as a visit must not tell him whether ann has stayed there.
func TestIndirectLeaks_AWithheldFixDoesNotDecideTheVisitAtAnEarlierPosition(t *testing.T) {
	const atWork = `"visits":[{"name":"work"`
	arrive := func(s *leakScript, work geo.Point, dwell time.Duration) {
		s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell, c.Presence.Mutual = dwell, false })
		s.addPlace("work", work)
		s.report("phone", shiftedBy(work, 0, 600), goodFix)
		s.wait(time.Minute)
		s.report("phone", work, goodFix)
		s.wait(2 * time.Second)
	}
	stayOrLeave := func(s *leakScript, work geo.Point) { s.reportEither(work, shiftedBy(work, 0, 400), goodFix) }
	runLeakCases(t, map[string]leakCase{
		"a hide from a distant friend": {func(s *leakScript) {
			arrive(s, distantSpot, 0)
			s.share("bob", presence.None)
			stayOrLeave(s, distantSpot)
			s.share("bob", presence.Exact)
		}, atWork},
		"a hide from everyone, near the friend": {func(s *leakScript) {
			arrive(s, northSpot, 0)
			s.share("", presence.None)
			stayOrLeave(s, northSpot)
			s.share("", presence.Exact)
		}, atWork},
		"a timed hide": {func(s *leakScript) {
			arrive(s, distantSpot, 0)
			s.shareFor("bob", presence.None, 6*time.Second, presence.Exact)
			stayOrLeave(s, distantSpot)
			s.wait(2 * time.Second)
		}, atWork},
		"a hide without a fix": {func(s *leakScript) {
			arrive(s, distantSpot, 0)
			s.share("", presence.None)
			s.share("", presence.Exact)
		}, atWork},
		"an arrival that was pending at the hide": {func(s *leakScript) {
			arrive(s, distantSpot, 10*time.Second)
			s.share("", presence.None)
			stayOrLeave(s, distantSpot)
			s.wait(4 * time.Second)
			s.share("", presence.Exact)
		}, atWork},
	})
}

// Places follow the phone, whose fixes after the restriction are too coarse to decide them. The tablet gives the position.
func TestIndirectLeaks_AWithheldSideDoesNotDecideTheVisitOfAnotherDevice(t *testing.T) {
	home := doorOf(leakSites[0])
	sideOfHome := func(restriction presence.Mode) leakCase {
		return leakCase{func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell, c.Presence.StaleAfter = 0, leakStaleAfter })
			s.addPlace("home", home)
			s.share("", restriction)
			s.reportEither(home, shiftedBy(home, -190, 445), goodFix)
			s.wait(areaTick)
			s.report("tablet", home, coarseFix)
			s.still("phone")
			s.report("phone", home, coarseFix)
			s.share("", presence.Exact)
			s.restart(true)
			s.report("phone", shiftedBy(home, 2740, 0), coarseFix)
			s.report("phone", shiftedBy(home, 2740, 0), coarseFix)
			s.still("phone")
			s.report("tablet", home, goodFix)
		}, `"visits":[{"name":"home"`}
	}
	runLeakCases(t, map[string]leakCase{"an area": sideOfHome(presence.Area), "a hide": sideOfHome(presence.None)})
}

// Ann's phone has no signal during a hide, and then sends each fix of it in a report of its own.
func TestIndirectLeaks_ABacklogOfSingleFixesDoesNotDecideADeparture(t *testing.T) {
	home, clinic, street := spotAt(0, 0), spotAt(670, 0), spotAt(1340, 0)
	// Without after, a current fix precedes the backlog.
	backlog := func(first, second geo.Point, after func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			s.config = append(s.config, defaultPresence, func(c *config.Config) { c.Presence.Far, c.Presence.KeepArrivals = true, time.Hour })
			s.addPlace("home", home)
			s.addPlace("clinic", clinic)
			s.report("phone", home, goodFix)
			s.share("", presence.None)
			for range 4 {
				s.take("phone", first, goodFix).at[1] = second
				s.wait(62 * time.Second)
			}
			s.share("", presence.Exact)
			queued := s.unsent["phone"]
			if after == nil {
				s.unsent["phone"] = nil
				s.report("phone", home, goodFix)
				after = func(s *leakScript) { s.wait(5 * time.Minute) }
			}
			for i := range queued {
				s.unsent["phone"] = queued[i : i+1]
				s.upload("phone")
			}
			after(s)
			for range 3 {
				s.report("phone", street, goodFix)
				s.wait(time.Minute)
			}
		}, `"precision":"exact"`}
	}
	runLeakCases(t, map[string]leakCase{
		"from a place that she visited": backlog(clinic, spotAt(670, 400), func(*leakScript) {}),
		"and then to the place":         backlog(clinic, home, func(s *leakScript) { s.report("phone", clinic, goodFix); s.wait(5 * time.Minute) }),
		"from home":                     backlog(home, spotAt(670, 400), func(*leakScript) {}),
		"after a pause":                 backlog(clinic, home, func(s *leakScript) { s.wait(4 * time.Minute) }),
		"overtaken by a current fix":    backlog(clinic, home, nil),
		"after a restart":               backlog(clinic, home, func(s *leakScript) { s.restart(false) }),
	})
}

// The restored friendship has the revision from before the hide, so only the time of its end excludes bob.
func TestIndirectLeaks_ARestoreDoesNotRevealAHiddenVisit(t *testing.T) {
	home, clinic, street := spotAt(0, 0), spotAt(670, 0), spotAt(1340, 0)
	afterRestore := func(friend string, between func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 0 })
			s.addPlace("home", home)
			s.addPlace("clinic", clinic)
			s.report("phone", home, goodFix)
			s.step((*leakWorld).backUp, "backup")
			s.share(friend, presence.None)
			s.take("phone", clinic, goodFix).at[1] = home
			s.wait(time.Minute)
			s.share(friend, presence.Exact)
			s.hangUp("phone")
			s.step((*leakWorld).restore, "restore")
			s.wait(90 * time.Second)
			s.reconnectViewers()
			s.upload("phone")
			between(s)
			s.report("phone", street, goodFix)
			s.wait(time.Minute)
		}, `"precision":"exact"`}
	}
	runLeakCases(t, map[string]leakCase{
		"from everyone":      afterRestore("", func(*leakScript) {}),
		"from bob":           afterRestore("bob", func(*leakScript) {}),
		"and then a restart": afterRestore("bob", func(s *leakScript) { s.restart(false) }),
	})
}

func (w *leakWorld) files() (database, backup string) {
	return filepath.Join(w.tw.cfg.Node.Data, "kith.db"), filepath.Join(w.tw.cfg.Node.Data, "backup.db")
}

func (w *leakWorld) backUp() {
	database, backup := w.files()
	require.NoError(w.tw.t, sqlite.Backup(w.tw.t.Context(), database, backup))
}

func (w *leakWorld) restore() {
	for _, s := range w.sockets {
		s.hangUp()
	}
	w.tw.wait(540 * time.Millisecond)
	w.tw.close()
	database, backup := w.files()
	_, err := sqlite.Restore(w.tw.t.Context(), backup, database, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: time.Now()})
	require.NoError(w.tw.t, err)
	w.tw.open()
}

// The end of the restriction is so long ago that nothing but the side of the place is older.
func TestIndirectLeaks_ASilenceAfterARestrictionDoesNotRevealTheSideOfAPlace(t *testing.T) {
	after := func(silence func(*leakScript)) leakCase {
		return leakCase{func(s *leakScript) {
			s.addPlace("work", westSpot)
			s.report("phone", northSpot, goodFix)
			s.share("", presence.None)
			for range 3 {
				s.wait(3 * time.Minute)
				s.reportEither(westSpot, eastSpot, goodFix)
			}
			s.share("", presence.Exact)
			silence(s)
			for range 3 {
				s.report("phone", westSpot, goodFix)
				s.wait(time.Minute)
			}
		}, `friends ann: {"acc":10`}
	}
	runLeakCases(t, map[string]leakCase{
		"in one session":   after(func(s *leakScript) { s.wait(15 * time.Minute) }),
		"in a new session": after(func(s *leakScript) { s.hangUp("phone"); s.wait(15 * time.Minute) }),
	})
}

// A hidden fix at home has started a wait, which a rough fix ends without deciding the side.
func TestIndirectLeaks_AWithheldWaitDoesNotDecideALaterArrival(t *testing.T) {
	runLeakCases(t, map[string]leakCase{"in a new session": {func(s *leakScript) {
		s.config = append(s.config, func(c *config.Config) { c.Presence.Dwell = 10 * time.Second })
		s.addPlace("home", westSpot)
		s.addPlace("work", northSpot)
		s.report("phone", spotAt(-6000, 0), goodFix)
		s.share("", presence.None)
		s.report("phone", spotAt(-6000, 0), goodFix)
		s.reportEither(westSpot, eastSpot, goodFix)
		s.hangUp("phone")
		s.wait(30 * time.Minute)
		s.share("", presence.Exact)
		s.report("phone", westSpot, roughFix)
		for range 3 {
			s.wait(time.Minute)
			s.report("phone", westSpot, goodFix)
		}
	}, `friends ann: {"acc":10`}})
}
