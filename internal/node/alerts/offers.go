package alerts

import (
	"context"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// SetOffer implements ports.Places.
func (s Service) SetOffer(ctx context.Context, user presence.UserID, place model.PlaceID, to presence.PublicID, on bool) error {
	return s.stored(ctx, s.Store.SetOffer(ctx, user, place, to, on))
}

// Offers implements ports.Places.
func (s Service) Offers(ctx context.Context, user presence.UserID) ([]model.PlaceOffer, error) {
	all, err := s.Store.Offers(ctx, user)
	return all, account.GatewayError(err)
}

// AcceptOffer implements ports.Places.
func (s Service) AcceptOffer(ctx context.Context, user presence.UserID, id model.PlaceID) (model.OwnPlace, error) {
	place, err := s.Store.AcceptOffer(ctx, user, id, s.firstSide(ctx, user), s.rules().Now)
	return place, s.stored(ctx, err)
}

// DeclineOffer implements ports.Places.
func (s Service) DeclineOffer(ctx context.Context, user presence.UserID, id model.PlaceID) error {
	return s.stored(ctx, s.Store.DeclineOffer(ctx, user, id))
}
