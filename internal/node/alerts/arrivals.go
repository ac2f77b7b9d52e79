package alerts

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	arrivalPage   = 100
	arrivalExpiry = 10 * time.Minute // between deletions
	// fixesAtOnce is more than the devices of one user can report for one millisecond.
	fixesAtOnce = 100
)

// ArrivalStore keeps recent arrivals and departures, and each user's choice to show them.
type ArrivalStore interface {
	PlaceEvents(ctx context.Context, viewer presence.UserID, user presence.PublicID, from, to presence.Millis, limit int, rules store.AlertRules) ([]model.Alert, error)
	DeletePlaceEvents(ctx context.Context, user presence.UserID, from, to presence.Millis, spared []presence.Millis, now presence.Millis) error
	ExpirePlaceEvents(ctx context.Context, before presence.Millis) error
	SharePlaceEvents(ctx context.Context, user presence.UserID, on bool, now presence.Millis) error
	SharesPlaceEvents(ctx context.Context, user presence.UserID) (bool, error)
}

// keptSince returns the time of the oldest event that has not expired.
func (s Service) keptSince() presence.Millis {
	if s.c.KeepArrivals == 0 {
		return math.MaxInt64
	}
	return s.rules().Now - presence.Millis(s.c.KeepArrivals.Milliseconds())
}

// Arrivals implements ports.Places. A page never ends between two events of the same time.
func (s Service) Arrivals(ctx context.Context, viewer presence.UserID, user presence.PublicID, before presence.Millis) (all []model.Alert, more bool, err error) {
	all, err = s.Store.PlaceEvents(ctx, viewer, user, s.keptSince(), before, arrivalPage+1, s.rules())
	if err != nil {
		return nil, false, account.GatewayError(err)
	}
	for i := arrivalPage; i < len(all); i++ {
		if all[i].TS != all[i-1].TS {
			return all[:i], true, nil
		}
	}
	if len(all) <= arrivalPage {
		return all, false, nil
	}
	// The page has grown by the events of its last time, so the store has not looked beyond them.
	older, err := s.Store.PlaceEvents(ctx, viewer, user, s.keptSince(), all[len(all)-1].TS, 1, s.rules())
	return all, len(older) > 0, account.GatewayError(err)
}

// devicesAt returns the devices that have a fix in history at the time of an event.
func (s Service) devicesAt(ctx context.Context, e *model.Alert) (devices []model.DeviceID, err error) {
	u, err := s.Store.User(ctx, e.User)
	if err != nil {
		return nil, err
	}
	page, err := s.Store.Query(ctx, store.HistoryQuery{User: u.ID, From: e.TS, To: e.TS + 1, Limit: fixesAtOnce})
	for i := range page.Rows {
		devices = append(devices, page.Rows[i].Device)
	}
	return devices, err
}

// DeleteArrivals deletes the events of a range of history, and must precede the deletion of its fixes.
// Unless device is "", it spares the events that history attributes to other devices.
func (s Service) DeleteArrivals(ctx context.Context, u store.UserRef, device model.DeviceID, from, to presence.Millis) error {
	var spared []presence.Millis
	for before, more := to, device != ""; more; {
		some, err := s.Store.PlaceEvents(ctx, u.ID, u.Public, from, before, arrivalPage, s.rules())
		if err != nil {
			return err
		}
		for _, e := range some {
			devices, err := s.devicesAt(ctx, &e)
			if err != nil {
				return err
			}
			if before = e.TS; len(devices) > 0 && !slices.Contains(devices, device) {
				spared = append(spared, e.TS)
			}
		}
		more = len(some) >= arrivalPage
	}
	return s.Store.DeletePlaceEvents(ctx, u.ID, from, to, spared, s.rules().Now)
}

// ExpireArrivals is the job that deletes expired events, unless another node keeps them. Reads do not depend on it.
func (s Service) ExpireArrivals(ctx context.Context, keeping *jobs.Keeping) {
	j := job.Job{Name: "arrivals", Failure: "cannot delete expired arrivals; retrying later", Every: arrivalExpiry, First: job.AtOnce}
	j.Run(ctx, s.c.Log, job.Periodic(func(ctx context.Context) error {
		longest, err := keeping.Longest(ctx)
		if err != nil {
			return err
		}
		before := s.keptSince()
		if longest.Arrivals > s.c.KeepArrivals {
			before = s.rules().Now - presence.Millis(longest.Arrivals.Milliseconds())
		}
		return s.Store.ExpirePlaceEvents(ctx, before)
	}))
}

// ShareArrivals implements ports.Places.
func (s Service) ShareArrivals(ctx context.Context, user presence.UserID, on bool) error {
	return account.GatewayError(s.Store.SharePlaceEvents(ctx, user, on, s.rules().Now))
}

// SharesArrivals implements ports.Places.
func (s Service) SharesArrivals(ctx context.Context, user presence.UserID) (on *bool, chosen bool, err error) {
	if s.c.KeepArrivals == 0 {
		return nil, false, nil
	}
	shared, err := s.Store.SharesPlaceEvents(ctx, user)
	if errors.Is(err, store.ErrNotFound) {
		return &shared, false, nil
	}
	return &shared, true, account.GatewayError(err)
}
