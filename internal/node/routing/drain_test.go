package routing

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestH5_ANodeSaysWhatToSetBeforeItsDrainIsTooShort(t *testing.T) {
	var log strings.Builder
	r := &Router{cfg: Config{MovesPerS: 200, DrainWithin: 30 * time.Second, Log: slog.New(slog.NewTextHandler(&log, nil))}}
	for _, step := range []struct {
		users int
		want  string
	}{
		{3000, ""},
		{3100, "drain_within=39s"},
		{3800, ""}, // the advice still holds
		{100, ""},
		{250_000, "drain_within=52m5s"},
		{500_000, "moves_per_s=348"},
	} {
		log.Reset()
		r.adviseDrain(step.users)
		require.Contains(t, log.String(), step.want, step.users)
		require.Equal(t, step.want == "", log.Len() == 0, step.users)
	}
}

func TestH5_AnAdaptiveDrainNeedsOnlyALaterDeadline(t *testing.T) {
	var log strings.Builder
	r := &Router{cfg: Config{DrainWithin: 30 * time.Second, Log: slog.New(slog.NewTextHandler(&log, nil))}}
	r.adviseDrain(15_000)
	require.Empty(t, log.String())
	r.adviseDrain(40_000)
	require.Contains(t, log.String(), "drain_within=1m40s")
	require.NotContains(t, log.String(), "moves_per_s")
}
