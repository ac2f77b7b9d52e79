package user

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// History may lack a user's last fixes, so an SOS takes no restricted position from it. A session that
// ends in order knows which fix is the last. It names that fix in the record of the devices, and an
// SOS shows it for as long as the session would have. A crash leaves no such note.

func (s *State) heldFix() model.HeldFix {
	if l := s.lifted(); l != nil {
		return l.held
	}
	return model.HeldFix{}
}

// loadHeldFix takes the note of the previous session. stored may be nil.
func (t *turn) loadHeldFix(stored *model.Lead) {
	if stored != nil && t.now < stored.Held.Until {
		t.openLifts().held = stored.Held
	}
}

// noteHeld ends a session. Without a restriction, the fix in history needs no note.
func (t *turn) noteHeld() {
	restricted := t.marked(limited) || t.all != presence.Exact
	if !restricted || t.position == nil || !t.positionIsLive() {
		return
	}
	held := model.HeldFix{Until: t.ownStaleAt(t.vouched())}
	if leader := t.set.Leader(); t.showsLatestFix() {
		held.Device, held.TS = leader.ID, leader.Last()
	}
	t.openLifts().held = held
	t.saveLead() // now, because the host ignores the effects that follow a stop
}

func (t *turn) showsLatestFix() bool {
	return t.set.Leader() != nil && !t.set.Superseded() && t.set.Due() == 0
}

// isHeldFix reports whether the position is the one that the previous session ended with, and is still fresh.
func (t *turn) isHeldFix() bool {
	held := t.heldFix()
	if t.now >= held.Until || !t.showsLatestFix() {
		return false
	}
	leader := t.set.Leader()
	return leader.ID == held.Device && leader.Last() == held.TS
}

// dropHeldFix removes the note once this session has a position of its own, whose successors a crash might lose.
func (t *turn) dropHeldFix() {
	l := t.lifted()
	if l == nil || l.held.Until == 0 {
		return
	}
	if t.position != nil && !t.readBack() {
		l.held, t.leadChanged = model.HeldFix{}, true
	}
}
