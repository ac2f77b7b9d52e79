package user

import (
	"cmp"

	"github.com/kith-nearby/kith/presence"
)

// quitAt is when a session without a connection ends (U29).
func (s *State) quitAt() presence.Millis {
	grace := millis(s.cfg.Grace)
	if !s.marked(cutOff) || s.cfg.Crowded == nil || grace == 0 {
		return s.quit
	}
	limit := cmp.Or(s.heard, s.quit-grace) + millis(s.cfg.StaleAfter)
	return max(s.quit, min(s.cfg.Crowded.UntilFor(s.id)+grace, limit))
}
