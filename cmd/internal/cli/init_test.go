package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/testkit/maptest"
	"github.com/kith-nearby/kith/node/config"
)

func TestInit_TilesNeedConsent(t *testing.T) {
	for typed, want := range map[string]bool{"y\n": true, " Yes\r\n": true, "what\ny\n": true, "n\ny\n": false, "\ny\n": false, "": false} {
		var out strings.Builder
		require.Equal(t, want, askTiles(strings.NewReader(typed), &out), "%q", typed)
		require.Contains(t, out.String(), "IP address")
	}
}

func TestInit_TilesFromAFile(t *testing.T) {
	archive, dir := maptest.File(t), t.TempDir()
	t.Chdir(filepath.Dir(archive))
	initWith := func(tiles string) (string, error) {
		var out strings.Builder
		err := (&initCommand{Config: filepath.Join(dir, "kith.yaml"), Tiles: tiles}).Run(&console{out: &out})
		return out.String(), err
	}
	_, err := initWith("osn")
	require.ErrorContains(t, err, "must be osm, none or the path")
	require.NoError(t, os.WriteFile("cut.pmtiles", maptest.Archive(maptest.Metadata)[:200], 0o600))
	_, err = initWith("cut.pmtiles")
	require.ErrorContains(t, err, "is cut off")
	require.Equal(t, doctor.Faulty, mapFindings(config.UI{Enabled: true, MapFile: "cut.pmtiles"})[0].Level)
	require.NoError(t, os.Chmod(archive, 0o600))
	_, err = (&initCommand{Tiles: archive}).mapFile(true)
	require.ErrorContains(t, err, "the service cannot read")

	said, err := initWith(filepath.Base(archive))
	require.NoError(t, err)
	require.Contains(t, said, "Anyone can download")
	cfg, _, err := config.Load(config.Sources{File: filepath.Join(dir, "kith.yaml")})
	require.NoError(t, err)
	require.Equal(t, config.UI{Enabled: true, MapFile: archive}, cfg.UI)
	require.Equal(t, doctor.Fine, mapFindings(cfg.UI)[0].Level)
}
