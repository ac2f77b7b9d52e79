package trackfile

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	noon = presence.Millis(1_769_860_800_000) // 2026-01-31T12:00:00Z
	now  = noon + 86_400_000
)

func readAll(in io.Reader) ([]Row, Summary, error) { return readWith(in, Options{Now: now}) }

func readWith(stream io.Reader, opt Options) ([]Row, Summary, error) {
	return readInput("-", stream, opt)
}

func ignoreProgress(int64) {}

// readInput reads twice, as the commands do.
func readInput(name string, stream io.Reader, opt Options) (rows []Row, s Summary, err error) {
	in, err := Open(name, stream, opt)
	if err == nil {
		defer in.Close()
		_, err = in.Read(ignoreProgress, func(Row) error { return nil })
	}
	if err != nil {
		return nil, s, err
	}
	s, err = in.Read(ignoreProgress, func(r Row) error {
		r.Line = 0
		for _, v := range []*float32{&r.Fix.Accuracy, &r.Fix.Altitude, &r.Fix.Speed, &r.Fix.Heading, &r.Fix.Battery} {
			if !presence.IsSet(*v) {
				*v = unset
			}
		}
		rows = append(rows, r)
		return nil
	})
	return rows, s, err
}

// unset replaces NaN, which does not equal itself.
const unset = -math.MaxFloat32

// walk is what every file of walks holds. The seqs are stored, and must never change.
var walk = []Row{
	{Device: Device, Fix: model.Fix{At: geo.Point{Lat: 471_412_345, Lng: -95_200_000}, Seq: 26347, TS: noon, Sent: noon, Accuracy: unset, Altitude: unset, Speed: unset, Heading: unset, Battery: unset}},
	{Device: Device, Fix: model.Fix{At: geo.Point{Lat: 471_420_000, Lng: -95_210_000}, Seq: 5811, TS: noon + 60_000, Sent: noon + 60_000, Accuracy: unset, Altitude: unset, Speed: unset, Heading: unset, Battery: unset}},
}

var walks = map[string]string{
	"GPX 1.1": `<?xml version="1.0" encoding="UTF-8"?>
<gpx version="1.1" xmlns="http://www.topografix.com/GPX/1/1"><metadata><time>2020-01-01T00:00:00Z</time></metadata><trk><trkseg>
<trkpt lat="47.1412345" lon="-9.52"><time>2026-01-31T12:00:00Z</time></trkpt>
<trkpt lon="-9.521" lat="47.142"><time> 2026-01-31T13:01:00.000+01:00 </time></trkpt></trkseg></trk></gpx>`,
	"GPX 1.0 with a prefix": `<?xml version="1.0" encoding="ISO-8859-1"?><g:gpx version="1.0" xmlns:g="http://www.topografix.com/GPX/1/0"><g:trk><g:name>Caf&eacute;</g:name>
<g:trkseg><g:trkpt lat='47.1412345' lon='-9.52'><g:time><![CDATA[2026-01-31T12:00:00]]></g:time></g:trkpt></g:trkseg>
<g:trkseg><g:trkpt lat="47.142" lon="-9.521"><g:time>2026-01-31T12:01:00Z</g:time></g:trkpt></g:trkseg></g:trk></g:gpx>`,
	"GeoJSON points": `{"features":[
{"properties":{"Time":"2026-01-31T12:00:00Z","name":"\"[{"},"geometry":{"coordinates":[-9.52,47.1412345],"type":"Point"}},
{"type":"Feature","geometry":{"type":"Point","coordinates":[-9.521,47.142]},"properties":{"timestamp":1769860860}}],"type":"FeatureCollection"}`,
	"GeoJSON line": `{"properties":{"coordTimes":["2026-01-31T12:00:00Z",1769860860000]},"type":"Feature",
"geometry":{"type":"LineString","coordinates":[[-9.52,47.1412345],[-9.521,47.142]]}}`,
	"GeoJSON lines": `[{"geometry":{"type":"MultiLineString","coordinates":[[[-9.52,47.1412345]],[[-9.521,47.142]]]},
"properties":{"coordinateProperties":{"times":[["2026-01-31T12:00:00Z"],["2026-01-31T12:01:00Z"]]}}}]`,
	"GeoJSON sequence": `{"geometry":{"type":"Point","coordinates":[-9.52,47.1412345]},"properties":{"ts":1769860800000}}
{"geometry":{"type":"Point","coordinates":[-9.521,47.142]},"properties":{"ts":1769860860000}}`,
	"CSV":                  "time,lat,lng\n2026-01-31T12:00:00Z,47.1412345,-9.52\n2026-01-31T12:01:00Z,47.142,-9.521\n",
	"CSV of a spreadsheet": "My walk\nLongitude;Latitude;Date;Time;ts\n-9,52;47,1412345;31.01.2026;12:00;1,76986E+12\n;;;;\n-9,521;47,142;31.01.2026;12:01;1,76986E+12\n",
	"Records": `{"locations":[{"latitudeE7":471412345,"longitudeE7":-95200000,"timestamp":"2026-01-31T12:00:00Z","activity":[{"timestamp":"2020-01-01T00:00:00Z"}]},
{"timestampMs":"1769860860000","latitudeE7":471420000,"longitudeE7":4199757296}]}`,
	"Semantic Location History": `{"timelineObjects":[{"activitySegment":{"startLocation":{"latitudeE7":471412345,"longitudeE7":-95200000},
"endLocation":{"latitudeE7":471420000,"longitudeE7":-95210000},"duration":{"startTimestamp":"2026-01-31T12:00:00Z","endTimestampMs":"1769860860000"}}}]}`,
	"Semantic Location History path": `{"timelineObjects":[{"placeVisit":{"location":{"latitudeE7":471412345,"longitudeE7":-95200000},
"duration":{"startTimestamp":"2026-01-31T12:00:00Z"},"simplifiedRawPath":{"points":[{"latE7":471420000,"lngE7":-95210000,"timestampMs":"1769860860000"}]}}}]}`,
	"Android": `{"semanticSegments":[{"timelinePath":[{"point":"47.1412345°, -9.52°","time":"2026-01-31T13:00:00.000+01:00"}]}],
"rawSignals":[{"wifiScan":{}},{"position":{"LatLng":"47.142°, -9.521°","timestamp":"2026-01-31T13:01:00.000+01:00"}}],"userLocationProfile":{}}`,
	"Android activity": `{"semanticSegments":[{"startTime":"2026-01-31T12:00:00Z","endTime":"2026-01-31T12:01:00Z",
"activity":{"start":{"latLng":"47.1412345°, -9.52°"},"end":{"latLng":"47.142°, -9.521°"}}}]}`,
	"iOS": `[{"startTime":"2026-01-31T13:00:00.000+01:00","visit":{"topCandidate":{"placeLocation":"geo:47.1412345,-9.520000"}}},
{"timelinePath":[{"point":"geo:47.142000,-9.521000","durationMinutesOffsetFromStartTime":"61"}],"startTime":"2026-01-31T11:00:00.000Z"}]`,
}

func TestTF2_EveryFormatAndEncodingGivesTheSameRows(t *testing.T) {
	for name, text := range walks {
		little, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		require.NoError(t, err)
		big, err := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(text)
		require.NoError(t, err)
		for i, variant := range []string{text, "\ufeff" + text, "\n " + text, strings.ReplaceAll(text, "\n", "\r\n"), little, big, strings.ReplaceAll(text, "°", "\xb0"), gzipped(t, text), gzipped(t, little)} {
			rows, _, err := readAll(iotest.HalfReader(strings.NewReader(variant)))
			require.NoError(t, err, "%s, variant %d", name, i)
			require.Equal(t, walk, rows, "%s, variant %d", name, i)
		}
	}
}

func TestMeasurements(t *testing.T) {
	for text, want := range map[string][5]float32{
		`<gpx><trkpt lat="1" lon="2"><ele>-3.5</ele><time>2026-01-31</time><course>360</course><speed>1.5</speed></trkpt></gpx>`:                  {unset, -3.5, 1.5, 0, unset},
		`<gpx><trkpt lat="1" lon="2"><time>2026-01-31</time><extensions><x:e><x:speed>1.5</x:speed></x:e></extensions></trkpt></gpx>`:             {unset, unset, 1.5, unset, unset},
		`{"geometry":{"type":"Point","coordinates":[2,1,7]},"properties":{"time":"2026-01-31","acc":5,"speed":-1,"battery":0.5}}`:                 {5, 7, unset, unset, 0.5},
		`{"locations":[{"latitudeE7":1,"longitudeE7":2,"timestamp":"2026-01-31","accuracy":5,"altitude":7,"velocity":2,"heading":90}]}`:           {5, 7, 2, 90, unset},
		`{"rawSignals":[{"position":{"LatLng":"1, 2","timestamp":"2026-01-31","accuracyMeters":5,"altitudeMeters":7,"speedMetersPerSecond":2}}]}`: {5, 7, 2, unset, unset},
		"time;lat;lng;Accuracy (m);battery\n2026-01-31;1,5;2;12,5;80%\n":                                                                          {12.5, unset, unset, unset, 0.8},
	} {
		rows, _, err := readAll(strings.NewReader(text))
		require.NoError(t, err, text)
		f := rows[0].Fix
		require.Equal(t, want, [5]float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery}, text)
	}
}

func TestSkippedPointsAreCounted(t *testing.T) {
	_, s, err := readAll(strings.NewReader(`<gpx><wpt lat="1" lon="2"><time>2026-01-31</time></wpt><trkpt lat="1" lon="2"/>
<trkpt lat="0" lon="0"><time>2026-01-31</time></trkpt><trkpt><time>2026-01-31</time></trkpt>
<trkpt lat="1" lon="2"><time>1970-01-01</time></trkpt><trkpt lat="1" lon="2"><time>2030-01-01</time></trkpt>
<trkpt lat="1" lon="2"><time>2026-01-31</time><ele>high</ele></trkpt></gpx>`))
	require.NoError(t, err)
	require.Equal(t, []int{1, 1, 2, 2, 1, 1}, []int{s.Fixes, s.NoTime.Count, s.NoPosition.Count, s.BadTime.Count, s.Waypoints.Count, s.Measurement})
}

func TestTF3_DevicesAreRenamedOnce(t *testing.T) {
	long := strings.Repeat("x", presence.MaxIDLength)
	text := "ts,device,seq,lat,lng,sent\n"
	for _, device := range []string{"phone", "import:phone", "import", "'=1+1", long} {
		text += "1769860800000," + device + ",7,1,2,1769864400000\n"
	}
	rows, _, err := readAll(strings.NewReader(text))
	require.NoError(t, err)
	for i, want := range []string{"^import:phone$", "^import:phone$", "^import$", `^import:=1\+1$`, "^import:[0-9a-f]{16}$"} {
		require.Regexp(t, want, rows[i].Device)
		require.EqualValues(t, 7, rows[i].Fix.Seq)
		require.Equal(t, noon+3_600_000, rows[i].Fix.Sent)
	}
}

var faults = map[string]string{
	"":                       "the file is empty",
	"PK\x03\x04":             "the ZIP archive is damaged",
	"PAR1":                   "Parquet",
	"47.1414,9.52\n":         "CSV with a header",
	`// {"a":1,"b":2,"c":3}`: "a known kind of JSON",
	"lat,lng\n47.1414":       "no column named time",
	"time,lat,lng,lat\n2026-01-31,1,2,47.1414":              "the column lat twice",
	"2026-01-31,47.1414,2\ntime,lat,lng\n":                  "line 1 is a position above the header",
	"time,lat,lng\n2026-01-31,47.1414":                      "line 2 has 2 columns",
	"time,lat,lng\n2026-01-31,47.1414x,9":                   "line 2: the latitude is not a number",
	"time,lat,lng\n2026-01-31,147.1414,9":                   "line 2: the position is out of range",
	"time,lat,lng\n01/02/2026,47.1414,9":                    "line 2: the time could be day/month",
	"time,lat,lng\n46053.5,47.1414,9":                       "is not in Unix seconds",
	"ts,lat,lng\n1.77E+12,47.1414,9":                        "rounded by a spreadsheet",
	"user,time,lat,lng\na,2026-01-31,1,2\nb,2026-01-31,1,2": "line 3: the input has several people",
	"time,lat,lng,acc\n2026-01-31,47.1414,9,\"1,200\"":      "line 2: the accuracy has a mark",
	"<svg>47.1414</svg>":                                    "not GPX",
	"<gpx>\n<trkpt lat=\"47.1414\" lon=\"9\">":              "line 2: the XML is malformed or cut off",
	`{"locations":[{"latitudeE7":47.1414x}]}`:               "item 1 of locations: the JSON is malformed",
	`{"locations":[{"latitudeE7":47.1414}`:                  "malformed or cut off",
	`{"locations":[]`:                                       "malformed or cut off",
	`[47.1414]`:                                             "unexpected type",
	`[{"timelinePath":[47.1414]}]`:                          "not an object",
	`{"geometry":{"type":"LineString","coordinates":[[9,47.1414]]},"properties":{"times":[]}}`:    "different numbers",
	`{"geometry":{"type":"LineString","coordinates":[[9,47.1414]]},"properties":{"times":[0,0]}}`: "different numbers",
}

func TestTF4_FaultsAreNamedWithoutPositions(t *testing.T) {
	for text, want := range faults {
		_, _, err := readAll(strings.NewReader(text))
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "1414")
	}
}

// endless repeats a text and counts the bytes read.
type endless struct {
	text string
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = e.text[(e.read+i)%len(e.text)]
	}
	e.read += len(p)
	return len(p), nil
}

func TestTF1_EndlessInputIsRefusedAtTheLimit(t *testing.T) {
	for _, c := range []struct {
		start, repeated, want string
		limit                 int
	}{
		{"<gpx>", "<a>", "100 levels", 0},
		{`{"features":[{"properties":{"a":`, "[", "100 levels", 0},
		{`{"other":`, `{"a":`, "100 levels", 0},
		{`{"features":[{"properties":{"name":"`, "x", "16 MiB", maxRecord},
		{"time,lat,lng\n", "x", "1 MiB", 1 << 20},
		{"2024-03-01T10:00:00Z\t*\t{", "x", "1 MiB", 1 << 20},
	} {
		rest := &endless{text: c.repeated}
		_, _, err := readAll(io.MultiReader(strings.NewReader(c.start), rest))
		require.ErrorContains(t, err, c.want, c.start)
		require.Less(t, rest.read, c.limit+8*bufferSize, c.start)
	}
}

func TestTF1_RowsArriveBeforeTheFileEnds(t *testing.T) {
	enough := errors.New("enough")
	for start, repeated := range map[string]string{
		"<gpx>":          `<trkpt lat="1" lon="2"><time>2026-01-31T12:00:00Z</time></trkpt>`,
		`{"locations":[`: `{"latitudeE7":1,"longitudeE7":2,"timestampMs":1769860800000},`,
		"ts,lat,lng\n":   "1769860800000,1,2\n",
	} {
		in, err := Open("-", io.MultiReader(strings.NewReader(start), &endless{text: repeated}), Options{Now: now})
		require.NoError(t, err)
		_, err = in.Read(ignoreProgress, func(Row) error { return enough })
		require.Equal(t, enough, err, start)
	}
}

func TestLimitsApplyToEachRecord(t *testing.T) {
	padding := strings.Repeat("x", 500_000)
	for _, text := range []string{
		"<gpx>" + strings.Repeat("<name>"+padding+"</name>", 3) + "</gpx>",
		"[" + strings.Repeat(`{"name":"`+padding+`"},`, 2+maxRecord/len(padding)) + "{}]",
	} {
		_, _, err := readAll(strings.NewReader(text))
		require.NoError(t, err)
	}
}

func TestAFailureToReadIsNoSyntaxError(t *testing.T) {
	broken := errors.New("input/output error")
	for name, text := range walks {
		_, _, err := readAll(io.MultiReader(strings.NewReader(text[:40]), iotest.ErrReader(broken)))
		require.Equal(t, broken, err, name)
	}
}

func FuzzRead(f *testing.F) {
	for _, text := range walks {
		f.Add(text)
	}
	for _, texts := range []map[string]string{faults, loggers, ambiguities, exports, traccarExports, timedCoordinates} {
		for text := range texts {
			f.Add(text)
		}
	}
	for text := range programTimes {
		f.Add(text)
	}
	for text := range extendedPoints {
		f.Add(text)
	}
	f.Add(gzipped(f, walks["CSV"]))
	f.Add(string(zipOf(f, map[string]string{"a.gpx.gz": gzipped(f, walks["GPX 1.1"])})))
	f.Add(`{"locations":[` + featureWith(`"action":"visit"`) + "," + featureWith(`"date":"2024-03-01"`) + "]}")
	f.Add(string(zipOf(f, map[string]string{"rec/ann/phone/2024-03.rec": recording, "a.csv": walks["CSV"]})))
	f.Fuzz(func(t *testing.T, text string) {
		rows, s, err := readAll(strings.NewReader(text))
		require.Len(t, rows, s.Fixes)
		for _, r := range rows {
			require.True(t, r.Fix.At.Valid() && r.Fix.TS >= wire.MinTime && r.Fix.TS <= now+model.Ahead && r.Fix.Seq <= wire.MaxSeq)
			require.Regexp(t, "^import($|:)", r.Device)
			require.Equal(t, r.Device, model.DeviceCalled(string(r.Device)))
			require.True(t, r.Repeats(r.Device, &r.Fix))
		}
		if err == nil {
			again, _, err := readAll(iotest.OneByteReader(strings.NewReader(text)))
			require.NoError(t, err)
			require.True(t, slices.Equal(rows, again))
		}
	})
}
