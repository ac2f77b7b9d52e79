// Command kith is the Kith server and its tools. See kith --help.
package main

import "github.com/kith-nearby/kith/cmd/internal/cli"

// The linker sets these: go build -ldflags "-X main.commit=0123abc".
var version, commit string

func main() { cli.Main(cli.Build{Version: version, Commit: commit}) }
