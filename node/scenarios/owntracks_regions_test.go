package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The Android app compares each fix with its regions, and sends a transition before the location.
func TestOwnTracks_AStrayFixIsNoRegionEvent(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		timeline := func(transition bool) (events []string) {
			tst := f.now.now().Unix()
			if transition {
				f.phone.at(900, msg{"_type": "transition", "event": "leave", "t": "l", "tst": tst})
			}
			f.phone.at(900, msg{"tst": tst})
			for range 5 {
				events = append(events, f.after(100*time.Second))
			}
			f.phone.at(10, nil)
			return append(events, f.after(10*time.Minute))
		}
		require.Equal(t, timeline(false), timeline(true))
	})
}

// The iOS app sends a transition, and then the same fix as a location with more fields.
func TestOwnTracks_TheLocationAfterATransitionKeepsItsFields(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.phone.at(0, msg{"batt": 50})
		f.later(time.Minute)
		tst := f.now.now().Unix()
		f.phone.at(40, msg{"_type": "transition", "event": "enter", "t": "c", "tst": tst})
		f.phone.at(40, msg{"t": "c", "tst": tst, "batt": 9, "alt": 412})
		require.Contains(t, strings.Join(f.pushed(), ""), `"type":"battery"`)
		require.Regexp(t, `"alt":412\b[^}]*"battery":0.09`, f.ask("bob", http.MethodGet, "/v1/history", nil))
		require.Contains(t, f.ask("ann", http.MethodGet, "/v1/nearby", nil), `"battery":0.09`)
	})
}

func TestOwnTracks_LeavingABeaconIsNoDeparture(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		for _, trigger := range []string{"b", "c"} {
			tst := f.now.now().Unix()
			f.phone.at(170, msg{"_type": "transition", "event": "leave", "desc": "Garage", "t": trigger, "acc": 65, "tst": tst})
			f.phone.at(170, msg{"t": trigger, "acc": 65, "inregions": []string{"Home"}, "tst": tst})
			require.Empty(t, f.after(30*time.Minute), trigger)
		}
	})
}

// regionApp keeps regions as an OwnTracks app does: the one for Android by tst, and it ignores
// invalid coordinates; the one for iOS by rid, and invalid coordinates delete a region.
type regionApp struct {
	*keyedApp
	android bool
	regions map[string]string // name and radius
}

func (a *regionApp) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("User-Agent", map[bool]string{true: "Owntracks-Android/gms/420503003", false: "OwnTracks/18.4.3 CFNetwork"}[a.android])
	return cmp.Or(a.tw.http.Transport, http.DefaultTransport).RoundTrip(r)
}

// report sends a location with a time, and returns how many regions the response sets.
func (a *regionApp) report(tst int64, received bool) (set int) {
	return a.send(msg{"tst": tst}, received)
}

// send is report with any members.
func (a *regionApp) send(members msg, received bool) (set int) {
	location := msg{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": a.tw.now.now().Unix()}
	maps.Copy(location, members)
	type waypoint struct {
		Type, RID, Desc string
		TST             int64
		Lat, Rad        float64
	}
	c := a.tw.holder("", anyNode)
	c.http.Transport = a
	answer := c.ok(http.MethodPost, "/in/"+a.key, location)
	for _, m := range decodeAs[[]struct {
		Action    string
		Waypoints struct{ Waypoints []waypoint }
	}](a.tw.t, answer) {
		for _, w := range m.Waypoints.Waypoints {
			require.Equal(a.tw.t, "setWaypoints", m.Action)
			id := map[bool]string{true: fmt.Sprint(w.TST), false: w.RID}[a.android]
			switch set++; {
			case !received, w.Lat > 90 && a.android:
			case w.Lat > 90:
				delete(a.regions, id)
			default:
				a.regions[id] = fmt.Sprint(w.Desc, " ", w.Rad)
			}
		}
	}
	return set
}

// monitors reports, and returns the regions that the app then watches.
func (a *regionApp) monitors() []string {
	a.tw.later(time.Second)
	a.report(a.tw.now.now().Unix(), true)
	return slices.DeleteFunc(slices.Sorted(maps.Values(a.regions)), func(r string) bool { return strings.HasSuffix(r, " 0") })
}

func TestOwnTracks_GetsTheUsersPlacesAsRegions(t *testing.T) {
	for name, android := range map[string]bool{"Android": true, "iOS": false} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				put := func(user, id, name string, radius int) {
					tw.ask(user, http.MethodPut, "/v1/me/places/"+id, msg{"name": name, "lat": latNorth(3000), "lng": 13.4, "radius_m": radius})
				}
				put("ann", "home", "Ann's home", 100)
				put("bob", "school", "School", 150)
				put("bob", "pool", "+Pool: east|-1|-1", 100)
				app := &regionApp{tw.app("bob", "phone"), android, map[string]string{"1700000000": "Own 50"}}
				require.Equal(t, []string{"Own 50", "School (Kith 2) 150", "＋Pool： east｜-1｜-1 (Kith 1) 100"}, app.monitors())
				now := func() int64 { tw.later(time.Second); return tw.now.now().Unix() }
				require.Zero(t, app.report(now(), true), "unchanged regions keep their state")

				put("bob", "school", "College", 200)
				tw.ask("bob", http.MethodDelete, "/v1/me/places/pool", nil)
				tst := now()
				require.Equal(t, 2, app.report(tst, false))
				require.Equal(t, 2, app.report(tst, true), "the response was lost")
				require.Equal(t, []string{"College (Kith 2) 200", "Own 50"}, app.monitors())

				tw.ask("bob", http.MethodDelete, "/v1/me/devices/phone", nil)
				app = &regionApp{tw.app("bob", "phone"), android, map[string]string{}}
				require.Equal(t, []string{"College (Kith 2) 200"}, app.monitors(), "the app was installed again")
				if tw.clustered() {
					return
				}
				tw.restart()
				require.Zero(t, app.report(now(), true))
				clear(app.regions)
				tw.later(7 * 24 * time.Hour)
				require.Equal(t, []string{"College (Kith 2) 200"}, app.monitors(), "the app had not allowed commands")
				for i := range 20 {
					put("bob", fmt.Sprint("a", i), "A", 50)
				}
				require.Len(t, app.monitors(), map[bool]int{true: 21, false: 16}[android])
				require.Contains(t, app.monitors(), "College (Kith 2) 200")
			})
		})
	}
}

func TestOwnTracks_GetsTheRegionsAgainIfItLacksThem(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		for id, metres := range map[string]float64{"home": 0, "school": 3000} {
			tw.ask("bob", http.MethodPut, "/v1/me/places/"+id, msg{"name": id, "lat": latNorth(metres), "lng": 13.4, "radius_m": 100})
		}
		app, away := &regionApp{keyedApp: tw.app("bob", "phone")}, latNorth(500)
		for _, step := range []struct {
			name    string
			after   time.Duration
			members msg
			set     int
		}{
			{"the first report", 0, msg{"lat": away}, 2},
			{"outside", time.Minute, msg{"lat": away}, 0},
			{"manual", time.Second, msg{"lat": away, "t": "u"}, 2},
			{"manual again", time.Second, msg{"lat": away, "t": "u"}, 2},
			{"GPSLogger", time.Second, msg{"lat": away, "t": "u", "bs": "false"}, 0},
			{"perhaps inside", time.Minute, msg{"lat": latNorth(80), "acc": 65}, 0},
			{"a transition", time.Minute, msg{"_type": "transition", "event": "enter"}, 0},
			{"in the region", time.Minute, msg{"inregions": []string{"home (Kith 1)"}}, 0},
			{"inside, in no region", time.Minute, nil, 2},
			{"the app ignores commands", 15 * time.Minute, nil, 0},
			{"only in the user's own region", time.Hour, msg{"inregions": []string{"home"}}, 2},
		} {
			tw.later(step.after)
			require.Equal(t, step.set, app.send(step.members, false), step.name)
		}
	})
}

func TestOwnTracks_AnIPhoneGetsTheNearestPlaces(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		put := func(id string, metres float64) {
			tw.ask("bob", http.MethodPut, "/v1/me/places/"+id, msg{"name": id, "lat": latNorth(metres), "lng": 13.4, "radius_m": 100})
		}
		for i := 1; i <= 16; i++ {
			put(fmt.Sprintf("club%02d", i), 1000*float64(i))
		}
		put("home", 0)
		app := &regionApp{tw.app("bob", "phone"), false, map[string]string{}}
		at := func(metres float64) int {
			tw.later(10 * time.Minute)
			return app.send(msg{"lat": latNorth(metres)}, true)
		}
		monitored := func() string {
			require.Len(t, app.regions, 16)
			return strings.Join(slices.Collect(maps.Values(app.regions)), ",")
		}
		at(0)
		require.Contains(t, monitored(), "home")
		require.NotContains(t, monitored(), "club16")
		require.Zero(t, at(8200)+at(7800)+at(8200), "halfway, the regions do not alternate")

		require.Equal(t, 1, at(15_400), "the others keep their state")
		require.Contains(t, monitored(), "club16")
		require.Zero(t, app.send(msg{"t": "p", "lat": nil, "lon": nil}, true), "a ping without a position")

		put("cafe", 15_700)
		require.Equal(t, 1, at(15_400))
		require.Contains(t, monitored(), "cafe")
		require.NotContains(t, monitored(), "club01")
	})
}
