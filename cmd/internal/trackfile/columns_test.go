package trackfile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/model"
)

// describe writes a row's device, time and position, and the measurements that it has.
func describe(r Row) string {
	f := r.Fix
	lat, lng := f.At.Degrees()
	text := fmt.Sprintf("%s %s %.4f %.4f", r.Device, time.UnixMilli(int64(f.TS)).UTC().Format(time.DateTime), lat, lng)
	for i, v := range []float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery} {
		if v != unset {
			text += fmt.Sprintf(" %s=%.4g", []string{"acc", "alt", "speed", "heading", "battery"}[i], v)
		}
	}
	return text
}

func describeAll(rows []Row) string {
	var lines []string
	for _, r := range rows {
		lines = append(lines, describe(r))
	}
	return strings.Join(lines, "\n")
}

const buenosAires = "import 2024-03-01 10:00:00 -34.6000 -58.4000"

// loggers are read with the zone Asia/Seoul. Each is buenosAires with these measurements.
var loggers = map[string]string{
	"INDEX,DATE,TIME,LATITUDE,N/S,LONGITUDE,E/W,HEIGHT,SPEED,\n1,2024/03/01,19:00:00,34.6,S,58.4,W,25.0 M,36.0 km/h,":                                 " alt=25 speed=10",
	"LOCAL DATE,LOCAL TIME,UTC DATE,UTC TIME,lat,N/S,lon,E/W\n2024/03/01,07:00,2024/03/01,10:00,-34.6,S,-58.4,W":                                      "",
	"INDEX,TAG,DATE,TIME,LATITUDE N/S,LONGITUDE E/W,HEIGHT,SPEED,HEADING\n1\x00,T,240301,190000,34.600000S,058.400000W,25\x00\x00,36\x00,9\x00\x00\n": " alt=25 speed=10 heading=9",
	"time,lat,dir,lon,dir\n1709287200,34.6,s,58.4,w":                                                                                                  "",
	"time,GPSLatitudeRef,GPSLongitudeRef,GPSLatitude,GPSLongitude\n1709287200,South,West,34.6,58.4":                                                   "",
	"time;lat;lon\n1709287200;S 34°36'00,0'';58° 24′ W":                                                                                               "",
	"time,latitudeE7,longitudeE7\n1709287200,-346000000,-584000000":                                                                                   "",
	"Time (UTC),lat,lng\n2024-03-01 10:00,-34.6,-58.4":                                                                                                "",
	"timestamp_utc,lat,lng\n2024-03-01 10:00,-34.6,-58.4":                                                                                             "",
	"Date (GMT),Time,lat,lng\n2024-03-01,10:00,-34.6,-58.4":                                                                                           "",
	"Time (UTC-3),lat,lng\n2024-03-01 07:00,-34.6,-58.4":                                                                                              "",
	"Date/Time [Europe/Berlin],lat,lng\n2024-03-01 11:00,-34.6,-58.4":                                                                                 "",
	"Time (KST),lat,lng\n2024-03-01 19:00,-34.6,-58.4":                                                                                                "",
	"time,timezone,lat,lng\n2024-03-01 07:00,America/Buenos_Aires,-34.6,-58.4":                                                                        "",
	"time,timezone,lat,lng\n2024-03-01T10:00:00Z,Argentina time,-34.6,-58.4":                                                                          "",
	"time,lat,lng\n202403011900,-34.6,-58.4":                                                                                                          "",
	"ts,lat,lng\n20240301190000,-34.6,-58.4":                                                                                                          "",
	"time,lat,lng\n20240301_190000,-34.6,-58.4":                                                                                                       "",
	"date,time,lat,lng\n20240301,190000,-34.6,-58.4":                                                                                                  "",
	"Date (ddmmyy),Time (hhmm),lat,lng\n10324,1900,-34.6,-58.4":                                                                                       "",
	"Date (MM/DD/YYYY),Time,lat,lng\n03/01/2024,7:00 PM,-34.6,-58.4":                                                                                  "",
	"time,lat,lng,speed_kmh,Altitude (ft),Accuracy [ft]\n1709287200,-34.6,-58.4,36,100,10":                                                            " acc=3.048 alt=30.48 speed=10",
	"time,lat,lng,speed,alt\nUTC,deg,deg,knots,ft\n2024-03-01 10:00,-34.6,-58.4,10,100":                                                               " alt=30.48 speed=5.144",
	"time,lat,lng,accuracy_m,alt (m)\n,,,m,m\n1709287200,-34.6,-58.4,5,25":                                                                            " acc=5 alt=25",
	"time,lat,lng,speed\n,,,furlongs\n1709287200,-34.6,-58.4,10":                                                                                      "",
	"time,lat,lng,Battery (%),Battery (V)\n1709287200,-34.6,-58.4,1,3.7":                                                                              " battery=0.01",
	"time,lat,lng,battery\n1709287200,-34.6,-58.4,1\n1709287100,-34.6,-58.4,2":                                                                        " battery=0.01",
	"time,lat,lng,battery\n1709287200,-34.6,-58.4,1\n1709287100,-34.6,-58.4,0.99":                                                                     " battery=1",
	"timestamp,double_latitude,double_longitude,double_bearing,double_speed,double_altitude\n1709287200000,-34.6,-58.4,9,10,25":                       " alt=25 speed=10 heading=9",
	"tracked_at,latitude,longitude\n2024-03-01 10:00:00+00:00,-34.6,-58.4":                                                                            "",
	`[{"timestamp":1709287200,"double_latitude":-34.6,"double_longitude":-58.4}]`:                                                                     "",

	`{"geometry":{"type":"Point","coordinates":[-58.4,-34.6]},"properties":{"time_utc":"2024-03-01 10:00","speed_mph":10}}`: " speed=4.47",
}

func TestColumnsSayHowValuesAreRead(t *testing.T) {
	for text, want := range loggers {
		rows, _, err := readWith(strings.NewReader(text), Options{Zone: time.FixedZone("", 9*3600), Now: now})
		if assert.NoError(t, err, text) && assert.NotEmpty(t, rows, text) {
			assert.Equal(t, buenosAires+want, describe(rows[0]), text)
		}
	}
}

var ambiguities = map[string]string{
	"time,lat,N/S,lng,E/W\n1709287200,-47.1414,N,9,E":                                         "line 2: the latitude contradicts its hemisphere",
	"time,lat,N/S,lng,E/W\n1709287200,47.1414,N,9,O":                                          "line 2: the longitude has no valid hemisphere",
	"time,lat,N/S,lng,E/W\n1709287200,47.1414,,9,E":                                           "line 2: the latitude has no valid hemisphere",
	"time,lat,lng\n1709287200,47.1414E,9N":                                                    "line 2: the latitude has no valid hemisphere",
	"time,lat,N/S,lng,E/W\n1709287200,0012.1414,N,00009.5,E":                                  "NMEA",
	"Time (CST),lat,lng\n2024-03-01 10:00,47.1414,9":                                          "pass --tz",
	"local_time,lat,lng\n2024-03-01 10:00,47.1414,9":                                          "pass --tz",
	"time,utc_offset,lat,lng\n2024-03-01 10:00,-300,47.1414,9":                                "is not a time zone",
	"Local date,UTC time,lat,lng\n2024-03-01,10:00,47.1414,9":                                 "different time zones",
	"time,lat,lng\n240301100000,47.1414,9":                                                    "two-digit year",
	"time,lat,lng\n2024030110,47.1414,9":                                                      "Unix time or a date",
	"time,lat,lng\n202413011000,47.1414,9":                                                    "Unix time or a date",
	"date,time,lat,lng\n240301,100000,47.1414,9":                                              "two-digit year",
	"date,time,lat,lng\n20240301,1000,47.1414,9":                                              "hhmm",
	"date,Time (ship),lat,lng\n2024-03-01,10:00,47.1414,9":                                    "Time (ship)",
	"vehicle,time,lat,lng\n7,1709287200,47.1414,9\n8,1709287200,47.1414,9":                    "--only",
	"id,time,lat,lng\n1,1709287200,47.1414,9\n2,1709287200,47.1414,9\n1,1709287260,47.1414,9": "--only",
	"id,time,lat,lng\nann,1709287200,47.1414,9\nbob,1709287200,47.1414,9":                     `"ann" and "bob"`,
	`[{"geometry":{"type":"Point","coordinates":[9,47.1414]},"properties":{"user":"ann","ts":1709287200}},
	{"geometry":{"type":"LineString","coordinates":[[9,47.1414]]},"properties":{"user":"bob","times":[1709287200]}}]`: `"ann" and "bob"`,
	`{"ann":{"a":[{"_type":"location","lat":47.1414,"lon":9,"tst":1709287200}]},"bob":{"a":[{"_type":"location","lat":1,"lon":9,"tst":1709287200}]}}`: "--only",
	"2024-03-01T10:00:00Z\t*\t{\"_type\":\"location\",\"lat\":47.1414\n":                                                                              "line 1: the JSON is malformed",
}

func TestAmbiguousFilesAreRefused(t *testing.T) {
	for text, want := range ambiguities {
		if _, _, err := readAll(strings.NewReader(text)); assert.ErrorContains(t, err, want, text) {
			assert.NotContains(t, err.Error(), "1414")
		}
	}
}

const (
	ownTracks = `{"_type":"location","lat":1,"lon":2,"tst":1709287200,"acc":5,"alt":7,"vel":36,"cog":90,"batt":1,"t":"p"`
	atTen     = " 2024-03-01 10:00:00 1.0000 2.0000"
	measured  = atTen + " acc=5 alt=7 speed=10 heading=90 battery=0.01"
)

var exports = map[string]string{
	"note,user,time,lat,lng\n\"a\nb\",Zo\u00eb,1709287200,1,2\n,Zoe\u0308,1709287200,1,2":                                        "import" + atTen + "\nimport" + atTen,
	"id,device,time,lat,lng\n1,a,1709287200,1,2\n2,b,1709287200,1,2":                                                             "import:a" + atTen + "\nimport:b" + atTen,
	`{"locations":[{"latitudeE7":10000000,"longitudeE7":20000000,"timestampMs":1709287200000,"deviceTag":-12}]}`:                 "import:-12" + atTen,
	`{"geometry":{"type":"LineString","coordinates":[[2,1]]},"properties":{"device":"a","speed":3,"times":[1709287200]}}`:        "import:a" + atTen,
	`<gpx creator="Kith"><trk><name>a</name><trkseg><trkpt lat="1" lon="2"><time>1709287200</time></trkpt></trkseg></trk></gpx>`: "import:a" + atTen,
	`{"fixes":[{"device":"a","seq":1,"ts":1709287200000,"lat":1,"lng":2}]}`:                                                      "import:a" + atTen,

	"2024-03-01T09:00:00Z\tlwt    \toffline\n2024-03-01T10:00:05Z\t*      \t" + ownTracks + `,"topic":"owntracks/ann/pixel"}` +
		"\n2024-03-01T11:00:00Z  event  " + `{"_type":"waypoint","lat":3,"lon":4,"tst":1709287200}`: "import:pixel" + measured,
	`{"count":1,"data":[` + ownTracks + `,"username":"ann","device":"pixel"}],"status":200}`: "import:pixel" + measured,
	`{"locations":[` + ownTracks + `,"tid":"px"}]}`:                                          "import:px" + measured,
	`{"ann":{"pixel":[` + ownTracks + `}],"tab":[` + ownTracks + `}]}}`:                      "import:pixel" + measured + "\nimport:tab" + measured,
	"[" + ownTracks + "}]":                 "import" + measured,
	ownTracks + "}\n" + `{"_type":"card"}`: "import" + measured,

	`{"locations":[{"type":"Feature","geometry":{"type":"Point","coordinates":[2,1]},"properties":{"timestamp":"2024-03-01T03:00:00-0700",
"horizontal_accuracy":5,"altitude":7,"speed":10,"course":90,"battery_level":0.01,"device_id":"iphone","motion":["walking"]}},
{"type":"Feature","properties":{"action":"paused"}}],"trip":{"mode":"walk"}}`: "import:iphone" + measured,

	`{"timelineEdits":[{"deviceId":"12","rawSignal":{"signal":{"position":{"point":{"latE7":10000000,"lngE7":20000000},"accuracyMm":5000,"timestamp":"2024-03-01T10:00:00Z"}}}},
{"rawSignal":{"signal":{"wifiScan":{}}}},{"placeAggregates":{"placeAggregateInfo":[{"point":{"latE7":1,"lngE7":2}}]}},
{"deviceId":"0","inferredSemanticSegment":{"startTime":"2024-03-01T10:00:00Z","segment":{"visit":{"topCandidate":{"placeLocation":{"latE7":10000000,"lngE7":20000000}}}}}}]}`: "import:12" + atTen + " acc=5\nimport" + atTen,
}

func TestExportsOfOtherProgramsKeepTheirDevices(t *testing.T) {
	for text, want := range exports {
		rows, _, err := readAll(strings.NewReader(text))
		if assert.NoError(t, err, text) {
			assert.Equal(t, want, describeAll(rows), text)
		}
	}
}

func TestTF5_WhatIsIgnoredOrAssumedIsNamed(t *testing.T) {
	for _, c := range []struct{ text, ignored, note string }{
		{"id,time,lat,lng,hdop,Battery (V),speed_kmh,speed\n1,1709287200,1,2,3,4,5,6", "id, hdop, Battery (V), speed", ""},
		{"time,ts,device,seq,lat,lng,speed,battery,note\n,1709287200,a,1,1,2,3,1,", "note", ""},
		{`{"geometry":{"type":"Point","coordinates":[2,1]},"properties":{"ts":1709287200,"wifi":"x"}}`, "wifi", ""},
		{"time,lat,lng,speed\n1709287200,1,2,3", "", "reading speed as metres per second"},
		{"time,lat,lng,battery\n1709287200,1,2,1", "", "battery level of 1 as full"},
		{"time,lat,lng,battery\n1709287200,1,2,50", "", "as percent"},
		{"time,lat,lng,alt\n1709287200,1,2,5 fathoms", "", "line 2: alt is not a number"},
		{"time,lat,lng\n202403011000,1,2", "", "not as Unix time"},
	} {
		_, s, err := readAll(strings.NewReader(c.text))
		assert.NoError(t, err, c.text)
		assert.Equal(t, c.ignored, s.Ignored.String(), c.text)
		assert.Contains(t, s.Notes.String(), c.note, c.text)
		assert.Equal(t, c.note == "", len(s.Notes.Items) == 0, c.text)
	}
}

func TestOnePersonCanBeChosen(t *testing.T) {
	const text = "id,time,lat,lng\nann,1709287200,3,4\nbob,1709287200,1,2\n"
	rows, _, err := readWith(strings.NewReader(text), Options{Now: now, Only: "bob", Device: "old"})
	assert.NoError(t, err)
	assert.Equal(t, "import:old"+atTen, describeAll(rows))
	rows, _, err = readWith(strings.NewReader(text), Options{Now: now, Ignore: []string{"ID"}})
	assert.NoError(t, err)
	assert.Len(t, rows, 2)
	_, _, err = readWith(strings.NewReader(text), Options{Now: now, Only: "carl"})
	assert.ErrorContains(t, err, "it has ann, bob")
}

// Earlier releases stored all points without a seq under Device.
func TestAPointWithADeviceRepeatsItsEarlierImport(t *testing.T) {
	rows, _, err := readAll(strings.NewReader("device,time,lat,lng\na,1709287200,1,2"))
	assert.NoError(t, err)
	for device, want := range map[model.DeviceID]bool{Device: true, "import:a": true, "phone": true, "import:b": false} {
		assert.Equal(t, want, rows[0].Repeats(device, &rows[0].Fix), device)
	}
}

func TestAHeaderMayBeAComment(t *testing.T) {
	for text, want := range map[string]string{
		"#time,lat,lng\n1709287200,1,2":                                                "",
		"# a logger\n# time;lat;lng\n# started\n\n1709287200;1;2":                      "",
		"My walk\n#time\tlat\tlng\n1709287200\t1\t2\n#time\tlat\tlng":                  "",
		"speed,longitude,latitude,trackpoint_type,#time\n54,2,1,TRACKPOINT,1709287200": " speed=15",
		"# time lat lng\n1709287200 1 2":                                               "",
		"#\"time\",\"lat\",\"lng\"\n1709287200,1,2":                                    "",
		"# lng,lat,time\ntime,lat,lng\n1709287200,1,2":                                 "",
		"#time,trackpoint_type,latitude,longitude,accuracy_horizontal,accuracy_vertical,speed\n\"2024-03-01T11:00:00+01:00\",\"TRACKPOINT\",1,2,10,3,54": " acc=10 speed=15",
	} {
		rows, _, err := readAll(strings.NewReader(text))
		assert.NoError(t, err, text)
		assert.Equal(t, "import"+atTen+want, describeAll(rows), text)
	}
	_, _, err := readAll(strings.NewReader("# a logger\n#time,lat,lng\n# started\n1709287200,100,2"))
	assert.ErrorContains(t, err, "line 4: the position is out of range")
}

func TestAnAmbiguousMeasurementIsDroppedAndCounted(t *testing.T) {
	for _, text := range []string{
		`<gpx><trkpt lat="1.0" lon="2.0"><ele>68,000</ele><time>2024-03-01T10:00:00Z</time></trkpt></gpx>`,
		`<gpx><trkpt lat="1.0" lon="2.0"><accuracy>5,000</accuracy><time>2024-03-01T10:00:00Z</time></trkpt></gpx>`,
		"time,lat,lng,ele\n1709287200,1.0,2.0,\"68,000\"",
	} {
		rows, s, err := readAll(strings.NewReader(text))
		assert.NoError(t, err, text)
		assert.Equal(t, "import"+atTen, describeAll(rows), text)
		assert.Equal(t, 1, s.Measurement, text)
	}
}

func TestTwoPeopleAreNotMergedWhateverTheirColumnIsCalled(t *testing.T) {
	const rows = "1,1709287200,3,4\n1,1709287260,3,4\n2,1709287200,1,2\n"
	files := map[string]string{
		"JSON lines": `{"uid":1,"ts":1709287200,"lat":3,"lng":4}` + "\n" + `{"uid":2,"ts":1709287200,"lat":1,"lng":2}`,
	}
	for _, title := range []string{"uid", "subject_id", "individual_id", "animal_id", "driver_id", "taxi_id", "MMSI"} {
		files[title] = title + ",time,lat,lng\n" + rows
	}
	for name, text := range files {
		_, _, err := readAll(strings.NewReader(text))
		assert.ErrorContains(t, err, "choose one with --only", name)
		chosen, _, err := readWith(strings.NewReader(text), Options{Now: now, Only: "2"})
		assert.NoError(t, err, name)
		assert.Equal(t, "import"+atTen, describeAll(chosen), name)
	}
}

func TestAUIDMayBeTheKeyOfARow(t *testing.T) {
	rows, _, err := readAll(strings.NewReader("uid,time,lat,lng\n1,1709287200,1,2\n2,1709287260,1,2\n3,1709287320,1,2\n"))
	assert.NoError(t, err)
	assert.Len(t, rows, 3)
}
