package geo_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
)

func ExampleSavedPoint() {
	at, err := geo.FromDegrees(47.14, 9.52)
	if err != nil {
		log.Fatal(err)
	}
	saved := geo.SavedPoint(at)
	state, err := json.Marshal(saved)
	fmt.Println(string(state), err)
	fmt.Println(saved)
	fmt.Println(geo.Point(saved).Degrees())
	// Output:
	// {"Lat":471400000,"Lng":95200000} <nil>
	// (hidden)
	// 47.14 9.52
}

type parked struct{ At geo.SavedPoint }

var vaduz = geo.SavedPoint{Lat: 471_400_000, Lng: 95_200_000}

func TestG6_NoVerbPrintsASavedPoint(t *testing.T) {
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%d", "%x"} {
		require.Equal(t, "(hidden)", fmt.Sprintf(verb, vaduz))
		require.Equal(t, "(hidden)", fmt.Sprintf(verb, &vaduz))
		require.Contains(t, fmt.Sprintf(verb, parked{vaduz}), "(hidden)")
	}
}

func TestG6_OnlyAJSONLoggerPrintsASavedPointAndOnlyInsideAValue(t *testing.T) {
	var out bytes.Buffer
	asText, asJSON := slog.New(slog.NewTextHandler(&out, nil)), slog.New(slog.NewJSONHandler(&out, nil))
	asText.Info("parked", "at", vaduz, "pointer", &vaduz, "inside", parked{vaduz})
	asJSON.Info("parked", "at", vaduz, "pointer", &vaduz)
	require.NotContains(t, out.String(), "471400000")

	asJSON.Info("parked", "inside", parked{vaduz})
	require.Contains(t, out.String(), "471400000", "the manual warns of this")
}
