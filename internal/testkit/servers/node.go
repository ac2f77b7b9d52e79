package servers

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// nodePrograms come in one package. Scripts, shells and npm itself run them by name, so only
// a copy that comes first in PATH is usable.
var nodePrograms = []string{"node", "npm"}

func (p Program) partOfNode() bool { return slices.Contains(nodePrograms, p.Name) }

// pathChange guards the update of PATH, because parallel tests call Need.
var pathChange sync.Mutex

// putInPath puts conda-forge's Node.js first in this process's PATH, if that copy is installed
// and PATH has no usable p. It does nothing for programs other than nodePrograms.
func (p Program) putInPath() error {
	if !p.partOfNode() {
		return nil
	}
	pathChange.Lock()
	defer pathChange.Unlock()
	bin := filepath.Join(condaPrefix(p.Name), "bin")
	_, err := os.Stat(filepath.Join(bin, p.Name))
	if installed := err == nil; !installed || p.usable() {
		return nil
	}
	// bin also has the programs of Node.js's dependencies, such as openssl, which must not hide the system's.
	links := filepath.Join(cacheDir(), "node-path")
	if err := os.MkdirAll(links, 0o755); err != nil {
		return err
	}
	for _, name := range nodePrograms {
		if err := os.Symlink(filepath.Join(bin, name), filepath.Join(links, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	others := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool { return dir == links })
	return os.Setenv("PATH", strings.Join(slices.Insert(others, 0, links), string(os.PathListSeparator)))
}
