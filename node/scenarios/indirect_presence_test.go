package scenarios

import (
	"testing"
	"time"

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
