package alerts

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/sosnotice"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// EndSOS implements ports.SOS.
func (s Service) EndSOS(ctx context.Context, user presence.UserID) (int, error) {
	return s.setSOS(ctx, &model.Observation{Kind: model.SOSAlert, User: user}, nil)
}

func (s Service) setSOS(ctx context.Context, o *model.Observation, fixes []model.Fix) (int, error) {
	var unread error
	if o.On {
		unread = s.locate(ctx, o, fixes)
	}
	friends, err := s.c.Store.SetSOS(ctx, o, s.rules())
	if err == nil {
		s.c.StoredSOS()
		if unread != nil {
			s.repairs.request()
		}
	}
	return friends, s.stored(ctx, err)
}

// locate gives a new SOS the position that package user chooses. fixes came with the request.
// After an error, a better position may be stored.
func (s Service) locate(ctx context.Context, o *model.Observation, fixes []model.Fix) error {
	var sent *model.Fix
	if n := len(fixes); n > 0 && !fixes[n-1].Nowhere() {
		sent = &fixes[n-1]
	}
	own := s.position(ctx, o.User, sent, sosWait)
	if o.Fix, o.Cell = own.Fix, own.Cell; !own.Outdated {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, sosWait)
	defer cancel()
	recalled, err := s.recall(ctx, o.User, o.Device, sent)
	if recalled.Fix != nil && (own.Fix == nil || recalled.Fix.TS >= own.Fix.TS) {
		o.Fix, o.Cell = recalled.Fix, recalled.Cell
	}
	return err
}

// PressSOS implements ports.SOS.
func (s Service) PressSOS(ctx context.Context, user presence.UserID, device model.DeviceID, fixes ...model.Fix) (friends, reachable int, err error) {
	if device != "" {
		s.Host.Send(protocol.User(user), &protocol.TakeLead{Device: device, SOS: true})
	}
	o := &model.Observation{Kind: model.SOSAlert, User: user, On: true, Device: device}
	if friends, err = s.setSOS(ctx, o, fixes); err != nil {
		return 0, 0, err
	}
	s.awaitFirstAttempts(ctx, user)
	return friends, s.reachable(ctx, user), nil
}

// attemptWait bounds the time for which the answer to an SOS waits for the push services.
const attemptWait = 1500 * time.Millisecond

// awaitFirstAttempts lets a subscription fail before it is counted, since the SOS may be its first
// message after it broke. It leaves the caller half of its time.
func (s Service) awaitFirstAttempts(ctx context.Context, user presence.UserID) {
	wait := attemptWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		if untried, _ := s.Store.SOSUntried(ctx, user); !untried || !task.Pause(ctx, attemptWait/10) {
			return
		}
	}
}

// reachable counts the friends who have working notifications or a connection. The SOS is out already, so
// a failure only lowers the count. The connection of a friend who hides is not revealed.
func (s Service) reachable(ctx context.Context, user presence.UserID) (n int) {
	ctx, cancel := context.WithTimeout(ctx, 2*sosWait)
	defer cancel()
	all, _ := s.Store.SOSRecipients(ctx, user, s.rules().Now)
	var others []presence.UserID
	for _, r := range all {
		if r.Subscribed && s.c.Rules.Push || r.Ntfy {
			n++
		} else if !r.Hides {
			others = append(others, r.User)
		}
	}
	states, _, _ := s.InspectAll(ctx, others)
	for _, state := range states {
		if state.Connections > 0 {
			n++
		}
	}
	return n
}

// ActiveSOS implements ports.SOS.
func (s Service) ActiveSOS(ctx context.Context, user presence.UserID) ([]model.Alert, error) {
	all, err := s.c.Store.ActiveSOS(ctx, user, s.rules().Now)
	if err != nil || len(all) == 0 {
		return all, account.GatewayError(err)
	}
	return s.withNewerDots(ctx, user, all), nil
}

// withNewerDots keeps stored calls from being behind the viewer's map, since their positions are written only
// every few seconds. They stay as they are if the viewer's actor does not answer.
func (s Service) withNewerDots(ctx context.Context, viewer presence.UserID, stored []model.Alert) []model.Alert {
	ctx, cancel := context.WithTimeout(ctx, sosWait)
	defer cancel()
	answer, _ := s.Host.Ask(ctx, protocol.User(viewer), func(ask actors.Ask) actors.Message { return &sosnotice.Revise{Ask: ask, Calls: stored} })
	if revised, ok := answer.([]model.Alert); ok {
		return revised
	}
	return stored
}
