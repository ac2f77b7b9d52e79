// Command kith is the Kith server and its tools. See kith --help.
package main

import "github.com/kith-nearby/kith/cmd/internal/cli"

// version is set at a release: go build -ldflags "-X main.version=v1.2.3".
var version string

func main() { cli.Main(version) }
