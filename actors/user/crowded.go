package user

import (
	"cmp"

	"github.com/kith-nearby/kith/presence"
)

// crowdedSettle is how much longer a resumed view may wait for friends who cannot log in.
const crowdedSettle = presence.Millis(90_000)

// postpone moves a deadline to a grace period after the servers were last crowded, but not beyond limit.
func (s *State) postpone(deadline, limit presence.Millis) presence.Millis {
	if s.cfg.Crowded == nil || s.cfg.Grace == 0 {
		return deadline
	}
	return max(deadline, min(s.cfg.Crowded(s.id)+millis(s.cfg.Grace), limit))
}

// quitAt is when a session without a connection ends (U29).
func (s *State) quitAt() presence.Millis {
	if !s.marked(cutOff) {
		return s.quit
	}
	return s.postpone(s.quit, cmp.Or(s.heard, s.quit-millis(s.cfg.Grace))+millis(s.cfg.StaleAfter))
}

// settleAt is when the first view is sent even if friends have not answered. extra must not be nil.
func (s *State) settleAt() presence.Millis {
	x := s.extra
	if !s.resuming() || !x.resumed.CutOff {
		return x.settleBy
	}
	return s.postpone(x.settleBy, x.settleBy+crowdedSettle)
}

// settleOnTime cancels that postponement, because clients may still show a friend who must disappear.
func (t *turn) settleOnTime() {
	if x := t.extra; t.resuming() && x.resumed.CutOff {
		x.resumed = new(*x.resumed) // it is part of a message
		x.resumed.CutOff = false
		t.wakeBy(max(t.now, x.settleBy))
	}
}
