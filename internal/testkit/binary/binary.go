// Package binary builds the kith command for tests that run it as a process.
package binary

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Variable names a kith command that is built already. testrun sets it, so that not every
// package builds its own.
const Variable = "KITH_TEST_BINARY"

// Build returns the path of the kith command: the one that Variable names, or a new one
// in dir. It has no race detector: what it runs is watched where nodes run in tests.
func Build(dir string) (path string, err error) {
	if path = os.Getenv(Variable); path != "" {
		return path, nil
	}
	path = filepath.Join(dir, "kith")
	out, err := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-w", "-o", path, "github.com/kith-nearby/kith/cmd/kith").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build kith: %w\n%s", err, out)
	}
	return path, nil
}
