package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/mapfile"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/config"
)

// mapFile returns the absolute path of the archive that --tiles names, or "" if it names none.
func (cmd *initCommand) mapFile(service bool) (string, error) {
	if slices.Contains([]string{"ask", "osm", "none"}, cmd.Tiles) {
		return "", nil
	}
	path, err := filepath.Abs(cmd.Tiles)
	if err == nil {
		_, err = mapfile.Check(path)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("--tiles must be osm, none or the path of a PMTiles archive, and %s does not exist", path)
	case err != nil:
		return "", fmt.Errorf("--tiles: %w", err)
	case service && hiddenFromService(path):
		return "", fmt.Errorf("--tiles: the service cannot read %s; move it to /srv, and make it readable by all users", path)
	}
	return path, nil
}

// hiddenFromService reports whether kith.service lacks access to a file. It runs as a user of its own,
// without home directories and with private temporary ones.
func hiddenFromService(path string) bool {
	info, err := os.Stat(path)
	return err != nil || info.Mode()&0o004 == 0 ||
		slices.ContainsFunc([]string{"/home", "/root", "/tmp", "/var/tmp"}, func(dir string) bool { return strings.HasPrefix(path, dir+"/") })
}

func mapFindings(ui config.UI) []doctor.Finding {
	if !ui.Enabled || ui.MapFile == "" {
		return nil
	}
	if _, err := mapfile.Check(ui.MapFile); err != nil {
		what, remedy, _ := strings.Cut(err.Error(), "; ")
		return []doctor.Finding{{Level: doctor.Faulty, What: what, Do: remedy}}
	}
	return []doctor.Finding{{What: ui.MapFile + " is a Protomaps basemap"}}
}
