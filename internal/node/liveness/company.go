package liveness

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/presence"
)

// company watches for other instances in the same stage. Without gossip and links,
// nodes do not connect to each other, so users of two nodes would not see each other.
// A node therefore does not start beside one that answers. Two nodes may still meet
// later, if Redis was away or both started at once; then the younger one ends. With
// gossip there is no company.
type company struct {
	name, stage string
	log         *slog.Logger
	standing    func() *registry.Standing
	fail        func(error) // ends the node

	mu   sync.Mutex
	over bool                          // this node ends because of another
	seen map[model.Instance]*companion // in the last listing; at most registry.MaxInstances
}

// companion is an instance of another name whose beat is fresh.
type companion struct {
	seq   uint64
	beats bool // its beat number rose; a killed instance may have a fresh row, but never beats
	told  bool
}

func newCompany(name, stage string, log *slog.Logger) *company {
	return &company{name: name, stage: stage, log: log}
}

// gauge counts the other instances that beat.
func (c *company) gauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "kith", Name: "instances_apart",
		Help: "Other live instances in this stage whose users cannot see the users of this one.",
	}, func() float64 { return float64(len(c.beating())) })
}

func (c *company) beating() (all []model.Instance) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, one := range c.seen {
		if one.beats {
			all = append(all, i)
		}
	}
	return all
}

// note compares a listing with the one before. It leaves out draining instances, which
// end by themselves.
func (c *company) note(list registry.Listing, Fresh func(*registry.Row, presence.Millis) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := map[model.Instance]*companion{}
	for i := range list.Rows {
		row := &list.Rows[i]
		if row.Name == c.name || row.State != registry.Live || !Fresh(row, list.Now) {
			continue
		}
		one := companion{seq: row.Seq}
		if before := c.seen[row.Instance]; before != nil {
			one.beats, one.told = before.beats || row.Seq > before.seq, before.told
		}
		seen[row.Instance] = &one
	}
	c.seen = seen
	c.judge(list.Rows)
}

// judge ends this node if it is younger than another, and logs an error if it is older.
// Epochs rise in the order of registration in the whole stage, so both nodes agree on
// which is younger.
func (c *company) judge(rows []registry.Row) {
	self := c.standing()
	if c.over || self.Phase != registry.Serving || self.Draining {
		return // it has no epoch yet, or is ending
	}
	for i := range rows {
		other := rows[i].Instance
		one := c.seen[other]
		switch {
		case one == nil || !one.beats || one.told:
		case Older(other, self.Instance):
			c.over = true
			c.fail(c.beside(other))
			return
		default:
			one.told = true
			c.log.Error("another instance is live in this stage, and nodes without cluster.secret do not connect to each other: "+
				"their users cannot see each other; the newer instance exits automatically if it runs this version", "instance", other.String(), "stage", c.stage)
		}
	}
}

// Older orders instances by when they registered.
func Older(a, b model.Instance) bool {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Name, b.Name)) < 0
}

func (c *company) beside(i model.Instance) error {
	return fmt.Errorf("instance %s is live in stage %q of this redis, and nodes without cluster.secret do not connect to each other: their users would not see one another; stop it, or set another redis.stage, or form a cluster (docs/cluster.md)", i, c.stage)
}

// Probers is how many instances a starting node probes at a time.
const Probers = 32

// Exclusive refuses to start beside another node, and calls fail if an older one appears later.
func (r *Place) Exclusive(ctx context.Context, name, stage string, fail func(error), metrics prometheus.Registerer) error {
	r.company = newCompany(name, stage, r.log)
	r.company.standing, r.company.fail = r.Standing.Load, fail
	metrics.MustRegister(r.company.gauge())
	return r.alone(ctx, r.company)
}

// alone returns an error if another node answers. A node that does not answer may have
// been killed a moment ago; if it lives, note sees its next beats.
func (r *Place) alone(ctx context.Context, c *company) error {
	rows, err := r.Living(ctx)
	if err != nil {
		r.silent = true
		r.log.Warn("redis is not responding; continuing without it until it recovers", "err", err)
		return nil
	}
	return spread.Do(len(rows), Probers, func(i int) error { return r.meet(ctx, c, &rows[i]) })
}

// meet probes one instance whose beat is fresh.
func (r *Place) meet(ctx context.Context, c *company, row *registry.Row) error {
	answers := r.Probe(ctx, registry.Probe{Life: registry.Life{Instance: row.Instance}, Address: row.Addresses.Public})
	switch {
	case answers && row.Name == c.name: // registering would end it; its supervisor would restart it, and that would end this node
		return fmt.Errorf("instance %s, with the same node.name, is live at %s; give each node a unique name, or stop that one first", row.Instance, row.Addresses.Public)
	case answers:
		return c.beside(row.Instance)
	case row.Name != c.name:
		r.log.Warn("another instance recently sent a heartbeat in this stage but is not responding; if it is still running, the newer of the two will exit", "instance", row.Instance.String(), "address", row.Addresses.Public)
	}
	return nil
}
