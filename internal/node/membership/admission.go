package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// ContactLease is held by one node of a cluster, under its link address. Through it, a node
// finds the cluster that uses its database even if its Redis does not list that cluster.
const ContactLease = "contact"

// A running node repeats the checks of admission, each of which costs a TLS handshake. It repeats
// those that have passed only at the longer interval.
const (
	recheckEvery  = 10 * time.Second
	recheckStable = time.Minute
)

const contactTimeout = 2 * time.Second

// conflict is the reason why this node cannot form a cluster with another.
type conflict struct {
	error
	with model.Instance
}

// Admit fails if the running nodes are configured differently from this one. It runs before
// the node registers, so a refused node does not disturb them. The checks repeat until stop
// is called, because nodes may start at the same moment or be unreachable at first.
func (o *Others) Admit(ctx context.Context, fail func(error)) (stop func(), err error) {
	if err := o.checkPeers(ctx, o.contact); err != nil {
		return nil, fmt.Errorf("cannot join the cluster: %w", err)
	}
	return task.Start(context.Background(),
		func(ctx context.Context) { o.keepChecking(ctx, fail) },
		task.Every(databaseLeaseTTL/4, func(ctx context.Context) { o.contact(ctx) })), nil
}

// CheckPeers is the first check of Admit, for a node that has not opened its database and has no
// links. database is the id stored in that database, and contact the holder of ContactLease.
func CheckPeers(ctx context.Context, cfg *config.Config, c *cluster.Config, place *liveness.Place, database []byte, contact string, p Ports) error {
	o := &Others{cfg: *c, config: cfg, place: place, ports: p, self: newIdentity(cfg, database)}
	if err := o.checkPeers(ctx, func(context.Context) string { return contact }); err != nil {
		return fmt.Errorf("cannot join the cluster: %w", err)
	}
	return nil
}

func (o *Others) keepChecking(ctx context.Context, fail func(error)) {
	var checked *cluster.View
	for last := time.Now(); task.Tick(ctx, recheckEvery); {
		view := o.View()
		expired := time.Since(last) >= recheckStable
		if expired {
			last = time.Now()
			o.checks.expire()
		}
		alone := !slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Here() })
		unanswered := slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Here() && o.checks.failed(m.Instance) > 0 })
		if view != checked || expired || alone || unanswered {
			checked = view
			o.recheck(ctx, fail)
		}
	}
}

// recheck stops a node that conflicts with an older one and has never had a peer, or whose kinds
// conflict, since gossip does not keep such nodes apart. Any other node only logs the conflict.
func (o *Others) recheck(ctx context.Context, fail func(error)) {
	var c conflict
	if !errors.As(o.checkPeers(ctx, o.contact), &c) || ctx.Err() != nil {
		return
	}
	v := o.Members.View()
	first := v.Self.Former == 0 && len(v.Others) == 0
	mustLeave := first || errors.Is(c.error, errKinds)
	if mustLeave && o.youngerThan(c.with) {
		fail(fmt.Errorf("cannot join the cluster: %w", c))
		return
	}
	o.ports.Log.Error("a node with a conflicting configuration is running; its users and ours do not see each other", "err", c)
}

func (o *Others) youngerThan(other model.Instance) bool {
	self := o.View().Self.Instance
	return other.Epoch != 0 && (self.Epoch == 0 || liveness.Older(other, self))
}

// checkPeers compares this node with those in the registry, and with the database's contact.
func (o *Others) checkPeers(ctx context.Context, contact func(context.Context) string) error {
	rows, _ := o.place.Living(ctx) // without Redis, the contact is still checked
	o.checks.keep(rows)
	if err := spread.Do(len(rows), liveness.Probers, func(i int) error { return o.checkRow(ctx, &rows[i]) }); err != nil {
		return err
	}
	link := contact(ctx)
	if link == "" {
		return nil
	}
	// After Redis lost its data, the contact needs up to two heartbeats to register again.
	giveUp := time.Now().Add(3*o.config.Liveness.Heartbeat + time.Second)
	for !ListsLink(rows, link) {
		other, err := o.checkLink(ctx, link, model.Instance{})
		if err != nil || !other.Serving {
			return err
		}
		if time.Now().After(giveUp) {
			return conflict{OtherRedis(other.Name), other.instance()}
		}
		task.Pause(ctx, 250*time.Millisecond)
		if rows, err = o.place.Living(ctx); err != nil {
			break
		}
	}
	return nil
}

// ListsLink reports whether an instance has this link address.
func ListsLink(rows []registry.Row, link string) bool {
	return slices.ContainsFunc(rows, func(r registry.Row) bool { return r.Addresses.Link == link })
}

// OtherRedis is the error for a node with the same database and a different Redis.
func OtherRedis(name string) error {
	return fmt.Errorf("node %s uses this database with a different Redis; set the same redis.url on all nodes", name)
}

func (o *Others) checkRow(ctx context.Context, row *registry.Row) error {
	if row.Addresses.Link != "" {
		return o.checkListedLink(ctx, row)
	}
	if o.place.Probe(ctx, registry.Probe{Life: registry.Life{Instance: row.Instance}, Address: row.Addresses.Public}) {
		return conflict{NotClustered(row), row.Instance}
	}
	return nil
}

func (o *Others) checkListedLink(ctx context.Context, row *registry.Row) error {
	if o.checks.passed(row.Instance) {
		return nil
	}
	other, err := o.checkLink(ctx, row.Addresses.Link, row.Instance)
	if err == nil {
		o.checks.note(row.Instance, other.instance() == row.Instance)
		return nil
	}
	// A node of another cluster may have been given the address of one that has crashed.
	identified := other.instance() == row.Instance
	if identified || Beats(ctx, o.place, row, o.config.Liveness.Heartbeat) {
		return err
	}
	return nil
}

// NotClustered is the error for a single node in the stage of a cluster.
func NotClustered(row *registry.Row) error {
	return fmt.Errorf("node %s runs in this Redis stage without cluster.secret; stop it, or set another redis.stage", row.Name)
}

// checkLink compares this node with the one at a link address, and returns its identity.
// A node that does not answer is no conflict: it may have just crashed.
func (o *Others) checkLink(ctx context.Context, link string, listed model.Instance) (Identity, error) {
	if o.Links != nil && link == o.Links.Address() && (listed.Name == "" || listed.Name == o.self.Name) {
		return Identity{}, nil
	}
	other, err := Identify(ctx, &o.cfg, link, o.ports.Now)
	switch {
	case errors.Is(err, cluster.ErrSecret):
		return Identity{}, conflict{WrongSecret(link), listed}
	case err != nil || other.Process == o.self.Process:
		if listed.Name != "" && listed.Name != o.self.Name && ctx.Err() == nil {
			o.ports.Log.Warn("a registered node does not answer on its link port; if it is running, check the firewall and its cluster.advertise", "node", listed.Name, "address", link)
		}
		return Identity{}, nil
	case other.Name == o.self.Name:
		err = fmt.Errorf("a node named %s is already running at %s; give each node its own node.name", other.Name, link)
	default:
		err = o.self.Mismatch(&other)
	}
	if err != nil {
		return other, conflict{err, other.instance()}
	}
	if o.self.OtherPushKey(&other) {
		o.ports.Log.Warn("nodes differ in push.private_key, so some notifications are not sent; set the same key on all nodes", "node", other.Name)
	}
	if other.Skew.Abs() >= MaxSkew {
		o.ports.Log.Warn("clock skew between nodes; run NTP on all machines", "node", other.Name, "skew", other.Skew.Round(time.Millisecond))
	}
	return other, nil
}

// contact acquires or renews ContactLease. If another node holds it, contact returns that
// node's link address.
func (o *Others) contact(ctx context.Context) (link string) {
	if !o.config.Store.Postgres() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	// Reading first takes one cheap statement on every node but the holder. Readiness reports a failing database.
	if link, _ = o.ports.Store.LeaseHolder(ctx, ContactLease); link != "" && link != o.Links.Address() {
		return link
	}
	if held, err := o.ports.Store.Lease(ctx, ContactLease, o.Links.Address(), databaseLeaseTTL); err != nil || held {
		return ""
	}
	link, _ = o.ports.Store.LeaseHolder(ctx, ContactLease)
	return link
}
