package account

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Around waits for a session's first list for longer than a mirror waits for cells.
const (
	firstListPolls = 60
	firstListPause = 50 * time.Millisecond
)

// Around implements ports.Strangers.
func (s Strangers) Around(ctx context.Context, user presence.UserID) (*model.Lookout, error) {
	var stored *model.Lookout
	for polls := 0; ; polls++ {
		state, _, err := s.Inspect(ctx, user, false)
		if err != nil || state.Strangers != nil {
			return state.Strangers, err
		}
		if polls == 0 {
			if stored, err = s.storedLookout(ctx, user); err != nil {
				return nil, GatewayError(err)
			}
		}
		if !stored.On || stored.Status == model.StrangersHidden || state.Heard == 0 {
			return stored, nil
		}
		if polls == firstListPolls || !task.Pause(ctx, firstListPause) {
			stored.Status, stored.Cause = model.StrangersUnavailable, protocol.CauseTimeout
			return stored, nil
		}
	}
}

// storedLookout describes the opt-in of a user who has no position.
func (s Strangers) storedLookout(ctx context.Context, user presence.UserID) (*model.Lookout, error) {
	l, now := &model.Lookout{MinPeople: s.Rules.MinPeople, Side: s.Rules.Side()}, s.millis()
	m, err := s.Store.Meeting(ctx, user)
	if err != nil || m.Until <= now {
		return l, err
	}
	u, err := s.Store.UserByID(ctx, user)
	if err != nil {
		return nil, err
	}
	l.On, l.Own, l.Until, l.Next, l.Status = true, m, m.Until, s.Rules.Looks(user, now), model.StrangersNoFix
	if u.All.At(now) == presence.None {
		l.Status = model.StrangersHidden
	} else if m.Linger {
		at, listed, err := s.Store.LingersAt(ctx, user, s.Rules.ThisTick(now))
		if listed && s.Rules.Snap(at) == at {
			l.Status = model.StrangersLingering
		}
		return l, err
	}
	return l, nil
}
