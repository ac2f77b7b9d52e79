package cli

import (
	"bytes"
	"fmt"
	"log/slog"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
)

func TestLogger_PrintsNoSavedPointInsideAValue(t *testing.T) {
	type parked struct{ At geo.SavedPoint }
	type pickup struct{ geo.SavedPoint }
	type embedding struct{ parked }
	type scooter struct{ last geo.SavedPoint }
	type ring struct {
		Next *ring
		At   *geo.SavedPoint
	}
	at := geo.SavedPoint{Lat: 471_400_000, Lng: 95_200_000}
	loop := &ring{At: &at}
	loop.Next = loop
	for name, value := range map[string]any{
		"field":      parked{at},
		"pointer":    &parked{at},
		"slice":      []geo.SavedPoint{at},
		"array":      [1]*geo.SavedPoint{&at},
		"map":        map[string]any{"a": []any{parked{at}}},
		"embedded":   []pickup{{at}},
		"promoted":   embedding{parked{at}},
		"unexported": scooter{at},
		"cycle":      loop,
		"error":      fmt.Errorf("park: %v", parked{at}),
	} {
		for _, format := range []string{"json", "text"} {
			var out bytes.Buffer
			log := newLogger(&out, config.Log{Format: format})
			log.With("bound", value).Info("parked", "state", value, slog.Group("group", "state", value))
			require.Contains(t, out.String(), "parked")
			withoutTime := regexp.MustCompile(`^\{"time":"[^"]*"|^[0-9:]+ `).ReplaceAllString(out.String(), "")
			require.NotRegexp(t, `[0-9][0-9.]`, withoutTime, "%s as %s: a coordinate can be printed in any unit", name, format)
		}
	}
}

func TestLogger_PrintsValuesWithoutASavedPoint(t *testing.T) {
	type order struct {
		Rider string
		At    *geo.SavedPoint
	}
	var out bytes.Buffer
	newLogger(&out, config.Log{Format: "json"}).Info("placed", "order", order{Rider: "ann"}, "nothing", nil)
	require.Contains(t, out.String(), `"order":{"Rider":"ann","At":null},"nothing":null`)
}
