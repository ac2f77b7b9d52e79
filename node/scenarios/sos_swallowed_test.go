package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

func TestSOS_OfAUserWhoHidesFromEveryoneAlertsFriendsWithoutAPosition(t *testing.T) {
	t.Parallel()
	for name, press := range map[string]func(*emergency){
		"from a socket":       func(e *emergency) { e.press(e.as("ann", 0).connect("phone")) },
		"over HTTP":           func(e *emergency) { e.pressOverHTTP("phone") },
		"from a tracking app": func(e *emergency) { e.pressInApp(e.app("ann", "app"), 4200, 10) },
	} {
		inEmergency(t, name, func(e *emergency) {
			e.befriend("ann", "dee")
			dee := e.user("dee")
			e.post("phone", e.fix(0))
			e.share("dee", "none")
			e.share("", "none")
			e.wait(3 * time.Minute)
			e.post("phone", e.fix(4200))

			press(e)
			late := e.as("ben", 0).connect("tablet")
			e.wait(time.Second)
			for _, friend := range []*rawClient{e.ben, e.cy, late} {
				calls := e.calls(friend)
				require.Len(e.t, calls, 1)
				require.Zero(e.t, calls[0].Lat)
			}

			e.share("", "exact")
			e.shows(4200)
			require.Empty(e.t, dee.all("sos"))
		})
	}
}

func TestSOS_OfATrackingAppIsIgnoredOnlyAsARetry(t *testing.T) {
	t.Parallel()
	isOn := func(e *emergency) bool {
		friend := e.as("ben", 0).connect("probe")
		defer friend.hangUp()
		e.wait(time.Second)
		return len(friend.all("sos")) > 0
	}
	end := func(e *emergency) {
		e.as("ann", 0).ok(http.MethodPost, "/v1/me/sos", msg{"on": false})
		e.wait(time.Minute)
	}
	version9 := func(e *emergency, app *keyedApp, at time.Time) {
		e.holder("", 0).ok(http.MethodPost, "/in/"+app.key, msg{"location": msg{
			"timestamp": at.UTC().Format(time.RFC3339), "extras": msg{"alarm": "sos"},
			"coords": msg{"latitude": latNorth(0), "longitude": 13.4, "accuracy": 10},
		}})
	}
	version10 := func(e *emergency, app *keyedApp, at time.Time) {
		e.holder("", 0).ok(http.MethodPost, fmt.Sprintf("/in/%s?id=1&timestamp=%d&lat=52.5&lon=13.4&alarm=sos", app.key, at.Unix()), nil)
	}
	inEmergency(t, "version 10 sends an old position twice", func(e *emergency) {
		app, old := e.app("ann", "app"), e.now.now().Add(-25*time.Hour)
		for range 2 {
			version10(e, app, old)
			require.True(e.t, isOn(e))
			end(e)
		}
	})
	inEmergency(t, "version 9 was offline for two days", func(e *emergency) {
		version9(e, e.app("ann", "app"), e.now.now().Add(-48*time.Hour))
		require.True(e.t, isOn(e))
	})
	inEmergency(t, "version 9 retries", func(e *emergency) {
		app, at := e.app("ann", "app"), e.now.now()
		version9(e, app, at)
		require.True(e.t, isOn(e))
		end(e)
		version9(e, app, at)
		require.False(e.t, isOn(e), "after the end")
		e.restart()
		version9(e, app, at)
		require.False(e.t, isOn(e), "after a restart")

		version9(e, e.app("ann", "watch"), at)
		require.True(e.t, isOn(e), "another device")
		end(e)
		version9(e, app, at.Add(time.Second))
		require.True(e.t, isOn(e), "another point")
	})
}

func TestSOS_IsNotStartedByARequestThatMayMeanToEndIt(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		ann := e.as("ann", 0)
		for _, body := range []msg{
			{"off": true},
			{"On": false},
			{"active": false, "device": "phone"},
			{"off": 1},
			{"off": "yes"},
			{"OFF": 1},
			{"enabled": 0},
			{"action": "Stop"},
			{"alarm": "false"},
		} {
			require.Contains(t, ann.expect(http.StatusBadRequest, "POST /v1/me/sos", body), `{\"on\":false}`)
		}
		for _, query := range []string{"?on=false", "?on=0", "?off", "?state=off"} {
			ann.expect(http.StatusBadRequest, "POST /v1/me/sos"+query, nil)
		}
		e.wait(time.Second)
		require.Empty(t, e.ben.all("sos"))

		for _, body := range []msg{{"message": "help"}, {"on": nil}, {"on": true, "silent": false}, {"speed": 0, "battery": 1}} {
			require.Contains(t, ann.ok(http.MethodPost, "/v1/me/sos", body), `"on":true`)
		}
		require.Contains(t, ann.ok(http.MethodPost, "/v1/me/sos?on=true&from=watch", nil), `"on":true`)
	})
}

func TestSOS_ShowsTheRestrictedFixThatASessionEndedWith(t *testing.T) {
	t.Parallel()
	walkHidden := func(e *emergency, friend string, report func(msg)) {
		report(e.fix(0))
		e.share(friend, "none")
		e.wait(time.Minute)
		report(e.fix(300))
		e.share(friend, "exact")
	}
	overSocket := func(e *emergency) (phone *rawClient, report func(msg)) {
		phone = e.as("ann", 0).connect("phone")
		return phone, func(fix msg) { e.send(phone, fix) }
	}
	restart := func(e *emergency) {
		e.restart()
		e.openMaps()
	}
	bensLast := func(e *emergency) float64 {
		calls := e.calls(e.ben)
		return metresNorth(calls[len(calls)-1].Lat)
	}
	for name, c := range map[string]struct {
		friend string
		end    func(*emergency, *rawClient)
		want   float64
	}{
		"after a restart":            {"ben", func(e *emergency, _ *rawClient) { restart(e) }, 300},
		"after a hide from everyone": {"", func(e *emergency, _ *rawClient) { restart(e) }, 300},
		"after two restarts":         {"ben", func(e *emergency, _ *rawClient) { restart(e); e.as("ann", 0).connect("page"); restart(e) }, 300},
		"after the page was closed":  {"ben", func(e *emergency, phone *rawClient) { phone.hangUp(); e.wait(2 * time.Minute) }, 300},
		"but not once it is stale":   {"ben", func(e *emergency, _ *rawClient) { restart(e); e.later(11 * time.Minute) }, 0},
		"and not after a crash":      {"ben", func(e *emergency, _ *rawClient) { e.crash() }, 0},
	} {
		inEmergency(t, name, func(e *emergency) {
			phone, report := overSocket(e)
			walkHidden(e, c.friend, report)
			c.end(e, phone)
			e.pressOverHTTP("phone")
			require.InDelta(e.t, c.want, bensLast(e), 2)
		})
	}
	inEmergency(t, "from a new socket", func(e *emergency) {
		_, report := overSocket(e)
		walkHidden(e, "ben", report)
		restart(e)
		e.press(e.as("ann", 0).connect("browser"))
		e.showsOnly(300)
	})
	inEmergency(t, "of a tracking app", func(e *emergency) {
		walkHidden(e, "ben", func(fix msg) { e.post("app", fix) })
		restart(e)
		e.pressOverHTTP("app")
		e.showsOnly(300)
	})
	inEmergency(t, "unless a later session had another fix", func(e *emergency) {
		_, report := overSocket(e)
		walkHidden(e, "ben", report)
		restart(e)
		e.share("ben", "none")
		since := e.now.now()
		_, report = overSocket(e)
		report(e.fix(600))
		e.share("ben", "exact")
		e.as("ann", 0).ok(http.MethodDelete, fmt.Sprint("/v1/history?from=", since.UnixMilli(), "&to=", e.now.now().UnixMilli()), nil)
		e.crash()
		e.pressOverHTTP("phone")
		require.InDelta(e.t, 0, bensLast(e), 2)
	})
}

func TestSOS_MovesToItsRestingSenderFromATabletThatIsOutOfReach(t *testing.T) {
	t.Parallel()
	for name, press := range map[string]func(*emergency, *rawClient){
		"over a socket": (*emergency).press,
		"over HTTP":     func(e *emergency, _ *rawClient) { e.pressOverHTTP("phone") },
	} {
		inEmergency(t, name, func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.send(phone, e.fix(0))
			e.wait(20 * time.Second)
			e.send(e.as("ann", 0).connect("tablet"), e.fix(4500))
			e.ben.sees("ann", 4500)

			press(e, phone)
			e.send(phone, msg{"type": "still"})
			e.shows(0)
			e.ben.sees("ann", 0)
		})
	}
}

func TestSOS_OfATrackingAppBeginsAtItsPointAlthoughATabletHasReportedSince(t *testing.T) {
	t.Parallel()
	for _, age := range []time.Duration{5 * time.Second, time.Minute} {
		inEmergency(t, age.String(), func(e *emergency) {
			app, tablet := e.app("ann", "app"), e.as("ann", 0).connect("tablet")
			e.send(tablet, e.fix(0))
			e.wait(2 * time.Minute)
			e.send(tablet, e.fix(0))

			query := fmt.Sprintf("?id=1&timestamp=%d&lat=%f&lon=13.4&accuracy=10&alarm=sos", e.now.now().Add(-age).Unix(), latNorth(4200))
			e.holder("", 0).ok(http.MethodPost, "/in/"+app.key+query, nil)
			e.wait(20 * time.Second)
			e.send(tablet, e.fix(0))
			e.wait(20 * time.Second)
			e.showsOnly(4200)
		})
	}
}

func TestSOS_DoesNotDateAPointFromAHideAsCurrent(t *testing.T) {
	t.Parallel()
	inEmergency(t, "in a late alarm", func(e *emergency) {
		app := e.app("ann", "app")
		report := func(taken time.Time, north float64, more string) {
			query := fmt.Sprintf("?id=1&timestamp=%d&lat=%f&lon=13.4&accuracy=10%s", taken.Unix(), latNorth(north), more)
			e.holder("", 0).ok(http.MethodPost, "/in/"+app.key+query, nil)
			e.wait(5 * time.Second)
		}
		report(e.now.now(), 0, "")
		e.share("", "none")
		hidden := e.now.now()
		e.wait(time.Minute)
		e.share("", "exact")

		report(hidden, 300, "&alarm=sos")
		e.shows(300)
		calls := e.calls(e.ben)
		require.EqualValues(e.t, hidden.Unix(), calls[len(calls)-1].TS/1000)
		require.False(e.t, e.ben.saw("ann", 300), "only the SOS may show the point")
	})
}

func TestSOS_ReturnsToAFriendWhoWasDroppedForAMoment(t *testing.T) {
	t.Parallel()
	for name, calls := range map[string][2]func(*caller){
		"by a stale list": {
			func(backend *caller) { backend.ok(http.MethodPut, "/v1/users/ann/friends", msg{"friends": []string{}}) },
			func(backend *caller) {
				backend.ok(http.MethodPut, "/v1/users/ann/friends", msg{"friends": []string{"ben", "cy"}})
			},
		},
		"as a pair": {
			func(backend *caller) { backend.ok(http.MethodDelete, "/v1/users/ann/friends/ben", nil) },
			func(backend *caller) { backend.ok(http.MethodPut, "/v1/users/ann/friends/ben", nil) },
		},
	} {
		inEmergency(t, name, func(e *emergency) {
			e.post("phone", e.fix(0))
			e.pressOverHTTP("phone")
			e.wait(time.Minute)
			backend := e.holder(nodetest.Key, 0)
			calls[0](backend)
			e.wait(time.Second)
			before := len(e.calls(e.ben))
			calls[1](backend)
			e.wait(time.Second)
			require.Len(e.t, e.calls(e.ben), before+1, "clients drop the SOS of a friend who is removed")
		})
	}
}

func TestSOS_AnswersARepeatWithItsPresentState(t *testing.T) {
	t.Parallel()
	inEmergency(t, "over HTTP", func(e *emergency) {
		isOnAfter := func(on bool, key string) bool {
			e.wait(time.Second)
			return decodeAs[struct{ On bool }](e.t, e.ask("ann", http.MethodPost, "/v1/me/sos", msg{"on": on, "key": key})).On
		}
		require.True(e.t, isOnAfter(true, "first"))
		require.False(e.t, isOnAfter(false, "end"))
		require.False(e.t, isOnAfter(true, "first"))
		require.True(e.t, isOnAfter(true, "second"))
		require.True(e.t, isOnAfter(false, "end"))
	})
}
