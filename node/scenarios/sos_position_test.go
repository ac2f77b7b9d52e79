package scenarios

import (
	"fmt"
	"math"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// emergency is a town in which ann shares exactly with ben, and her area with cy. Positions are
// metres north of the origin.
type emergency struct {
	*town
	ben, cy *rawClient
	seq     int
}

func newEmergency(tw *town, changes ...func(*config.Config)) *emergency {
	tw.start(append([]func(*config.Config){defaultPresence, keepingLastKnown, often}, changes...)...)
	tw.befriend("ann", "ben")
	tw.befriend("ann", "cy")
	e := &emergency{town: tw}
	e.share("cy", "area")
	e.openMaps()
	e.afterTick()
	return e
}

func inEmergency(t *testing.T, name string, test func(*emergency)) {
	t.Run(name, func(t *testing.T) {
		onOneNode(t, func(_ *testing.T, tw *town) { test(newEmergency(tw)) })
	})
}

// openMaps connects the friends to the first node.
func (e *emergency) openMaps() {
	e.ben, e.cy = e.as("ben", 0).connect("map").at(0), e.as("cy", 0).connect("map").at(0)
	e.wait(time.Second)
}

// afterTick moves to just after a tick of areas, so that the next one is over four minutes away.
func (e *emergency) afterTick() {
	const tick = 5 * time.Minute
	now := e.now.now()
	e.later(now.Truncate(tick).Add(tick + 20*time.Second).Sub(now))
}

func (e *emergency) share(friend, mode string) {
	s := e.as("ann", 0).connect("settings")
	defer s.hangUp()
	choice := msg{"type": "share", "mode": mode}
	if friend != "" {
		choice["user"] = friend
	}
	require.Equal(e.t, "ok", s.request(choice)["type"])
	e.wait(2 * time.Second)
}

func (e *emergency) fix(north float64) msg {
	e.seq++
	return msg{"type": "fix", "seq": e.seq, "ts": e.now.now().UnixMilli(), "lat": latNorth(north), "lng": 13.4, "acc": 10}
}

func (e *emergency) send(device *rawClient, fix msg) {
	device.send(fix)
	e.wait(2 * time.Second)
}

func (e *emergency) post(device string, fix msg) {
	delete(fix, "type")
	e.as("ann", 0).ok(http.MethodPost, "/v1/fixes", msg{"device": device, "fixes": []msg{fix}})
	e.wait(2 * time.Second)
}

// drive sends a fix every 20 seconds and 600 metres.
func (e *emergency) drive(device *rawClient, from, to float64) {
	for north := from; north <= to; north += 600 {
		e.wait(18 * time.Second)
		fix := e.fix(north)
		fix["speed"] = 30
		e.send(device, fix)
	}
}

func (e *emergency) press(device *rawClient) {
	require.Equal(e.t, "ok", device.request(msg{"type": "sos", "on": true})["type"])
	e.wait(time.Second)
}

func (e *emergency) pressOverHTTP(device string) {
	e.as("ann", 0).ok(http.MethodPost, "/v1/me/sos", msg{"device": device})
	e.wait(time.Second)
}

// pressInApp sends Traccar Client's SOS with a fix. A node that is not the user's home answers 503.
func (e *emergency) pressInApp(app *keyedApp, north, accuracy float64) {
	query := fmt.Sprintf("?id=1&timestamp=%d&lat=%f&lon=13.4&accuracy=%.0f&alarm=sos", e.now.now().Unix(), latNorth(north), accuracy)
	e.holder("", 0).do(http.MethodPost, "/in/"+app.key+query, nil)
	e.wait(time.Second)
}

// crash kills the only node and starts it again. Ann's devices do not return.
func (e *emergency) crash() {
	e.kill(0)
	e.wait(2 * time.Second)
	e.open()
	e.openMaps()
}

// calls returns all SOS frames that a friend has received. One without a position has Lat 0.
func (e *emergency) calls(friend *rawClient) (all []kith.Friend) {
	e.t.Helper()
	e.wait(0)
	friend.mu.Lock()
	defer friend.mu.Unlock()
	for _, text := range friend.unread {
		if typeOf(text) == "sos" {
			all = append(all, decodeAs[kith.Friend](e.t, text))
		}
	}
	require.NotEmpty(e.t, all, "no SOS has arrived")
	return all
}

func metresNorth(lat float64) float64 { return (lat - latNorth(0)) * 111_195 }

func cellNorth(north float64) float64 {
	cell := presence.AreaGrid.Snap(geo.Point{Lat: int32(latNorth(north) * 1e7), Lng: 134e6})
	return metresNorth(float64(cell.Lat) / 1e7)
}

// shows requires that the SOS is now at a point for ben, and in its cell for cy.
func (e *emergency) shows(north float64) {
	e.t.Helper()
	exact, area := e.calls(e.ben), e.calls(e.cy)
	require.InDelta(e.t, north, metresNorth(exact[len(exact)-1].Lat), 2, "the exact position")
	require.InDelta(e.t, cellNorth(north), metresNorth(area[len(area)-1].Lat), 2, "the area")
}

// showsOnly is shows for every frame of the SOS.
func (e *emergency) showsOnly(north float64) {
	e.t.Helper()
	for friend, want := range map[*rawClient]float64{e.ben: north, e.cy: cellNorth(north)} {
		for _, call := range e.calls(friend) {
			require.InDelta(e.t, want, metresNorth(call.Lat), 2, "as %s", call.Precision)
		}
	}
}

// neverShowed requires that no frame of the SOS was within a kilometre of a point.
func (e *emergency) neverShowed(north float64) {
	e.t.Helper()
	for _, call := range append(e.calls(e.ben), e.calls(e.cy)...) {
		require.False(e.t, metresNorth(call.Lat) > north-1000 && metresNorth(call.Lat) < north+1000, "as %s", call.Precision)
	}
}

// losePhone lets ann's phone travel 4.2 km and fall silent, until her session has ended.
func (e *emergency) losePhone() {
	phone := e.as("ann", 0).connect("phone")
	e.drive(phone, 0, 4200)
	phone.hangUp()
	e.wait(time.Second)
	e.later(2 * time.Minute)
	e.afterTick()
}

func TestSOS_FollowsItsSenderIntoANewSession(t *testing.T) {
	t.Parallel()
	inEmergency(t, "over HTTP without a session", func(e *emergency) {
		e.losePhone()
		e.pressOverHTTP("browser")
		e.showsOnly(4200)
		for range 7 {
			e.post("browser", e.fix(0))
			e.shows(0)
		}
	})
	inEmergency(t, "after a crash before its first fix", func(e *emergency) {
		e.losePhone()
		e.press(e.as("ann", 0).connect("browser"))
		e.crash()
		e.post("browser", e.fix(0))
		e.shows(0)
	})
	inEmergency(t, "after its socket has closed before its first fix", func(e *emergency) {
		e.drive(e.as("ann", 0).connect("phone"), 0, 4200)
		browser := e.as("ann", 0).connect("browser")
		e.press(browser)
		browser.hangUp()
		e.wait(11 * time.Second)
		e.post("browser", e.fix(0))
		e.shows(0)
	})
	inEmergency(t, "when a second device repeats it at once", func(e *emergency) {
		e.losePhone()
		e.pressOverHTTP("watch")
		e.pressOverHTTP("browser")
		e.post("browser", e.fix(0))
		e.shows(0)
	})
	inEmergency(t, "unless the user has since left that device behind", func(e *emergency) {
		desk, phone := e.as("ann", 0).connect("desk"), e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(0))
		e.send(desk, e.fix(0))
		e.press(desk)
		e.drive(phone, 600, 4200)
		e.crash()
		e.post("desk", e.fix(0))
		e.wait(15 * time.Second)
		e.shows(4200)
	})
}

func TestSOS_ShowsThePresentArea(t *testing.T) {
	t.Parallel()
	inEmergency(t, "when it begins", func(e *emergency) {
		phone := e.as("ann", 0).connect("phone")
		e.drive(phone, 0, 4200)
		e.press(phone)
		phone.hangUp()
		e.wait(time.Minute)
		e.showsOnly(4200)
	})
	inEmergency(t, "when a tracking app sends it", func(e *emergency) {
		app := e.app("ann", "app")
		app.at(0, nil)
		e.wait(140 * time.Second)
		e.pressInApp(app, 4200, 10)
		e.showsOnly(4200)
	})
	for name, end := range map[string]func(*emergency, *rawClient){
		"after the session has ended": func(e *emergency, phone *rawClient) { phone.hangUp(); e.wait(time.Minute) },
		"after a restart":             func(e *emergency, _ *rawClient) { e.restart(); e.openMaps() },
		"after a crash":               func(e *emergency, _ *rawClient) { e.crash() },
	} {
		inEmergency(t, name, func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.send(phone, e.fix(0))
			e.press(phone)
			e.send(phone, e.fix(0))
			e.drive(phone, 600, 4200)
			require.Len(e.t, e.calls(e.cy), 1, "single fixes would reveal more than the cell")
			end(e, phone)
			e.shows(4200)
		})
	}
	inEmergency(t, "but not at a moment that a friend chooses", func(e *emergency) {
		phone := e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(0))
		e.press(phone)
		e.send(phone, e.fix(0))
		e.drive(phone, 600, 4200)
		e.ask("cy", http.MethodPut, "/v1/me/alerts/ann", msg{"battery": true})
		e.wait(2 * time.Second)
		require.Len(e.t, e.calls(e.cy), 1)
	})
}

func TestSOS_IsNotBehindWhatFriendsHadBeforeACrash(t *testing.T) {
	t.Parallel()
	driveAndCrash := func(e *emergency) {
		e.drive(e.as("ann", 0).connect("phone"), 0, 4200)
		e.ben.sees("ann", 4200)
		e.crash()
	}
	inEmergency(t, "over HTTP", func(e *emergency) {
		driveAndCrash(e)
		e.pressOverHTTP("phone")
		e.showsOnly(4200)
	})
	inEmergency(t, "over a new socket that has sent no fix", func(e *emergency) {
		driveAndCrash(e)
		e.press(e.as("ann", 0).connect("browser"))
		e.showsOnly(4200)
	})
	inEmergency(t, "half an hour later", func(e *emergency) {
		driveAndCrash(e)
		e.later(30 * time.Minute)
		e.pressOverHTTP("")
		e.showsOnly(4200)
	})
	inEmergency(t, "although a tablet at home has reported last", func(e *emergency) {
		e.post("tablet", e.fix(0))
		e.drive(e.as("ann", 0).connect("phone"), 0, 4200)
		e.post("tablet", e.fix(0))
		e.kill(0)
		e.open()
		e.openMaps()
		e.pressOverHTTP("phone")
		e.showsOnly(4200)
	})
	inEmergency(t, "although an app sends it with an older fix", func(e *emergency) {
		app, then := e.app("ann", "app"), e.now.now().Unix()
		driveAndCrash(e)
		e.holder("", 0).ok(http.MethodPost, fmt.Sprintf("/in/%s?id=1&timestamp=%d&lat=52.5&lon=13.4&alarm=sos", app.key, then), nil)
		e.wait(time.Second)
		e.showsOnly(4200)
	})
}

// These are the settings of kith init --event.
func TestSOS_WithoutHistoryOrASessionShowsTheLastSharedPosition(t *testing.T) {
	t.Parallel()
	atEvent := func(name string, test func(*emergency)) {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(_ *testing.T, tw *town) {
				test(newEmergency(tw, func(c *config.Config) { c.History.Enabled, c.Presence.LastKnown = new(false), 24*time.Hour }))
			})
		})
	}
	atEvent("after a restart", func(e *emergency) {
		e.losePhone()
		e.crash()
		e.pressOverHTTP("phone")
		calls := e.calls(e.ben)
		require.InDelta(e.t, 4200, metresNorth(calls[len(calls)-1].Lat), 2)
		for _, call := range e.calls(e.cy) {
			require.Equal(e.t, "area", call.Precision)
		}
	})
	atEvent("but none from a hide", func(e *emergency) {
		e.post("phone", e.fix(-3000))
		e.share("", "none")
		e.losePhone()
		e.share("", "exact")
		e.crash()
		e.pressOverHTTP("phone")
		e.neverShowed(4200)
	})
	atEvent("and none after a day", func(e *emergency) {
		e.losePhone()
		e.later(25 * time.Hour)
		e.crash()
		e.pressOverHTTP("phone")
		for _, call := range e.calls(e.ben) {
			require.Zero(e.t, call.Lat)
		}
	})
}

func TestSOS_WithholdsRestrictedFixesFromHistory(t *testing.T) {
	t.Parallel()
	for name, friend := range map[string]string{"a hide from everyone": "", "a hide from one friend": "ben"} {
		inEmergency(t, name, func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.send(phone, e.fix(0))
			e.share(friend, "none")
			e.wait(time.Minute)
			e.send(phone, e.fix(4200))
			e.share(friend, "exact")
			e.crash()
			e.pressOverHTTP("phone")
			e.crash()
			for _, call := range e.calls(e.ben) {
				require.InDelta(e.t, 0, metresNorth(call.Lat), 2)
			}
			e.post("phone", e.fix(4200))
			e.shows(4200)
		})
	}
	for name, pressFirst := range map[string]bool{"a tracking app's fix": false, "a tracking app's fix, before the hide ends": true} {
		inEmergency(t, name, func(e *emergency) {
			e.share("ben", "none")
			e.post("app", e.fix(4200))
			e.crash()
			if pressFirst {
				e.pressOverHTTP("app")
			}
			e.share("ben", "exact")
			if !pressFirst {
				e.pressOverHTTP("app")
			}
			for _, call := range e.calls(e.ben) {
				require.Zero(e.t, call.Lat)
			}
			e.post("app", e.fix(4200))
			e.shows(4200)
		})
	}
	inEmergency(t, "a hide that ends during the SOS", func(e *emergency) {
		e.share("", "none")
		e.send(e.as("ann", 0).connect("phone"), e.fix(4200))
		e.crash()
		e.pressOverHTTP("phone")
		e.share("", "exact")
		e.neverShowed(4200)
	})
	for _, mode := range []string{"none", "area"} {
		inEmergency(t, "a share of "+mode+" with one friend that ends during the SOS", func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.send(phone, e.fix(0))
			e.share("ben", mode)
			e.wait(time.Minute)
			e.send(phone, e.fix(4200))
			e.crash()
			e.pressOverHTTP("phone")
			require.InDelta(e.t, cellNorth(4200), metresNorth(e.calls(e.cy)[0].Lat), 2, "other friends get it")

			e.share("ben", "exact")
			reconnected := e.as("ben", 0).connect("tablet")
			e.wait(time.Second)
			for _, call := range append(e.calls(e.ben), e.calls(reconnected)...) {
				require.Greater(e.t, math.Abs(metresNorth(call.Lat)-4200), 2.0)
			}
			e.post("phone", e.fix(4200))
			e.shows(4200)
		})
	}
	inEmergency(t, "a late fix from before a friendship", func(e *emergency) {
		phone := e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(0))
		e.later(6 * time.Minute)
		late := e.fix(4200)
		e.later(time.Minute)
		e.befriend("ann", "dee")
		e.later(10 * time.Minute)
		e.send(phone, late)
		e.crash()
		dee := e.user("dee")
		e.pressOverHTTP("phone")
		for _, call := range e.calls(dee) {
			require.Less(e.t, metresNorth(call.Lat), 1000.0)
		}
	})
}

// The page sends the SOS at once, and its fix when the browser has one.
func TestSOS_ShowsTheSendersFirstFixAtOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		device      string
		age, search time.Duration // of the fix when the SOS is sent, and from then until it is sent too
	}{
		"from another device":           {device: "page"},
		"taken before the request":      {device: "phone", age: 500 * time.Millisecond},
		"after a fix of another device": {device: "page", search: 20 * time.Second},
	} {
		inEmergency(t, name, func(e *emergency) {
			e.share("cy", "exact") // with a restriction, every fix is shown anyway
			phone := e.as("ann", 0).connect("phone")
			e.send(phone, e.fix(0))
			e.wait(time.Minute)
			sender, fix := phone, e.fix(900)
			if c.device != "phone" {
				sender = e.as("ann", 0).connect(c.device)
			}
			e.wait(c.age)
			e.press(sender)
			if c.search > 0 {
				e.wait(c.search)
				e.send(phone, e.fix(20))
			}
			if c.age == 0 {
				fix = e.fix(900)
			}
			e.send(sender, fix)
			calls := e.calls(e.ben)
			require.InDelta(e.t, 900, metresNorth(calls[len(calls)-1].Lat), 2)
		})
	}
}

func TestSOS_FollowsItsSenderAfterAClockThatWasAhead(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		phone, browser := e.as("ann", 0).connect("phone"), e.as("ann", 0).connect("browser")
		ahead := e.fix(4200)
		ahead["ts"] = e.now.now().Add(40 * time.Second).UnixMilli()
		e.send(phone, ahead)
		e.press(browser)
		e.send(browser, e.fix(0))
		e.wait(10 * time.Second)
		e.shows(0)
	})
}

func TestLead_WaitsForAReportThatIsNotOlder(t *testing.T) {
	t.Parallel()
	// requestWithOldFix has a laptop ask for the lead, with a fix from before the phone's.
	requestWithOldFix := func(e *emergency, upload func(laptop *rawClient, old msg)) *rawClient {
		phone, laptop := e.as("ann", 0).connect("phone"), e.as("ann", 0).connect("laptop")
		e.drive(phone, 0, 1200)
		old := e.fix(900)
		e.drive(phone, 1200, 1800)
		upload(laptop, old)
		require.False(e.t, e.ben.saw("ann", 900), "the position went back")
		return laptop
	}
	lead := msg{"type": "lead"}
	inEmergency(t, "a fix", func(e *emergency) {
		laptop := requestWithOldFix(e, func(laptop *rawClient, old msg) { laptop.request(lead); e.send(laptop, old) })
		e.send(laptop, e.fix(900))
		e.ben.sees("ann", 900)
	})
	inEmergency(t, "a still, after a request that followed the fix", func(e *emergency) {
		laptop := requestWithOldFix(e, func(laptop *rawClient, old msg) { e.send(laptop, old); e.send(laptop, lead) })
		e.send(laptop, msg{"type": "still"})
		e.ben.sees("ann", 900)
	})
	inEmergency(t, "a fix over HTTP", func(e *emergency) {
		requestWithOldFix(e, func(laptop *rawClient, old msg) { laptop.request(lead); e.post("laptop", old) })
		e.post("laptop", e.fix(900))
		e.ben.sees("ann", 900)
	})
}

// The SOS keeps a precise fix while a rough one waits. That fix is then no longer her latest.
func TestSOS_WithholdsARestrictedFixWhileALaterOneWaits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		friend, mode string
		pressFirst   bool
	}{
		"an area for everyone":   {"", "area", false},
		"a hide from one friend": {"ben", "none", false},
		"after the SOS began":    {"ben", "area", true},
	} {
		inEmergency(t, name, func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.share(c.friend, c.mode)
			if c.pressFirst {
				e.press(phone)
			}
			e.send(phone, e.fix(200))
			e.wait(5 * time.Second)
			rough := e.fix(2000)
			rough["acc"] = 1500
			e.send(phone, rough)
			e.wait(5 * time.Second)
			if !c.pressFirst {
				e.press(phone)
			}

			e.share(c.friend, "exact")

			calls := e.calls(e.ben)
			for _, call := range calls {
				require.Greater(e.t, math.Abs(metresNorth(call.Lat)-200), 2.0, "as %s", call.Precision)
			}
			require.InDelta(e.t, 2000, metresNorth(calls[len(calls)-1].Lat), 2)
		})
	}
}

// A coarse fix confirms the cell of an earlier precise one, but an SOS may reveal only a recent cell.
func TestSOS_DoesNotShowTheCellOfAnOldHiddenFixAfterACoarseOne(t *testing.T) {
	t.Parallel()
	for name, pressFirst := range map[string]bool{"after the hide": false, "during the hide": true} {
		inEmergency(t, name, func(e *emergency) {
			phone := e.as("ann", 0).connect("phone")
			e.share("cy", "none")
			e.send(phone, e.fix(0))
			for range 3 {
				e.later(3 * time.Minute)
				coarse := e.fix(1200)
				coarse["acc"] = 1500
				e.send(phone, coarse)
			}
			e.later(3 * time.Minute)
			if pressFirst {
				e.press(phone)
			}
			e.share("cy", "area")
			if !pressFirst {
				e.press(phone)
			}
			for _, call := range e.calls(e.cy) {
				require.InDelta(e.t, cellNorth(1200), metresNorth(call.Lat), 2)
			}
		})
	}
}
