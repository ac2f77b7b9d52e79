package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func tableWithTime(title, value string) string { return title + ",lat,lng\n\"" + value + "\",1,2" }

// programTimes are all 2024-03-01T10:00:00Z, and some milliseconds.
var programTimes = map[string]presence.Millis{
	tableWithTime("time", "1709287200123999"):                                                   123,
	tableWithTime("time", "1709287200123000000"):                                                123,
	tableWithTime("time", "1709287200123999000"):                                                123,
	tableWithTime("time", "1.709287200123457e+18"):                                              123,
	tableWithTime("timestamp_ns", "1709287200123000000"):                                        123,
	tableWithTime("Time (µs)", "1709287200123000"):                                              123,
	tableWithTime("time", "20240301100000123"):                                                  123,
	tableWithTime("time", "/Date(1709287200123+0100)/"):                                         123,
	tableWithTime("time", "2024-03-01T11:00:00.123+01:00[Europe/Berlin]"):                       123,
	tableWithTime("GPSDateTime", "2024:03:01 10:00:00.123Z"):                                    123,
	tableWithTime("time", "2024/03/01 10:00:00+00"):                                             0,
	tableWithTime("time", "Fri, 01 Mar 2024 10:00:00 GMT"):                                      0,
	tableWithTime("time", "Fri Mar 01 2024 11:00:00 GMT+0100 (Central European Standard Time)"): 0,
	tableWithTime("time", "Fri Mar 01 11:00:00 GMT+01:00 2024"):                                 0,
	tableWithTime("time", "Fri Mar  1 10:00:00 2024"):                                           0,
	"timestamp_ns,time,lat,lng\n161753520979,2024-03-01T10:00:00Z,1,2":                          0, // since the phone started
}

func TestTimesAsProgramsWriteThem(t *testing.T) {
	for text, millis := range programTimes {
		rows, _, err := readAll(strings.NewReader(text))
		if assert.NoError(t, err, text) && assert.Len(t, rows, 1, text) {
			assert.Equal(t, 1_709_287_200_000+millis, rows[0].Fix.TS, text)
		}
	}
	for value, want := range map[string]string{
		"638448840000000000":           "is not a Unix time", // ticks of .NET, which would be nanoseconds in 1990
		"133537608000000000":           "is not a Unix time", // of Windows
		"1.70929E+18":                  "rounded by a spreadsheet",
		"Fri Mar 01 04:00:00 CST 2024": "is not a time",
	} {
		_, _, err := readAll(strings.NewReader(tableWithTime("time", value)))
		assert.ErrorContains(t, err, want, value)
	}
}

func geometry(kind, coordinates, properties string) string {
	return `{"geometry":{"type":"` + kind + `","coordinates":` + coordinates + `},"properties":{` + properties + `}}`
}

var timedCoordinates = map[string]string{
	geometry("Point", "[2,1,7,1709287200]", ""):                                               " alt=7",
	geometry("Point", `[2,1,null,"2024-03-01T10:00:00Z"]`, `"accuracy":5`):                    " acc=5",
	geometry("Point", "[2,1,1709287200000]", ""):                                              "",
	geometry("Point", "[2,1,7,1709280000]", `"time":1709287200`):                              " alt=7",
	geometry("LineString", "[[2,1,7,1709287200000000000]]", `"time":"2020-01-01"`):            " alt=7",
	geometry("LineString", "[[2,1,7,1709287200,140]]", `"speed_kmh":[36]`):                    " alt=7 speed=10",
	geometry("LineString", "[[2,1,7,1709287200]]", `"begin":"2020-01-01","end":"2020-01-02"`): " alt=7",
	geometry("LineString", "[[2,1,7,1709280000]]", `"times":[1709287200]`):                    " alt=7",
	geometry("MultiLineString", "[[[2,1,7,1709287200]]]", ""):                                 " alt=7",
	geometry("MultiPoint", "[[2,1,7,1709287200]]", ""):                                        " alt=7",
}

func TestATimeAmongTheCoordinatesOfGeoJSON(t *testing.T) {
	for text, want := range timedCoordinates {
		rows, _, err := readAll(strings.NewReader(text))
		assert.NoError(t, err, text)
		assert.Equal(t, "import"+atTen+want, describeAll(rows), text)
	}

	_, s, err := readAll(strings.NewReader(geometry("LineString", "[[2,1,7,0],[2,1.1,7,11119.5]]", "")))
	require.NoError(t, err)
	require.Equal(t, []int{0, 2}, []int{s.Fixes, s.NoTime.Count}, "a distance is no time")
	require.Equal(t, "coordinates after the altitude", s.Ignored.String())
}
