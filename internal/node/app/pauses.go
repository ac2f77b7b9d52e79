package app

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// pauses knows whether other nodes may have taken this node's actors while it stood still (A6).
type pauses struct {
	lapse   func() time.Time             // see fence.Fence.Lapse; nil = none is noticed
	view    atomic.Pointer[cluster.View] // nil = there is no cluster
	settled atomic.Pointer[time.Time]    // the last pause after which the members have answered
	alone   atomic.Pointer[time.Time]    // the last pause that no other node could have noticed
}

// last returns when the last long pause began, or the zero time if it does not matter.
func (p *pauses) last() time.Time {
	v := p.view.Load()
	if v == nil || p.lapse == nil {
		return time.Time{}
	}
	lapse := p.lapse()
	if !after(lapse, &p.alone) {
		return time.Time{}
	}
	if len(v.Others) == 0 {
		noted := lapse
		p.alone.Store(&noted)
		return time.Time{}
	}
	return lapse
}

func (p *pauses) unsettled() bool { return after(p.last(), &p.settled) }

func after(t time.Time, mark *atomic.Pointer[time.Time]) bool {
	m := mark.Load()
	return !t.IsZero() && (m == nil || t.After(*m))
}

// settle asks each member a question. A node answers only those in its view, so it has then
// given back the actors that it took over. Every release answers for an actor that does not exist.
func (p *pauses) settle(ctx context.Context, h *host.Host) {
	ctx, cancel := context.WithTimeout(ctx, reviveEvery)
	defer cancel()
	lapse := p.last()
	for _, m := range p.view.Load().Others {
		if !m.Here() {
			continue
		}
		nobody := actors.Address{Kind: protocol.UserKind, Node: m.Node}
		_, err := h.Ask(ctx, nobody, func(actors.Ask) actors.Message { return &protocol.Resync{} })
		if !errors.Is(err, host.ErrNoActor) {
			return
		}
	}
	p.settled.Store(&lapse)
}
