package status

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/registry"
)

// nodeStatus is what a node contributes to GET /v1/cluster.
type nodeStatus struct {
	Member   ports.Member
	Leading  bool // it holds the reaper's lease
	LastReap *ports.ReapInfo
	Actors   map[string]int
	Problems []ports.Problem
	Warnings []ports.Problem
	Settings map[string]string // see dataSettings
	// These name the nodes that it has seen die within deathMatters, and the members to which it has no link.
	Dead, Unlinked []string
	Left           []string // the nodes whose goodbye it has seen
}

const deathMatters = 10 * time.Minute

const statusCall peer.Call[struct{}, nodeStatus] = "status"

// ClusterOverview implements ports.Cluster by asking all nodes.
type ClusterOverview struct {
	RedisOverview
	Others *membership.Others
}

// Serve makes this node answer statusCall.
func (c ClusterOverview) Serve() {
	statusCall.Handle(c.Others.Peers, func(context.Context, struct{}) (nodeStatus, error) {
		self, looks := c.Liveness.Newest()
		s := c.status(looks, c.redisDown(&self))
		c.addPeers(&s)
		return s, nil
	})
}

// Cluster describes all nodes.
func (c ClusterOverview) Cluster(ctx context.Context) (ports.ClusterInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	view := c.Others.View()
	replies, _ := statusCall.AskAll(ctx, c.Others.Peers, struct{}{})
	return c.combine(view, replies), nil
}

// Own implements Reporter. It calls the other nodes only after a death, which one of them may know as a goodbye.
func (c ClusterOverview) Own(ctx context.Context) ports.Health {
	view, healthy := c.Others.View(), map[mesh.Node]nodeStatus{}
	for _, m := range view.Others {
		healthy[m.Node] = nodeStatus{Member: ports.Member{Instance: m.Instance, State: "live"}}
	}
	h := c.combine(view, healthy).Health
	isDeath := func(p ports.Problem) bool { return p.Code == "node_dead" }
	if slices.ContainsFunc(h.Problems, isDeath) {
		all, _ := c.Cluster(ctx) // it does not fail
		h.Problems = slices.DeleteFunc(h.Problems, func(p ports.Problem) bool { return isDeath(p) && !slices.Contains(all.Health.Problems, p) })
	}
	return h
}

// combine describes this node, and the others by their replies.
func (c ClusterOverview) combine(view *cluster.View, replies map[mesh.Node]nodeStatus) ports.ClusterInfo {
	info := c.registry()
	own := nodeStatus{Member: info.Members[0], Problems: info.Health.Problems, Warnings: info.Health.Warnings}
	c.addPeers(&own)
	info.Members[0], info.Health.Problems, info.Health.Warnings = own.Member, own.Problems, own.Warnings
	answers := addStatus(c.Others, view, replies, &info)
	for _, m := range info.Members {
		if name := m.Instance.Name; m.State == "dead" || m.State == "suspect" && !slices.Contains(info.Partial, name) {
			own.Dead = append(own.Dead, name)
		}
	}
	own.Unlinked = append(own.Unlinked, info.Partial...)
	answers[own.Member.Instance.Name] = own
	info.Health.Problems = append(info.Health.Problems, peerProblems(answers)...)
	info.Health.Warnings = append(info.Health.Warnings, settingWarnings(answers)...)
	return c.judge(info)
}

// addPeers completes this node's status with what it knows of the others. It calls none of them.
func (c ClusterOverview) addPeers(s *nodeStatus) {
	s.Member.Link, s.Settings = c.Others.Links.Address(), dataSettings(c.Config)
	view := c.Others.View()
	for _, m := range view.Others {
		succeeds := func(o cluster.Member) bool { return o.Name == m.Name && (o.Here() || o.Epoch > m.Epoch) }
		died, _ := c.Others.DiedAt(m.Instance)
		switch {
		case m.Here():
			if c.Others.Links.Up(m.Node) {
				s.Member.Links++
			}
			if !c.Others.Linked(&m) {
				s.Unlinked = append(s.Unlinked, m.Name)
			}
		case succeeds(view.Self), slices.ContainsFunc(view.Others, succeeds): // it has returned under its name
		case m.State == registry.Goodbye:
			s.Left = append(s.Left, m.Name)
		case time.Since(died) < deathMatters:
			s.Dead = append(s.Dead, m.Name)
		}
	}
	for _, name := range c.Others.Crashing() {
		s.Problems = append(s.Problems, problem("restarts", name, "keeps crashing and restarting; ask its service manager for the cause, such as a memory limit or a failed probe. This report ends once it has run for three minutes"))
	}
	if names := c.Others.WithoutUDP(); len(names) > 0 {
		s.Warnings = append(s.Warnings, problem("link", s.Member.Instance.Name, membership.NoUDP+"; "+membership.OpenUDP(names)))
	}
}

// statusTimeout leaves room for a node whose reaper answers slowly.
const statusTimeout = liveness.AskWithin + time.Second

// addStatus completes info with the other nodes, and returns their answers by name.
func addStatus(o *membership.Others, view *cluster.View, replies map[mesh.Node]nodeStatus, info *ports.ClusterInfo) map[string]nodeStatus {
	answers := map[string]nodeStatus{}
	for _, m := range view.Others {
		if !m.Here() {
			continue
		}
		info.Links = append(info.Links, ports.LinkInfo{Peer: m.Instance, Up: o.Links.Up(m.Node)})
		s, answered := replies[m.Node]
		if answered {
			answers[m.Name], info.Health.Problems = s, append(info.Health.Problems, s.Problems...)
			info.Health.Warnings = append(info.Health.Warnings, s.Warnings...)
		} else {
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
	return answers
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
