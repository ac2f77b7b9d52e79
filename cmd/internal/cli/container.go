package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
)

// container describes the container in which the command runs. The zero value is none.
type container struct {
	detected bool
	volume   string // the data directory of Kith's own image; "" in any other
}

// The Dockerfile creates both.
const (
	imageMarker = "/.kith-image"
	imageVolume = "/data"
)

func detectContainer() container {
	if exists(imageMarker) {
		return container{detected: true, volume: imageVolume}
	}
	// Docker creates the first file, and Podman the second.
	return container{detected: exists("/.dockerenv") || exists("/run/.containerenv")}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// defaultFile returns the configuration file for a command without --config. It may not exist.
func (c container) defaultFile() string {
	// A file that is mounted into the working directory has priority over the volume's.
	if c.volume == "" || exists(defaultConfig) {
		return defaultConfig
	}
	return filepath.Join(c.volume, defaultConfig)
}

// withVolumeRemedy adds the user id and the remedy to an error that the volume's permissions have caused.
func (c container) withVolumeRemedy(err error) error {
	if c.volume == "" || !c.volumeCaused(err) {
		return err
	}
	return fmt.Errorf(`%w
The container runs as user %d, who must be able to read and write %s and its files.
Mount the volume read-write, and change its owner: chown -R %[2]d:%[4]d DIRECTORY on the host, or fsGroup: %[4]d in Kubernetes`,
		err, os.Getuid(), c.volume, os.Getgid())
}

func (c container) volumeCaused(err error) bool {
	// Settings are missing or invalid if the file that holds them cannot be read.
	if _, invalid := errors.AsType[config.Faults](err); invalid {
		f, err := os.Open(filepath.Join(c.volume, defaultConfig))
		if err == nil {
			_ = f.Close()
		}
		return errors.Is(err, fs.ErrPermission)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		inVolume := strings.HasPrefix(failed.Path+"/", c.volume+"/")
		denied := errors.Is(failed, fs.ErrPermission) || errors.Is(failed, syscall.EROFS)
		return inVolume && denied
	}
	return errors.Is(err, sqlite.ErrAccess)
}
