package scenarios

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// ago returns a fix that was taken some time ago, in metres north of the origin.
func (tw *town) ago(age time.Duration, metres float64) msg {
	ts := tw.now.now().Add(-age).UnixMilli()
	return msg{"seq": ts, "ts": ts, "lat": latNorth(metres), "lng": 13.4, "acc": 5}
}

func (c *caller) choose(choice msg) msg {
	return decodeAs[msg](c.tw.t, c.ok(http.MethodPost, "/v1/me/choices", msg{"device": "phone", "choice": choice}))
}

func TestChoices_AHideThatIsOverStillWithholdsItsVisits(t *testing.T) {
	const offline = 8 * time.Minute
	late := func(m msg) msg { m["key"], m["age_ms"] = "k", (offline - time.Second).Milliseconds(); return m }
	expired := func(tw *town, m msg) msg { m["until"] = tw.now.now().Add(-time.Minute).UnixMilli(); return late(m) }
	for name, row := range map[string]struct {
		meanwhile msg // by another device
		choice    func(*town) msg
		code      any
		told      []string
	}{
		"no hide": {nil, nil, nil, []string{"ben", "cy"}},
		"expired": {nil, func(tw *town) msg { return expired(tw, msg{"type": "share", "mode": "none"}) }, nil, nil},
		"expired, from one friend": {
			nil, func(tw *town) msg { return expired(tw, msg{"type": "share", "mode": "none", "user": "ben"}) }, nil, []string{"cy"},
		},
		"undone": {msg{"type": "share", "mode": "exact"}, func(*town) msg { return late(msg{"type": "share", "mode": "area"}) }, "conflict", nil},
		"an undone block": {
			msg{"type": "friend", "op": "unblock", "user": "ben"},
			func(*town) msg { return late(msg{"type": "friend", "op": "block", "user": "ben"}) }, "conflict",
			[]string{"cy"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(func(c *config.Config) { c.Presence.Dwell = time.Minute }).befriend("ana", "ben", "cy")
				friends := map[string]*rawClient{"ben": tw.user("ben").at(0), "cy": tw.user("cy").at(0)}
				tw.ask("ana", http.MethodPut, "/v1/me/places/clinic", msg{"name": "Clinic", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
				ana := tw.as("ana", anyNode).connect("phone").at(100)
				friends["ben"].sees("ana", 100)
				ana.hangUp()
				tw.wait(offline)
				if row.meanwhile != nil {
					require.Equal(t, "ok", tw.as("ana", anyNode).connect("tablet").request(row.meanwhile)["type"])
				}

				ana = tw.as("ana", anyNode).connect("phone")
				if row.choice != nil {
					require.Equal(t, row.code, ana.request(row.choice(tw))["code"])
				}
				visit := []msg{tw.ago(7*time.Minute, 1000), tw.ago(6*time.Minute, 2000), tw.ago(5*time.Minute, 2001), tw.ago(4*time.Minute, 2002)}
				ana.send(msg{"type": "fixes", "more": true, "fixes": visit})
				tw.wait(time.Second)
				ana.send(msg{"type": "fixes", "fixes": []msg{tw.ago(3*time.Minute, 1200), tw.ago(2*time.Minute, 800), tw.ago(0, 300)}})
				tw.wait(5 * time.Second)
				var told []string
				for _, name := range []string{"ben", "cy"} {
					friends[name].sees("ana", 300)
					require.False(t, friends[name].saw("ana", 2002), "the end of a part of a backlog is no position")
					if len(friends[name].all("place")) > 0 {
						told = append(told, name)
					}
				}
				require.Equal(t, row.told, told)

				ana.send(msg{"type": "fix", "seq": 1 << 50, "lat": latNorth(2000), "lng": 13.4, "mock": true})
				tw.wait(5 * time.Second)
				require.Contains(t, tw.ask("ben", http.MethodGet, "/v1/visits", nil), "Clinic", "later visits are shown")
			})
		})
	}
}

func TestChoices_AnAwaitedShareMayRevealMore(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		ana := tw.user("ana")
		require.Equal(t, "ok", ana.request(msg{"type": "share", "mode": "none"})["type"])
		tw.wait(time.Minute)
		past := tw.now.now().Add(-time.Minute).UnixMilli()
		for code, refused := range map[string]msg{
			"conflict":  {"age_ms": 5000},
			"bad_time":  {"age_ms": 5000, "until": past},
			"bad_field": {"age_ms": -1},
			"too_large": {"key": strings.Repeat("k", 65)},
		} {
			refused["type"], refused["mode"] = "share", "area"
			answer := ana.request(refused)
			require.Equal(t, code, answer["code"])
			require.NotEqual(t, true, answer["temporary"])
		}
		require.Equal(t, presence.None, tw.shareOf("ana"))
		require.Equal(t, "ok", ana.request(msg{"type": "share", "mode": "area", "age_ms": 5000, "awaited": true})["type"])
		require.Equal(t, presence.Area, tw.shareOf("ana"))
	})
}

func TestChoices_AnSOSKeepsItsTimeAndStartsOnce(t *testing.T) {
	onOneNode(t, func(t *testing.T, base *town) {
		tw := newPushTown(base)
		ann, pressed := tw.user("ann"), tw.now.now().Add(-3*time.Hour).UnixMilli()
		sos := func() msg {
			return msg{"type": "sos", "on": true, "key": "k", "age_ms": tw.now.now().UnixMilli() - pressed}
		}
		require.EqualValues(t, 1, tw.as("bob", anyNode).choose(sos())["friends"])
		require.InDelta(t, pressed, ann.await("sos", nil)["since"], 1000)
		require.Contains(t, tw.browser.Next().Payload, `"sos"`)

		tw.wait(5 * time.Minute)
		require.EqualValues(t, 1, tw.user("bob").request(sos())["friends"])
		tw.as("bob", anyNode).expect(200, "POST /v1/me/sos", `{"on":false}`)
		require.Contains(t, tw.browser.Next().Payload, `"on":false`, "the repeat notified nobody")

		tw.wait(time.Hour)
		tw.restart()
		tw.as("bob", anyNode).expect(200, "POST /v1/me/sos", `{"key":"k"}`)
		require.False(t, tw.hasSOS("bob"))
	})
}

func TestChoices_OverHTTPPrecedeTheNextFix(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben", "cy", "dan")
		socket, ben := tw.as("ana", 0).connect("phone").at(100), tw.user("ben").at(0)
		socket.do("create", msg{"room": "trip"})
		ben.sees("ana", 100)
		ana := tw.as("ana", len(tw.slots)-1)
		require.InDelta(t, tw.now.now().UnixMilli(), decodeAs[msg](t, tw.holder("", 0).ok(http.MethodGet, "/v1/time", nil))["now"], 60_000)

		for i, choice := range []msg{
			{"type": "room", "op": "position", "room": "trip", "on": false},
			{"type": "room", "op": "leave", "room": "trip"},
			{"type": "strangers", "on": false},
			{"type": "friend", "op": "remove", "user": "cy"},
			{"type": "friend", "op": "block", "user": "dan"},
			{"type": "share", "mode": "none", "user": "ben"},
		} {
			choice["key"], choice["age_ms"] = fmt.Sprint("k#", i), 1
			require.Empty(t, ana.choose(choice), "%v", choice)
			require.Empty(t, ana.choose(choice), "a repeat of %v", choice)
		}
		ana.at(200)
		require.False(t, ben.saw("ana", 200))
		me := ana.ok(http.MethodGet, "/v1/me", nil)
		require.Regexp(t, `"blocked":\[\{"user":"dan"`, me)
		require.NotContains(t, me, `"cy"`)
		require.Equal(t, "not_found", socket.request(msg{"type": "room", "op": "position", "room": "trip", "on": true})["code"])

		for code, choice := range map[string]msg{
			"bad_field":    {"type": "share", "mode": "exact"},
			"unknown_type": {"type": "hide"},
			"not_found":    {"type": "room", "op": "leave", "room": "other"},
			"conflict":     {"type": "share", "mode": "area", "user": "ben", "age_ms": 1},
		} {
			require.Equal(t, code, ana.choose(choice)["refused"].(map[string]any)["code"])
		}
		require.Equal(t, "ok", socket.request(msg{"type": "lead"})["type"], "the socket has stayed open")
	})
}

func TestChoices_AShareWithSomebodyWhoIsNotAFriendGetsOneAnswer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		tw.befriend("ana", "cy")
		tw.befriend("ben", "dan")
		tw.choose("ben", msg{"type": "friend", "op": "remove", "user": "ana"})
		tw.choose("cy", msg{"type": "friend", "op": "block", "user": "ana"})
		hideFrom := func(user string) any {
			return tw.as("ana", anyNode).choose(msg{"type": "share", "mode": "none", "user": user})["refused"]
		}
		want := hideFrom("ben")
		require.Subset(t, want, msg{
			"code":    "not_found",
			"message": "You and this user are not friends. A restriction still applies if you become friends.",
		})
		for _, other := range []string{"cy", "dan", "nobody"} {
			require.Equal(t, want, hideFrom(other), other)
		}
	})
}

func TestStill_WithAPositionShowsItWithItsAgeAndStoresNothing(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		ana, ben, still := tw.user("ana"), tw.user("ben").at(0), tw.ago(3*time.Hour, 100)
		delete(still, "seq")
		still["type"] = "still"
		ana.send(still)
		ben.sees("ana", 100)
		shown := tw.as("ben", anyNode).near()["ana"]
		require.EqualValues(t, still["ts"], shown.TS)
		require.EqualValues(t, "idle", shown.State)
		require.NotContains(t, tw.ask("ana", http.MethodGet, "/v1/history", nil), `"lat"`)
		require.Equal(t, "bad_coordinate", ana.request(msg{"type": "still", "lat": 91, "lng": 0})["code"])
	})
}

func TestChoices_AnSOSShowsNoEarlierFixOfAHide(t *testing.T) {
	for name, target := range map[string]msg{"everyone": {}, "one friend": {"user": "ben"}} {
		for order, calls := range map[string][]string{"hide first": {"none", "sos"}, "SOS first": {"sos", "none"}} {
			t.Run(name+", "+order, func(t *testing.T) {
				onOneNode(t, func(t *testing.T, tw *town) {
					tw.start().befriend("ana", "ben")
					ana, ben := tw.user("ana").at(100), tw.user("ben")
					for _, call := range append(calls, "", "wait", "", "", "exact") {
						switch tw.wait(time.Second); call {
						case "":
							ana.at(200 + float64(ana.calls))
						case "wait":
							tw.wait(time.Minute)
						case "sos":
							ana.request(msg{"type": "sos", "on": true})
						default:
							share := msg{"type": "share", "mode": call}
							maps.Copy(share, target)
							ana.request(share)
						}
					}
					shown := ben.await("sos", func(m msg) bool { return m["lat"] != nil && m["lat"].(float64) > latNorth(150) })
					require.InDelta(t, latNorth(200+float64(ana.calls-2)), shown["lat"], 1e-6, "the last fix")
				})
			})
		}
	}
}
