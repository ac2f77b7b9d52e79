package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// Metres north of Home.
const school = 3000

// family is an alertTown with a family's settings, in which ann watches bob. Bob has the places
// Home and School, and his phone and tablet are at Home.
type family struct {
	*alertTown
	ann           *person
	phone, tablet *keyedApp
}

// keyedApp reports with a key of its own.
type keyedApp struct {
	tw  *town
	key string
}

func onAFamily(t *testing.T, test func(*testing.T, *family)) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.cfg.Presence = config.Default().Presence
		tw.cfg.Presence.Far, tw.cfg.Presence.LastKnown = true, 7*24*time.Hour
		tw.cfg.Presence.Dwell = 50 * time.Second
		f := &family{alertTown: newPushTown(tw)}
		f.ann, f.phone, f.tablet = tw.person("ann", "phone"), tw.app("bob", "phone"), tw.app("bob", "tablet")
		f.ann.at(0)
		f.place("Home", 0, 150)
		f.place("School", school, 150)
		tw.ask("ann", http.MethodPut, "/v1/me/alerts/bob", msg{"places": true, "battery": true})
		f.tablet.at(10, nil)
		f.phone.at(120, msg{"acc": 5})
		f.phone.at(50, msg{"acc": 5, "vel": 5})
		f.phone.at(0, nil)
		f.after(10 * time.Minute)
		test(t, f)
	})
}

func (tw *town) app(user, device string) *keyedApp {
	return &keyedApp{tw, decodeAs[struct{ Key string }](tw.t, tw.ask(user, http.MethodPost, "/v1/me/devices", msg{"device": device})).Key}
}

// at posts an OwnTracks location, with more or other members, and returns the answer.
func (a *keyedApp) at(metres float64, members msg) string {
	m := msg{"_type": "location", "lat": latNorth(metres), "lon": 13.4, "acc": 30, "tst": a.tw.now.now().Unix()}
	for name, value := range members {
		m[name] = value
	}
	defer a.tw.wait(time.Second)
	return a.tw.holder("", anyNode).ok(http.MethodPost, "/in/"+a.key, m)
}

// query reports as Traccar Client does.
func (a *keyedApp) query(format string, args ...any) {
	a.tw.holder("", anyNode).ok(http.MethodPost, fmt.Sprintf("/in/%s?id=1&timestamp=%d&", a.key, a.tw.now.now().Unix())+fmt.Sprintf(format, args...), nil)
	a.tw.wait(time.Second)
}

func (f *family) place(name string, metres, radius float64) {
	f.ask("bob", http.MethodPut, "/v1/me/places/"+name, msg{"name": name, "lat": latNorth(metres), "lng": 13.4, "radius_m": radius})
}

// after lets time pass, and returns the arrivals and departures that ann has been told of since the last call.
func (f *family) after(d time.Duration) string {
	f.later(d - time.Second)
	f.wait(time.Second)
	var events []string
	for _, s := range f.ann.has() {
		if strings.HasPrefix(s, "arrived") || strings.HasPrefix(s, "left") {
			events = append(events, strings.Replace(s, " bob", "", 1))
			f.ann.sees(s)
		}
	}
	return strings.Join(events, ", ")
}

// pushed returns the payloads that ann's browser has not read.
func (f *family) pushed() (payloads []string) {
	for f.wait(time.Second); f.browser.Unread() > 0; {
		payloads = append(payloads, f.browser.Next().Payload)
	}
	return payloads
}

func (f *family) goToSchool() {
	f.t.Helper()
	f.phone.at(school, nil)
	require.Equal(f.t, "left Home, arrived School", f.after(time.Minute))
	f.pushed()
}

func TestPlaces_ATabletAtRestMovesNobody(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.goToSchool()
		for i, metres := range []float64{20, 0, 600, 10, 0, 30, 10, 0} {
			if i == 5 {
				f.restart()
			}
			f.tablet.at(metres, nil)
			require.Empty(t, f.after(15*time.Minute), "report %d", i)
			require.NotContains(t, f.ask("ann", http.MethodGet, "/v1/nearby", nil), `"lat":52.500`, "report %d", i)
		}

		// The phone has died, and he opens the page on a laptop at home.
		f.as("bob", anyNode).connect("page").at(40)
		f.requireSelf("bob", "page", 40)
		require.Empty(t, f.after(2*time.Minute))
		f.phone.at(school, nil)
		f.requireSelf("bob", "phone", school)
		page := f.as("bob", anyNode).connect("page").at(40)
		require.Equal(t, "ok", page.request(msg{"type": "lead"})["type"])
		f.requireSelf("bob", "page", 40)
		require.Empty(t, f.after(2*time.Minute))
	})
}

func TestPlaces_RoughAndRareFixes(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, *family){
		"one rough fix, then silence": func(t *testing.T, f *family) {
			f.phone.at(school, msg{"acc": 65})
			require.Equal(t, "left Home, arrived School", f.after(59*time.Second))
		},
		"a region event just inside": func(t *testing.T, f *family) {
			f.phone.at(school-130, msg{"_type": "transition", "event": "enter", "t": "c"})
			f.phone.at(school-125, msg{"t": "c", "vel": 20, "inregions": []string{"School"}})
			require.Equal(t, "left Home, arrived School", f.after(58*time.Second))
		},
		"a drive through a region": func(t *testing.T, f *family) {
			f.phone.at(school-130, msg{"_type": "transition", "event": "enter"})
			f.later(20 * time.Second)
			f.phone.at(school+160, msg{"_type": "transition", "event": "leave"})
			require.Equal(t, "left Home", f.after(time.Hour))
		},
		"an arrival that is uploaded late": func(t *testing.T, f *family) {
			arrived := f.now.now().Unix()
			f.later(602 * time.Second)
			f.phone.at(school, msg{"tst": arrived})
			require.Empty(t, f.after(20*time.Second), "more of a backlog may follow")
			require.Equal(t, "left Home, arrived School", f.after(time.Minute))
			require.Contains(t, f.pushed()[1], fmt.Sprintf(`"ts":%d000`, arrived))
		},
		"a whole visit in the backlog of a new session": func(t *testing.T, f *family) {
			began := f.now.now().UnixMilli()
			f.later(2 * time.Hour)
			var fixes []msg
			for i, metres := range []float64{1500, school, school + 10, 1500, 0} {
				fixes = append(fixes, msg{"seq": i + 1, "ts": began + int64(i)*600_000, "lat": latNorth(metres), "lng": 13.4, "acc": 20})
			}
			f.ask("bob", http.MethodPost, "/v1/fixes", msg{"device": "phone", "fixes": fixes})
			f.wait(time.Second)
			require.Equal(t, "left Home, arrived School, left School, arrived Home", f.after(time.Minute))
		},
		"a late visit from a time of hiding, in a new session": func(t *testing.T, f *family) {
			page := f.user("bob")
			page.request(msg{"type": "share", "mode": "none"})
			arrived := f.now.now().Unix()
			f.later(20 * time.Minute)
			page.request(msg{"type": "share", "mode": "exact"})
			page.hangUp()
			f.later(time.Hour)
			f.phone.at(school, msg{"tst": arrived})
			require.Empty(t, f.after(20*time.Second)+f.after(time.Minute))
		},
		"a late visit from a time of hiding": func(t *testing.T, f *family) {
			page := f.person("bob", "page")
			require.NoError(t, page.Share(t.Context(), "", "none", 0))
			arrived := f.now.now().Unix()
			f.later(20 * time.Minute)
			require.NoError(t, page.Share(t.Context(), "", "exact", 0))
			f.phone.at(school, msg{"tst": arrived})
			require.Empty(t, f.after(20*time.Second)+f.after(time.Minute))
			page.sees("arrived bob School")
			f.phone.at(1000, msg{"vel": 30})
			require.Empty(t, f.after(5*time.Minute))
			page.sees("left bob School")
		},
	} {
		t.Run(name, func(t *testing.T) { onAFamily(t, test) })
	}
}

func TestPlaces_InterruptionsAndFalseLeads(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, *family){
		"a restart before the arrival is due": func(t *testing.T, f *family) {
			f.phone.at(school, nil)
			f.restart()
			require.Empty(t, f.pushed())
			f.later(time.Minute)
			f.wait(2 * time.Second)
			require.Contains(t, strings.Join(f.pushed(), ""), `"name":"School","event":"arrived"`)
		},
		"a place that is added on the page of the same phone": func(t *testing.T, f *family) {
			f.goToSchool()
			f.later(10 * time.Minute)
			f.phone.at(-3000, nil)
			require.Equal(t, "left School", f.after(2*time.Minute))
			page := f.as("bob", anyNode).connect("page")
			page.request(msg{"type": "lead"})
			page.at(-3010)
			f.requireSelf("bob", "page", -3010)
			f.place("Gym", -6000, 150)
			f.later(5 * time.Minute)
			f.phone.at(-6000, nil)
			require.Equal(t, "arrived Gym", f.after(time.Minute))
		},
		"a stray fix": func(t *testing.T, f *family) {
			f.phone.at(400, nil)
			require.Empty(t, f.after(time.Minute))
			f.phone.at(10, nil)
			require.Empty(t, f.after(2*time.Hour))
		},
		"a drive past": func(t *testing.T, f *family) {
			f.phone.at(school, msg{"acc": 8, "vel": 50})
			f.later(30 * time.Second)
			f.phone.at(school+400, msg{"acc": 8, "vel": 50})
			require.Equal(t, "left Home", f.after(time.Hour))
		},
		"nested places": func(t *testing.T, f *family) {
			f.place("Campus", school, 800)
			f.place("Town", school, 2000)
			f.later(time.Second) // the actor reads new places in the background
			f.phone.at(school, nil)
			require.Equal(t, "left Home, arrived Town, arrived Campus, arrived School", f.after(time.Minute))
			pushed := f.pushed()
			require.Len(t, pushed, 2)
			require.Contains(t, pushed[1], `"name":"School"`)
		},
	} {
		t.Run(name, func(t *testing.T) { onAFamily(t, test) })
	}
}

func TestPlaces_LastSeenAtAPlace(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		check := func(want, why string) {
			f.later(time.Hour)
			f.ann.at(0)
			require.JSONEq(t, want, f.ask("ann", http.MethodGet, "/v1/visits", nil), why)
		}
		f.goToSchool()
		const atSchool, nothing = `{"visits":[],"last_seen":[{"user":"bob","place":"School","name":"School"}]}`, `{"visits":[]}`
		check(atSchool, "his phone is silent")
		f.user("bob").request(msg{"type": "share", "mode": "none"})
		check(nothing, "he hides")
		f.place("Secret", school, 50)
		f.phone.at(0, nil)
		check(nothing, "whatever he does meanwhile")
		f.user("bob").request(msg{"type": "share", "mode": "exact"})
		check(atSchool, "the hide has ended, and he has not reported since")
	})
}

func TestBattery_HeartbeatsCountAndChargingDoesNot(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.phone.query("lat=52.5&lon=13.4&batt=9&charge=true")
		f.phone.at(0, msg{"batt": 9, "bs": 2})
		f.tablet.at(0, msg{"batt": 3})
		require.Empty(t, f.pushed())
		f.phone.query("lat=52.5&lon=13.4&batt=50")
		f.phone.query("batt=5")
		require.Contains(t, strings.Join(f.pushed(), ""), `"type":"battery"`)
	})
}

// In HTTP mode, the Android app files every transition under one contact that does not exist.
func TestOwnTracks_AndroidGetsNoTransitions(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.goToSchool()
		key := f.appKey("ann")
		for _, agent := range []string{"Owntracks-Android/gms/420504001", "OwnTracks/18.1.1 CFNetwork/1568 Darwin/24.0.0"} {
			c := f.holder("", anyNode)
			c.http.Transport = withAgent{c.http.Transport, agent}
			answer := c.ok(http.MethodPost, "/in/"+key, msg{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": f.now.now().Unix()})
			require.Equal(t, !strings.Contains(agent, "Android"), strings.Contains(answer, "transition"), agent)
		}
	})
}

type withAgent struct {
	http.RoundTripper
	agent string
}

func (w withAgent) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("User-Agent", w.agent)
	return w.RoundTripper.RoundTrip(r)
}

func TestFar_NeedsNoPosition(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.befriend("bob", "cy")
		cy := f.user("cy")
		cy.request(msg{"type": "far", "on": true})
		shown := cy.await("far", nil)["far"].([]any)
		require.Len(t, shown, 1)
		require.NotContains(t, shown[0], "distance_m")

		f.phone.at(school, nil)
		require.InDelta(t, latNorth(school), cy.await("far", nil)["far"].([]any)[0].(map[string]any)["lat"], 1e-6)
		require.Empty(t, cy.all("friends"))
		cy.at(-20_000)
		cy.await("far", func(m msg) bool { return strings.Contains(fmt.Sprint(m), "distance_m:23000") })
	})
}
