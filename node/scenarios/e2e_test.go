package scenarios

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func TestE2E_TwoFriendsMeetAndPart(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		tw.operator(http.MethodPut, "/v1/users/eve", nil)
		alice, bob, eve := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("eve", "phone")
		alice.at(0)
		eve.at(0)
		bob.at(20_000)
		bob.at(1_000)
		alice.sees("near bob")
		bob.sees("near alice")
		require.InDelta(t, 0, alice.seesAt("bob", 1_000).Bearing, 0.5, "due north")
		bob.at(3_000)
		alice.seesAt("bob", 3_000)
		bob.at(8_300) // beyond the radius and within the exit radius
		alice.seesAt("bob", 8_300)
		require.Empty(t, alice.has())
		bob.at(9_000)
		alice.sees("gone bob away")
		bob.sees("gone alice away")
		require.Empty(t, alice.View())
		require.Empty(t, eve.has(), "eve is nobody's friend")
	})
}

func TestE2E_ASilentFriendGoesStale(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		after := tw.cfg.Presence.StaleAfter
		tw.befriend("alice", "bob", "cy")
		alice, bob, cy := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("cy", "phone")
		alice.at(0)
		bob.at(100)
		alice.sees("near bob")
		cy.at(200)
		alice.sees("near cy")
		for range 3 {
			tw.later(after / 2)
			tw.still(alice, bob)
		}
		alice.sees("gone cy stale")
		require.Empty(t, alice.has(), "a still keeps bob present")
		eventually(t, func() bool { return alice.View()["bob"].State == "idle" })
		tw.later(after / 2)
		tw.still(alice)
		require.Empty(t, alice.has(), "bob is silent, and not for long enough")
		tw.later(after + time.Second) // bob reports after every half, and three times that holds
		alice.sees("gone bob stale")
		bob.at(100)
		alice.sees("near bob")
	})
}

func TestE2E_AReconnectWithinTheGraceIsInvisible(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		grace := tw.start().cfg.Presence.OfflineGrace
		tw.befriend("alice", "bob", "cy")
		alice, bob, cy := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("cy", "phone")
		alice.at(0)
		bob.at(100)
		alice.sees("near bob")
		cy.at(200)
		alice.sees("near cy")
		bob.leave()
		cy.leave()
		tw.wait(grace - time.Second)
		again := tw.person("bob", "phone")
		again.seesAt("alice", 100) // the view comes without a new fix
		require.Empty(t, alice.has())
		tw.wait(2 * time.Second)
		require.Equal(t, []string{"gone cy offline"}, alice.has())
		alice.sees("gone cy offline")
		again.leave()
		tw.wait(grace - time.Second)
		require.Empty(t, alice.has(), "bob may come back")
		tw.wait(2 * time.Second)
		require.Equal(t, []string{"gone bob offline"}, alice.has())
	})
}

func TestE2E_TwoDevicesAreOneUser(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		alice, phone, watch := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("bob", "watch")
		alice.at(0)
		phone.at(100)
		alice.sees("near bob")
		phone.seesAt("alice", 100)
		watch.seesAt("alice", 100)
		phone.leave()
		tw.wait(2 * tw.cfg.Presence.OfflineGrace)
		require.Empty(t, alice.has(), "bob still has the watch")
		require.Empty(t, watch.disconnects(), "which answers pings")
		second := tw.person("bob", "watch")
		var closed *kith.ClosedError
		require.ErrorAs(t, <-watch.over, &closed)
		watch.over <- nil
		require.Equal(t, 4003, closed.Code)
		second.leave()
		alice.sees("gone bob offline")
	})
}

func TestE2E_RequestAcceptRemove(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { // nothing comes by a later fix
			c.Presence.FixInterval, c.Presence.StaleAfter = time.Hour, 3*time.Hour
		})
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		require.NoError(t, alice.Friend(t.Context(), "request", "bob"))
		bob.sees("requested alice")
		require.NoError(t, bob.Friend(t.Context(), "accept", "alice"))
		alice.sees("accepted bob")
		alice.seesAt("bob", 100)
		bob.seesAt("alice", 100)
		require.NoError(t, alice.Friend(t.Context(), "remove", "bob"))
		alice.sees("gone bob unfriended")
		eventually(t, func() bool {
			return slices.Contains(bob.has(), "gone alice unfriended") && slices.Contains(bob.has(), "removed alice")
		})
	})
}

func TestE2E_ABlockLooksLikeAnAccountThatEnded(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		alice.sees("near bob")
		bob.sees("near alice")
		require.NoError(t, alice.Friend(t.Context(), "block", "bob"))
		bob.sees("gone alice offline")
		alice.sees("gone bob unfriended")
		alice.at(50)
		bob.at(60)
		refused, none := bob.Friend(t.Context(), "request", "alice"), bob.Friend(t.Context(), "request", "nobody-at-all")
		var a, b *kith.ServerError
		require.ErrorAs(t, refused, &a)
		require.ErrorAs(t, none, &b)
		require.Equal(t, "not_found", a.Code)
		require.Equal(t, b.Message, a.Message)
		require.Empty(t, bob.has())
		require.Empty(t, bob.View())
	})
}

func TestE2E_ShareModes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		alice.sees("near bob")
		bob.sees("near alice")
		require.NoError(t, bob.Share(t.Context(), "alice", "area", 0))
		eventually(t, func() bool { return alice.View()["bob"].Precision == "area" })
		require.NotEqual(t, latNorth(100.0), alice.View()["bob"].Lat)
		require.NoError(t, bob.Share(t.Context(), "", "none", 0))
		bob.sees("gone alice hidden")
		tw.still(alice)
		require.Empty(t, alice.has(), "as if bob had hung up, and may come back")
		tw.later(tw.cfg.Presence.OfflineGrace)
		alice.sees("gone bob offline")
		require.NoError(t, bob.Share(t.Context(), "", "exact", 0))
		require.NoError(t, bob.Share(t.Context(), "alice", "exact", 0))
		alice.seesAt("bob", 100)
		eventually(t, func() bool { return alice.View()["bob"].Precision == "exact" })
		require.NoError(t, bob.Share(t.Context(), "alice", "exact", tw.now.now().Add(5*time.Minute).UnixMilli()))
		tw.later(5 * time.Minute)
		tw.still(alice)
		tw.later(tw.cfg.Presence.OfflineGrace)
		alice.sees("gone bob offline")
	})
}

func TestE2E_Erase(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Auth.AutoCreate = false })
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		bob.sees("near alice")
		status, _ := tw.operator(http.MethodGet, "/v1/users/alice/history", nil)
		require.Equal(t, http.StatusOK, status)
		status, _ = tw.call(http.MethodDelete, "/v1/me", tw.token("alice"), nil)
		require.Equal(t, http.StatusNoContent, status)
		bob.sees("gone alice offline")
		require.Error(t, <-alice.over, "the connection is closed for good")
		alice.over <- nil
		status, _ = tw.operator(http.MethodGet, "/v1/users/alice/history", nil)
		require.Equal(t, http.StatusNotFound, status)
		_, friends := tw.operator(http.MethodGet, "/v1/users/bob/friends", nil)
		require.NotContains(t, friends, "alice")
	})
}

func TestE2E_HTTP(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		report := func(user string, lat float64) {
			status, body := tw.call(http.MethodPost, "/v1/fixes", tw.token(user), map[string]any{
				"device": "tracker", "fixes": []map[string]any{{"seq": 1, "lat": lat, "lng": 13.4, "ts": time.Now().UnixMilli()}, {"seq": 2, "lat": 91, "lng": 13.4}},
			})
			require.Equal(t, http.StatusOK, status, body)
			require.Contains(t, body, `"accepted":1`)
			require.Contains(t, body, `"bad_coordinate"`)
		}
		report("alice", 52.5)
		report("bob", 52.501)
		var view struct{ Near []kith.Friend }
		eventually(t, func() bool {
			_, body := tw.call(http.MethodGet, "/v1/nearby", tw.token("alice"), nil)
			return json.Unmarshal([]byte(body), &view) == nil && len(view.Near) == 1
		})
		require.Equal(t, "bob", view.Near[0].User)
		require.InDelta(t, 111.2, view.Near[0].DistanceM, 1)

		_, body := tw.operator(http.MethodPost, "/v1/presence", map[string]any{"users": []string{"bob", "nobody", "alice"}})
		var all []struct{ User, State, Node string }
		require.NoError(t, json.Unmarshal([]byte(body), &all))
		require.Len(t, all, 3)
		require.Equal(t, "live", all[0].State)
		require.Equal(t, tw.node.Instance().String(), all[0].Node)
		require.Equal(t, "offline", all[1].State)
		require.Equal(t, "alice", all[2].User)
		status, _ := tw.call(http.MethodGet, "/readyz", "", nil)
		require.Equal(t, http.StatusOK, status)
	})
}

func TestE2E_ARestartKeepsHistory(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		alice := tw.person("alice", "phone")
		for i := range 5 {
			alice.at(float64(i))
		}
		tw.restart()
		_, body := tw.call(http.MethodGet, "/v1/history", tw.token("alice"), nil)
		var page struct{ Fixes []struct{ Lat float64 } }
		require.NoError(t, json.Unmarshal([]byte(body), &page), body)
		require.Len(t, page.Fixes, 5, body)
	})
}

// Bob lives at the edge of a cell of the grid. Alice, who has his area, is not to see
// that from his phone's being wrong now to this side and now to the other.
func TestE2E_ARestartKeepsTheCell(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		cell := func(metres float64) geo.Point {
			p, err := geo.FromDegrees(latNorth(metres), 13.4)
			require.NoError(t, err)
			return presence.AreaGrid.Snap(p)
		}
		home := 0.0
		for cell(home) == cell(0) {
			home++
		}
		cells := map[float64]bool{}
		for _, off := range []float64{-40, 40, -20, 60} {
			alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
			require.NoError(t, bob.Share(t.Context(), "alice", "area", 0))
			alice.at(0)
			bob.at(home + off)
			alice.sees("near bob")
			cells[alice.View()["bob"].Lat] = true
			alice.leave()
			bob.leave()
			tw.restart()
		}
		require.Len(t, cells, 1)
	})
}

func TestE2E_CloseSendsClientsAway(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		alice := tw.person("alice", "phone")
		_, err := alice.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
		require.NoError(t, err)
		began := time.Now()
		tw.close()
		require.Less(t, time.Since(began), time.Second, "it ends when all have gone")
		require.Equal(t, "draining", tw.node.Ready.NotReady())
		eventually(t, func() bool { return len(alice.disconnects()) > 0 })
		require.EqualValues(t, 4100, websocket.CloseStatus(alice.disconnects()[0]))
		require.NoError(t, tw.node.Close(context.Background()), "again")
	})
}
