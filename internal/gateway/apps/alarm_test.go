package apps

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestAlarm(t *testing.T) {
	traccar9 := func(replacements ...string) string {
		return strings.NewReplacer(replacements...).Replace(strings.Replace(location, `"extras":{}`, `"extras":{"alarm":"sos"}`, 1))
	}
	for _, c := range []struct {
		name, query, body string
		sos               bool
		fixes, refused    int
	}{
		{"query", "id=7&timestamp=1767225600&alarm=sos&" + at, "", true, 1, 0},
		{"form", "", "id=7&timestamp=1767225600&Alarm=SOS&" + at, true, 1, 0},
		{"extras", "", `{"location":` + traccar9() + `}`, true, 1, 0},
		{"template", "", `{"location":` + strings.Replace(location, `"extras":{}`, `"alarm":"sos"`, 1) + `}`, true, 1, 0},
		{"in a batch", "", `{"location":[` + traccar9() + `,` + location + `]}`, true, 2, 0},
		{"no alarm", at, "", false, 1, 0},
		{"another alarm", "alarm=lowBattery&" + at, "", false, 1, 0},
		{"alone", "alarm=sos", "", true, 0, 0},
		{"form without a position", "", "id=7&timestamp=1767225600&alarm=sos", true, 0, 0},
		{"JSON without a position", "", `{"location":{"extras":{"alarm":"sos"}}}`, true, 0, 0},
		{"impossible position", "alarm=sos&lat=91&lon=1", "", true, 0, 1},
		{"unreadable position", "alarm=sos&lat=%LAT&lon=%LON", "", true, 0, 1},
		{"unreadable time", "alarm=sos&time=%TIME&" + at, "", true, 0, 1},
		{"clock ahead", "alarm=sos&timestamp=1867225600&" + at, "", true, 0, 1},
		{"queued for 61 minutes", "", `{"location":` + traccar9("2026-01-01T00:00", "2025-12-31T22:59") + `}`, true, 1, 0},
		{"position of 25 hours ago", "alarm=sos&timestamp=1767135600&" + at, "", true, 1, 0},
	} {
		r, err := Decode(c.query, []byte(c.body), now)
		require.NoError(t, err, c.name)
		require.Equal(t, c.sos, r.SOS, c.name)
		require.Len(t, r.Fixes, c.fixes, c.name)
		require.Len(t, r.Refused, c.refused, c.name)
	}
}

func TestAlarm_OnlyVersion9NamesItsPoint(t *testing.T) {
	point := func(timestamp string) string { return `{"timestamp":"` + timestamp + `","extras":{"alarm":"sos"}}` }
	batch := func(points ...string) string { return `{"location":[` + strings.Join(points, ",") + `]}` }
	earlier, later, untimed := point("2025-12-31T23:00:00Z"), point("2026-01-01T00:00:00Z"), `{"extras":{"alarm":"sos"}}`
	for name, c := range map[string]struct {
		query, body string
		want        presence.Millis
	}{
		"version 10":                {query: "alarm=sos&timestamp=1767225600&" + at},
		"version 9":                 {body: batch(later), want: 1767225600_000},
		"the newest of a batch":     {body: batch(later, earlier), want: 1767225600_000},
		"a clock that is ahead":     {body: batch(point("2026-01-01T02:00:00Z")), want: 1767232800_000},
		"without a time":            {body: batch(untimed)},
		"beside one without a time": {body: batch(untimed, later)},
	} {
		r, err := Decode(c.query, []byte(c.body), now)
		require.NoError(t, err, name)
		require.True(t, r.SOS, name)
		require.Equal(t, c.want, r.AlarmAt, name)
	}
}
