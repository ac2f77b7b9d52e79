package status

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/internal/liveness"
	"github.com/kith-nearby/kith/node/internal/membership"
	"github.com/kith-nearby/kith/node/internal/peer"
	"github.com/kith-nearby/kith/registry"
)

// nodeStatus is what a node contributes to GET /v1/cluster.
type nodeStatus struct {
	Member   ports.Member
	Leading  bool // it holds the reaper's lease
	LastReap *ports.ReapInfo
	Actors   map[string]int
}

const statusCall peer.Call[struct{}, nodeStatus] = "status"

// ClusterOverview implements ports.Cluster by asking all nodes.
type ClusterOverview struct {
	RedisOverview
	Others *membership.Others
}

// Serve makes this node answer statusCall.
func (c ClusterOverview) Serve() {
	statusCall.Handle(c.Others.Peers, func(context.Context, struct{}) (nodeStatus, error) {
		_, looks := c.Liveness.Newest()
		s := c.status(looks)
		c.addLinks(&s.Member)
		return s, nil
	})
}

// Cluster describes all nodes.
func (c ClusterOverview) Cluster(ctx context.Context) (ports.ClusterInfo, error) {
	info, err := c.RedisOverview.Cluster(ctx)
	c.addLinks(&info.Members[0])
	addStatus(ctx, c.Others, &info)
	return info, err
}

func (c ClusterOverview) addLinks(self *ports.Member) {
	self.Link = c.Others.Links.Address()
	for _, m := range c.Others.View().Others {
		if c.Others.Links.Up(m.Node) {
			self.Links++
		}
	}
}

// statusTimeout leaves room for a node whose reaper answers slowly.
const statusTimeout = liveness.AskWithin + time.Second

// addStatus completes info with the other nodes.
func addStatus(ctx context.Context, o *membership.Others, info *ports.ClusterInfo) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	view := o.View()
	replies, _ := statusCall.AskAll(ctx, o.Peers, struct{}{})
	for _, m := range view.Others {
		if !m.Here() {
			continue
		}
		info.Links = append(info.Links, ports.LinkInfo{Peer: m.Instance, Up: o.Links.Up(m.Node)})
		s, answered := replies[m.Node]
		if !answered {
			s.Member = ports.Member{Instance: m.Instance, Address: m.Public, Link: m.Link, State: "suspect"}
			info.Partial = append(info.Partial, m.Name)
		}
		info.Members = append(info.Members, s.Member)
		info.Actors[s.Member.Instance] = s.Actors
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
