package user

import (
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// keepEvery is the least time between two stored positions of a moving user, and so what a crash loses.
const keepEvery = presence.Millis(30_000)

// keeping is what a room with Keep has stored of the user.
type keeping struct {
	saved  protocol.Shown
	saveAt presence.Millis // the earliest time for the next
	asOf   uint64          // see model.KeptPosition.Rev
}

// keepPosition stores what the room may show, if that has changed and it is time.
func (t *turn) keepPosition(in *inRoom, shown protocol.Shown) {
	// Without its area, the position would take the stored one from peers who have `area`.
	awaitsArea := t.area != nil && t.area.shown == nil && t.area.saving != 0
	switch {
	case awaitsArea:
	case !in.stay.Kept() || in.left || shown == in.saved || shown == protocol.Shown{}:
	case t.now < in.saveAt:
		t.wakeBy(in.saveAt)
	default:
		in.saved, in.saveAt = shown, t.now+keepEvery
		t.out.Call(&model.KeptPosition{
			Room: in.stay.Room, User: t.id, Rev: max(in.asOf, in.stay.Visit), Taken: t.now, Exact: shown.Exact, Area: shown.Area,
		})
	}
}

// keepNow has the positions stored at the end of this turn. The user's actor knows of all
// withdrawals up to asOf, which may be 0.
func (s *State) keepNow(asOf uint64) {
	for i := range s.rooms() {
		in := &s.rooms()[i]
		in.keeping = keeping{asOf: max(in.asOf, asOf)}
	}
}
