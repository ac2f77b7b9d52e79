package node

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// nodeStatus is what a node contributes to GET /v1/cluster.
type nodeStatus struct {
	Member   ports.Member
	Leading  bool // it holds the reaper's lease
	LastReap *ports.ReapInfo
}

const statusCall peer.Call[struct{}, nodeStatus] = "status"

// serveStatus makes this node answer statusCall.
func (n *Node) serveStatus() {
	statusCall.Handle(n.others.peers, func(context.Context, struct{}) (nodeStatus, error) {
		_, looks := n.liveness.newest()
		return n.status(looks), nil
	})
}

// status describes this node. looks is nil without a reaper.
func (n *Node) status(looks *reaper.Snapshot) nodeStatus {
	s := nodeStatus{Member: ports.Member{
		Instance: n.Instance(), Address: n.PublicURL(), State: "live", Version: n.version,
		Users: n.host.Users(), Rooms: n.host.Count(actors.RoomKind), Cells: n.host.Count(actors.CellKind),
	}}
	if phase(n.ready.phase.Load()) == draining {
		s.Member.State = "draining"
	}
	if o := n.others; o != nil {
		s.Member.Link = o.links.Address()
		for _, m := range o.members.View().Others {
			if o.links.Up(m.Node) {
				s.Member.Links++
			}
		}
	}
	if looks == nil {
		return s
	}
	s.Leading = looks.Leading
	if r := looks.Last; !r.At.IsZero() {
		s.LastReap = &ports.ReapInfo{
			Instance: r.Instance, By: n.Instance(), At: presence.Millis(r.At.UnixMilli()), Reason: r.Reason, Rooms: r.Rooms, Peers: r.Peers,
		}
	}
	return s
}

// statusTimeout leaves room for a node whose reaper answers slowly.
const statusTimeout = askWithin + time.Second

// addStatus completes info with the other nodes.
func (o *others) addStatus(ctx context.Context, info *ports.ClusterInfo) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	view := o.members.View()
	replies, _ := statusCall.AskAll(ctx, o.peers, struct{}{})
	for _, m := range view.Others {
		if !m.Here() {
			continue
		}
		info.Links = append(info.Links, ports.LinkInfo{Peer: m.Instance, Up: o.links.Up(m.Node)})
		s, answered := replies[m.Node]
		if !answered {
			s.Member = ports.Member{Instance: m.Instance, Address: m.Public, Link: m.Link, State: "suspect"}
			info.Partial = append(info.Partial, m.Name)
		}
		info.Members = append(info.Members, s.Member)
		if s.Leading && (info.Lease == nil || info.Lease.Until == 0) {
			info.Lease = &ports.LeaseInfo{Holder: m.Instance}
		}
		if s.LastReap != nil && (info.LastReap == nil || s.LastReap.At > info.LastReap.At) {
			info.LastReap = s.LastReap
		}
	}
	addUnreachable(view, info)
	slices.Sort(info.Partial)
	slices.SortFunc(info.Members, func(a, b ports.Member) int { return cmp.Compare(a.Instance.Name, b.Instance.Name) })
	slices.SortFunc(info.Links, func(a, b ports.LinkInfo) int { return cmp.Compare(a.Peer.Name, b.Peer.Name) })
}

// addUnreachable adds the nodes that the registry lists and gossip does not show. Until its
// heartbeat is stale, such a node may be serving users beyond a partition.
func addUnreachable(view *cluster.View, info *ports.ClusterInfo) {
	for _, row := range slices.Backward(info.Instances) { // the latest epoch of a name first
		known := view.Of(row.Instance)
		shown := slices.ContainsFunc(info.Members, func(m ports.Member) bool { return m.Instance.Name == row.Instance.Name })
		if shown || row.State != registry.Live.String() || known != nil && known.State == registry.Goodbye {
			continue
		}
		m := ports.Member{Instance: row.Instance, State: "suspect"}
		if known != nil {
			m.State, m.Address, m.Link = "dead", known.Public, known.Link
		}
		info.Members = append(info.Members, m)
		if row.Redis != "stale" {
			info.Partial = append(info.Partial, row.Instance.Name)
		}
	}
}
