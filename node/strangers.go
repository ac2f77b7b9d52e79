package node

import (
	"context"
	"crypto/rand"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// openStrangers makes the rules by which users meet strangers. The key is in the store,
// so all nodes of a cluster give a stranger the same id.
func (n *Node) openStrangers(ctx context.Context) (err error) {
	c := &n.cfg.Strangers
	if !c.Enabled {
		return nil
	}
	key := make([]byte, presence.StrangerKeySize)
	_, _ = rand.Read(key) // it never fails
	if key, err = n.store.Secret(ctx, "strangers", key); err != nil {
		return err
	}
	n.strangers, err = presence.NewStrangers(c.RadiusM, c.Tick, c.Rotate, c.MinPeople, c.Most, key)
	return err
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
	if n.cfg.Strangers.Enabled {
		l.CellsPerDay = n.cfg.Strangers.CellsPerDay
	}
	return l
}
