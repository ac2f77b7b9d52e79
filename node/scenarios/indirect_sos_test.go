package scenarios

import (
	"context"
	"testing"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// A change of share reaches an SOS in two ways: through the committing goroutine, and through the
// change log and the sender's actor. The frames that bob gets must not depend on their order.
func TestIndirectLeaks_TheSOSFramesDoNotDependOnWhenTheLogIsRead(t *testing.T) {
	change := func(friend string, modes ...presence.Mode) leakCase {
		return leakCase{func(s *leakScript) {
			s.report("phone", westSpot, goodFix)
			s.toggleSOS()
			s.step(overtakeInSecondRun, "in the second run, the change log overtakes each commit")
			for _, mode := range modes {
				s.share(friend, mode)
			}
		}, `"precision":"area","since"`}
	}
	runLeakCases(t, map[string]leakCase{
		"an area for everyone":   change("", presence.Area, presence.Exact),
		"an area for one friend": change("bob", presence.Area, presence.Exact),
		"an area after a hide":   change("", presence.None, presence.Area),
	})
}

func overtakeInSecondRun(w *leakWorld) {
	if w.run == 0 {
		return
	}
	applier := w.tw.node.Changes
	w.tw.node.Accounts.Committed = func(ctx context.Context, c *store.Change, messages []transit.Delivery) error {
		if err := applier.Log.Sync(ctx); err != nil {
			return err
		}
		task.Pause(ctx, time.Nanosecond) // virtual time advances only when the actors are idle
		return applier.Committed(ctx, c, messages)
	}
}

// The stored position of an SOS may lag by ten seconds, and a new friend gets it at once.
func TestIndirectLeaks_AnUnblockedFriendGetsTheCurrentPositionOfAnSOS(t *testing.T) {
	unblock := func(byViewer bool) leakCase {
		return leakCase{func(s *leakScript) {
			s.toggleBlock("bob", byViewer)
			s.toggleSOS()
			s.reportEither(westSpot, eastSpot, goodFix)
			s.wait(4 * time.Second)
			s.report("phone", spotAt(0, 0), goodFix)
			s.toggleBlock("bob", byViewer)
		}, `"precision":"exact","since"`}
	}
	runLeakCases(t, map[string]leakCase{"after the viewer's block": unblock(true), "after the sender's block": unblock(false)})
}

// Her latest fix waits in the first run only, because of the withheld fix before it.
func TestIndirectLeaks_AnSOSDoesNotRevealThatItsLatestFixWaits(t *testing.T) {
	type step = func(*leakScript)
	share := func(mode presence.Mode) step { return func(s *leakScript) { s.share("bob", mode) } }
	crash := func(s *leakScript) { s.restart(true) }
	press, reconnect := (*leakScript).toggleSOS, (*leakScript).reconnectViewers
	exact, area := share(presence.Exact), share(presence.Area)

	cases := map[string]leakCase{}
	for kind, c := range map[string]struct {
		earlier  [2]geo.Point
		accuracy int
	}{
		"a jump":      {[2]geo.Point{distantSpot, westSpot}, goodFix},
		"a rough fix": {[2]geo.Point{westSpot, spotAt(0, -2500)}, roughFix},
	} {
		for name, steps := range map[string]struct{ before, after []step }{
			"when the hide ends":          {[]step{press}, []step{exact, reconnect}},
			"when it becomes an area":     {[]step{press}, []step{area}},
			"after a crash":               {[]step{press}, []step{crash, exact, reconnect}},
			"after a crash, then an area": {[]step{press}, []step{crash, exact, area}},
			"when it is sent afterwards":  {nil, []step{exact, press}},
			"when it is sent meanwhile":   {nil, []step{press, exact}},
		} {
			cases[kind+" "+name] = leakCase{func(s *leakScript) {
				s.jumpHold = 20 * time.Second
				s.share("bob", presence.None)
				for _, step := range steps.before {
					step(s)
				}
				withheld := s.report("phone", c.earlier[0], goodFix)
				s.wait(10 * time.Second)
				s.report("phone", shiftedBy(westSpot, 50, 0), c.accuracy)
				for _, step := range steps.after {
					step(s)
				}
				s.wait(time.Minute)
				press(s) // ends it, so that no later step exempts the withheld fix
				withheld.at[1], withheld.allowed = c.earlier[1], presence.None
			}, `"on":true,"precision"`}
		}
	}
	runLeakCases(t, cases)
}

// Her latest fix is an unconfirmed jump in the first run only.
func TestIndirectLeaks_TheAreaOfAnSOSIsNotFromBeforeAJump(t *testing.T) {
	after := func(restrict, end func(*leakScript), more ...int) leakCase {
		return leakCase{func(s *leakScript) {
			s.share("", presence.Area)
			restrict(s)
			s.reportEither(distantSpot, westSpot, goodFix)
			s.report("phone", westSpot, goodFix)
			s.toggleSOS()
			for _, accuracy := range more {
				s.report("phone", westSpot, accuracy)
			}
			s.wait(areaTick + time.Minute)
			end(s)
		}, `"precision":"area","since"`}
	}
	block := func(s *leakScript) { s.toggleBlock("bob", true) }
	hide, share := func(s *leakScript) { s.share("bob", presence.None) }, func(s *leakScript) { s.share("bob", presence.Area) }
	runLeakCases(t, map[string]leakCase{
		"after his block":         after(block, block),
		"after her hide":          after(hide, share),
		"if a coarse fix follows": after(block, block, coarseFix),
	})
}

// A fix waits in the first run only. The end of that wait updates the SOS before the job that ends the share does.
func TestIndirectLeaks_AnSOSFollowsATimedHideAtOnce(t *testing.T) {
	runLeakCases(t, map[string]leakCase{"although no fix waits": {func(s *leakScript) {
		s.shareFor("", presence.None, 20*time.Second, presence.Exact)
		s.toggleSOS()
		s.reportEither(westSpot, spotAt(0, -2500), goodFix)
		s.report("phone", westSpot, roughFix)
		s.wait(time.Minute)
	}, `"precision":"exact","since"`}})
}
