package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
)

func TestWhy_NamesThePoolsOfStrangers(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Strangers.Enabled = true })
		ann, bob := tw.inPools("ann", "fair"), tw.inPools("bob", "fiar", "fair")
		says := func(text string) {
			t.Helper()
			answer := tw.why(0, "ann", "bob")
			require.Equal(t, "not_friends", answer.Reason)
			require.Equal(t, "ann does not see bob, because they are not friends"+text+".", answer.Text)
		}
		optIn := func(c *caller, pool string, seconds int) {
			c.ok(http.MethodPut, optInPath, msg{"name": "X", "pool": pool, "for_s": seconds})
		}
		ann.ok(http.MethodGet, "/v1/me", nil)
		bob.ok(http.MethodGet, "/v1/me", nil)
		says("")
		optIn(ann, "fair", 3600)
		says(`, and bob has not opted in to meet strangers`)
		optIn(bob, "fiar", 3600)
		says(`, and their pools of strangers differ: ann is in "fair", and bob is in "fiar"`)
		optIn(bob, "", 3600)
		says(`, and their pools of strangers differ: ann is in "fair", and bob is public`)
		optIn(bob, "fair", 60)
		says(`, and the list of strangers lacks bob, although both are in "fair"`)
		tw.wait(2 * time.Minute)
		says(`, and bob has not opted in to meet strangers`)
	})
}

func TestWhy_ExplainsAGuest(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Presence.OfflineGrace = 0 })
		ann := tw.user("ann")
		tw.user("bob")
		ann.do("create", msg{"room": "ride"})
		invite := ann.do("invite", msg{"room": "ride"})["invite"]
		sam, kim := tw.anonymous().guest(invite, "Sam"), tw.anonymous().guest(invite, "Kim")
		samID, kimID := sam.hello["user"].(string), kim.hello["user"].(string)
		says := func(viewer, user, text string) {
			t.Helper()
			var got ports.Explanation
			eventually(t, func() bool {
				got = tw.why(0, viewer, user)
				return got.Text == text+"."
			}, "want %s, got %+v", text, &got)
		}
		lacks := func(viewer, cause string) {
			t.Helper()
			says(viewer, samID, viewer+" does not see "+samID+", because "+samID+" is a guest of room ride, and "+cause)
		}
		lacks("ann", samID+" has sent no current position")
		sam.at(0)
		ann.at(10)
		const onlyThere = " in room ride, but not in the nearby view, because "
		says("ann", samID, "ann sees "+samID+onlyThere+samID+" is a guest")
		says(kimID, samID, kimID+" sees "+samID+onlyThere+samID+" is a guest")
		says(samID, "ann", samID+" sees ann"+onlyThere+samID+" is a guest")
		lacks("bob", "bob is not in that room")
		sam.do("position", msg{"room": "ride", "on": false})
		lacks("ann", samID+" hides in that room")
		sam.do("position", msg{"room": "ride", "on": true})
		sam.hangUp()
		tw.later(time.Minute)
		lacks("ann", samID+" is offline")
		says("ann", "guest~nobody", "ann does not see guest~nobody, because there is no guest with the id guest~nobody")
	})
}
