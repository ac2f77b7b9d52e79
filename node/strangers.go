package node

import (
	"context"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/listings"
	"github.com/kith-nearby/kith/internal/node/loader"
)

// openListings starts the writer of the cells in which strangers are listed.
func (n *Node) openListings(ctx context.Context) (_ closer, err error) {
	if n.strangers, err = listings.Rules(ctx, &n.cfg.Strangers, n.store); err != nil {
		return nil, err
	}
	n.listings = listings.New(n.store, n.strangers, n.now, n.log)
	n.ready.AddProblem(n.listings.Problem)
	q := n.listings.Queue
	sweep := func(ctx context.Context) {
		defer n.common.Election.Lead("listings", n.listings.Sweep)()
		<-ctx.Done()
	}
	return n.writing(q.Dropped, q.Flush, q.Job(n.log), sweep), nil
}

// strangersPort is nil if this node does not serve strangers.
func (n *Node) strangersPort() ports.Strangers {
	if n.strangers == nil {
		return nil
	}
	return n.holds.Strangers(account.Strangers{Accounts: n.accounts, Rules: n.strangers})
}

func (n *Node) loader() loader.Loader {
	l := loader.Loader{Store: n.store, Now: n.now}
	if n.cfg.Strangers.Enabled {
		l.CellsPerDay = n.cfg.Strangers.CellsPerDay
	}
	return l
}
