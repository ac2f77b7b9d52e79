package node

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// openStrangers makes the rules by which users meet strangers, and the actors where they
// do. The key is in the store, so all nodes of a cluster give a stranger the same id.
func (n *Node) openStrangers(ctx context.Context, factories map[actors.Kind]host.Factory) (err error) {
	c := &n.cfg.Strangers
	if !c.Enabled {
		return nil
	}
	key := make([]byte, presence.StrangerKeySize)
	_, _ = rand.Read(key) // it never fails
	if key, err = n.store.Secret(ctx, "strangers", key); err != nil {
		return err
	}
	if n.strangers, err = presence.NewStrangers(c.RadiusM, c.Tick, c.Rotate, c.MinPeople, c.Most, key); err != nil {
		return err
	}
	factories[actors.CellKind] = func(id uint64, now time.Time) actors.Core { return cell.New(n.strangers, geo.Cell(id), now) }
	factories[actors.MirrorKind] = func(uint64, time.Time) actors.Core { return cell.NewMirror(n.strangers) }
	return nil
}

// strangersPort is nil if this node does not serve strangers.
func (n *Node) strangersPort() ports.Strangers {
	if n.strangers == nil {
		return nil
	}
	return account.Strangers{Accounts: n.accounts, Rules: n.strangers}
}

func (n *Node) loader() Loader {
	l := Loader{Store: n.store, Now: n.now}
	if n.strangers != nil {
		l.CellsPerDay = n.cfg.Strangers.CellsPerDay
	}
	return l
}
