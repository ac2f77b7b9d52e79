// Command node is cmd/kith under its former import path.
package main

import "github.com/kith-nearby/kith/cmd/internal/cli"

// The linker sets these: go build -ldflags "-X main.commit=0123abc".
var version, commit string

func main() { cli.Main(cli.Build{Version: version, Commit: commit}) }
