package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func gpxWith(children string) string {
	return `<gpx><trk><trkseg><trkpt lat="1" lon="2"><time>2024-03-01T10:00:00Z</time>` + children + `</trkpt></trkseg></trk></gpx>`
}

func gpxExtended(elements string) string { return gpxWith("<extensions>" + elements + "</extensions>") }

var extendedPoints = map[string]struct{ measurements, ignored string }{
	gpxExtended("<t:e><t:speed>3</t:speed><o:accuracy_horizontal>5</o:accuracy_horizontal><o:accuracy_vertical>9</o:accuracy_vertical></t:e>"): {" acc=5 speed=3", "accuracy_vertical"},

	gpxExtended("<hAcc>5</hAcc><bearing>90</bearing><batteryLevel>0.5</batteryLevel>"):     {" acc=5 heading=90 battery=0.5", ""},
	gpxExtended("<speed_kmh>36</speed_kmh><hr>140</hr><empty/>"):                           {" speed=10", "hr"},
	gpxExtended("<direction>10</direction><course>90</course>"):                            {" heading=90", "direction"},
	gpxExtended(`<g:gps xmlns:g="urn:g" speed="36" azimuth="90"/>`):                        {"", "gps speed, gps azimuth"},
	gpxExtended("<timestamp>1709280000</timestamp><device>a</device><lat>5</lat>"):         {"", "timestamp, device, lat"},
	gpxWith("<extensions><altitude>9</altitude></extensions><ele>7</ele><hdop>1.5</hdop>"): {" alt=7", "altitude, hdop"},

	`<TrainingCenterDatabase><Trackpoint><Time>2024-03-01T10:00:00Z</Time><Position><LatitudeDegrees>1</LatitudeDegrees><LongitudeDegrees>2</LongitudeDegrees></Position>
	<HeartRateBpm><Value>140</Value></HeartRateBpm><Extensions><HorizontalAccuracy>5</HorizontalAccuracy></Extensions></Trackpoint></TrainingCenterDatabase>`: {" acc=5", "HeartRateBpm"},

	`<kml><Placemark><Track><when>2024-03-01T10:00:00Z</when><coord>2 1</coord><angles>90 0 0</angles></Track></Placemark></kml>`: {"", "angles"},

	geometry("LineString", "[[2,1]]", `"coordinateProperties":{"times":[1709287200],"accuracy":[5],"heart":[140]}`): {" acc=5", "heart"},
}

func TestTF5_AllFormatsKnowTheSameNamesAndReportTheOthers(t *testing.T) {
	for text, want := range extendedPoints {
		rows, s, err := readAll(strings.NewReader(text))
		assert.NoError(t, err, text)
		assert.Equal(t, "import"+atTen+want.measurements, describeAll(rows), text)
		assert.Equal(t, want.ignored, s.Ignored.String(), text)
	}
}

func TestElementsOfGPXAreMappedAndIgnoredLikeColumns(t *testing.T) {
	text := gpxWith("<speed>3</speed><extensions><v>36</v><err>5</err></extensions>")
	rows, _, err := readMapped(text, "speed_kmh=v,accuracy=err")
	require.NoError(t, err)
	require.Equal(t, "import"+atTen+" acc=5 speed=10", describeAll(rows))

	rows, _, err = readWith(strings.NewReader(text), Options{Now: now, Ignore: []string{"speed"}})
	require.NoError(t, err)
	require.Equal(t, "import"+atTen, describeAll(rows))
}
