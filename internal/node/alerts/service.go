// Package alerts connects places, SOS and alert choices to the store and the users' actors.
// See docs/design/delivery.md#alerts.
package alerts

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	// These bound the wait for the user's actor, and sosWait also that for stored data. After that an SOS goes out without the
	// position, which follows, and a place begins on no side.
	sosWait   = 500 * time.Millisecond
	placeWait = 5 * time.Second
	// transitionAge is how old an arrival may be when a polling app is told of it.
	transitionAge = time.Hour
)

// Store keeps users' places and their choices of alerts.
type Store interface {
	store.Geofences
	store.AlertChoices
}

// Database is the part of the store that a Service needs besides that of its Recorder.
type Database interface {
	Store
	ArrivalStore
	ports.TrackerRegions
	store.FriendPlaces
	store.PendingCrossings
	store.PlaceOffers
	store.AlertDefaults
	store.SOSCalls
	RestrictionEnds(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) (map[presence.PublicID]presence.Millis, error)
	SidesOf(ctx context.Context, users []presence.PublicID) ([]store.Visit, error)
	SOSSenders(context.Context) ([]presence.UserID, error)
	SOSUntried(context.Context, presence.UserID) (bool, error)
	Query(context.Context, store.HistoryQuery) (store.HistoryPage, error)
	User(context.Context, presence.PublicID) (store.User, error)
}

// Service implements ports.Places, ports.SOS and ports.AlertChoices. Users call it at their home.
type Service struct {
	*Recorder
	Store Database
	Host  *hosting.Host
	// Visible returns a user's view, with the far list if there is one.
	Visible func(context.Context, presence.UserID) ([]model.Near, error)
	// InspectAll is that of account.Accounts.
	InspectAll func(context.Context, []presence.UserID) (map[presence.UserID]user.Snapshot, []string, error)
	// Screen removes the fixes that a hold withholds.
	Screen func(*model.Batch) *model.Batch

	users   *user.Config
	loader  builtin.Loader
	router  *routing.Router // nil = there are no other nodes
	repairs *repairs
	untold  *untoldLists
}

// stored hastens the effect of a successful write, and maps the error of another.
func (s Service) stored(ctx context.Context, err error) error {
	if err == nil {
		s.c.Stored(ctx)
	}
	return account.GatewayError(err)
}

// position asks the user's actor on this node. sent may be nil.
func (s Service) position(ctx context.Context, user presence.UserID, sent *model.Fix, wait time.Duration) protocol.OwnPosition {
	p := protocol.OwnPosition{Outdated: true}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		answer, err := s.Host.Ask(ctx, protocol.User(user), func(ask actors.Ask) actors.Message { return &protocol.AskPosition{Ask: ask, Sent: sent} })
		if err != nil {
			return p
		}
		if p, _ = answer.(protocol.OwnPosition); !p.Loading || !task.Pause(ctx, 10*time.Millisecond) {
			return p
		}
	}
}

// firstSide returns what decides the user's side of a new place. The actor cannot, because it may
// get its next fix before it has read the place.
func (s Service) firstSide(ctx context.Context, user presence.UserID) func(model.Geofence) *model.Fence {
	p := s.position(ctx, user, nil, placeWait)
	var last *presence.Position
	if p.Fix == nil {
		last = s.lastReported(ctx, user)
	}
	return func(g model.Geofence) *model.Fence {
		start := &model.Fence{At: g.At, Radius: g.Radius}
		if p.Trusted && start.Observe(p.Fix, p.Shares, s.rules().Now) {
			start.Cross(p.Shares)
		} else if last != nil && model.Depth(g.At, g.Radius, last) <= -model.ClearDepth && start.Observe(last, 0, s.rules().Now) {
			start.Cross(0) // the shares of that time are not known
		}
		return start
	}
}

// PutPlace implements ports.Places.
func (s Service) PutPlace(ctx context.Context, user presence.UserID, g model.Geofence) (model.OwnPlace, bool, error) {
	place, created, err := s.Store.PutGeofence(ctx, user, g, s.firstSide(ctx, user)(g), s.rules().Now)
	return place, created, s.stored(ctx, err)
}

// Places implements ports.Places.
func (s Service) Places(ctx context.Context, user presence.UserID) ([]model.OwnPlace, error) {
	all, err := s.Store.Geofences(ctx, user)
	return all, account.GatewayError(err)
}

// DeletePlace implements ports.Places.
func (s Service) DeletePlace(ctx context.Context, user presence.UserID, id model.PlaceID) error {
	return s.stored(ctx, s.Store.DeleteGeofence(ctx, user, id))
}

// TakeTransitions implements ports.Places.
func (s Service) TakeTransitions(ctx context.Context, user presence.UserID, device model.DeviceID) ([]model.PlaceTransition, error) {
	all, err := s.Store.TakeCrossings(ctx, user, device, s.rules().Now-presence.Millis(transitionAge.Milliseconds()))
	return all, account.GatewayError(err)
}

// Choose implements ports.AlertChoices.
func (s Service) Choose(ctx context.Context, user presence.UserID, choice model.AlertChoice) error {
	return s.stored(ctx, s.Store.Choose(ctx, user, choice))
}

// Choices implements ports.AlertChoices.
func (s Service) Choices(ctx context.Context, user presence.UserID) ([]model.AlertChoice, error) {
	all, err := s.Store.Choices(ctx, user)
	return all, account.GatewayError(err)
}

// ChooseForAll implements ports.AlertChoices.
func (s Service) ChooseForAll(ctx context.Context, user presence.UserID, choice model.AlertChoice) error {
	return s.stored(ctx, s.Store.ChooseForAll(ctx, user, choice))
}

// DefaultChoice implements ports.AlertChoices.
func (s Service) DefaultChoice(ctx context.Context, user presence.UserID) (model.AlertChoice, error) {
	choice, err := s.Store.DefaultChoice(ctx, user)
	return choice, account.GatewayError(err)
}

// WatchSilences returns the job that notifies users of silent friends, and of their own SOS. It first gives clients
// the time to reconnect that they need after a restart.
func (s Service) WatchSilences(accounts *account.Accounts) func(context.Context) {
	return func(ctx context.Context) {
		job.Job{
			Name: "silences", Failure: "cannot check for silent phones; retrying",
			Every: time.Second, First: accounts.Grace, Due: job.DueIn(s.Store, job.Silences, s.c.Now),
		}.Run(ctx, s.c.Log, func(ctx context.Context) (time.Duration, error) {
			if more, err := accounts.CheckSilences(ctx, s.Store); more || err != nil {
				return time.Millisecond, err
			}
			return job.NextTick, s.Store.RemindOfSOS(ctx, s.rules().Now)
		})
	}
}
