package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// Some heartbeats only repeat a point, and say nothing of when they were made. After a hide, such
// a report may also be a retry, or the head of a queue whose later points are elsewhere.
func TestApps_AnUndatedRepetitionDoesNotRevealAHiddenPoint(t *testing.T) {
	t.Parallel()
	const secret, street = 4200, 4800
	traccar := func(e *emergency, app *keyedApp, taken int64) {
		e.holder("", 0).ok(http.MethodPost, fmt.Sprintf("/in/%s?id=1&timestamp=%d&lat=%f&lon=13.4", app.key, taken, latNorth(secret)), nil)
	}
	ownTracks := func(_ *emergency, app *keyedApp, taken int64) { app.at(secret, msg{"tst": taken, "t": "p"}) }
	for name, lost := range map[string]func(*keyedApp){
		"Traccar":                              func(app *keyedApp) { app.query("lat=0&lon=0") },
		"OwnTracks":                            func(app *keyedApp) { app.at(0, msg{"lat": 0, "lon": 0}) },
		"A heartbeat that overtakes the queue": func(app *keyedApp) { app.query("batt=59") },
	} {
		inEmergency(t, name+" has no position", func(e *emergency) {
			app := e.app("ann", "app")
			e.share("", "none")
			app.at(secret, nil)
			e.wait(time.Minute)
			e.share("", "exact")
			lost(app)
			require.False(e.t, e.ben.saw("ann", secret))
			e.wait(5 * time.Minute)
			lost(app)
			e.ben.sees("ann", secret)
		})
	}
	for name, repeat := range map[string]func(*emergency, *keyedApp, int64){"Traccar": traccar, "OwnTracks": ownTracks} {
		afterHide := func(e *emergency, deliveredDuring bool) (app *keyedApp, again func()) {
			app = e.app("ann", "app")
			app.at(0, nil)
			e.share("", "none")
			e.wait(time.Minute)
			taken := e.now.now().Unix()
			if deliveredDuring {
				repeat(e, app, taken)
			}
			e.wait(time.Minute)
			e.share("", "exact")
			return app, func() { repeat(e, app, taken) }
		}
		inEmergency(t, name+" retries", func(e *emergency) {
			app, again := afterHide(e, true)
			again()
			again()
			app.at(street, nil)
			e.ben.sees("ann", street)
			require.False(e.t, e.ben.saw("ann", secret))
		})
		inEmergency(t, name+" sends its queue", func(e *emergency) {
			app, again := afterHide(e, false)
			again()
			if name == "Traccar" { // the response is lost
				e.wait(30 * time.Second)
			}
			again()
			app.at(street, nil)
			e.ben.sees("ann", street)
			require.False(e.t, e.ben.saw("ann", secret))
		})
		inEmergency(t, name+" rests there", func(e *emergency) {
			_, again := afterHide(e, true)
			again()
			e.wait(5 * time.Minute)
			again()
			e.ben.sees("ann", secret)
		})
	}
}

func TestApps_WithoutHistoryAHeartbeatDoesNotRevealAHiddenPoint(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw, func(c *config.Config) { c.History.Enabled = new(false) })
		app := e.app("ann", "app")
		e.share("", "none")
		app.at(4200, nil)
		e.wait(time.Minute)
		e.share("", "exact")
		app.query("batt=59")
		require.False(t, e.ben.saw("ann", 4200))

		app.at(4800, nil)
		for range 4 {
			e.wait(5 * time.Minute)
			app.query("batt=59")
		}
		require.True(t, e.ben.saw("ann", 4800))
		require.False(t, e.ben.sawGone(), "heartbeats keep a later point visible")
	})
}
