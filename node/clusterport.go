package node

import (
	"context"

	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// overview implements ports.Cluster by asking the instance and the reaper of
// this node.
type overview struct{ node *Node }

// Cluster describes all nodes, and with Redis also what this node's reaper sees of them.
func (c overview) Cluster(ctx context.Context) (ports.ClusterInfo, error) {
	var info ports.ClusterInfo
	var looks *reaper.Snapshot
	if c.node.clustered() {
		self, newest := c.node.liveness.newest()
		info.Reaper = &ports.ReaperInfo{Phase: self.Phase.String()}
		if looks = newest; looks != nil {
			showReaper(&info, looks)
		}
	}
	own := c.node.status(looks)
	own.Member.Self = true
	info.Members, info.Rooms, info.LastReap = []ports.Member{own.Member}, own.Member.Rooms, own.LastReap
	if c.node.others != nil {
		c.node.others.addStatus(ctx, &info)
	}
	return info, nil
}

// showReaper adds what the reaper sees.
func showReaper(info *ports.ClusterInfo, s *reaper.Snapshot) {
	for _, w := range s.Instances {
		row := ports.InstanceInfo{
			Instance: w.Instance, State: w.State, Redis: w.Redis, Gossip: w.Gossip, Verdict: w.Action, For: s.Now.Sub(w.Since),
		}
		if w.Age > 0 || w.Redis != "absent" {
			row.Beat = presence.Millis(s.Now.Add(-w.Age).UnixMilli())
		}
		info.Instances = append(info.Instances, row)
	}
	if holder, ok := s.Holder.Instance(); ok {
		info.Lease = &ports.LeaseInfo{Holder: holder}
		if s.Leading && s.Now.Before(s.Trust) {
			info.Lease.Until, info.Lease.Term = presence.Millis(s.Trust.UnixMilli()), s.Term
		}
	}
	r := info.Reaper
	r.Leading, r.FullView, r.Closed = s.Leading, s.Complete, s.Closed
	if s.Job != nil {
		r.Purging = s.Job.Instance
	}
	if !s.Good.IsZero() {
		r.LastGood = presence.Millis(s.Good.UnixMilli())
	}
}

// Drain asks the caller of Open to close the node (DrainAsked, ForceAsked).
func (c overview) Drain(force bool) {
	if force {
		c.node.askForce()
		return
	}
	c.node.askDrain()
}
