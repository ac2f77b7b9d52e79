package room

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A suspended room passes on no position, but clients still show the last ones. It therefore
// goes on withdrawing positions, which is safe even if another node serves the room by now (R8).

// hearSuspended takes from an Enter that its user is there, and what the user no longer shows.
func (t *turn) hearSuspended(p *peer, m *protocol.Enter) {
	if p == nil || m.Stay.Visit < p.stay.Visit {
		return
	}
	p.missed = 0
	t.review(p, m.Reviews)
	t.place(p, m.Shown)
}

// checkSuspended withdraws the positions of silent peers, who may have hidden. Their seats
// stay, since they may have entered the room at another node.
func (t *turn) checkSuspended() {
	for _, p := range t.peers {
		if p.missed >= checksIn(t.cfg.Silence) {
			t.place(p, protocol.Shown{})
		} else {
			p.missed++
		}
	}
}

// withdrawUnshown withdraws the forms of its position that p no longer shows.
func (t *turn) withdrawUnshown(p *peer) {
	left := p.told
	if p.shown.Exact == nil {
		left.Exact = nil
	}
	if p.shown.Area == nil {
		left.Area = nil
	}
	if left != p.told && !p.entering {
		t.restrict(p, t.peers, func() { p.told = left })
	}
}

// addCurbs applies the curbs that are new. Those that have ended stay until the room resumes.
func (t *turn) addCurbs(curbs []model.Curb) {
	for _, c := range curbs {
		k := pair{t.by[c.To], t.by[c.From]}
		if k.viewer == nil || k.of == nil {
			continue
		}
		if had := k.viewer.curbs[c.From]; !slices.Contains(had, c.Share) {
			t.restrict(k.of, []*peer{k.viewer}, func() { k.set(append(slices.Clip(had), c.Share), true) })
		}
	}
}

// restrict makes a change, and tells the viewers who see less of p after it.
func (t *turn) restrict(p *peer, viewers []*peer, change func()) {
	saw := make([]*presence.Position, len(viewers))
	for i, viewer := range viewers {
		saw[i] = t.sees(viewer, p)
	}
	change()
	for i, viewer := range viewers {
		if t.sees(viewer, p) != saw[i] {
			t.tellMove(viewer, p)
		}
	}
}
