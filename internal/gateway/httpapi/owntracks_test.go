package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

func (b *bench) track(body string, headers ...string) *http.Response {
	return b.callAs("tracker", "POST", "/owntracks", body, headers...)
}

func TestHT1_OwnTracksLocation(t *testing.T) {
	b := newBench(t, nil)
	message := `{"_type":"location","BSSID":"x","acc":12,"alt":40,"batt":87,"bs":1,"cog":270,"conn":"w","created_at":1799999991,
		"lat":51.5,"lon":-0.12,"m":1,"t":"p","tid":"nn","topic":"owntracks/ann/pixel","tst":1799999990,"vac":3,"vel":36,"inregions":["home"]}`
	for range 3 { // the apps send again what they do not know to have arrived
		require.Equal(t, 200, b.track(message).StatusCode)
	}
	rows := b.history[b.id("ann")]
	require.Len(t, rows, 1)
	require.EqualValues(t, "pixel", rows[0].Device)
	f := rows[0].Fix
	require.Equal(t, point(t, 51.5, -0.12), f.At)
	require.EqualValues(t, 1_799_999_990_000, f.TS)
	require.InDelta(t, 10, f.Speed, 1e-5, "vel is in km/h")
	require.InDelta(t, 0.87, f.Battery, 1e-6, "batt is in percent")
	require.EqualValues(t, 270, f.Heading)
	require.EqualValues(t, 12, f.Accuracy)
	require.EqualValues(t, 40, f.Altitude)

	require.Equal(t, 200, b.track(`{"_type":"location","lat":51.6,"lon":-0.12,"tst":1799999990,"topic":"owntracks/ann/pixel"}`).StatusCode)
	require.Len(t, b.history[b.id("ann")], 2, "V20: two of one second")
}

func TestOwnTracksDevice(t *testing.T) {
	b := newBench(t, nil)
	for name, tt := range map[string]struct{ topic, header, want string }{
		"neither":         {"", "", "default"},
		"topic":           {"owntracks/ann/pixel", "", "pixel"},
		"header":          {"", "iphone", "iphone"},
		"both":            {"owntracks/ann/pixel", "iphone", "iphone"},
		"short topic":     {"owntracks/ann", "", "default"},
		"long topic":      {"owntracks/ann/pixel/event", "", "pixel"},
		"topic, no name":  {"owntracks/ann/", "", "default"},
		"topic, any name": {"owntracks/ann/é", "", "é"},
		"any header":      {"owntracks/ann/pixel", "é", "é"},
		"long header":     {"", strings.Repeat("d", 65), "phone-49eee50bcf3d9973"},
	} {
		t.Run(name, func(t *testing.T) {
			b.reset()
			message, _ := json.Marshal(map[string]any{"_type": "location", "lat": 1, "lon": 2, "tst": 1799999990, "topic": tt.topic})
			got := b.track(string(message), "X-Limit-D", tt.header)
			require.Equal(t, 200, got.StatusCode)
			require.EqualValues(t, tt.want, b.history[b.id("ann")][0].Device)
		})
	}
}

func TestOwnTracksOtherMessages(t *testing.T) {
	b := newBench(t, nil)
	for _, message := range []string{
		``, `{"_type":"transition","lat":1,"lon":2,"tst":1799999990}`, `{"_type":"waypoints","waypoints":[]}`, `{"_type":"lwt","tst":1}`,
		`{"_type":"encrypted","data":"AAAA"}`, `{"_type":"card","name":"x","face":"` + strings.Repeat("A", 500_000) + `"}`,
	} {
		r := newRequest("POST", "/owntracks", message)
		r.SetBasicAuth("", b.token("ann"))
		w := b.serve(r)
		require.Equal(t, 200, w.Code, message)
		require.Equal(t, "[]", w.Body.String())
		require.Equal(t, "application/json", w.Header().Get("Content-Type"))
	}
	require.Zero(t, b.reports)
}

// TestHT9_OwnTracksRefusedForGood: the Android app would send a location that gets
// no 2xx for ever, and nothing after it.
func TestHT9_OwnTracksRefusedForGood(t *testing.T) {
	b := newBench(t, nil)
	for members, want := range map[string]string{
		`"lat":91,"lon":2,"tst":1799999990`:    "bad_coordinate lat",
		`"lat":1,"lon":181,"tst":1799999990`:   "bad_coordinate lon",
		`"lat":1e999,"lon":1,"tst":1799999990`: "bad_coordinate lat",
		`"lon":2,"tst":1799999990`:             "bad_field lat",
		`"lat":1,"tst":1799999990`:             "bad_field lon",
		`"lat":"x","lon":2,"tst":1799999990`:   "bad_field lat",
		`"lat":1,"lon":[2],"tst":1799999990`:   "bad_field lon",
		`"lat":0,"lon":0,"tst":1799999990`:     "bad_coordinate lat",
		`"lat":1,"lon":2,"tst":99999999`:       "bad_time tst",
		`"lat":1,"lon":2,"tst":-1`:             "bad_time tst",
		`"lat":1,"lon":2,"tst":1e999`:          "bad_time tst",
		`"lat":1,"lon":2,"tst":1800086401`:     "bad_time tst",
		`"lat":1,"lon":2,"tst":"now"`:          "bad_time tst",
	} {
		r := newRequest("POST", "/owntracks", `{"_type":"location",`+members+`}`)
		r.SetBasicAuth("", b.token("ann"))
		code := strings.Fields(want)[0]
		before := refusedOf(t, b, code)
		var w *httptest.ResponseRecorder
		note := traced(b, func() { w = b.serve(r) })[0]
		require.Equal(t, 200, w.Code, members)
		require.Equal(t, "[]", w.Body.String())
		require.Equal(t, before+1, refusedOf(t, b, code), "counted")
		require.Equal(t, "owntracks "+want, note.Type+" "+note.Note, "shown")
	}
	require.Zero(t, b.reports)
}

// traced returns what a trace of ann notes while do runs.
func traced(b *bench, do func()) []socket.TraceNote {
	w, r := httptest.NewRecorder(), newRequest("GET", "/", "")
	r.SetPathValue("user", "ann")
	socket.TraceHandler(duringLook{do: do}, b.hub)(w, r)
	return body[socket.TraceBody](b.t, w, 200).Messages
}

type duringLook struct {
	ports.Inspector
	do func()
}

func (d duringLook) Look(context.Context, presence.PublicID) (ports.UserLook, error) {
	d.do()
	return ports.UserLook{}, nil
}

// refusedOf is how many fixes were refused with a code.
func refusedOf(t *testing.T, b *bench, code string) float64 {
	families, err := b.reg.Gather()
	require.NoError(t, err)
	for _, f := range families {
		for _, m := range f.Metric {
			if f.GetName() == "kith_refused_fixes_total" && m.Label[0].GetValue() == code {
				return m.Counter.GetValue()
			}
		}
	}
	t.Fatalf("there is no code %s", code)
	return 0
}

// TestHT9_WhatIsNoOwnTracksMessageIsNotTaken: an app deletes its copy of what is
// answered with 200.
func TestHT9_WhatIsNoOwnTracksMessageIsNotTaken(t *testing.T) {
	b := newBench(t, nil)
	for _, other := range []string{
		`{}`, `{"_type":7}`, `{"_type":null}`, `{"_type":"position","lat":1,"lon":2}`, `{"lat":1,"lon":2,"tst":1799999990}`,
		`{"locations":[{"type":"Feature","geometry":{"type":"Point","coordinates":[2,1]}}]}`,
		`[]`, `null`, `7`, `{`, `{"_type":"location","lat":NaN}`, strings.Repeat(`{"a":`, 12_000),
	} {
		r := newRequest("POST", "/owntracks", other)
		r.SetBasicAuth("", b.token("ann"))
		w := b.serve(r)
		require.Equal(t, http.StatusUnprocessableEntity, w.Code, other)
		require.Contains(t, w.Body.String(), `"detail":"`)
	}
	require.Equal(t, http.StatusRequestEntityTooLarge, b.track(`{"_type":"`+strings.Repeat("x", maxReportBody)+`"}`).StatusCode)
	require.Equal(t, http.StatusUnsupportedMediaType, b.track(`{}`, "Content-Type", "text/plain").StatusCode)
	require.Zero(t, b.reports)
}

func TestOwnTracksOddNamesCostNoPosition(t *testing.T) {
	b := newBench(t, nil)
	require.Equal(t, 200, b.track(`{"_type":"location","SSID":"caf`+"\xe9"+`","SSID":"x","lat":1,"lon":2,"tst":1799999990}`).StatusCode)
	require.Equal(t, 200, b.track(`{"_type":"location","lat":1,"lon":2,"tst":1799999991,"vel":"f","batt":true,"acc":[],"alt":{},"cog":"90"}`).StatusCode)
	require.Equal(t, 2, b.reports, "what is no measurement is left out")
}

// TestOwnTracksPings: owntracks/android#1928. A ping has the last known position.
func TestOwnTracksPings(t *testing.T) {
	for members, want := range map[string]model.Batch{
		`"tst":1799990000,"t":"p","created_at":1799999990`: {Rests: 1_799_999_990_000, Every: trackerEvery},
		`"tst":1799990000,"t":"p"`:                         {Rests: edgetest.TrackerNow, Every: trackerEvery},
		`"tst":1799990000,"t":"u","created_at":1799999990`: {Rests: 1_799_999_990_000, Every: trackerEvery},
		`"tst":1799990000,"t":"p","created_at":1800005000`: {Rests: edgetest.TrackerNow, Every: trackerEvery},
		`"tst":1799990000,"t":"u","created_at":1799990001`: {Every: trackerEvery},
		`"tst":1799990000`:                                 {Every: trackerEvery},
		`"tst":1799999990,"created_at":1799999990,"m":2`:   {},
	} {
		b, err := trackerFix([]byte(`{"_type":"location","lat":1,"lon":2,`+members+`}`), "", edgetest.TrackerNow)
		require.NoError(t, err)
		require.Equal(t, want, model.Batch{Rests: b.Rests, Every: b.Every}, members)
	}
}

// TestOwnTracksGPSWeeks: an old receiver is 1 024 weeks behind, its phone is not.
func TestOwnTracksGPSWeeks(t *testing.T) {
	for created, want := range map[string]presence.Millis{
		`,"created_at":1799999995`: 1_799_999_990_000,
		`,"created_at":"x"`:        1_180_684_790_000,
		``:                         1_180_684_790_000,
	} {
		b, err := trackerFix([]byte(`{"_type":"location","lat":1,"lon":2,"tst":1180684790`+created+`}`), "", edgetest.TrackerNow)
		require.NoError(t, err)
		require.Equal(t, want, b.Fixes[0].TS)
	}
}

// TestHT9_ABacklogSentOneByOne is a file of GPSLogger, which starts again after any error.
func TestHT9_ABacklogSentOneByOne(t *testing.T) {
	paced(t, func(c *HTTPConfig) { c.RequestsPerS, c.Reports = 10, 20 }, func(t *testing.T, b *bench) {
		began := time.Now()
		for n := range 120 {
			require.Equal(t, 200, b.track(fmt.Sprintf(`{"_type":"location","lat":1,"lon":2,"tst":%d}`, 1_799_900_000+n)).StatusCode, "row %d", n)
		}
		require.Equal(t, 10*time.Second, time.Since(began), "the limit holds")
		require.Len(t, b.history[b.id("ann")], 120)
		require.Equal(t, 200, b.call("ann", "GET", "/v1/nearby", "").Code, "reports cost no other calls")
	})
}

func TestOwnTracksNumbersAndTimes(t *testing.T) {
	const at = `"lat":1.5,"lon":2,"acc":12,"alt":40,"cog":90,"batt":50,"vel":36,`
	for _, members := range []string{
		`"lat":"1.5","lon":" 2","acc":"12.0","alt":"40.0","cog":"90","batt":"50.0","vel":"36","tst":"1799999990"`,
		`"lat":"1.5","lon":"2","acc":"12.0","alt":"40.0","cog":"90","batt":"50.0","vel":"10.0","tst":"1799999990","bs":"false"`,
		at + `"tst":821692790`, at + `"tst":1799999990000`, at + `"tst":"1799999990000000"`, at + `"tst":"2027-01-15T07:59:50.000Z"`,
	} {
		b, err := trackerFix([]byte(`{"_type":"location",`+members+`}`), "", edgetest.TrackerNow)
		require.NoError(t, err, members)
		f := b.Fixes[0]
		require.Equal(t, point(t, 1.5, 2), f.At)
		require.Equal(t, "1799999990000 12 40 90 0.5 10", fmt.Sprint(f.TS, f.Accuracy, f.Altitude, f.Heading, f.Battery, f.Speed), members)
	}
}

func TestOwnTracksAnswersOverland(t *testing.T) {
	b := newBench(t, nil)
	for message, agent := range map[string]string{
		`"lat":1,"tst":821692790`: "", `"lat":91,"tst":821692790`: "", `"lat":1,"tst":1799999990`: "Overland/1.3 (iPhone; iOS 17.2; Scale/3.00)",
	} {
		r := newRequest("POST", "/owntracks", `{"_type":"location","lon":2,`+message+`}`)
		r.SetBasicAuth("", b.token("ann"))
		r.Header.Set("User-Agent", agent)
		require.JSONEq(t, `{"result":"ok"}`, b.serve(r).Body.String(), message)
	}
}

func TestOwnTracksWithoutTimeIsNow(t *testing.T) {
	b, err := trackerFix([]byte(`{"_type":"location","lat":1,"lon":2,"tst":null,"vel":-1,"cog":-1,"acc":0,"batt":-1}`), "", edgetest.TrackerNow)
	require.NoError(t, err)
	f := b.Fixes[0]
	require.Equal(t, edgetest.TrackerNow, f.TS)
	require.EqualValues(t, edgetest.TrackerNow, f.Seq)
	for _, v := range []float32{f.Speed, f.Heading, f.Accuracy, f.Battery} {
		require.False(t, presence.IsSet(v), "what the apps send for unknown is unknown")
	}
}

func TestOwnTracksAnswersWithFriends(t *testing.T) {
	b := newBench(t, nil)
	u := presence.Unset()
	b.near[b.id("ann")] = []model.Near{
		{Position: &presence.Position{User: "bob", At: point(t, 51.6, -0.0000001), TS: 1_799_999_980_999, Accuracy: 12.4, Speed: 10, Heading: 90, Battery: 0.455}},
		{Position: &presence.Position{User: "a", At: point(t, 1, 2), TS: 1_799_999_981_000, Accuracy: u, Speed: u, Heading: u, Battery: u}},
		{Position: &presence.Position{User: "cy", At: point(t, 3, 4), TS: 1_799_999_700_000, Accuracy: u, Speed: u, Heading: u, Battery: u, Precision: presence.Area}},
	}
	r := newRequest("POST", "/owntracks", `{"_type":"location","lat":51.5,"lon":-0.12,"tst":1799999990}`)
	r.SetBasicAuth("", b.token("ann"))
	w := b.serve(r)
	require.Equal(t, 200, w.Code)
	require.JSONEq(t, `[
		{"_type":"location","tid":"a","topic":"owntracks/a/kith","lat":1,"lon":2,"tst":1799999981},
		{"_type":"card","tid":"a","name":"a"},
		{"_type":"location","tid":"ob","topic":"owntracks/bob/kith","lat":51.6,"lon":-0.0000001,"tst":1799999980,"acc":12,"vel":36,"cog":90,"batt":46},
		{"_type":"card","tid":"ob","name":"bob"},
		{"_type":"location","tid":"cy","topic":"owntracks/cy/kith","lat":3,"lon":4,"tst":1799999700,"acc":1027},
		{"_type":"card","tid":"cy","name":"cy"}]`, w.Body.String())
	require.NotContains(t, w.Body.String(), "e-07")
}

func TestTrackerIDsAreDifferentAndLast(t *testing.T) {
	pool := tidPool{taken: map[string]bool{}}
	for i := range 400 {
		require.Len(t, pool.take(presence.PublicID(fmt.Sprintf("friend%03d", i))), 2)
	}
	require.Len(t, pool.taken, 400, "all different")
	beside := func(taken string) string { return (&tidPool{taken: map[string]bool{taken: true}}).take("friend399") }
	require.Equal(t, "99", beside("98"))
	require.Equal(t, beside("99"), beside("99"))
	for i := range 2000 { // more than there are pairs
		pool.take(presence.PublicID(fmt.Sprintf("more%04d", i)))
	}
	require.Len(t, pool.taken, 2400, "still all different")
}

// Each tid that is tried is one allocation.
func TestTrackerIDsOfManyFriendsTakeLinearWork(t *testing.T) {
	for _, friends := range []int{1500, 4000, 5000} {
		users := make([]presence.PublicID, friends)
		for i := range users {
			users[i] = presence.PublicID(fmt.Sprintf("friend%04d", i))
		}
		half := missingTrackerIDs(nil, users[:friends/2])
		for name, stored := range map[string]map[presence.PublicID]string{"no stored tids": nil, "half of them stored": half} {
			var added map[presence.PublicID]string
			tries := testing.AllocsPerRun(1, func() { added = missingTrackerIDs(stored, users) })
			require.LessOrEqual(t, tries, float64(3*friends), "%d friends, %s", friends, name)
			all := slices.Concat(slices.Collect(maps.Values(stored)), slices.Collect(maps.Values(added)))
			require.Len(t, slices.Compact(slices.Sorted(slices.Values(all))), friends, "all different")
		}
	}
}

func FuzzOwnTracks(f *testing.F) {
	f.Add([]byte(`{"_type":"location","lat":51.5,"lon":-0.12,"tst":1799999990,"acc":5,"vel":3,"cog":359,"batt":100,"topic":"owntracks/a/b"}`))
	f.Add([]byte(`{"_type":"lwt"}`))
	f.Add([]byte(`{"_type":"location","lat":1e400,"lon":null,"tst":"x"}`))
	f.Add([]byte(``))
	f.Fuzz(func(t *testing.T, body []byte) {
		b, err := trackerFix(body, "", edgetest.TrackerNow)
		if err != nil {
			switch err := err.(type) {
			case *edge.Problem:
				require.Equal(t, http.StatusUnprocessableEntity, err.Status)
				require.NotEmpty(t, err.Detail)
			case *wire.Error:
				require.NotEmpty(t, err.Field)
				require.False(t, err.Temporary)
			default:
				require.ErrorIs(t, err, errNoLocation)
			}
			return
		}
		fix := b.Fixes[0]
		require.True(t, fix.At.Valid())
		require.LessOrEqual(t, b.Rests, edgetest.TrackerNow)
		require.GreaterOrEqual(t, b.Rests, presence.Millis(0))
		require.LessOrEqual(t, fix.TS, edgetest.TrackerNow+60_000)
		require.Positive(t, fix.Seq)
		_, err = model.ParseDeviceID(string(b.Device))
		require.NoError(t, err)
		require.True(t, json.Valid(mustJSON(trackerAnswer([]model.Near{{Position: &presence.Position{User: "bob", At: fix.At, Accuracy: fix.Accuracy, Speed: fix.Speed, Heading: fix.Heading, Battery: fix.Battery}}}, map[presence.PublicID]trackerCard{"bob": {TID: "ob"}}))))
	})
}

func TestOwnTracksRegions(t *testing.T) {
	for members, want := range map[string]model.Region{
		`"_type":"transition","event":"leave","t":"c"`: model.LeftRegion,
		`"_type":"transition","event":"enter","t":"b"`: model.InRegion,
		`"_type":"transition","event":"leave","t":"l"`: model.NoRegion,
		`"_type":"transition","event":"enter","t":"l"`: model.NoRegion,
		`"_type":"transition","event":"leave","t":"b"`: model.NoRegion,

		`"_type":"transition","event":"leave","t":"c","inregions":["Home"]`: model.InRegion,
	} {
		report, err := trackerFix([]byte(`{"lat":1,"lon":2,"tst":1799999990,`+members+`}`), "", 1_800_000_000_000)
		require.NoError(t, err)
		require.Equal(t, want, report.Region, members)
		require.Len(t, report.Fixes, 1)
	}
}

func TestOwnTracksFromColota(t *testing.T) {
	const (
		android = "Dalvik/2.1.0 (Linux; U; Android 15)"
		fields  = `"lat":1.5,"lon":2,"acc":12,"alt":40,"batt":50,"bs":2,"tst":1799999990,"_type":`
	)
	for name, c := range map[string]struct{ members, agent, want string }{
		"its OwnTracks template": {fields + `"location","tid":"AA","vel":25.5,"cog":90.5`, "", "25.5 90.5"},
		"a whole speed":          {fields + `"location","tid":"AA","vel":25,"cog":90.5`, "", "25 90.5"},
		"its Reitti template":    {fields + `"location","vel":25,"bear":90.5`, "", "25 90.5"},
		"its Dawarich template":  {fields + `"location","vel":25,"cog":90`, android, "25 90"},
		"a region event":         {fields + `"transition","event":"enter","t":"c","tid":"me","vel":1.4,"bear":90`, "", "1.4 90"},
		"its PhoneTrack template": {
			`"_type":"location","lat":1.5,"lon":2,"acc":12,"alt":40,"speed":25,"bat":50,"bs":2,"timestamp":1799999990,"bearing":90`, "", "25 90",
		},
		"an unknown sender":  {fields + `"location","vel":25,"cog":90`, "", "NaN 90"},
		"OwnTracks with AA":  {fields + `"location","tid":"AA","topic":"owntracks/a/aa","vel":36,"cog":90`, "", "10 90"},
		"an older OwnTracks": {fields + `"location","conn":"m","vel":36,"cog":90`, android, "10 90"},
	} {
		b := newBench(t, nil)
		require.Equal(t, 200, b.track("{"+c.members+"}", "User-Agent", c.agent).StatusCode, name)
		f := b.history[b.id("ann")][0].Fix
		assert.Equal(t, "1799999990000 12 40 0.5 "+c.want, fmt.Sprint(f.TS, f.Accuracy, f.Altitude, f.Battery, f.Speed, f.Heading), name)
	}
}
