package socket

import (
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

func (c *Conn) takeFix(f *wire.Frame) {
	now := c.now()
	fix, bad := wire.Checker{Now: edge.Millis(now), SeqRequired: true}.Fix(&f.Fix)
	if bad != nil {
		c.sockets.hub.metrics.RefusedFixes[bad.Code].Inc()
		c.fail(f, bad)
		return
	}
	c.report(now, batchOf(fix), f)
}

// batchOf returns a batch that shares one allocation with its only fix.
func batchOf(fix model.Fix) *model.Batch {
	one := &struct {
		model.Batch
		fixes [1]model.Fix
	}{fixes: [1]model.Fix{fix}}
	one.Fixes = one.fixes[:]
	return &one.Batch
}

// backlogWait is how long a connection is not read from, at most, until its user may report
// more. A phone sends its whole backlog again whenever its connection breaks.
const backlogWait = 10 * time.Second

func (c *Conn) takeFixes(f *wire.Frame) {
	hub := c.sockets.hub
	wait, ok := c.in.most.Backlog.Book(hub.clock(), hub.Backlog(), len(f.Fixes), backlogWait)
	if !ok {
		c.refuseAll(f, tooOften(f))
		return
	}
	if c.rest(wait); c.signedOut() { // a report would show the user again
		return
	}
	now := c.now()
	check := wire.Checker{Now: edge.Millis(now), SeqRequired: true}
	fixes := make([]model.Fix, 0, len(f.Fixes))
	for i := range f.Fixes {
		item := &f.Fixes[i]
		fix, bad := model.Fix{}, item.Err
		if bad == nil {
			fix, bad = check.Fix(&item.Raw)
		}
		if bad != nil {
			hub.metrics.RefusedFixes[bad.Code].Inc()
			if !bad.HasSeq {
				bad.Message = fmt.Sprintf("fixes[%d]: %s", i, bad.Message)
			}
			c.fail(f, bad)
			continue
		}
		fixes = append(fixes, fix)
	}
	if len(fixes) == 0 {
		return
	}
	slices.SortStableFunc(fixes, func(a, b model.Fix) int {
		switch {
		case a.Seq < b.Seq:
			return -1
		case a.Seq > b.Seq:
			return 1
		}
		return 0
	})
	c.report(now, &model.Batch{Fixes: fixes}, f)
}

// refuseAll refuses every fix of a report for the same reason.
func (c *Conn) refuseAll(f *wire.Frame, why *wire.Error) {
	for i := range f.Fixes {
		e := *why
		e.Seq, e.HasSeq = f.Fixes[i].Raw.Seq, f.Fixes[i].Raw.Has&wire.FixSeq != 0
		c.sockets.hub.metrics.RefusedFixes[e.Code].Inc()
		c.refuse(&e)
	}
}

// report completes and hands over a batch of fixes in rising seq. The call waits while the node is
// over its high-water mark.
func (c *Conn) report(now time.Time, b *model.Batch, f *wire.Frame) {
	b.User, b.Device, b.Conn, b.Received, b.More = c.user, c.device, c.id, micros(now), f.More
	c.mu.Lock()
	if f.Type == wire.Fix && !f.More {
		b.CommitDelay = c.commitDelay()
	}
	c.out.acks.report(b.Fixes[0].Seq, b.Fixes[len(b.Fixes)-1].Seq)
	counted := !c.out.acks.lost
	c.mu.Unlock()
	if counted {
		c.sockets.hub.metrics.waitingAcks.Inc()
	}
	if live := c.sockets.ports.Live; !c.onPoller() || !live.TryReport(b) {
		c.mayBlock()
		live.Report(b)
	}
}

// sessionFor returns the session that `connected` names. Another number than before is how a client is
// asked for its last fix. Sessions are numbered by the clock, so no connection has been told this one.
func (c *Conn) sessionFor(w *model.Welcome) model.Session {
	if !c.entry.asksForFix {
		return w.Session
	}
	return max(w.Session+1, model.Session(micros(c.now())))
}

func (c *Conn) takeStill(f *wire.Frame) {
	live, repeatsFix := c.sockets.ports.Live, f.Fix.Has&(wire.FixLat|wire.FixLng) != 0
	switch {
	case repeatsFix:
		now := c.now()
		fix, bad := wire.Checker{Now: edge.Millis(now)}.Fix(&f.Fix)
		if bad != nil {
			c.fail(f, bad)
			return
		}
		c.mayBlock()
		live.RestAt(&model.Batch{User: c.user, Device: c.device, Fixes: []model.Fix{fix}, Conn: c.id, Received: micros(now), Rests: edge.Millis(now)})
	case live.MustReconnect(c.user, c.id, c.device):
		c.close(model.Overloaded, "The server needs the last fix; connect again.")
		return
	case !c.onPoller() || !live.TryRest(c.user, c.id, c.device):
		c.mayBlock()
		live.Rest(c.user, c.id, c.device)
	}
	if f.Fix.Has&wire.FixSeq == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if seq, ok := c.out.acks.still(f.Fix.Seq); ok {
		c.acknowledgeSoon(seq)
	}
}

// durable says that the oldest batch that waits is in history.
func (c *Conn) durable(b *model.Batch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase == dead {
		return
	}
	if !c.out.acks.lost {
		c.sockets.hub.metrics.waitingAcks.Dec()
	}
	c.out.delayed = false
	switch seq, ok := c.out.acks.settle(b.LastSeq()); {
	case ok && len(b.Fixes) == 1:
		c.acknowledgeSoon(seq)
	case ok: // a backlog
		c.acknowledge(seq)
	}
}

// lose says that a batch will not be in history.
func (c *Conn) lose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase == dead {
		return
	}
	c.sockets.hub.metrics.waitingAcks.Sub(float64(c.out.acks.waiting()))
	c.out.acks.lost = true
}

// sendAwayIfLost closes a connection that lost a batch, at the given clock.
func (c *Conn) sendAwayIfLost(at time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out.acks.lost && c.phase == open {
		c.due.leaveAt = max(at, 1)
		c.sockets.hub.pulse.arm(c, c.next())
	}
}
