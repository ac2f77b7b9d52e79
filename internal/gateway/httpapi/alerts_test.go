package httpapi

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	school       = `{"name":" School ","lat":47.141,"lng":0,"radius_m":50}`
	subscription = `{"endpoint":"https://push.example/1","expirationTime":null,"keys":{"p256dh":"P","auth":"A","x":1}}`
)

func TestHT4_AlertCallsNeedAUserAndAPort(t *testing.T) {
	served, bare := newAlertNode(t, nil), newBench(t, nil)
	served.err = ports.ErrUnavailable
	for _, c := range [][3]string{
		{"PUT", "/v1/me/places/a", school},
		{"GET", "/v1/me/places"},
		{"DELETE", "/v1/me/places/a"},
		{"GET", "/v1/visits"},
		{"POST", "/v1/me/sos"},
		{"GET", "/v1/me/alerts"},
		{"PUT", "/v1/me/alerts/bob", "{}"},
		{"GET", "/v1/me/push"},
		{"PUT", "/v1/me/push", subscription},
		{"DELETE", "/v1/me/push/s1"},
	} {
		edgetest.Problem(t, bare.call("", c[0], c[1], c[2]), 401, "unauthorized")
		edgetest.Problem(t, served.call("", c[0], c[1], c[2], "Authorization", "Bearer "+annsKey), 403, "forbidden")
		p := edgetest.Problem(t, bare.call("ann", c[0], c[1], c[2]), 503, "unavailable")
		require.Equal(t, strings.Contains(c[1], "push"), strings.Contains(p.Detail, "push.private_key"))
		if c != [3]string{"GET", "/v1/me/push"} {
			edgetest.Problem(t, served.call("ann", c[0], c[1], c[2]), 503, "unavailable")
		}
	}
}

func TestPlaces(t *testing.T) {
	n := newAlertNode(t, nil)
	n.answers(200, `{"places":[],"offers":[]}`, "GET", "/v1/me/places", "")
	n.answers(200, `{"visits":[]}`, "GET", "/v1/visits", "")
	const stored = `"id":"school","name":"School","lat":47.141,"lng":0,"radius_m":50`
	n.answers(201, `{`+stored+`}`, "PUT", "/v1/me/places/school", school)
	n.answers(200, `{`+stored+`}`, "PUT", "/v1/me/places/school", school)
	n.places[0].Since = 7
	n.answers(200, `{"places":[{`+stored+`,"since":7}],"offers":[]}`, "GET", "/v1/me/places", "")
	n.answers(204, "", "DELETE", "/v1/me/places/school", "")
	require.Equal(t, []string{"put 1 school", "put 1 school", "delete 1 school"}, n.calls)

	n.visits = []model.PlaceVisit{{User: "bob", Place: "gym", Name: "Gym", Since: 7}, {User: "eve", Place: "h", Name: "Home"}}
	n.answers(200, `{"visits":[{"user":"bob","place":"gym","name":"Gym","since":7},{"user":"eve","place":"h","name":"Home"}]}`, "GET", "/v1/visits", "")

	n.err = ports.ErrNotFound
	edgetest.Problem(t, n.call("ann", "DELETE", "/v1/me/places/school", ""), 404, "not_found")
	n.err = ports.ErrTooMany
	require.Contains(t, edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/places/school", school), 409, "too_many").Detail, "50 places")
}

func TestHT3_BadPlaces(t *testing.T) {
	n := newAlertNode(t, nil)
	for _, c := range []struct{ old, bad, code, field string }{
		{`"name":" School ",`, ``, "bad_field", "name"},
		{` School `, ` `, "bad_field", "name"},
		{` School `, `School\nyard`, "bad_field", "name"},
		{` School `, strings.Repeat("School", 11), "bad_field", "name"},
		{`"lat":47.141,`, ``, "bad_field", "lat"},
		{`"lat"`, `"LAT"`, "bad_field", "lat"},
		{`"lng"`, `"Lng"`, "bad_field", "lng"},
		{`47.141`, `null`, "bad_field", "lat"},
		{`47.141`, `"47.141"`, "bad_field", "lat"},
		{`47.141`, `147.141`, "bad_coordinate", "lat"},
		{`"lng":0`, `"lng":-180.1`, "bad_coordinate", "lng"},
		{`,"radius_m":50`, ``, "bad_field", "radius_m"},
		{`:50`, `:49.9`, "bad_field", "radius_m"},
		{`:50`, `:5000.1`, "bad_field", "radius_m"},
		{`}`, ``, "bad_json", ""},
		{school, ``, "bad_json", ""},
	} {
		w := n.call("ann", "PUT", "/v1/me/places/a", strings.Replace(school, c.old, c.bad, 1))
		require.Equal(t, c.field, edgetest.Problem(t, w, 400, c.code).Field, c)
		require.NotRegexp(t, `School|47\.1`, w.Body.String())
	}
	for _, method := range []string{"PUT", "DELETE"} {
		require.Equal(t, "id", edgetest.Problem(t, n.call("ann", method, "/v1/me/places/a%20b", school), 400, "bad_field").Field)
	}
	require.Empty(t, n.calls)
}

func TestSOS(t *testing.T) {
	n := newAlertNode(t, nil)
	const on, off = `{"on":true,"friends":3,"reachable":2}`, `{"on":false,"friends":3}`
	for i := range edge.SOSStarts.Burst {
		n.answers(200, on, "POST", "/v1/me/sos", []string{"", "{}", `{"on":true}`}[i%3])
	}
	edgetest.Problem(t, n.call("ann", "POST", "/v1/me/sos", ""), 429, "too_many")
	n.answers(200, off, "POST", "/v1/me/sos", `{"on":false}`)
	require.Equal(t, []string{"sos 1 true fixes 0", "sos 1 false fixes 0"}, n.calls[edge.SOSStarts.Burst-1:])
	require.Equal(t, "on", edgetest.Problem(t, n.call("ann", "POST", "/v1/me/sos", `{"on":"no"}`), 400, "bad_field").Field)
	require.Equal(t, 200, n.call("bob", "POST", "/v1/me/sos", "").Code)

	n.now = n.now.Add(6*time.Second - time.Millisecond)
	require.Equal(t, 200, n.call("", "GET", "/in/"+annsKey+"?alarm=sos", "").Code, "an app waits for its turn")
	edgetest.Problem(t, n.call("", "GET", "/in/"+annsKey+"?alarm=sos", ""), 503, "unavailable")
}

func TestHT9_AppSOS(t *testing.T) {
	const alarm = "/in/" + annsKey + "?alarm=sos&lon=9.5&lat="
	n := newAlertNode(t, nil)
	require.Equal(t, 200, n.call("", "GET", alarm+"91", "").Code)
	require.Equal(t, 200, n.call("", "GET", alarm+"47.1", "").Code)
	require.Equal(t, 200, n.call("", "GET", "/in/"+annsKey+"?lat=1&lon=2", "").Code)
	require.Equal(t, []string{"sos 1 true fixes 0", "sos 1 true fixes 1"}, n.calls)
	for _, n.err = range []error{ports.ErrUnavailable, ports.ErrNotFound, errors.New("broken")} {
		edgetest.Problem(t, n.call("", "GET", alarm+"47.1", ""), 503, "unavailable")
	}

	n = newAlertNode(t, func(c *HTTPConfig, _ *HTTPPorts) { c.Durable = time.Millisecond })
	n.down = true
	edgetest.Problem(t, n.call("", "GET", alarm+"47.1", ""), 503, "unavailable")
	require.Equal(t, []string{"sos 1 true fixes 0"}, n.calls, "it starts although history is down")

	n = newAlertNode(t, func(_ *HTTPConfig, p *HTTPPorts) { p.SOS = nil })
	edgetest.Problem(t, n.call("", "GET", alarm+"47.1", ""), 503, "unavailable")
}

func TestAlertChoices(t *testing.T) {
	n := newAlertNode(t, nil)
	n.answers(200, `{"alerts":[]}`, "GET", "/v1/me/alerts", "")
	for _, name := range []string{"near", "places", "silent", "battery"} {
		n.answers(204, "", "PUT", "/v1/me/alerts/bob", fmt.Sprintf(`{%q:true}`, name))
		want := strings.Replace(`{"alerts":[{"user":"bob","near":false,"places":false,"silent":false,"battery":false}]}`, name+`":false`, name+`":true`, 1)
		n.answers(200, want, "GET", "/v1/me/alerts", "")
	}
	edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/alerts/bob", `{"near":1}`), 400, "bad_field")
	edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/alerts/a%20b", `{}`), 400, "bad_field")
	edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/alerts/ann", `{}`), 404, "not_found")
	n.err = ports.ErrNotFound
	edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/alerts/eve", `{}`), 404, "not_found")
}

func TestPush(t *testing.T) {
	n := newAlertNode(t, nil)
	n.answers(200, `{"key":"BKey","subscriptions":[]}`, "GET", "/v1/me/push", "")
	n.answers(200, `{"id":"s1"}`, "PUT", "/v1/me/push", subscription)
	require.Equal(t, 200, n.call("", "PUT", "/v1/me/push", subscription, "Authorization", "Bearer "+annsBrowser).Code)
	n.answers(204, "", "DELETE", "/v1/me/push/s1", "")
	require.Equal(t, []string{"subscribe 1 https://push.example/1 P A", "subscribe 1 https://push.example/1 P A firefox", "unsubscribe 1 s1"}, n.calls)

	refused := func(body string) edge.Problem {
		return edgetest.Problem(t, n.call("ann", "PUT", "/v1/me/push", body), 400, "bad_field")
	}
	require.Equal(t, "keys.auth", refused(`{"endpoint":"e","keys":{"p256dh":"P"}}`).Field)
	for field, err := range map[string]error{"endpoint": ports.ErrPushEndpoint, "keys": ports.ErrPushKeys} {
		n.err = fmt.Errorf("%w: a remedy", err)
		p := refused(subscription)
		require.Equal(t, field, p.Field)
		require.Contains(t, p.Detail, "a remedy")
	}
	edgetest.Problem(t, n.call("ann", "DELETE", "/v1/me/push/a%00", ""), 400, "bad_field")
	n.err = ports.ErrNotFound
	edgetest.Problem(t, n.call("ann", "DELETE", "/v1/me/push/s2", ""), 404, "not_found")
}

func TestOwnTracksTransitions(t *testing.T) {
	n, u := newAlertNode(t, nil), presence.Unset()
	n.near[1] = []model.Near{{Position: &presence.Position{User: "bob", At: point(t, 1.5, 2.5), TS: 9000, Accuracy: 12, Speed: u, Heading: u, Battery: u}}}
	n.transitions = []model.PlaceTransition{
		{Alert: model.Alert{Kind: model.PlaceAlert, User: "bob", On: true, TS: 7000, Name: "Gym"}, Created: 1000},
		{Alert: model.Alert{Kind: model.PlaceAlert, User: "rob", TS: 8000, Name: "Home"}, Created: 2000},
	}
	report := func(message string, headers ...string) string {
		w := n.call("", "POST", "/in/"+annsKey, message, headers...)
		require.Equal(t, 200, w.Code)
		return w.Body.String()
	}
	const location = `{"_type":"location","lat":1,"lon":2,"tst":1799999990}`
	report(`{"_type":"lwt"}`)
	report(`{"_type":"location","lat":91,"lon":2}`)
	report(location, "User-Agent", "Overland/1")
	require.Empty(t, n.calls, "these answers have no friends")

	const bob = `{"_type":"card","tid":"ob","name":"bob"}`
	const shown = `{"_type":"location","tid":"ob","topic":"owntracks/bob/kith","lat":1.5,"lon":2.5,"tst":9,"acc":12},` + bob
	require.JSONEq(t, fmt.Sprintf(`[%s,
		{"_type":"transition","event":"enter","desc":"Gym","tid":"ob","topic":"owntracks/bob/kith/event","t":"c","tst":7,"wtst":1,"lat":1.5,"lon":2.5,"acc":12},
		%s]`, bob, shown), report(location), "rob is not visible")
	require.Equal(t, []string{"take 1 watch"}, n.calls)

	n.err = ports.ErrUnavailable
	require.JSONEq(t, "["+shown+"]", report(location))
}
