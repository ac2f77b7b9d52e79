// Package demo is what `kith dev` runs: a simulated town on one or several nodes in this process.
package demo

import (
	"context"
	"iter"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Server is a node for trying, or several behind one address.
type Server interface {
	DrainAsked() <-chan struct{}
	ForceAsked() <-chan struct{}
	Failed() <-chan error
	Close(ctx context.Context) error
	ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error
	SetCards(ctx context.Context, people []model.Person) error
	PutRoom(ctx context.Context, id presence.RoomID, s node.RoomSettings) (created bool, err error)
	// Lead calls work with a running node. If that node is killed or drained, it ends the context of work, and
	// calls work again with another.
	Lead(ctx context.Context, work func(context.Context, *node.Node) error) error
	PublicURL() string
	SocketURL() string
	AdminURL() string
}

// devAlone is the only node of a kith dev.
type devAlone struct{ *node.Node }

// Close quits: what a drain would save is thrown away.
func (a devAlone) Close(context.Context) error {
	a.Quit()
	return nil
}

// Open starts the given number of nodes.
func Open(ctx context.Context, cfg config.Config, opt node.Options, nodes int) (Server, error) {
	if nodes > 1 {
		return openNodes(ctx, cfg, opt, nodes)
	}
	n, err := node.Open(ctx, cfg, opt)
	return devAlone{n}, err
}
