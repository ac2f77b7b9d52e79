package scenarios

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/maptest"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestMapFile_IsServedOnlyIfConfigured(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		anybody := tw.start().holder("", anyNode)
		anybody.expect(404, "GET /map.pmtiles", nil)
		require.NotContains(t, anybody.expect(200, "GET /", nil), "mapFile")
		tw.cfg.UI.MapFile = maptest.File(t)
		tw.restart()
		require.Equal(t, string(maptest.Archive(maptest.Metadata)), anybody.expect(200, "GET /map.pmtiles", nil))
		require.Contains(t, anybody.ok(http.MethodGet, "/", nil), "mapFile")
	})
}

func TestMapFile_AMissingOneDoesNotStopTheNode(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.cfg.UI.MapFile = maptest.File(t) + ".later"
		anybody := tw.start().holder("", anyNode)
		require.NotContains(t, anybody.expect(503, "GET /map.pmtiles", nil), ".later")
		require.Contains(t, anybody.expect(200, "GET /", nil), "mapFile", "an open page keeps trying")
		require.NoError(t, os.Rename(maptest.File(t), tw.cfg.UI.MapFile))
		task.Pause(t.Context(), time.Minute)
		anybody.expect(200, "GET /map.pmtiles", nil)
	})
}

func TestMapFile_CanBeOverwritten(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.cfg.UI.MapFile = maptest.File(t)
		anybody := tw.start().holder("", anyNode)
		next := maptest.Archive(strings.Replace(maptest.Metadata, "4.0.3", "4.10.0-longer", 1))
		require.NoError(t, os.WriteFile(tw.cfg.UI.MapFile, next, 0o600))
		anybody.expect(503, "GET /map.pmtiles", nil)
		task.Pause(t.Context(), time.Minute)
		require.Equal(t, string(next), anybody.expect(200, "GET /map.pmtiles", nil))
	})
}

func TestMapFile_ExcludesATileServer(t *testing.T) {
	cfg := nodetest.Config(t)
	cfg.UI.MapFile, cfg.UI.TilesURL = maptest.File(t), "https://tiles.example/{z}/{x}/{y}"
	require.ErrorContains(t, cfg.Validate(), "ui.map_file: cannot be used with ui.tiles_url")
}
