package host

import (
	"fmt"

	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/sys/prefetch"
)

const (
	warmStages = 4
	// warmGroup is how many deliveries pass a stage together. A prefetch stalls until its
	// address is translated, and only those that are close together overlap these waits.
	warmGroup = 8
	// warmDepth is how many deliveries ahead the first read is made. Two more stages find the
	// Core in the directory.
	warmDepth = (warmStages + 2) * warmGroup
	// fewActors is how many records stay in the cache without reading ahead: 128 KiB.
	fewActors = 4096
)

// deliverAll delivers ds in order. Before each group, the following ones advance by one stage,
// so that memory is fetched while Cores compute.
func (s *shard) deliverAll(ds []delivery) {
	if len(ds) == 1 || !s.warmers && s.directory.used <= fewActors {
		for _, d := range ds {
			s.deliver(d, s.latest)
		}
		return
	}
	for i := -warmDepth; i < len(ds); i += warmGroup {
		if !s.cold {
			s.warm(ds, i)
		}
		for k := max(i, 0); k < min(i+warmGroup, len(ds)); k++ {
			s.deliver(ds[k], s.ahead[k%len(s.ahead)])
		}
	}
}

// warm reads ahead for the deliveries after the group at i. A Warm that panics is a fault,
// but of nobody who could be stopped for it: the shard reads ahead no more.
func (s *shard) warm(ds []delivery, i int) {
	defer func() {
		if v := recover(); v != nil {
			s.cold = true
			s.h.log.Error("prefetching panicked and is disabled for this shard", "shard", s.number, "type", fmt.Sprintf("%T", v))
		}
	}()
	const ring = uint(len(s.ahead))
	if i += warmDepth; i < len(ds) {
		for k := i; k < min(i+warmGroup, len(ds)); k++ {
			prefetch.Value(s.directory.home(ds[k].id))
		}
	}
	if i -= warmGroup; i >= 0 {
		for k := i; k < min(i+warmGroup, len(ds)); k++ {
			c := s.directory.guess(ds[k].id)
			prefetch.Value(s.directory.record(c))
			s.ahead[uint(k)%ring], s.wanted[uint(k)%ring] = c, c != 0 && ds[k].msg != nil
		}
	}
	for stage := 0; stage < warmStages && i >= warmGroup; stage++ {
		i -= warmGroup
		for k := i; k < min(i+warmGroup, len(ds)); k++ {
			if at := uint(k) % ring; s.wanted[at] {
				r, d := s.directory.record(s.ahead[at]), &ds[k]
				w, ok := r.core.(port.Warmer)
				s.wanted[at] = ok && r.id == d.id && w.Warm(stage, d.msg) != 0
			}
		}
	}
}
