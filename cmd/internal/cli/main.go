// Package cli is the kith command: flags, configuration and output.
package cli

import (
	"os"
	"time"
)

// Main runs the command line and exits.
func Main(build Build) {
	os.Exit(run(os.Args[1:], &console{in: os.Stdin, out: os.Stdout, err: os.Stderr, env: os.Environ(), now: time.Now, build: build}))
}
