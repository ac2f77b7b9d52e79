package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// Ann gets the same `allowed` frames at the same times, whatever bob, her friend, and rex, who shares a room
// with her, choose in the second run.
func TestIndirectLeaks_WhatSheAllows(t *testing.T) {
	t.Parallel()
	compared := requireSameInBothRuns(t, 1, func(r *recording, second bool) {
		tw := r.tw.start(func(c *config.Config) { c.Presence.StaleAfter = leakStaleAfter })
		tw.befriend("ann", "bob")
		tw.befriend("rex")
		r.only = "allowed"
		ann := r.listen("ann", msg{"token": tw.token("ann"), "allowed": true})
		others := func(what string, act func()) {
			r.note("%s", what)
			end := time.Now().Add(15 * time.Second)
			if tw.wait(time.Second); second {
				act()
			}
			tw.wait(time.Until(end))
		}
		var bob, rex *rawClient
		for seq, mode := range []string{"exact", "area", "none", "exact"} {
			if seq == 2 { // not earlier, because a room makes her area at once
				tw.as("rex", anyNode).ok(http.MethodPut, "/v1/rooms/club", msg{"open": true})
				ann.send(msg{"type": "room", "op": "join", "room": "club"})
				others("rex edits the room", func() { tw.as("rex", anyNode).ok(http.MethodPut, "/v1/rooms/club", msg{"name": "Club"}) })
			}
			others("bob and rex come online", func() { bob, rex = tw.user("bob").at(0), tw.user("rex") })
			ann.send(msg{"type": "share", "user": "bob", "mode": mode})
			ann.send(msg{"type": "fix", "seq": seq + 1, "lat": 52.5, "lng": 13.4})
			for _, his := range []msg{{"mode": "none"}, {"mode": "exact"}, {"user": "ann", "mode": "none"}, {"user": "ann", "mode": "area"}} {
				his["type"] = "share"
				others("bob changes a share", func() { bob.request(his) })
			}
			for _, op := range []string{"request", "block", "unblock"} { // the last withholds her position from him
				others("rex: "+op, func() { rex.request(msg{"type": "friend", "op": op, "user": "ann"}) })
			}
			others("bob is suspended for a moment", func() {
				tw.setSuspended("bob", true)
				tw.setSuspended("bob", false)
			})
			tw.wait(leakStaleAfter + areaTick)
		}
	})
	for _, state := range []string{"none", "current", "stale", "withheld"} {
		require.Contains(t, lines(compared), `"state":"`+state+`"`)
	}
}
