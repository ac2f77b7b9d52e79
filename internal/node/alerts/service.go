// Package alerts connects places, SOS and alert choices to the store and the users' actors.
// See docs/design/alerts.md.
package alerts

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	// These bound the wait for the user's actor. After that an SOS goes out without the
	// position, which follows, and a place begins on no side.
	sosWait   = 500 * time.Millisecond
	placeWait = 5 * time.Second
	// transitionAge is how old an arrival may be when a polling app is told of it.
	transitionAge = time.Hour
)

// Store is the part of the store that a Service needs besides that of its Recorder.
type Store interface {
	store.Geofences
	store.AlertChoices
}

// Service implements ports.Places, ports.SOS and ports.AlertChoices. Users call it at their home.
type Service struct {
	*Recorder
	Store Store
	Host  *host.Host
	// Visible returns a user's view, with the far list if there is one.
	Visible func(context.Context, presence.UserID) ([]presence.Near, error)
}

// stored hastens the effect of a successful write, and maps the error of another.
func (s Service) stored(ctx context.Context, err error) error {
	if err == nil {
		s.c.Stored(ctx)
	}
	return account.GatewayError(err)
}

// position returns nothing for a user who is offline.
func (s Service) position(ctx context.Context, user presence.UserID, wait time.Duration) (p actors.OwnPosition) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		answer, err := s.Host.Ask(ctx, actors.User(user), func(ask actors.Ask) actors.Message { return &actors.AskPosition{Ask: ask} })
		if err != nil {
			return p
		}
		if p, _ = answer.(actors.OwnPosition); !p.Loading || !task.Pause(ctx, 10*time.Millisecond) {
			return p
		}
	}
}

// PutPlace implements ports.Places. The side is decided here, because the actor may get its
// next fix before it has read the place.
func (s Service) PutPlace(ctx context.Context, user presence.UserID, g presence.Geofence) (presence.OwnPlace, bool, error) {
	p, now := s.position(ctx, user, placeWait), s.rules().Now
	start := &presence.Fence{At: g.At, Radius: g.Radius}
	if p.Trusted && start.Observe(p.Fix, p.Shares, now) {
		start.Cross(p.Shares)
	}
	place, created, err := s.Store.PutGeofence(ctx, user, g, start, now)
	return place, created, s.stored(ctx, err)
}

// Places implements ports.Places.
func (s Service) Places(ctx context.Context, user presence.UserID) ([]presence.OwnPlace, error) {
	all, err := s.Store.Geofences(ctx, user)
	return all, account.GatewayError(err)
}

// DeletePlace implements ports.Places.
func (s Service) DeletePlace(ctx context.Context, user presence.UserID, id presence.PlaceID) error {
	return s.stored(ctx, s.Store.DeleteGeofence(ctx, user, id))
}

// Visits implements ports.Places.
func (s Service) Visits(ctx context.Context, user presence.UserID) (visits []presence.PlaceVisit, err error) {
	stored, err := s.Store.Visits(ctx, user, s.rules().Now)
	if err != nil || len(stored) == 0 {
		return nil, account.GatewayError(err)
	}
	near, err := s.Visible(ctx, user)
	shown := make(map[presence.PublicID]*presence.Position, len(near))
	for _, n := range near {
		if p := n.Position; p.Precision == presence.Exact && p.State < presence.Stale {
			shown[p.User] = p
		}
	}
	for _, v := range stored {
		if p := shown[v.User]; p != nil && shows(p, &v) {
			visits = append(visits, presence.PlaceVisit{User: v.User, Place: v.ID, Name: v.Name, Since: v.Since})
		}
	}
	return visits, err
}

// shows reports whether a position agrees with a visit. A viewer who was not told of the arrival
// must see the friend inside the place, because the stored side may be from a time of hiding.
func shows(p *presence.Position, v *store.Visit) bool {
	depth := presence.Depth(v.At, v.Radius, p)
	if v.Since == 0 {
		return depth >= 0 && !p.Coarse()
	}
	return depth > -presence.ClearDepth
}

// TakeTransitions implements ports.Places.
func (s Service) TakeTransitions(ctx context.Context, user presence.UserID, device presence.DeviceID) ([]presence.PlaceTransition, error) {
	all, err := s.Store.TakeCrossings(ctx, user, device, s.rules().Now-presence.Millis(transitionAge.Milliseconds()))
	return all, account.GatewayError(err)
}

// SetSOS implements ports.SOS.
func (s Service) SetSOS(ctx context.Context, user presence.UserID, on bool, fixes ...presence.Fix) (int, error) {
	o := &presence.Observation{Kind: presence.SOSAlert, User: user, On: on}
	if on {
		p := s.position(ctx, user, sosWait)
		o.Fix, o.Cell = p.Fix, p.Cell
	}
	if n := len(fixes); o.Fix == nil && n > 0 && !fixes[n-1].Nowhere() {
		o.Fix = &presence.Position{At: fixes[n-1].At, TS: fixes[n-1].TS, Accuracy: fixes[n-1].Accuracy}
	}
	friends, err := s.c.Store.SetSOS(ctx, o, s.rules())
	return friends, s.stored(ctx, err)
}

// ActiveSOS implements ports.SOS.
func (s Service) ActiveSOS(ctx context.Context, user presence.UserID) ([]presence.Alert, error) {
	all, err := s.c.Store.ActiveSOS(ctx, user, s.rules().Now)
	return all, account.GatewayError(err)
}

// Choose implements ports.AlertChoices.
func (s Service) Choose(ctx context.Context, user presence.UserID, choice presence.AlertChoice) error {
	return s.stored(ctx, s.Store.Choose(ctx, user, choice))
}

// Choices implements ports.AlertChoices.
func (s Service) Choices(ctx context.Context, user presence.UserID) ([]presence.AlertChoice, error) {
	all, err := s.Store.Choices(ctx, user)
	return all, account.GatewayError(err)
}

// WatchSilences returns the job that notifies users of silent friends. It first gives clients
// the time to reconnect that they need after a restart.
func (s Service) WatchSilences(accounts *account.Accounts) func(context.Context) {
	return func(ctx context.Context) {
		for pause, failing := accounts.Grace, false; task.Pause(ctx, pause); {
			more, err := accounts.CheckSilences(ctx, s.Store)
			if err != nil && !failing && ctx.Err() == nil {
				s.c.Log.Warn("cannot check for silent phones; retrying", "err", err)
			}
			if pause, failing = time.Second, err != nil; more && !failing {
				pause = time.Millisecond
			}
		}
	}
}
