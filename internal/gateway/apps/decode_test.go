package apps

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	sent presence.Millis = 1_767_225_600_000 // 2026-01-01T00:00:00Z
	now                  = sent + 5000

	at       = "lat=47.141&lon=-9.5209"
	place    = "47.141,-9.5209 "
	complete = place + "+0ms acc=12 alt=455 speed=10 heading=270 battery=0.85"

	feature = `{"type":"Feature","geometry":{"type":"Point","coordinates":[-9.5209,47.141]},"properties":{"timestamp":"2025-12-31T17:00:00-0700",
		"altitude":455,"speed":10,"course":270,"horizontal_accuracy":12,"vertical_accuracy":4,"motion":["driving"],"battery_level":0.85,"wifi":"caf` + "\xe9" + `"}}`
	location = `{"timestamp":"2026-01-01T00:00:00.000Z","coords":{"latitude":47.141,"longitude":-9.5209,"accuracy":12,"speed":10,"heading":270,"altitude":455},
		"is_moving":true,"event":"","battery":{"level":0.85,"is_charging":false},"extras":{},"_":"&id=7&lat=47.141&lon=-9.5209&timestamp=2026-01-01T00:00:00.000Z&"}`
)

func overland(replacements ...string) string {
	return `{"locations":[` + strings.NewReplacer(replacements...).Replace(feature) + `]}`
}

// samples follow the code that builds each app's requests. They are not recordings.
var samples = []struct{ name, query, body, want string }{
	{"Traccar 7", "id=7&timestamp=1767225600&" + at + "&speed=19.438444&bearing=270.0&altitude=455.0&accuracy=12.0&batt=85.0&mock=true", "", complete + " mock"},
	{"Traccar 9", "", `{"location":` + location + `,"device_id":"7"}`, complete},
	{"Traccar 9 batch", "", `{"location":[{"coords":{}},` + location + `]}`, complete + "; bad_time"},
	{"Traccar 10", "", "id=7&" + at + "&timestamp=1767225600&accuracy=12.0&altitude=455.0&speed=19.44&bearing=270.0&batt=85&charge=false", complete},
	{"Traccar 10 heartbeat", "", "id=7&timestamp=1767225600&batt=85", "rests +0ms"},
	{"heartbeat without id or time", "batt=85&lat=&lon=", "", "rests +5000ms"},
	{"heartbeat in milliseconds", "deviceid=7&timestamp=1767225600000&charge=true", "", "rests +0ms"},
	{"Traccar 9 heartbeat", "", `{"location":` + strings.Replace(location, `"extras":{}`, `"extras":{"heartbeat":true}`, 1) + `}`, complete + "; rests +0ms"},
	{"Traccar 9 heartbeat without a position", "", `{"location":{"timestamp":"2026-01-01T00:00:00Z","event":"heartbeat"}}`, "rests +0ms"},
	{"heartbeat before a position", "", `{"location":[{"timestamp":"2025-12-31T23:00:00Z","heartbeat":true},` + location + `]}`, complete},
	{"Overland paused", "", overland(`"motion"`, `"action":"paused_location_updates","motion"`), "rests +0ms"},
	{"0, 0", "lat=0.0&lon=-0&timestamp=1767225600", "", "bad_coordinate; rests +0ms"},
	{"on the equator", "lat=0&lon=9&timestamp=1767225600", "", "0,9 +0ms"},
	{"OwnTracks names", "_type=location&" + at + "&tst=1767225600&acc=12&alt=455&vel=10&cog=270&batt=85", "", complete},
	{"other names", "Lat=47.141&LONG=-9.5209&timeOffset=2026-01-01T01:00:00%2B01:00&acc=12&ele=455&spd_kph=36&course=270&bat=85", "", complete},
	{"location", "id=7&timestamp=1767225600&location=47.141%2C+-9.5209", "", place + "+0ms"},
	{"microseconds", at + "&ts=1767225600123000", "", place + "+123ms"},
	{"nanoseconds", at + "&ts=1767225600123000000", "", place + "+123ms"},
	{"seconds since 2001", at + "&tst=788918400.25", "", place + "+250ms"},
	{"a space in the time", at + "&time=2026-01-01+01:00:00+01", "", place + "+0ms"},
	{"Overland strings", "", overland("-9.5209,47.141", `" -9.5209","47.141"`, ":455", `:"455"`, ":12", `:"12"`, ":0.85", `:"0.85"`), complete},
	{"Overland queue from before OwnTracks mode", "", feature, complete},
	{"Overland queue from OwnTracks mode", "", `{"locations":[{"_type":"location","lat":47.141,"lon":-9.5209,"tst":788918400,"acc":12,"batt":85}]}`, place + "+0ms acc=12 battery=0.85"},
	{"OsmAnd", at + "&timestamp=1767225600000&hdop=12.0&altitude=455.0&speed=10.0&bearing=270.0&batproc=85", "", complete},
	{"OsmAnd with a Traccar server's URL", "id=7&" + at + "&timestamp=1767225600123&speed=10.0", "", place + "+123ms speed=10"},
	{"GPSLogger default", "lat=47.141&longitude=-9.5209&time=2026-01-01T00%3A00%3A00.250Z&s=10.0", "", place + "+250ms speed=10"},
	{"GPSLogger all", "", at + "&sat=9&desc=50%;&alt=455.0&acc=12.0&dir=270.0&spd_kph=36.0&spd=10.0&timestamp=1767225600&batt=85.0&hdop=0.9&", complete},
	{"GPSLogger offset and unitless hdop", at + "&time=2026-01-01T01:00:00.000+01:00&hdop=0.9&batt=1", "", place + "+0ms battery=0.01"},
	{"Colota for Traccar", "id=me&" + at + "&accuracy=12&altitude=455&speed=10&batt=85&charge=1&timestamp=1767225600&bearing=270", "", complete},
	{"Colota without charge", "id=colota&" + at + "&speed=10&timestamp=1767225600", "", place + "+0ms speed=10"},
	{"Colota query", at + "&acc=12&alt=455&vel=10&batt=85&bs=2&tst=1767225600&bear=270", "", complete},
	{"Colota JSON", "", `{"lat":47.141,"lon":-9.5209,"acc":12,"alt":455,"vel":10,"batt":85,"bs":2,"tst":1767225600,"bear":270,"inregions":["Home"]}`, complete},
	{"Colota for PhoneTrack", "", `{"useragent":"Colota","lat":47.141,"lon":-9.5209,"acc":12,"alt":455,"speed":10,"bat":85,"bs":1,"timestamp":1767225600,"bearing":270}`, complete},
	{"Colota's region events for Overland", "", `{"locations":[],"transitions":[{"event":"enter"}],"device_id":"colota"}`, ""},
	{"GPS week rollover", at + "&timestamp=1147910400", "", place + "+0ms"},
	{"no time, unreadable measurements", at + "&speed=NaN&batt={11}&alt=", "", place + "+5000ms"},
	{"Overland", "", overland(), complete},
	{"Overland unknown measurements", "", overland(":455", ":0", ":4,", ":-1,", ":10", ":-1", ":270", ":-1", ":0.85", ":-1"), place + "+0ms acc=12"},
	{"Overland current", "", `{"locations":[],"current":` + feature + `}`, complete},
	{"Overland visit", "", overland(`"motion"`, `"action":"visit","motion"`), "bad_field"},
	{"Overland without a time", "", overland("timestamp", "other"), "bad_time"},
	{"Overland overflow", "", overland("47.141", "1e999"), "bad_coordinate"},
	{"Overland wrong types", "", `{"locations":[null,7,{"geometry":[]},` + feature + `]}`, complete + "; bad_time; bad_time; bad_time"},
	{"latitude out of range", "lat=91&lon=0", "", "bad_coordinate"},
	{"latitude NaN", "lat=NaN&lon=0", "", "bad_coordinate"},
	{"time zero", at + "&timestamp=0", "", "bad_time"},
	{"time far ahead", at + "&timestamp=1867225600", "", "bad_time"},
}

func decoded(t *testing.T, query, body string) string {
	t.Helper()
	r, err := Decode(query, []byte(body), now)
	require.NoError(t, err)
	var lines []string
	for _, f := range r.Fixes {
		lat, lng := f.At.Degrees()
		line := fmt.Sprintf("%.9g,%.9g %+dms", lat, lng, f.TS-sent)
		for i, v := range []float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery} {
			if presence.IsSet(v) {
				line += fmt.Sprintf(" %s=%.4g", []string{"acc", "alt", "speed", "heading", "battery"}[i], v)
			}
		}
		if f.Mock {
			line += " mock"
		}
		lines = append(lines, line)
	}
	for _, e := range r.Refused {
		lines = append(lines, e.Code.String())
	}
	if r.Rests != 0 {
		lines = append(lines, fmt.Sprintf("rests %+dms", r.Rests-sent))
	}
	return strings.Join(lines, "; ")
}

func TestSamples(t *testing.T) {
	for _, s := range samples {
		t.Run(s.name, func(t *testing.T) { require.Equal(t, s.want, decoded(t, s.query, s.body)) })
	}
}

func TestChargingStatus(t *testing.T) {
	for status, want := range map[string]bool{"charge=true": true, "charge=2": true, "bs=3": true, "charge=1": false, "bs=0": false} {
		r, err := Decode(at+"&batt=9&"+status, nil, now)
		require.NoError(t, err)
		require.Equal(t, want, r.Power.Charging, status)
	}
}

func TestUnknownFormats(t *testing.T) {
	for reason, bodies := range map[string][]string{
		"no known format": {"", "<gpx/>", "lat=47.141", "{}", `{"location":"home"}`, `{"lat":47.141,"lon":9.5,"when":1767225600}`, `{"locations":[{"latitudeE7":471410000}]}`, "id=7&timestamp=1767225600&y=47.141&x=9.5", "id=7&notificationToken=a"},
		"valid JSON":      {`{"locations":[` + feature, `[` + location + `]`},
		"decimal degrees": {"lat=%LAT&lon=%LON", "lat={0}&lon={1}", "lat=47,141&lon=9,5", "id=7&timestamp=1767225600&location=47,141,9,5"},
		"time zone":       {at + "&time=%TIME", at + "&time=2026-01-01T00:00:00"},
		"batch size":      {`{"locations":[` + strings.Repeat("0,", MaxPoints) + "0]}"},
	} {
		for _, body := range bodies {
			_, err := Decode("", []byte(body), now)
			require.ErrorContains(t, err, reason, body)
			require.NotContains(t, err.Error(), "141")
		}
	}
}

func TestSeqIdentifiesAPoint(t *testing.T) {
	seq := func(query string, now presence.Millis) uint64 {
		r, err := Decode(query+"&timestamp=1767225600", nil, now)
		require.NoError(t, err)
		return r.Fixes[0].Seq
	}
	require.Equal(t, seq(at, sent-day/2), seq(at, sent+day), "resent by a device whose clock is ahead")
	require.NotEqual(t, seq(at, now), seq(at+"1", now), "two places in one second")
}

func TestSetupMatchesDecoder(t *testing.T) {
	urls, all := Setup("https://example.org/kith", "kd_KEY")
	require.Equal(t, "https://example.org/kith/in/kd_KEY", urls.In)
	expand := strings.NewReplacer(urls.In+"?", "",
		"{0}", "47.141", "{1}", "-9.5209", "{2}", "1767225600000", "{3}", "12", "{4}", "455", "{5}", "10", "{6}", "270",
		"%LAT", "47.141", "%LON", "-9.5209", "%TIME", "2026-01-01T00:00:00.000Z", "%ACC", "12", "%ALT", "455", "%SPD", "10", "%DIR", "270", "%BATT", "85")
	byID := map[string]AppSetup{}
	for _, app := range all {
		byID[app.ID] = app
	}
	require.Equal(t, complete, decoded(t, expand.Replace(byID["osmand"].Settings[0].Value), "batt=85"))
	require.Equal(t, complete, decoded(t, expand.Replace(byID["gpslogger"].Settings[0].Value), ""))
	require.Contains(t, byID["traccar"].Note, "SOS button alerts the friends")
	link, err := url.Parse(byID["owntracks"].Link)
	require.NoError(t, err)
	config, err := base64.StdEncoding.DecodeString(link.Query().Get("inline"))
	require.NoError(t, err)
	require.JSONEq(t, `{"_type":"configuration","mode":3,"url":"https://example.org/kith/owntracks","auth":true,
		"username":"kith","password":"kd_KEY","deviceId":"phone","cmd":true,"remoteConfiguration":true}`, string(config))
}

func FuzzDecode(f *testing.F) {
	for _, s := range samples {
		f.Add(s.query, []byte(s.body))
	}
	f.Fuzz(func(t *testing.T, query string, body []byte) {
		r, err := Decode(query, body, now)
		if err != nil {
			require.Zero(t, r)
		}
		require.True(t, r.Rests == 0 || wire.MinTime <= r.Rests && r.Rests <= now)
		var previous uint64
		for _, fix := range r.Fixes {
			lat, lng := fix.At.Degrees()
			require.True(t, -90 <= lat && lat <= 90 && -180 <= lng && lng <= 180)
			require.True(t, wire.MinTime <= fix.TS && fix.TS <= now+model.Ahead)
			require.True(t, previous <= fix.Seq && fix.Seq <= wire.MaxSeq)
			require.False(t, fix.Speed < 0 || fix.Speed > wire.MaxSpeed || fix.Battery < 0 || fix.Battery > 1)
			previous = fix.Seq
		}
	})
}
