package status

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// Overview implements ports.Cluster for a node without Redis.
type Overview struct {
	Host     *hosting.Host
	Ready    *Readiness
	Config   *config.Config
	Usage    func() ports.Usage
	Findings func() []ports.Finding
	Version  string
	Instance func() model.Instance
	URL      func() string
	Stop     func(force bool)
	Actors   func(*host.Host) map[string]int // of an embedding program, by kind
}

// RedisOverview implements ports.Cluster by asking the instance and the reaper of this node.
type RedisOverview struct {
	Overview
	Liveness *liveness.Metrics
}

// Cluster describes this node.
func (c Overview) Cluster(context.Context) (ports.ClusterInfo, error) {
	return c.judge(describe(c.status(nil, false))), nil
}

// Own implements Reporter.
func (c Overview) Own(context.Context) ports.Health {
	return c.judge(describe(c.status(nil, false))).Health
}

// Own implements Reporter.
func (c RedisOverview) Own(context.Context) ports.Health { return c.judge(c.registry()).Health }

// Cluster also describes what this node's reaper sees of all nodes.
func (c RedisOverview) Cluster(context.Context) (ports.ClusterInfo, error) {
	return c.judge(c.registry()), nil
}

func (c RedisOverview) registry() ports.ClusterInfo {
	self, looks := c.Liveness.Newest()
	info := describe(c.status(looks, c.redisDown(&self)))
	info.Reaper = &ports.ReaperInfo{Phase: self.Phase.String()}
	if looks != nil {
		showReaper(&info, looks)
	}
	return info
}

// redisDown reports that two heartbeats in a row have failed, or that a server of the location cache fails.
func (c RedisOverview) redisDown(self *instance.Snapshot) bool {
	d := registry.Config(c.Config.Liveness)
	return self.Failed > 0 && (self.Good.IsZero() || self.Age > 2*d.Heartbeat+d.Deadline()) ||
		slices.ContainsFunc(c.Liveness.Cache.Stats(), func(s redisbridge.CacheStats) bool { return !s.Up && s.Errors > 0 })
}

func describe(own nodeStatus) ports.ClusterInfo {
	own.Member.Self = true
	return ports.ClusterInfo{
		Members: []ports.Member{own.Member}, Rooms: own.Member.Rooms, LastReap: own.LastReap,
		Actors: map[model.Instance]map[string]int{own.Member.Instance: own.Actors}, Health: ports.Health{Problems: own.Problems, Warnings: own.Warnings},
	}
}

// status describes this node. looks is nil without a reaper.
func (c Overview) status(looks *reaper.Snapshot, redisDown bool) nodeStatus {
	s := nodeStatus{Member: ports.Member{
		Instance: c.Instance(), Address: c.URL(), State: "live", Version: c.Version, Usage: c.Usage(),
		Users: c.Host.Users(), Rooms: c.Host.Count(protocol.RoomKind), Cells: c.Host.Count(protocol.CellKind),
	}, Actors: c.Actors(c.Host.Host)}
	s.Problems = c.ownProblems(s.Member.Usage, redisDown)
	for _, f := range slices.Concat(c.Findings(), c.Ready.Work.Tokens.Findings()) {
		if p := problem(f.Code, s.Member.Instance.Name, f.Predicate); f.Warning {
			s.Warnings = append(s.Warnings, p)
		} else {
			s.Problems = append(s.Problems, p)
		}
	}
	if phase(c.Ready.phase.Load()) == Draining {
		s.Member.State = "draining"
	}
	if looks == nil {
		return s
	}
	s.Leading = looks.Leading
	if r := looks.Last; !r.At.IsZero() {
		s.LastReap = &ports.ReapInfo{
			Instance: r.Instance, By: c.Instance(), At: presence.Millis(r.At.UnixMilli()), Reason: r.Reason, Rooms: r.Rooms, Peers: r.Peers,
		}
	}
	return s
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
func (c Overview) Drain(force bool) { c.Stop(force) }
