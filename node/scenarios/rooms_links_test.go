package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRoomLinks_ALimitedLinkEnds(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(often)
		ana, ben, eve := tw.user("ana"), tw.user("ben"), tw.user("eve")
		ana.do("create", msg{"room": "open-trip", "name": "Open-Trip", "open": true})
		require.Contains(t, ana.do("invite", msg{"room": "open-trip"})["url"], "/#room=open-trip&name=Open-Trip&invite=")
		timed := ana.do("invite", msg{"room": "open-trip", "until": in(time.Second)})
		once := ana.do("invite", msg{"room": "open-trip", "uses": 1})
		tw.wait(2 * time.Second)

		eve.refused("unauthorized", "join", msg{"room": "open-trip", "invite": timed["invite"]})
		eve.refused("unauthorized", "join", msg{"invite": timed["invite"]})
		eve.refused("unauthorized", "join", msg{"invite": "guessed"})
		for _, link := range []msg{timed, once} {
			require.Regexp(t, "/#invite="+link["invite"].(string)+"$", link["url"])
		}

		for range 2 { // a client repeats a join whose answer was lost
			require.Equal(t, "open-trip", ben.do("join", msg{"invite": once["invite"]})["room"])
			require.Equal(t, "member", ben.event("state")["role"])
		}
		eve.refused("unauthorized", "join", msg{"room": "open-trip", "invite": once["invite"]})
		eve.do("join", msg{"room": "open-trip"})

		ana.do("create", msg{"room": "private", "name": "Ride", "open": false})
		link := ana.do("invite", msg{"room": "private", "uses": 1})
		require.Contains(t, link["url"], "/#name=Ride&invite=")
		ben.do("join", msg{"invite": link["invite"]})
		require.Equal(t, "guest", ben.look("private")["role"])
	})
}
