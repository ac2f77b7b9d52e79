package membership

import (
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/presence"
)

// View returns the members that gossip shows.
func (o *Others) View() *cluster.View { return o.Members.View() }

// MixedCells reports whether a member has another strangers.cell_m.
func (o *Others) MixedCells() bool {
	return slices.ContainsFunc(o.View().Others, func(m cluster.Member) bool { return m.Here() && m.CellM != o.cfg.CellM })
}

// Find returns the node of an instance that the location cache names. there: its users
// may be online. sure: that is known; an instance later than all that gossip shows has
// just begun.
func (o *Others) Find(i model.Instance) (node mesh.Node, there, sure bool) {
	v := o.Members.View()
	if m := v.Process(i); m != nil {
		return m.Node, m.Node != 0 && (m.Here() || !o.buried.Load().Has(m.Node)), true
	}
	latest := v.Self.Epoch
	for k := range v.Others {
		m := &v.Others[k]
		if m.Here() && m.Name == i.Name && m.Epoch < i.Epoch {
			return m.Node, true, false // it has just registered again
		}
		latest = max(latest, m.Epoch)
	}
	return 0, false, i.Epoch < latest
}

// DiedAt implements routing.Members.
func (o *Others) DiedAt(i model.Instance) (at time.Time, ok bool) {
	member := o.View().Process(i)
	if member == nil {
		return at, false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if at, ok = o.died[member.Node]; !ok && !member.Here() { // changed has yet to see this view
		return time.Now(), true
	}
	return at, ok
}

// Stopped tells a dead instance from one beyond a partition, which still serves its users.
// Without this check the two sides would keep taking each other's users.
func (o *Others) Stopped(ctx context.Context, i model.Instance) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	list, err := o.place.List(ctx)
	if err != nil {
		return false
	}
	k := slices.IndexFunc(list.Rows, func(row registry.Row) bool { return row.Instance == i })
	if k < 0 || !o.place.Fresh(&list.Rows[k], list.Now) {
		return true
	}
	silence := heartbeatAge(&list, &list.Rows[k])
	if silence > stoppedAt(o.config.Liveness.Heartbeat) {
		return true
	}
	if died, ok := o.DiedAt(i); ok && silence < time.Since(died) {
		return false
	}
	nc, err := network.Dial(ctx, o.cfg.Network, new(net.Dialer), "tcp", list.Rows[k].Addresses.Link)
	if err == nil {
		_ = nc.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// SeesAllNodes reports whether gossip shows every node that is running according to Redis.
// Beyond a partition, a node that gossip has given up still serves its users.
func (o *Others) SeesAllNodes(ctx context.Context) bool {
	if !o.ports.Ready() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	rows, err := o.place.Living(ctx)
	view := o.Members.View()
	return err == nil && !slices.ContainsFunc(rows, func(row registry.Row) bool {
		m := view.Process(row.Instance)
		return row.Instance.Name != o.config.Node.Name && (m == nil || !m.Here()) && !o.Stopped(ctx, row.Instance)
	})
}

// Poll is how often background jobs look for changes of the membership.
const Poll = 250 * time.Millisecond

// NodeOf returns the node of an instance, and whether it is another node that is running.
func (o *Others) NodeOf(i model.Instance) (mesh.Node, bool) {
	if m := o.View().Of(i); m != nil {
		return m.Node, m.Node != 0 && m.Here()
	}
	return 0, false
}

// RoomOwner returns the other running node to which a room is pinned, or 0 if there is none.
func (o *Others) RoomOwner(ctx context.Context, id presence.RoomID) (mesh.Node, error) {
	reply, err := o.place.Do(ctx, registry.ReadRoom{Room: id, Stale: presence.Millis(o.place.Stale.Milliseconds())})
	row, _ := reply.(registry.RoomRow)
	if node, ok := o.NodeOf(row.Owner); ok && !row.Hidden {
		return node, err
	}
	return 0, err
}
