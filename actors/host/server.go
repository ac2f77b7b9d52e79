package host

import (
	"context"
	"sync/atomic"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// connectServer takes the traits and the effects of Ports.Server.
func (h *Host) connectServer() {
	server := h.ports.Server
	if server == nil {
		return
	}
	for number := range h.traits {
		h.traits[number] = server.Traits(actors.Kind(number))
	}
	for kind, handler := range server.Connect(serverRuntime{h}, h.metrics.own) {
		h.effects[kind] = handler
	}
}

// collect passes on what Cores have counted in a turn, and resets it.
func (h *Host) collect(counts *scratch.Counts) {
	if *counts != (scratch.Counts{}) && h.ports.Server != nil {
		h.ports.Server.Collect(counts)
		*counts = scratch.Counts{}
	}
}

// abandon calls port.Server.Abandon. The Core may be broken, so a further panic must not spread.
func (h *Host) abandon(who actors.Address, core actors.Core, m actors.Message) {
	if h.ports.Server == nil {
		return
	}
	defer func() {
		if v := recover(); v != nil {
			h.faults.report(v, "close", who)
		}
	}()
	h.ports.Server.Abandon(core, m)
}

// outdated consults the kind's Fencer once after each long pause.
func (s *shard) outdated() []transit.Delivery {
	fencer := s.kind.traits.Fencer
	if fencer == nil {
		return nil
	}
	lapse := fencer.Lapse()
	if !lapse.After(s.lapse) {
		return nil
	}
	s.lapse = lapse
	var ids []uint64
	s.each(func(_ uint32, r *record) { ids = append(ids, r.id) })
	return fencer.Outdated(ids)
}

// serverRuntime implements port.Runtime.
type serverRuntime struct{ h *Host }

func (r serverRuntime) Submit(lane port.Lane, j port.Job) bool   { return r.h.submit(lane, j) }
func (r serverRuntime) Answer(to port.Origin, m actors.Message)  { r.h.answer(to, m) }
func (r serverRuntime) Jobs(of *port.Limits) (busy, waiting int) { return r.h.pool.count(of) }
func (r serverRuntime) Calls() *port.Limits                      { return &r.h.serverCalls }

// Find lets each shard mark its own actors. An actor is in its shard's directory before it can
// ask, so two that look for each other cannot both fail.
func (r serverRuntime) Find(kind actors.Kind, n int, id func(int) uint64, found func([]bool)) {
	shards, running := r.h.shardsOf(kind), make([]bool, n)
	if len(shards) == 0 {
		found(running)
		return
	}
	var left atomic.Int32
	left.Store(int32(len(shards)))
	for _, s := range shards {
		s.do(func() {
			for i := range running {
				if id := id(i); r.h.shardOf(id) == s.number {
					_, record := s.directory.find(id)
					running[i] = record != nil
				}
			}
			if left.Add(-1) == 0 {
				found(running)
			}
		})
	}
}

func (r serverRuntime) Sweep(w port.Sweep) {
	ticks := uint64(max(0, w.Pace) / r.h.cfg.Tick)
	for _, s := range r.h.shardsOf(w.Kind) {
		s.do(func() { s.sweepWith(w.Message, ticks, w.Grouped) })
	}
}

func (r serverRuntime) Sample(ctx context.Context, kind actors.Kind, n int) (all []uint64, _ error) {
	h, shards := r.h, r.h.shardsOf(kind)
	if h.closing.Load() {
		return nil, ErrClosed
	}
	each := n
	if h.Count(kind) > n {
		each = max(1, n/max(1, len(shards)))
	}
	parts := make(chan []uint64, len(shards))
	for _, s := range shards {
		s.do(func() { parts <- s.directory.sample(each, int(s.running.Load())) })
	}
	for range shards {
		select {
		case part := <-parts:
			all = append(all, part...)
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-h.down:
			return nil, ErrClosed
		}
	}
	return all, nil
}
