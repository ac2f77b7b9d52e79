package account

import (
	"context"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// Strangers implements ports.Strangers.
type Strangers struct {
	*Accounts
	Rules *presence.Strangers
}

// Meet implements ports.Strangers.
func (s Strangers) Meet(ctx context.Context, user presence.UserID, until presence.Millis, name *string) (begin func(), err error) {
	ctx, cancel := writing(ctx)
	defer cancel()
	m, err := s.Store.SetMeeting(ctx, user, until, name)
	if err = s.chosen(ctx, err); err != nil {
		return nil, err
	}
	return func() { s.begin(ctx, user, m) }, nil
}

// begin tells the user's actor what was decided last: of two connections that decide at the
// same time, the one that was first in the store may come here last.
func (s Strangers) begin(ctx context.Context, user presence.UserID, m presence.Meeting) {
	defer s.turns.lock(user, user)()
	ctx, cancel := writing(ctx)
	defer cancel()
	last, err := s.Store.Meeting(ctx, user)
	if err != nil {
		last = m
	}
	s.Tell(actors.User(user), &actors.SeeStrangers{Meeting: last})
}

// Around implements ports.Strangers.
func (s Strangers) Around(ctx context.Context, user presence.UserID) (*presence.Lookout, error) {
	state, _, err := s.Inspect(ctx, user, false)
	if err != nil || state.Strangers == nil {
		return &presence.Lookout{MinPeople: s.Rules.MinPeople}, err
	}
	return state.Strangers, nil
}
