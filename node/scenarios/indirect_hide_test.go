package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Without last known positions, a hide looks like closing the app. With them, only the hide withdraws
// the position, so both runs hide, and differ in where ann goes afterwards.
func TestIndirectLeaks_AHide(t *testing.T) {
	t.Parallel()
	for where, north := range map[string]float64{"near": 500, "far": 40_000} {
		for _, friend := range []string{"", "bob"} {
			// begin shows ann at a place.
			begin := func(lastKnown time.Duration) *leakScript {
				s := newLeakScript("bob")
				s.config = append(s.config, func(c *config.Config) { c.Presence.LastKnown = lastKnown })
				s.addPlace("home", spotAt(north, 0))
				s.connect("phone")
				s.step(func(w *leakWorld) {
					w.choose("ann", msg{"type": "room", "op": "leave", "room": leakRoom})
				}, "ann leaves the room, which would show her as present without a position")
				s.report("phone", spotAt(north, 0), goodFix)
				s.poll()
				return s
			}
			// look reads only after the grace period. docs/design/presence.md#limits says what a login reveals before.
			look := func(s *leakScript) {
				s.wait(time.Minute)
				s.step(func(w *leakWorld) {
					w.read("bob", "GET /v1/nearby", nil)
					w.read("bob", "GET /v1/visits", nil)
				}, "bob reads over HTTP")
				s.reconnectViewers()
			}
			const gone = "ann: gone offline"

			t.Run(fmt.Sprintf("from %q, %s, looks like going offline", friend, where), func(t *testing.T) {
				s := begin(0)
				s.step(func(w *leakWorld) {
					if w.run == 0 {
						w.hangUp("phone")
					} else {
						w.share(friend, timedShare{mode: presence.None})
					}
				}, "ann closes the app, or hides")
				look(s)
				require.Contains(t, lines(requireNoLeak(t, s)), gone)
			})
			t.Run(fmt.Sprintf("from %q, %s, reveals no track", friend, where), func(t *testing.T) {
				s := begin(24 * time.Hour)
				s.share(friend, presence.None)
				s.reportEither(spotAt(north, 0), spotAt(north, 100), goodFix)
				look(s)
				s.reportEither(spotAt(north, 0), spotAt(north, 3000), goodFix)
				s.hangUp("phone")
				look(s)
				received := lines(requireNoLeak(t, s))
				require.Contains(t, received, gone)
				require.NotRegexp(t, `"state":"offline"|"last_seen":\[`, received)
			})
		}
	}
}
