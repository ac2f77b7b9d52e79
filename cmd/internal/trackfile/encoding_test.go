package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const saveAsUTF8 = "save it as UTF-8"

func TestTF8_OtherWideEncodingsAreRefused(t *testing.T) {
	for name, text := range walks {
		for _, enc := range []encoding.Encoding{
			unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
			utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
		} {
			file, err := enc.NewEncoder().String(text)
			require.NoError(t, err)
			_, _, err = readAll(strings.NewReader(file))
			assert.ErrorContains(t, err, saveAsUTF8, "%s in %v", name, enc)
		}
	}
}

func TestTF8_AnInvalidByteIsRefusedWhereItIsRead(t *testing.T) {
	for name, text := range map[string]string{
		"device":            "time,lat,lng,device\n2026-01-31,1,2,tablet\n2026-01-31,1,2,tablet\n2026-01-31,1,2,Zo\xeb\n",
		"two people":        "time,lat,lng,user\n2026-01-31,1,2,Ren\xe9\n2026-01-31,3,4,Ren\xe8\n",
		"degree sign":       "time,lat,lng\n2026-01-31,34\xb036'S,58\xb022'W\n",
		"unit of a value":   "time,lat,lng,heading\n2026-01-31,1,2,90\xb0\n",
		"unit of a column":  "time,lat,lng,speed (\xea\xec/\xf7)\n2026-01-31,1,2,36\n",
		"unit of a row":     "time,lat,lng,speed\n,,,\xea\xec/\xf7\n2026-01-31,1,2,36\n",
		"unit of a key":     `[{"time":"2026-01-31","lat":1,"lng":2,"speed (` + "\xea\xec/\xf7" + `)":36}]`,
		"device in JSON":    `[{"time":"2026-01-31","lat":1,"lng":2,"device":"Zo` + "\xeb" + `"}]`,
		"device in GPX":     `<gpx creator="Kith"><trk><name>Zo` + "\xeb" + `</name><trkpt lat="1" lon="2"><time>2026-01-31</time></trkpt></trk></gpx>`,
		"topic of a record": "2026-01-31T12:00:00Z\t*\t" + `{"_type":"location","tst":1769860800,"lat":1,"lon":2,"topic":"owntracks/ann/Zo` + "\xeb\"}\n",
	} {
		for _, mark := range []string{"", "\ufeff"} { // the decoder does not replace invalid bytes after a mark
			_, _, err := readAll(strings.NewReader(mark + text))
			assert.ErrorContains(t, err, saveAsUTF8, name)
		}
	}
}

func TestTF8_AnInvalidByteIsHarmlessElsewhere(t *testing.T) {
	const gpx = `<gpx><trk><name>Caf` + "\xe9" + `</name><trkpt lat="1" lon="2"><time>2026-01-31</time></trkpt></trk></gpx>`
	for _, text := range []string{gpx, "Zo\xeb's walk\ntime,lat,lng,note\n2026-01-31,1,2,Caf\xe9\n"} {
		rows, _, err := readAll(strings.NewReader(text))
		require.NoError(t, err)
		require.Len(t, rows, 1)
	}
	_, _, err := readWith(strings.NewReader(gpx), Options{Now: now, Only: "Café"})
	require.ErrorContains(t, err, saveAsUTF8, "unless the track is chosen by its name")
}

func TestTF7_AnInvalidByteInAValueCostsOnlyItsPoint(t *testing.T) {
	rows, summary, err := readAll(strings.NewReader("time,lat,lng\n2026-01-30,1,2\n2026-01-31,1\xb0,2\n2026-01-31,3,4\n"))
	require.NoError(t, err)
	require.Len(t, rows, 2)
	require.Equal(t, 1, summary.Invalid.Count)
	require.Regexp(t, "line 3: .*"+saveAsUTF8, summary.Notes.String())
}

func TestTheEndOfFileMarkOfDOSIsNoPartOfADevice(t *testing.T) {
	rows, _, err := readAll(strings.NewReader("time,lat,lng,device\n2026-01-31,1,2,phone\x1a"))
	require.NoError(t, err)
	require.EqualValues(t, "import:phone", rows[0].Device)
}
