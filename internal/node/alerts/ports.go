package alerts

import (
	"context"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Owner implements ports.Places. A backend's call need not reach the user's home: elsewhere,
// a new place gets its first side from history, as it does for a user who is offline.
func (s Service) Owner(ctx context.Context, user presence.PublicID) (presence.UserID, error) {
	u, err := s.Store.User(ctx, user)
	return u.ID, account.GatewayError(err)
}

// TrackerRegions implements ports.TrackerRegions.
func (s Service) TrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID) ([]model.OwnPlace, string, presence.Millis, error) {
	places, state, renewed, err := s.Store.TrackerRegions(ctx, user, device)
	return places, state, renewed, account.GatewayError(err)
}

// SetTrackerRegions implements ports.TrackerRegions.
func (s Service) SetTrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID, state string, renewed presence.Millis) error {
	return account.GatewayError(s.Store.SetTrackerRegions(ctx, user, device, state, renewed))
}
