package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	hide     = message{"type": "share", "mode": "none"}
	unhide   = message{"type": "share", "mode": "exact"}
	startSOS = message{"type": "sos", "on": true}
	endSOS   = message{"type": "sos", "on": false}
)

// settled reports whether no call is pending.
func settled(s state) bool { return !slices.Contains(s.Results, "") }

// idle reports whether the client is connected and has nothing to send.
func idle(s state) bool { return s.Open && s.Choices == 0 && s.Pending == 0 && settled(s) }

// inTunnel returns a client that a friend has seen, and that has then lost its network.
func (r *run) inTunnel() (client, *radio, *witness) {
	r.fast, r.pingS = true, 1
	if r.durable {
		r.dir = r.t.TempDir()
	}
	air, friend := newRadio(online), r.friend("bob")
	c := r.start(air.network)
	c(command{Fixes: 1, Lat: 52.501})
	r.await(c, func(s state) bool { return idle(s) && friend.saw(52.501) })
	air.set(offline)
	r.await(c, func(s state) bool { return !s.Open })
	return c, air, friend
}

// neverShown ends the user's hide, and requires that the friend was not sent a latitude before the next fix.
// An SDK sends a still by itself 30 s after a fix. If that follows the hide, the position is current and may be shown.
func (r *run) neverShown(c client, friend *witness, lat float64) {
	require.EqualValues(r.t, 2, r.stored("u.mode"))
	r.await(c, idle)
	tablet := r.witness(r.user)
	ended := time.Now().UnixMilli()
	tablet.ask(unhide)
	c(command{Fixes: 1, Lat: 52.509})
	r.await(c, func(state) bool { return friend.saw(52.509) })
	for _, s := range friend.sightings() {
		require.False(r.t, s.is(lat) && s.resting < ended, "%+v; the hide ended at %d", s, ended)
	}
}

var choiceScenarios = map[string]func(*run){
	"a hide in a tunnel precedes the queued fixes": func(r *run) {
		c, air, friend := r.inTunnel()
		c(command{Call: hide, Fixes: 1, Lat: 52.502})
		s := r.await(c, settled)
		require.Equal(r.t, []string{"not_connected"}, s.Results)
		require.Equal(r.t, 1, s.Choices)
		air.set(online)
		r.delivered(c, 2)
		r.neverShown(c, friend, 52.502)
	},
	"a hide that has ended withholds its visits": func(r *run) {
		r.request(r.issue(r.user, 0, time.Hour), http.MethodPut, "/v1/me/places/clinic", `{"name":"Clinic","lat":52.52,"lng":13.4123456,"radius_m":100}`)
		c, air, friend := r.inTunnel()
		c(command{Call: message{"type": "share", "mode": "none", "for_ms": 3000}})
		for _, lat := range []float64{52.52, 52.52001} {
			<-time.After(10 * time.Millisecond)
			c(command{Fixes: 400, Lat: lat}) // more than one frame
		}
		<-time.After(3 * time.Second)
		c(command{Fixes: 1, Lat: 52.503})
		air.set(online)
		s := r.await(c, func(s state) bool { return idle(s) && friend.saw(52.503) })
		require.Empty(r.t, s.Refused)
		require.False(r.t, friend.saw(52.52) || friend.saw(52.52001))
		require.NotZero(r.t, r.stored("u.exact_rev"), "the store knows that the share was interrupted")
	},
	"a late choice reveals no more": func(r *run) {
		c, air, _ := r.inTunnel()
		r.witness(r.user).ask(hide)
		c(command{Call: message{"type": "share", "mode": "area"}})
		r.await(c, settled)
		air.set(online)
		require.Equal(r.t, []string{"conflict"}, r.await(c, idle).Refused)
		require.EqualValues(r.t, 2, r.stored("u.mode"))
	},
	"an SOS survives a change of network": func(r *run) {
		var opened, lost atomic.Int64 // numbers of connections; a busy node may refuse the first
		c := r.start(func(connection, part int, up bool) verdict {
			if up && part == 0 {
				opened.Add(1)
			}
			return verdict{lose: int64(connection) < lost.Load()}
		})
		r.await(c, idle)
		lost.Store(opened.Load())
		before := time.Now().UnixMilli()
		c(command{Call: startSOS})
		r.await(c, idle)
		arrived := time.Now().UnixMilli()
		require.GreaterOrEqual(r.t, r.sosSince(), before-1000)
		require.Less(r.t, r.sosSince(), arrived-1000, "it is dated from the call")
	},
	"an SOS whose answer was lost does not start again": func(r *run) {
		r.fast, r.pingS = true, 60
		air := newRadio(online)
		c := r.start(air.network)
		r.await(c, idle)
		air.set(deaf)
		c(command{Call: startSOS})
		asked := time.Now()
		r.await(c, func(state) bool {
			if time.Since(asked) > 30*time.Second { // a busy node has refused it, and the client did not hear that either
				air.set(online)
			}
			return r.sosSince() != 0
		})
		r.witness(r.user).ask(endSOS)
		air.set(online)
		require.Empty(r.t, r.await(c, idle).Refused)
		require.Zero(r.t, r.sosSince())
	},
	"a waiting SOS can be cancelled": func(r *run) {
		c, air, _ := r.inTunnel()
		require.Equal(r.t, 1, c(command{Call: startSOS}).Choices)
		require.Equal(r.t, 1, c(command{Call: startSOS}).Choices)
		require.Zero(r.t, c(command{Call: endSOS, Fixes: 1, Lat: 52.502}).Choices)
		r.await(c, settled)
		air.set(online)
		r.delivered(c, 2)
		require.Zero(r.t, r.sosSince())
	},
	"a refused choice holds nothing back": func(r *run) {
		c, air, friend := r.inTunnel()
		c(command{Call: message{"type": "room", "op": "leave", "room": "nowhere"}, Fixes: 1, Lat: 52.502})
		air.set(online)
		require.Equal(r.t, []string{"not_found"}, r.await(c, func(s state) bool { return idle(s) && friend.saw(52.502) }).Refused)
	},
	"a room that was left offline is not joined again": func(r *run) {
		r.witness(r.user).ask(message{"type": "room", "op": "create", "room": r.user})
		c, air, _ := r.inTunnel()
		c(command{Call: message{"type": "room", "op": "leave", "room": r.user}, Fixes: 1, Lat: 52.502})
		air.set(online)
		require.Empty(r.t, r.await(c, idle).Refused)
		require.Zero(r.t, r.stored("SELECT count(*) FROM stay WHERE user = u.id"))
	},
	"a full outbox refuses all but an SOS, and signing out reports it": func(r *run) {
		c, air, _ := r.inTunnel()
		for i := range 65 {
			c(command{Call: message{"type": "friend", "op": "block", "user": fmt.Sprint("other", i)}})
		}
		c(command{Call: startSOS, Fixes: 1, Lat: 52.502})
		s := r.await(c, settled)
		require.Equal(r.t, "too_many", s.Results[64])
		require.Equal(r.t, 65, s.Choices)
		require.Equal(r.t, 65, c(command{SignOut: true}).Unsent)
		air.set(online)
		require.Zero(r.t, c(command{Fixes: 1, Lat: 52.503, Reopen: true}).Pending)
		r.stops(c)

		c = r.start(perfect)
		c(command{Fixes: 1, Lat: 52.504})
		r.await(c, idle)
		require.Len(r.t, r.history(), 2)
		require.Zero(r.t, r.sosSince())
	},
}

// storageScenarios are for the SDKs that have storage.
var storageScenarios = map[string]func(*run){
	"choices survive the end of the process, for their user only": func(r *run) {
		c, _, friend := r.inTunnel()
		c(command{Call: hide, Fixes: 1, Lat: 52.502})
		c(command{Call: startSOS})
		c(command{Kill: true})

		next := *r
		next.user += "-next"
		c = next.start(perfect)
		c(command{Fixes: 1, Lat: 52.6})
		next.await(c, idle)
		require.Len(r.t, next.history(), 1)
		require.Zero(r.t, next.stored("u.mode")+next.sosSince())
		c(command{Kill: true})

		c = r.start(perfect)
		r.await(c, func(s state) bool { return idle(s) && len(r.history()) == 2 })
		require.NotZero(r.t, r.sosSince())
		c(command{Call: endSOS}) // an SOS would show the current position once the hide ends
		r.await(c, func(s state) bool { return idle(s) && r.sosSince() == 0 })
		r.neverShown(c, friend, 52.502)
	},
	"an upload sends the outbox first": func(r *run) {
		c, air, friend := r.inTunnel()
		c(command{Call: hide, Fixes: 1, Lat: 52.502})
		c(command{Upload: &upload{Lats: []float64{52.503}, URL: r.url}})
		r.await(c, func(state) bool { // an upload leaves in the queue what a busy node refuses
			stored := len(r.history())
			if stored < 3 {
				c(command{Upload: &upload{URL: r.url}})
			}
			return stored == 3
		})
		air.set(online)
		r.delivered(c, 3)
		r.neverShown(c, friend, 52.503)
	},
	"an upload leaves the map connected": func(r *run) {
		r.dir = r.t.TempDir()
		c := r.start(perfect)
		r.await(c, idle)
		c(command{Fixes: 1, Lat: 52.501, Upload: &upload{Lats: []float64{52.502, 52.503}, URL: r.url}})
		c(command{Fixes: 1, Lat: 52.504})
		require.Equal(r.t, 1, r.delivered(c, 4).Connections)
	},
	"closing and starting on a slow link ends connected": func(r *run) {
		c := r.start(func(connection, part int, up bool) verdict {
			if connection == 0 && up && part > 0 {
				return verdict{delay: 3 * time.Second} // its connect arrives after that of the next connection
			}
			return verdict{}
		})
		<-time.After(time.Second)
		c(command{Reopen: true})
		<-time.After(4 * time.Second)
		c(command{Fixes: 1, Lat: 52.5})
		r.delivered(c, 1)
	},
}

var timeScenarios = map[string]func(*run){
	"an old fix keeps its age": func(r *run) {
		friend, c, taken := r.friend("bob"), r.start(perfect), time.Now().Add(-3*time.Hour).UnixMilli()
		c(command{Fixes: 1, Lat: 52.501, TS: taken})
		r.await(c, idle)
		require.False(r.t, friend.saw(52.501))
		c(command{Still: true})
		r.await(c, func(state) bool { return friend.saw(52.501) })
		require.Contains(r.t, r.request(r.issue(r.user+"-bob", 0, time.Hour), http.MethodGet, "/v1/nearby", ""), fmt.Sprint(taken))
		require.Equal(r.t, []storedFix{{52.501, taken}}, r.history())
	},
	"the phone's clock is an hour fast": func(r *run) { r.wrongClock(-time.Hour) },
	"the phone's clock is an hour slow": func(r *run) { r.wrongClock(time.Hour) },
}

// wrongClock reports by the device's clock and by a satellite's, before and after the client knows the server's.
func (r *run) wrongClock(serverAhead time.Duration) {
	r.ownServer(serverAhead)
	r.fast = true
	air, friend, began := newRadio(offline), r.friend("bob"), r.now().UnixMilli()
	c := r.start(air.network)
	c(command{Fixes: 1, Lat: 52.501})
	c(command{Fixes: 1, Lat: 52.502, TS: r.now().UnixMilli()})
	air.set(online)
	r.await(c, idle)
	c(command{Fixes: 1, Lat: 52.503})
	c(command{Fixes: 1, Lat: 52.504, TS: r.now().UnixMilli()})
	r.await(c, func(s state) bool { return idle(s) && (friend.saw(52.503) || friend.saw(52.504)) })
	c(command{Call: message{"type": "share", "mode": "none", "for_ms": 600_000}})
	c(command{Call: startSOS})
	r.await(c, idle)

	const margin = 300_000 // ms; far less than the error of the clock
	history := r.history()
	require.Len(r.t, history, 4)
	for _, fix := range history {
		require.InDelta(r.t, began, fix.TS, margin, "the fix at %v", fix.Lat)
	}
	require.InDelta(r.t, began+600_000, r.stored("u.until"), margin)
	require.InDelta(r.t, began, r.sosSince(), margin)
}
