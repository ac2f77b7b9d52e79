package scenarios

import (
	"context"

	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

// Node is a running node with the parts that a test may read.
type Node struct {
	*node.Node
	*probe.Parts
}

// openNode is node.Open for a test that has no town.
func openNode(ctx context.Context, cfg config.Config, opt node.Options) (*Node, error) {
	return openProbed(ctx, cfg, opt, probe.Settings{})
}

// openNode is node.Open with the town's settings. The node does not take a slot.
func (tw *town) openNode(ctx context.Context, cfg config.Config, opt node.Options) (*Node, error) {
	return openProbed(ctx, cfg, opt, tw.settings)
}

func openProbed(ctx context.Context, cfg config.Config, opt node.Options, settings probe.Settings) (*Node, error) {
	p := &probe.Probe{Settings: settings}
	n, err := node.Open(probe.With(ctx, p), cfg, opt)
	if err != nil {
		return nil, err
	}
	return &Node{Node: n, Parts: &p.Parts}, nil
}
