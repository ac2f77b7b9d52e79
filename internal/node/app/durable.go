package app

import (
	"context"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/node/durablestore"
)

// addDurable returns a Spec whose actors keep their state in the database.
func (a *App) addDurable(spec host.Spec, p *placement) host.Spec {
	a.durable[spec.Name] = spec.Kind
	kind := &durable.Kind{Name: spec.Name, New: spec.New, Mailbox: spec.Mailbox}
	kind.Predecessors = p.predecessors
	kind.LastSaveFailed = func(id uint64, err error) { a.warnings.lastSaveFailed(p.name, id, err) }
	spec.New, spec.Policy.Restart = kind.Wrap, host.Temporary
	return spec
}

// ConnectDurable passes the commits of durable actors to their store.
func ConnectDurable(s *host.Services, db *durablestore.Service) {
	host.HandleCast(s, func(c *durable.Commit) { db.Submit(&c.Op, c.Done) })
}

// WakeDurable starts the durable actors that are due, each on its owner, until ctx ends.
func (a *App) WakeDurable(ctx context.Context, h *host.Host, db *durablestore.Service) {
	db.RunDue(ctx, slices.Sorted(maps.Keys(a.durable)), func(ctx context.Context, row durable.Row) error {
		_, err := a.askDurable(ctx, h, actors.Name{Kind: a.durable[row.Kind], Key: row.Key}, &durable.Wake{})
		return err
	})
}
