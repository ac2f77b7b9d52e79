package user

import (
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// oldestLive returns the time of the oldest report that is not stale now.
func (t *turn) oldestLive() presence.Millis {
	return t.now + 1 - model.StaleAt(0, millis(t.cfg.StaleAfter), t.lasts())
}

// redateLinks follows the first read. A link may have been entered while the position was provisional.
func (t *turn) redateLinks() {
	for i := range t.extra.rooms {
		if in := &t.extra.rooms[i]; in.linkFrom != 0 {
			in.linkFrom = t.oldestLive()
		}
	}
}

// shownByLink removes from shown what was stale when the user entered the room of a follow link.
// It goes by the time of the position, because a report also renews the user while its fix is held back.
func (t *turn) shownByLink(in *inRoom, shown protocol.Shown) protocol.Shown {
	if t.position != nil && t.vouched() >= in.linkFrom { // the device has confirmed the position
		in.linkFrom = min(in.linkFrom, t.position.TS)
	}
	if shown.Exact != nil && shown.Exact.TS < in.linkFrom {
		shown.Exact = nil
	}
	if cell := shown.Area; cell != nil {
		taken := cell.TS // rounded down
		if t.area != nil && cell == t.area.shown {
			taken = max(taken, t.area.taken)
		}
		if taken < in.linkFrom {
			shown.Area = nil
		}
	}
	return shown
}
