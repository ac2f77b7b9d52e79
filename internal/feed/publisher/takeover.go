package publisher

import (
	"errors"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/work/task"
)

// vote reports which servers this node reaches, and carries out the takeovers on which most
// nodes agree. There is no leader: all nodes try, and etcd accepts the first.
func (p *Publisher) vote() {
	reporter := discovery.Reporter{Etcd: p.etcd}
	warn := rate.Sometimes{Interval: time.Minute}
	for since := time.Now(); p.ctx.Err() == nil; task.Pause(p.ctx, probeInterval) {
		now := p.routing()
		own := now.report(p.opt.Node)
		stable, err := reporter.Write(p.ctx, own)
		switch {
		case !stable:
			since = time.Now()
		case time.Since(since) < discovery.ReportTTL:
			// The first node to return after an etcd outage must not count as the majority.
		default:
			err = p.tryTakeover(now, own)
		}
		if err != nil && p.ctx.Err() == nil && !errors.Is(err, discovery.ErrConflict) {
			warn.Do(func() { p.opt.Log.Warn("this node cannot take part in feed takeovers", "err", err) })
		}
	}
}

func (r routing) report(node string) discovery.Report {
	report := discovery.Report{Node: node, Revision: r.revision}
	for _, s := range r.servers {
		switch s.state.Load() {
		case up:
			report.Up = append(report.Up, s.address)
		case down:
			report.Down = append(report.Down, s.address)
		}
	}
	return report
}

func (p *Publisher) tryTakeover(now routing, own discovery.Report) error {
	if _, _, ok := choose(now.ring, []discovery.Report{own}); !ok || now.revision == 0 { // 0: from the cache file
		return nil
	}
	reports, err := p.etcd.Reports(p.ctx)
	if err != nil {
		return err
	}
	slot, standby, ok := choose(now.ring, reports)
	if !ok {
		return nil
	}
	if _, err := p.etcd.Swap(p.ctx, now.revision, now.ring.Takeover(slot, standby)); err != nil {
		return err
	}
	p.takeovers.Add(1)
	p.opt.Log.Warn("a standby took over a feed slot", "slot", now.ring.Slots[slot].Name,
		"from", now.ring.Slots[slot].Server.Address(), "to", now.ring.Standbys[standby].Address())
	return nil
}

// choose returns the first slot and standby such that a strict majority of the reports have
// the slot's server down and the standby up (F5).
func choose(r ring.Ring, reports []discovery.Report) (slot, standby int, ok bool) {
	for slot := range r.Slots {
		address := r.Slots[slot].Server.Address()
		for standby, candidate := range r.Standbys {
			votes := 0
			for _, report := range reports {
				if slices.Contains(report.Down, address) && slices.Contains(report.Up, candidate.Address()) {
					votes++
				}
			}
			if 2*votes > len(reports) {
				return slot, standby, true
			}
		}
	}
	return 0, 0, false
}
