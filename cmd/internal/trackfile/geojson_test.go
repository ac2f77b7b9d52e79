package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/apps"
)

func featureWith(properties string) string {
	return `{"type":"Feature","geometry":{"type":"Point","coordinates":[2,1]},"properties":{` + properties + `}}`
}

func TestOverland_ImportAndLiveIntakeKeepTheSameRecords(t *testing.T) {
	for properties, kept := range map[string]int{
		`"motion":[]`: 1,
		`"action":""`: 1,
		`"action":"visit","arrival_date":"2024-03-01T08:00:00Z","departure_date":null`: 0,
		`"action":"did_enter_background"`:                                              0,
		`"action":"paused_location_updates"`:                                           0,
		`"type":"trip","mode":"walk"`:                                                  0,
	} {
		properties += `,"timestamp":"2024-03-01T10:00:00Z"`
		for _, text := range []string{`{"locations":[` + featureWith(properties) + `]}`, featureWith(properties + `,"battery_state":"full"`)} {
			live, err := apps.Decode("", []byte(text), now)
			require.NoError(t, err)
			require.Len(t, live.Fixes, kept, text)
			rows, _, err := readAll(strings.NewReader(text))
			require.NoError(t, err)
			require.Len(t, rows, kept, text)
		}
	}
}

func TestGeoJSON_WhichPointsAreFixes(t *testing.T) {
	for properties, want := range map[string]string{
		`"date":"2024-03-01T10:00:00Z"`:                                 "import" + atTen,
		`"date":1709287200000`:                                          "import" + atTen,
		`"date":"2024-03-01","time":"10:00"`:                            "import" + atTen,
		`"date":"2024-03-01","hour":"10:00"`:                            "",
		`"date":"2024-03-01T10:00:00Z","google_maps_url":"http://maps"`: "",
		`"ts":1709287200,"action":"delivery","type":"trip"`:             "import" + atTen,
		`"ts":1709287200,"action":"visit","arrival_date":null`:          "",
	} {
		rows, _, err := readAll(strings.NewReader(`{"features":[` + featureWith(properties) + `]}`))
		require.NoError(t, err)
		require.Equal(t, want, describeAll(rows), properties)
	}
}
