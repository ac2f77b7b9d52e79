package account

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Strangers implements ports.Strangers.
type Strangers struct {
	*Accounts
	Rules *model.Strangers
}

// OptIn implements ports.Strangers.
func (s Strangers) OptIn(ctx context.Context, user presence.UserID, c model.MeetingChange, pools model.Pools) (begin func(), err error) {
	begin, err = s.changeMeeting(ctx, user, c, pools)
	// A later opt-in replaces the opt-out, but is no consent to the shares.
	if decided := err == nil || errors.Is(err, fence.ErrReplaced); c.EndMatches && decided {
		if err := s.endMatches(ctx, user); err != nil {
			return nil, err // the change log applies the opt-out, and a repeat ends the remaining shares
		}
	}
	return begin, err
}

// endMatches hides the user from each match. Each hide is a choice with the key and age of the
// opt-out, so a late or repeated call does not undo a share that the user has set since.
func (s Strangers) endMatches(ctx context.Context, user presence.UserID) error {
	matches, err := s.Store.SharedMatches(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	for _, match := range matches {
		err := s.Share(ctx, user, match, presence.None, 0, nil)
		if outdated := errors.Is(err, fence.ErrReplaced) || errors.Is(err, ports.ErrNotFound); err != nil && !outdated {
			return err
		}
	}
	return nil
}

func (s Strangers) changeMeeting(ctx context.Context, user presence.UserID, c model.MeetingChange, pools model.Pools) (begin func(), err error) {
	ctx, cancel := writing(ctx)
	defer cancel()
	admit := func(m model.Meeting) error {
		if !pools.Admit(m.Pool) {
			return model.ErrPool
		}
		return nil
	}
	now := s.millis()
	m, err := s.Store.OptIn(ctx, user, store.OptIn{MeetingChange: c, Now: now, Tick: s.Rules.ThisTick(now), Pools: pools, Check: admit})
	if errors.Is(err, model.ErrPool) {
		return nil, model.ErrPool
	}
	if err = s.chosen(ctx, err); err != nil {
		return nil, err
	}
	return func() {
		s.begin(ctx, user, m)
		if c.Until == 0 {
			s.applyMatchEnds(ctx)
		}
	}, nil
}

// applyMatchEnds reads the change log, since the shares of matches may have ended with an opt-in.
// It follows begin, or the log would end the user's list first, and the client would hear of that twice.
func (s Strangers) applyMatchEnds(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = s.publish(ctx, &store.Change{}) // otherwise the next poll applies them
}

// Side implements ports.Strangers.
func (s Strangers) Side() int { return s.Rules.Side() }

// begin tells the user's actor what was decided last: of two connections that decide at the
// same time, the one that was first in the store may come here last.
func (s Strangers) begin(ctx context.Context, user presence.UserID, m model.Meeting) {
	defer s.turns.lock(user, user)()
	ctx, cancel := writing(ctx)
	defer cancel()
	last, err := s.Store.Meeting(ctx, user)
	if err != nil {
		last = m
	}
	s.Tell(protocol.User(user), &protocol.SeeStrangers{Meeting: last})
}
