package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// trackingApp reports to /in/{key} as the device "pixel".
type trackingApp struct {
	tw        *town
	user, key string
}

func (tw *town) trackingApp(user string) *trackingApp {
	status, body := tw.operator(http.MethodPost, "/v1/users/"+user+"/devices", map[string]string{"device": "pixel"})
	require.Equal(tw.t, http.StatusCreated, status, body)
	var added struct{ Key string }
	require.NoError(tw.t, json.Unmarshal([]byte(body), &added))
	return &trackingApp{tw, user, added.Key}
}

// send sends JSON as the body and other text as the query. NOW is replaced by the time.
func (a *trackingApp) send(text string) string {
	a.tw.t.Helper()
	text = strings.ReplaceAll(text, "NOW", fmt.Sprint(a.tw.now.now().Unix()))
	path, body := "/in/"+a.key+"?"+text, any(nil)
	if text[0] == '{' {
		path, body = "/in/"+a.key, json.RawMessage(text)
	}
	status, answer := a.tw.call(http.MethodPost, path, "", body)
	require.Equal(a.tw.t, http.StatusOK, status, "%s: %s", text, answer)
	return answer
}

func (a *trackingApp) history() []struct{ TS int64 } {
	_, body := a.tw.operator(http.MethodGet, "/v1/users/"+a.user+"/history", nil)
	var page struct{ Fixes []struct{ TS int64 } }
	require.NoError(a.tw.t, json.Unmarshal([]byte(body), &page))
	return page.Fixes
}

// states returns the state of each friend in the view of a phone that has just reported.
func (p *phone) states() map[string]string {
	p.moves(0)
	p.send()
	all := map[string]string{}
	for _, f := range p.seen() {
		all[f.User] = f.State
	}
	return all
}

func (p *phone) awaitStates(want map[string]string) {
	p.tw.t.Helper()
	deadline := time.Now().Add(patience)
	for got := p.states(); fmt.Sprint(got) != fmt.Sprint(want); got = p.states() {
		if time.Now().After(deadline) {
			require.Equal(p.tw.t, want, got)
		}
		<-time.After(20 * poll)
	}
}

func defaultPresence(c *config.Config) { c.Presence = config.Default().Presence }

func TestApps_HeartbeatsKeepAPhoneVisible(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		heartbeats := map[string]string{ // THEN is the time of the only fix
			"traccar10": "id=1&timestamp=NOW&batt=59",
			"zeros":     "id=1&timestamp=NOW&lat=0&lon=0",
			"repeated":  "id=1&timestamp=THEN&lat=52.5&lon=13.4",
			"traccar9":  `{"location":{"timestamp":THEN,"coords":{"latitude":52.5,"longitude":13.4},"event":"heartbeat"}}`,
			"owntracks": `{"_type":"location","lat":52.5,"lon":13.4,"tst":THEN,"t":"t","m":2}`,
			"overland":  `{"locations":[{"type":"Feature","properties":{"timestamp":NOW,"action":"paused_location_updates"}}]}`,
		}
		then, all, idle := tw.now.now().Unix(), map[string]*trackingApp{}, map[string]string{}
		for user, text := range heartbeats {
			tw.befriend("bob", user)
			all[user], idle[user], heartbeats[user] = tw.trackingApp(user), "idle", strings.ReplaceAll(text, "THEN", fmt.Sprint(then))
			if user == "owntracks" {
				all[user].send(heartbeats[user])
			} else {
				all[user].send(fmt.Sprintf("lat=52.5&lon=13.4&timestamp=%d", then))
			}
		}
		bob := tw.phone("bob", false)
		beatAfter := func(d time.Duration) {
			t.Helper()
			tw.later(d)
			for user, text := range heartbeats {
				all[user].send(text)
			}
			bob.awaitStates(idle)
		}
		for range 4 {
			beatAfter(4 * time.Minute)
		}
		if !tw.clustered() {
			tw.restart()
			bob.awaitStates(idle)
		}
		tw.later(3 * time.Hour) // without a network, until the users' actors have ended
		bob.awaitStates(nil)
		beatAfter(time.Minute)
		for user, f := range bob.seen() {
			require.Equal(t, then, f.TS/1000, "the age of the position of %s is shown", user)
			require.Len(t, all[user].history(), 1, user)
		}
	})
}

func TestApps_AHeartbeatFindsThePositionOfItsOwnDevice(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		pixel, tablet, bob := tw.trackingApp("anna"), tw.phone("anna", false), tw.phone("bob", false)
		pixel.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.later(time.Minute)
		tablet.moves(900)
		tablet.send()
		tw.later(30 * time.Hour)
		pixel.send("id=1&timestamp=NOW")
		bob.awaitStates(map[string]string{"anna": "idle"})
		require.InDelta(t, 52.501, bob.seen()["anna"].Lat, 1e-6)
	})
}

func TestApps_AHeartbeatDoesNotConfirmTheFixOfABackup(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		pixel, file, backup := tw.trackingApp("anna"), filepath.Join(tw.cfg.Node.Data, "kith.db"), filepath.Join(t.TempDir(), "backup.db")
		pixel.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.wait(2 * time.Second)
		require.NoError(t, sqlite.Backup(t.Context(), file, backup))
		tw.later(2 * time.Hour)
		pixel.send("lat=52.52&lon=13.4&timestamp=NOW")
		tw.close()
		_, err := sqlite.Restore(t.Context(), backup, file, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: tw.now.now()})
		require.NoError(t, err)
		tw.open()

		bob := tw.person("bob", "phone")
		bob.at(0)
		pixel.send("id=1&timestamp=NOW")
		tw.wait(2 * time.Second)
		require.Empty(t, bob.View())

		tablet := tw.phone("anna", false)
		tablet.moves(900)
		tablet.send()
		tw.wait(2 * time.Second)
		bob.leave()
		tw.later(30 * time.Hour)
		bob = tw.person("bob", "phone")
		bob.at(0)
		pixel.send("id=1&timestamp=NOW")
		tw.wait(2 * time.Second)
		require.Empty(t, bob.View(), "after another app's fix")
		pixel.send("lat=52.52&lon=13.4&timestamp=NOW")
		bob.seesAt("anna", 2224)
	})
}

func TestApps_OldReportsAreNoHeartbeats(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		anna, old := tw.trackingApp("anna"), tw.now.now().Add(-24*time.Hour).Unix()
		for range 2 { // GPSLogger sends a file again from its first row
			for _, second := range []int64{0, 1, 2} {
				anna.send(fmt.Sprintf("lat=52.5&lon=13.4&timestamp=%d", old+second))
				tw.later(time.Minute)
			}
		}
		anna.send(fmt.Sprintf("id=1&timestamp=%d&batt=59", old+60))
		_, body := tw.operator(http.MethodPost, "/v1/presence", map[string]any{"users": []string{"anna"}})
		require.NotRegexp(t, `live|idle`, body)
	})
}

type droppedPoints struct {
	Count, At     int64
	Code, Message string
}

// dropped returns what a device list says of each device with dropped points.
func (tw *town) dropped(path, token string) map[string]droppedPoints {
	_, body := tw.call(http.MethodGet, path, token, nil)
	var list struct {
		Devices []struct {
			Device  string
			Dropped *droppedPoints
		}
	}
	require.NoError(tw.t, json.Unmarshal([]byte(body), &list))
	all := map[string]droppedPoints{}
	for _, d := range list.Devices {
		if d.Dropped != nil {
			all[d.Device] = *d.Dropped
		}
	}
	return all
}

func TestApps_DroppedPointsAreListed(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("anna")
		anna, token, began := tw.trackingApp("anna"), tw.token("anna"), tw.now.now().UnixMilli()
		anna.send(`{"_type":"location","lat":"52.5","lon":"13.4","tst":"NOW"}`)
		anna.send("id=1&timestamp=NOW&batt=59")
		require.Len(t, anna.history(), 1)
		require.Empty(t, tw.dropped("/v1/me/devices", token))

		anna.send(`{"_type":"encrypted","data":"AAAA"}`)
		anna.send(`{"_type":"location","lat":"%LAT","lon":"%LON"}`)
		anna.send("lat=0&lon=0")
		anna.send("lat=92.5&lon=13.4")
		for path, token := range map[string]string{"/v1/me": token, "/v1/me/devices": token, "/v1/users/anna/devices": nodetest.Key} {
			for range tw.nodes() {
				got := tw.dropped(path, token)["pixel"]
				require.Equal(t, "4 bad_coordinate", fmt.Sprint(got.Count, " ", got.Code), path)
				require.GreaterOrEqual(t, got.At, began)
				require.Contains(t, got.Message, "Latitude")
			}
		}
		require.Len(t, anna.history(), 1)

		for range 30 {
			anna.send("lat=52.5&lon=13.4&timestamp=0")
		}
		for range tw.nodes() {
			require.Eventually(t, func() bool { return tw.dropped("/v1/me/devices", token)["pixel"].Count == 34 }, patience, 25*poll)
		}
		withToken := tw.phone("anna", false)
		withToken.location(`"lat":91`)
		withToken.send()
		require.Equal(t, "bad_coordinate", tw.dropped("/v1/me", token)["phone"].Code, "a device without a key or a fix")

		tw.operator(http.MethodDelete, "/v1/users/anna/devices/pixel", nil)
		tw.trackingApp("anna")
		require.Empty(t, tw.dropped("/v1/me/devices", token), "a new key starts at zero")
	})
}

func TestApps_VariantsOfRequests(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("anna")
		anna, then := tw.trackingApp("anna"), tw.now.now().Unix()-100
		require.JSONEq(t, `{"result":"ok"}`, anna.send(fmt.Sprintf(`{"_type":"location","lat":52.5,"lon":13.4,"tst":%d}`, then-978_307_200)), "Overland")
		anna.send(fmt.Sprintf("lat=52.5&lon=13.4&tst=%d", then+1))
		anna.send(fmt.Sprintf("id=1&location=52.5,13.4&timestamp=%d", then+2))
		status, body := tw.call(http.MethodGet, fmt.Sprintf("/in/%s/?lat=52.5&lon=13.4&timestamp=%d", anna.key, then+3), "", nil)
		require.Equal(t, http.StatusOK, status, body)
		for i, path := range []string{"/in/" + anna.key + "/", "/owntracks/"} {
			status, body = tw.call(http.MethodPost, path, anna.key, map[string]any{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": then + 4 + int64(i)})
			require.Equal(t, http.StatusOK, status, body)
		}
		rows := anna.history()
		require.Len(t, rows, 6)
		for i, row := range rows {
			require.Equal(t, (then+int64(i))*1000, row.TS)
		}
	})
}
