package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// In each round, 50 users hide or call for help while mallory sends refused opt-ins from four devices.
func TestChoices_NoneIsLostBesideRefusedChanges(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		together := func(do func()) { tw.stall(func() { do(); tw.wait(time.Millisecond) }) }
		if tw.clustered() {
			onPostgres(t)(&tw.cfg)
			together = func(do func()) { do() }
		}
		tw.cfg.Gateway.FixesPerS = 1000 // lets mallory take part in every round
		tw.start()
		var users, mallory []*rawClient
		for i := range 50 {
			users = append(users, tw.user(fmt.Sprint("u", i)))
		}
		for i := range 4 {
			mallory = append(mallory, tw.as("mallory", anyNode).connect(fmt.Sprint("d", i)))
		}
		// Like an SDK, a client repeats a choice only after a temporary error.
		confirm := func(m msg) {
			for _, u := range users {
				answer := u.await("ok error", func(a msg) bool { return a["id"] == m["id"] })
				if answer["code"] == "unavailable" && tw.clustered() {
					answer = u.request(m)
				}
				require.Equal(t, "ok", answer["type"], answer)
			}
		}
		for round := range 20 {
			sos := round%4 == 0
			choice, undo := msg{"type": "share", "mode": "none"}, msg{"type": "share", "mode": "exact"}
			if sos {
				choice, undo = msg{"type": "sos", "on": true}, msg{"type": "sos", "on": false}
			}
			choice["id"], undo["id"] = "choice", "undo"
			together(func() {
				for i, u := range users {
					if u.send(choice); i < 24 {
						mallory[i%4].send(msg{"type": "strangers", "on": true, "pool": "closed", "id": "refused"})
					}
				}
			})
			confirm(choice)
			for i := range 24 {
				require.Contains(t, []any{"forbidden", "unavailable"}, mallory[i%4].await("ok error", func(msg) bool { return true })["code"])
			}
			for i, u := range users {
				name := fmt.Sprint("u", i)
				require.True(t, sos && tw.hasSOS(name) || !sos && tw.shareOf(name) == presence.None, name)
				u.send(undo)
			}
			confirm(undo)
		}
	})
}
