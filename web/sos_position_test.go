package web

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// silenceLocation ends the page's watches. The browser then answers no request until answer() is called.
const silenceLocation = `((geo) => {
	for (let id = geo.watchPosition(() => {}); id > 0; id--) geo.clearWatch(id);
	geo.watchPosition = geo.getCurrentPosition = (found, _, options) => {
		window.asked = options;
		window.answer = (latitude, longitude) => found({ coords: { latitude, longitude, accuracy: 10 }, timestamp: Date.now() });
	};
	return true;
})(navigator.geolocation)`

func TestSOS_LeadsToTheSchoolAfterAFixAtHome(t *testing.T) {
	const schoolLat, yardLat = homeLat + 0.01, homeLat + 0.0103
	for name, c := range map[string]struct{ stopped, newFix bool }{
		"NoNewFix":            {},
		"NewFix":              {newFix: true},
		"NewFixAfterStopping": {stopped: true, newFix: true},
	} {
		t.Run(name, func(t *testing.T) {
			n := serve(t, "presence.max_speed_mps=0") // the way to school takes no time
			n.befriend("alice", "bob")
			b := openBrowser(t, n.url)
			b.grantLocation(n.url)
			bob := b.signIn(n.url, "bob")
			alice := b.signIn(n.url, "alice", place(homeLat, homeLng, 10))
			alice.button("Use my location")
			alice.source("this browser")
			if c.stopped {
				alice.button("Stop using my location")
			}
			eval[bool](alice, silenceLocation)

			for _, lat := range []float64{homeLat, homeLat + 0.005, schoolLat} {
				tst := time.Now().Unix() + 1 // the app's times are whole seconds, and must follow the previous fix
				require.Eventually(t, func() bool { return time.Now().Unix() >= tst }, patience, poll)
				n.as("alice", http.MethodPost, "/owntracks", map[string]any{
					"_type": "location", "lat": lat, "lon": homeLng, "acc": 10, "vel": 20, "tst": tst, "topic": "owntracks/alice/pixel",
				})
			}
			alice.source("pixel")

			alice.click("#sos button")
			alice.click("dialog[open] .danger")
			const directions = `[data-sos="alice"] a`
			bob.has(directions, "Directions")
			require.True(t, eval[bool](alice, `window.asked?.maximumAge === 0`), "the page asks for a new fix")
			to := func(lat float64) string { return fmt.Sprintf("to=%.5f,%.5f", lat, homeLng) }
			if c.newFix {
				eval[bool](alice, fmt.Sprintf(`(answer(%v, %v), true)`, yardLat, homeLng))
				bob.has(directions+`[href$="`+to(yardLat)+`"]`, "Directions")
				return
			}
			alice.has("#my-sos", "Seen by bob")
			require.Contains(t, eval[string](bob, `document.querySelector(`+quote(directions)+`).href`), to(schoolLat))
		})
	}
}
