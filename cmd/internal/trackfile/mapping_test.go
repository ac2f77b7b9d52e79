package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func readMapped(text, columns string) ([]Row, Summary, error) {
	mappings, err := ParseMappings(strings.FieldsFunc(columns, func(c rune) bool { return c == ',' }))
	if err != nil {
		return nil, Summary{}, err
	}
	return readWith(strings.NewReader(text), Options{Now: now, Columns: mappings})
}

// mapped are read as one point at atTen, with these measurements.
var mapped = []struct{ text, columns, want string }{
	{"when,y,x\n1709287200,1,2", "time=when,lat=y,lng=x", ""},
	{"Tour\n\nZeit|Breite|Länge\n1709287200|1|2", "time=zeit,Latitude=BREITE,lon=Länge", ""},
	{"time,lat,lng\n1709287200,2,1", "lat=lng,lng=lat", ""},
	{"ts,lat,lng,lat_raw,#\n1709200000,5,2,1,1709287200", "lat=lat_raw,time=#", ""},
	{"date,Uhr,lat,lng\n2024-03-01,10:00,1,2", "time=Uhr", ""},
	{"user,who,time,lat,lng\na,c,1709287200,1,2\nb,c,1709287200,,", "user=who", ""},
	{"time,lat,lng,v,err\n1709287200,1,2,36,5", "speed_kmh=v,accuracy=err", " acc=5 speed=10"},
	{"Start (UTC+1),lat,lng,v (km/h),z_ft\n2024-03-01 11:00,1,2,36,100", "time=Start (UTC+1),speed=v (km/h),alt=z_ft", " alt=30.48 speed=10"},
	{"time,lat,lng,v\n,,,km/h\n1709287200,1,2,36", "speed=v", " speed=10"},
	{`{"geometry":{"type":"Point","coordinates":[2,1]},"properties":{"seen":1709287200}}`, "time=seen", ""},
	{`[{"startTime":1709287200,"y":1,"x":2}]`, "time=startTime,lat=y,lng=x", ""},
	{`{"timestamp":1709287200,"y":1,"x":2}`, "lat=y,lng=x", ""},
}

func TestAnyColumnCanBeMapped(t *testing.T) {
	for _, c := range mapped {
		rows, _, err := readMapped(c.text, c.columns)
		if assert.NoError(t, err, c.text) {
			assert.Equal(t, "import"+atTen+c.want, describeAll(rows), c.text)
		}
	}
}

func TestARefusalNamesTheColumnAndTheFlag(t *testing.T) {
	for _, c := range []struct{ text, columns, want string }{
		{"when,lat,lng\n1,2,3", "", "^the header has no column named time.*--columns time=NAME[^\n]*$"},
		{"Tour\ntime,y,x\n1,2,3", "", "^the header has no column named lat.*--columns lat=NAME.*\n.*--columns lng=NAME"},
		{"when;y;x\n1;2;3", "time=when,lat=y", "^the header has no column named lng.*--columns lng=NAME"},
		{"when,y,x\n1,2,3", "time=when,lat=why,lng=x", `no column or property named "why"; correct --columns`},
		{walks["GPX 1.1"], "speed=v", `no column or property named "v"`},
		{"date,Uhr,lat,lng\n2024-03-01,10:00,1,2", "", "Uhr seems to hold the time of day; pass --columns time=NAME"},
		{"", "lat", "write FIELD=NAME"},
		{"", "y=lat", `"y" is not a field`},
		{"", "lat=y,latitude=x", "repeats"},
		{"", "lat=y,lng=Y", "repeats"},
	} {
		if _, _, err := readMapped(c.text, c.columns); assert.Error(t, err, c.text) {
			assert.Regexp(t, c.want, err.Error())
		}
	}
}

func FuzzMappings(f *testing.F) {
	for _, c := range mapped {
		f.Add(c.text, c.columns)
	}
	f.Fuzz(func(t *testing.T, text, columns string) {
		rows, s, _ := readMapped(text, columns)
		require.Len(t, rows, s.Fixes)
		for _, r := range rows {
			require.True(t, r.Fix.At.Valid())
		}
		if mappings, err := ParseMappings([]string{columns}); err == nil {
			c, ok := columnCalled(mappings[0].rename(text))
			require.True(t, ok)
			require.Equal(t, mappings[0].field, c.field)
		}
	})
}
