package command

import (
	"context"

	"github.com/kith-nearby/kith/cmd/internal/cli"
	"github.com/kith-nearby/kith/node"
)

// Main runs the command in os.Args and exits. The commands serve and dev open their nodes with opt.
//
// If opt.Log is nil, they log as the keys log.level and log.format say, and make that logger the
// default of package slog. dev replaces opt.Listen.
//
// started may be nil. Otherwise it is called on a goroutine of its own once the node serves, and
// may run until ctx ends, which is when the node begins to drain. An error before that drains the
// node, and the program exits with status 1. With dev --nodes, started runs for one node at a time:
// when that node is killed, ctx ends, and started is called again with another.
func Main(opt node.Options, started func(ctx context.Context, n *node.Node) error) {
	cli.Embed(opt, started)
}
