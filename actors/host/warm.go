package host

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/prefetch"
)

// Warmer is implemented by a Core whose state is spread over memory. Warm reads
// what the next Step will need, and changes nothing.
//
// Among many users nearly every delivery finds the user's state outside the
// processor's caches, and waits for memory several times in a row. Read ahead
// for a few deliveries at once, those waits overlap: a processor has many loads
// under way if none depends on another. That is why there are stages: what a
// stage reads may tell the next where to look. The sum returned only keeps the
// compiler from leaving the reads out.
type Warmer interface {
	Warm(stage int, m actors.Message) uint64
}

const (
	warmStages = 4
	// warmDepth is how many deliveries ahead the first read is made. Two more stages find the
	// Core in the directory.
	warmDepth = warmStages + 2
	// fewActors is how many records stay in the cache without reading ahead: 128 KiB.
	fewActors = 4096
)

// deliverAll delivers ds in order. Before each, the following ones advance by one stage,
// so that memory is fetched while Cores compute.
func (s *shard) deliverAll(ds []delivery) {
	if len(ds) == 1 || !s.warmers && s.directory.used <= fewActors {
		for _, d := range ds {
			s.deliver(d)
		}
		return
	}
	for i := -warmDepth; i < len(ds); i++ {
		if !s.cold {
			s.warm(ds, i)
		}
		if i >= 0 {
			s.deliver(ds[i])
		}
	}
}

// warm reads ahead for the deliveries after number i. A Warm that panics is a fault,
// but of nobody who could be stopped for it: the shard reads ahead no more.
func (s *shard) warm(ds []delivery, i int) {
	defer func() {
		if v := recover(); v != nil {
			s.cold = true
			s.h.log.Error("prefetching panicked and is disabled for this shard", "shard", s.number, "type", fmt.Sprintf("%T", v))
		}
	}()
	n, ring := uint(len(ds)), uint(len(s.ahead))
	k := uint(i + warmDepth) // wraps around before the first delivery
	if k < n {
		prefetch.Value(s.directory.home(ds[k].id))
	}
	if k--; k < n {
		r := s.directory.guess(ds[k].id)
		prefetch.Value(r)
		s.ahead[k%ring] = r
	}
	for stage := range warmStages {
		if k--; k >= n || ds[k].msg == nil {
			continue
		}
		if r := s.ahead[k%ring]; r != nil && r.id == ds[k].id {
			if w, ok := r.core.(Warmer); ok {
				s.warmed += w.Warm(stage, ds[k].msg)
			}
		}
	}
}
