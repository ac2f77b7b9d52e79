package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// contactLease is held by one node of a cluster, under its link address. Through it, a node
// finds the cluster that uses its database even if its Redis does not list that cluster.
const contactLease = "contact"

// recheckEvery is how often a running node repeats the checks of admission.
const recheckEvery = 10 * time.Second

// conflict is the reason why this node cannot form a cluster with another.
type conflict struct {
	error
	with presence.Instance
}

// admit fails if the running nodes are configured differently from this one. It runs before
// the node registers, so a refused node does not disturb them. The checks repeat until stop
// is called, because nodes may start at the same moment or be unreachable at first.
func (n *Node) admit(ctx context.Context) (stop func(), err error) {
	if n.others == nil {
		return func() {}, nil
	}
	if err := n.checkPeers(ctx); err != nil {
		return nil, fmt.Errorf("cannot join the cluster: %w", err)
	}
	stopChecks := every(recheckEvery, n.recheck)
	stopLease := every(databaseLeaseTTL/4, func(ctx context.Context) { n.contact(ctx) })
	return func() {
		stopChecks()
		stopLease()
	}, nil
}

// recheck stops a node that conflicts with an older one and has never had a peer. Any
// other node only logs the conflict.
func (n *Node) recheck(ctx context.Context) {
	var c conflict
	if !errors.As(n.checkPeers(ctx), &c) || ctx.Err() != nil {
		return
	}
	v := n.others.members.View()
	first := v.Self.Former == 0 && len(v.Others) == 0
	if first && c.with.Epoch != 0 && (v.Self.Epoch == 0 || older(c.with, v.Self.Instance)) {
		n.fail(fmt.Errorf("cannot join the cluster: %w", c))
		return
	}
	n.log.Error("a node with a conflicting configuration is running; its users and ours do not see each other", "err", c)
}

// checkPeers compares this node with those in the registry, and with the database's contact.
func (n *Node) checkPeers(ctx context.Context) error {
	rows, _ := n.place.living(ctx) // without Redis, the contact is still checked
	if err := spread.Do(len(rows), probers, func(i int) error { return n.checkRow(ctx, &rows[i]) }); err != nil {
		return err
	}
	link := n.contact(ctx)
	if link == "" {
		return nil
	}
	// After Redis lost its data, the contact needs up to two heartbeats to register again.
	giveUp := time.Now().Add(3*n.cfg.Liveness.Heartbeat + time.Second)
	for !listsLink(rows, link) {
		other, err := n.checkLink(ctx, link, presence.Instance{})
		if err != nil || !other.Serving {
			return err
		}
		if time.Now().After(giveUp) {
			return conflict{otherRedis(other.Name), other.instance()}
		}
		pauseFor(ctx, 250*time.Millisecond)
		var listed bool
		if rows, listed = n.place.living(ctx); !listed {
			break
		}
	}
	return nil
}

func listsLink(rows []registry.Row, link string) bool {
	return slices.ContainsFunc(rows, func(r registry.Row) bool { return r.Addresses.Link == link })
}

func otherRedis(name string) error {
	return fmt.Errorf("node %s uses this database with a different Redis; set the same redis.url on all nodes", name)
}

func (n *Node) checkRow(ctx context.Context, row *registry.Row) error {
	if row.Addresses.Link != "" {
		_, err := n.checkLink(ctx, row.Addresses.Link, row.Instance)
		return err
	}
	if n.place.probe(ctx, registry.Probe{Life: registry.Life{Instance: row.Instance}, Address: row.Addresses.Public}) {
		return conflict{notClustered(row), row.Instance}
	}
	return nil
}

func notClustered(row *registry.Row) error {
	return fmt.Errorf("node %s runs in this Redis stage without cluster.secret; stop it, or set another redis.stage", row.Name)
}

// checkLink compares this node with the one at a link address, and returns its identity.
// A node that does not answer is no conflict: it may have just crashed.
func (n *Node) checkLink(ctx context.Context, link string, listed presence.Instance) (identity, error) {
	o := n.others
	if link == o.links.Address() && (listed.Name == "" || listed.Name == o.self.Name) {
		return identity{}, nil
	}
	other, err := identify(ctx, &o.cfg, link, n.now)
	switch {
	case errors.Is(err, cluster.ErrSecret):
		return identity{}, conflict{wrongSecret(link), listed}
	case err != nil || other.Process == o.self.Process:
		if listed.Name != "" && listed.Name != o.self.Name && ctx.Err() == nil {
			n.log.Warn("a registered node does not answer on its link port; if it is running, check the firewall and its cluster.advertise", "node", listed.Name, "address", link)
		}
		return identity{}, nil
	case other.Name == o.self.Name:
		err = fmt.Errorf("a node named %s is already running at %s; give each node its own node.name", other.Name, link)
	default:
		err = o.self.mismatch(&other)
	}
	if err != nil {
		return identity{}, conflict{err, other.instance()}
	}
	if other.skew.Abs() >= maxSkew {
		n.log.Warn("clock skew between nodes; run NTP on all machines", "node", other.Name, "skew", other.skew.Round(time.Millisecond))
	}
	return other, nil
}

// contact acquires or renews contactLease. If another node holds it, contact returns that
// node's link address.
func (n *Node) contact(ctx context.Context) (link string) {
	if !n.cfg.Store.Postgres() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	if held, err := n.store.Lease(ctx, contactLease, n.others.links.Address(), databaseLeaseTTL); err == nil && !held {
		link, _ = n.store.LeaseHolder(ctx, contactLease) // readiness reports a failing database
	}
	return link
}
