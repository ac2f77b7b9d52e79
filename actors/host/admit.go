package host

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// Admit waits while too many messages wait for an actor, on any node. A producer outside the actors
// calls it before each Send or Start, and so never overfills the mailbox. It fails with ErrClosed or
// the error of ctx. For an actor that is built into a node, it gives up with ErrBusy after Config.AdmitWait.
func (h *Host) Admit(ctx context.Context, to actors.Address) error {
	private := h.traits[to.Kind].Private
	if !private {
		if to = h.find(to); to.Node != 0 {
			return h.admitAway(ctx, to)
		}
	}
	box, high := h.box(to)
	if box == nil || box.depth.Load() <= int64(high) {
		return nil
	}
	low := box.wait(high)
	if low == nil {
		return nil
	}
	h.metrics.waits.Inc()
	var giveUp <-chan time.Time
	if private {
		giveUp = time.After(h.cfg.AdmitWait)
	}
	select {
	case <-low:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-h.down:
		return ErrClosed
	case <-giveUp:
		h.metrics.waitsEnded.Inc()
		return ErrBusy
	}
}

// Overloaded reports whether Admit would wait.
func (h *Host) Overloaded(to actors.Address) bool {
	box, high := h.box(to)
	return box != nil && box.depth.Load() > int64(high)
}

func (h *Host) box(to actors.Address) (box *mailbox, high int) {
	if s := h.shardFor(to); s != nil {
		return &s.box, s.kind.high
	}
	if o := h.lones.find(to); o != nil {
		return &o.box, o.box.kind.high
	}
	return nil, 0
}

// barrierEvery is about how many messages a producer sends to another node before it waits for them.
const barrierEvery = 1024

// admitAway waits, now and then, until an actor on another node has handled what was sent to it.
// Choosing at random needs no count for each receiver.
func (h *Host) admitAway(ctx context.Context, to actors.Address) error {
	if rand.N(barrierEvery) != 0 {
		return nil
	}
	_, err := h.Ask(ctx, to, func(actors.Ask) actors.Message { return life.Barrier{} })
	if errors.Is(err, ErrClosed) {
		return err
	}
	return ctx.Err() // after any other failure there is nothing to wait for
}

// passesBarrier answers c if it is a life.Barrier, and reports whether it was.
func (h *Host) passesBarrier(c *control) bool {
	_, isBarrier := c.Message.(life.Barrier)
	if isBarrier {
		h.asks.settle(c.ask, reply{})
	}
	return isBarrier
}
