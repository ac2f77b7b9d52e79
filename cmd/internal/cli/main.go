// Package cli is the kith command: flags, configuration and output.
package cli

import (
	"os"
	"time"
)

// Main runs the command line and exits. release is the version set by the linker, if any.
func Main(release string) {
	os.Exit(run(os.Args[1:], &console{in: os.Stdin, out: os.Stdout, err: os.Stderr, env: os.Environ(), now: time.Now, release: release}))
}
