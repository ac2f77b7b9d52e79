package host

import (
	"iter"
	"sync"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
)

// A Step with many messages leaves them in packs.
type (
	pack   = scratch.Pack[actors.Message]
	packed = scratch.Packed[actors.Message]
)

var packs = sync.Pool{New: func() any { return new(pack) }}

// runs divides a pack into single starts, and runs of other messages for one actor.
func runs(all []packed) iter.Seq2[actors.Address, []packed] {
	return func(yield func(actors.Address, []packed) bool) {
		for len(all) > 0 {
			first, n := &all[0], 1
			continues := func(p *packed) bool { return !p.Start && p.ID == first.ID && p.Kind == first.Kind }
			for !first.Start && n < len(all) && continues(&all[n]) {
				n++
			}
			if !yield(actors.Address{Kind: actors.Kind(first.Kind), ID: first.ID}, all[:n]) {
				return
			}
			all = all[n:]
		}
	}
}

// takesRuns reports whether the messages for an address go to its mailbox without further checks.
func (h *Host) takesRuns(to actors.Address) bool {
	k := h.kinds[to.Kind]
	return k != nil && k.Placer == nil && !k.Broadcast && !h.muted.Load()
}

// endPack lets the scheduler treat each pack as a Step, so that its receivers can begin.
func (w *worker) endPack(messages int) {
	w.effort += messages
	w.beginStep()
}

// postRun posts several messages for one dedicated actor at once, and reports whether it could.
func (w *worker) postRun(to actors.Address, run []packed) bool {
	if !w.h.takesRuns(to) {
		return false
	}
	o := w.h.lones.find(to)
	if o == nil {
		return false
	}
	got := o.box.postRun(&w.baton, run)
	if got == flooded {
		w.noteFlood(len(run), &o.box, to)
	}
	return got != refused
}

func (s *shard) sendPack(i uint32, all []packed, k int) {
	for to, run := range runs(all) {
		if len(run) > 1 && s.postRun(to, run) {
			continue
		}
		for j := range run {
			s.sendFrom(i, to, run[j].Message, run[j].Start, k)
		}
	}
	s.worker.endPack(len(all))
}

// postRun is worker.postRun for a receiver of either placement, whose mailbox is within its bound.
func (s *shard) postRun(to actors.Address, run []packed) bool {
	other := s.h.shardFor(to)
	switch {
	case other == nil:
		s.leaveBy(atOnce, false)
		return s.worker.postRun(to, run)
	case !s.h.takesRuns(to) || other.box.admits(nil, s.depthOf(other), len(run)) != accepted:
		return false
	case other == s:
		for i := range run {
			s.local.push(delivery{to.ID, run[i].Message})
		}
	default:
		s.leaveBy(other.place+1, false)
		for i := range run {
			s.sendAcross(other, delivery{to.ID, run[i].Message})
		}
	}
	return true
}
