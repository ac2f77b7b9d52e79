package alerts

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/presence"
)

const (
	repairEvery = time.Second // in a cluster, and after a failure
	repairers   = 4           // users at a time
)

// repairs is how a request asks the job of RepairSOS for a run.
type repairs struct {
	wake     job.Signal
	everyone atomic.Bool // the run must not be limited to this node's share of the users
}

func (r *repairs) request() {
	r.everyone.Store(true)
	r.wake.Notify()
}

// RepairSOS is the job that recalls the position of each SOS. A node that dies loses the positions
// that it has not recorded, and the user may never report again.
// The job runs at the start, whenever the serving nodes change, and after a request that could not read the position.
func (s Service) RepairSOS(ctx context.Context) {
	var done bool
	var doneWith []model.Instance
	wait := job.Never
	if s.router != nil {
		wait = job.NextTick
	}
	j := job.Job{Name: "sos", Failure: "cannot bring the positions of SOS calls up to date; retrying", Every: repairEvery, First: job.AtOnce, Wake: &s.repairs.wake}
	j.Run(ctx, s.c.Log, func(ctx context.Context) (time.Duration, error) {
		if s.router != nil && !s.router.Ready() { // it may not have met the other nodes
			return wait, nil
		}
		nodes, everyone := s.servingNodes(), s.repairs.everyone.Swap(false)
		if done && !everyone && slices.Equal(nodes, doneWith) {
			return wait, nil
		}
		err := s.repair(ctx, everyone)
		if done, doneWith = err == nil, nodes; !done && everyone {
			s.repairs.everyone.Store(true)
		}
		return wait, err
	})
}

// servingNodes returns the other nodes among which the users are shared.
func (s Service) servingNodes() (nodes []model.Instance) {
	if s.router == nil {
		return nil
	}
	others := s.router.Members.View().Others
	for i := range others {
		if m := &others[i]; m.Here() && !m.Draining && !m.Starting {
			nodes = append(nodes, m.Instance)
		}
	}
	return nodes
}

func (s Service) repair(ctx context.Context, everyone bool) error {
	senders, err := s.Store.SOSSenders(ctx)
	if s.router != nil && !everyone {
		senders = slices.DeleteFunc(senders, func(id presence.UserID) bool { return s.router.Fallback(id) != 0 })
	}
	if err != nil || len(senders) == 0 {
		return err
	}
	for _, id := range senders {
		s.add(withdrawal(id))
	}
	// A node that does not answer may be dead. If it has the user's actor, the store keeps the later position.
	running, _, err := s.InspectAll(ctx, senders)
	if err != nil {
		return err
	}
	return spread.Do(len(senders), repairers, func(i int) error {
		own, err := s.recall(ctx, senders[i], "", nil)
		// An actor that has heard this fix records the SOS itself. One that was resumed from an old cache entry has not.
		if own.Fix != nil && running[senders[i]].Heard < own.Fix.TS {
			s.add(&model.Observation{Kind: model.SOSAlert, User: senders[i], Fix: own.Fix, Cell: own.Cell})
		}
		return err
	})
}
