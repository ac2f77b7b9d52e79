package node

import (
	"context"

	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/work/job"
)

// openCommon takes what the nodes have in common, or opens it for this node alone.
func (n *Node) openCommon(ctx context.Context) (_ closer, err error) {
	open := func(ctx context.Context) (*backing.Parts, error) {
		c := doctor.Candidate{Config: &n.cfg, Cluster: n.opt.Command.Cluster, OwnListener: n.opt.Listen != nil, Now: n.now, Log: n.log}
		return backing.Open(ctx, &n.cfg, n.log, n.now, n.opt.probe.Transport, c.Check)
	}
	release := func() error { return nil }
	switch {
	case n.opt.Command.Parts != nil:
		n.common = n.opt.Command.Parts
	case n.opt.Machine.SharesDatabase():
		release, err = n.shareCommon(ctx, open)
	default:
		n.common, err = open(ctx)
		release = n.closeCommon
	}
	if err != nil {
		return nil, err
	}
	n.store = n.common.Store
	n.ready = &status.Readiness{Ping: n.store.Ping, Work: status.Work{Changes: n.common.Changes, Fence: n.fence}}
	n.metrics.MustRegister(append(database.Metrics(n.store), n.ready.Gauge(), job.Failures)...)
	n.metrics.MustRegister(n.common.History.Metrics...)
	n.metrics.MustRegister(n.common.Push.Metrics()...)
	return func(context.Context) error {
		n.ready.Set(status.Draining)
		n.ready.Wait()
		return release()
	}, nil
}

func (n *Node) closeCommon() error {
	if e := n.common.Election; e != nil {
		e.Killed.Store(n.killed.Load())
	}
	return n.common.Close()
}
