package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// OfferBody is a place that a friend has offered.
type OfferBody struct {
	ID     model.PlaceID     `json:"id" doc:"Of the offer, and of my place if I accept it"`
	From   presence.PublicID `json:"from" example:"anna"`
	Name   string            `json:"name" example:"School"`
	Lat    float64           `json:"lat" doc:"Degrees"`
	Lng    float64           `json:"lng" doc:"Degrees"`
	Radius float32           `json:"radius_m" doc:"Metres"`
}

type offerPath struct {
	PlacePath
	UserPath
}

const noOffer = "no such offer; GET /v1/me/places lists them"

func (p *publicAPI) registerOffers() {
	call := p.userOperations(p.ports.Places != nil, "places are not available on this server")
	const toFriend = "/v1/me/places/{id}/offers/{user}"
	huma.Register(p.api, call("offer-place", http.MethodPut, toFriend, "Offer one of my places to a friend",
		"The friend learns its name and circle. The response is the same whatever the friend does with it. "+
			"The offer ends when I move or delete the place, and with the friendship."), p.setOffer(true))
	huma.Register(p.api, call("withdraw-offer", http.MethodDelete, toFriend, "Withdraw an offer",
		"A place that the friend has accepted stays theirs."), p.setOffer(false))
	op := call("accept-offer", http.MethodPost, "/v1/me/offers/{id}/accept", "Accept an offered place",
		"It becomes a place of my own. With 50 places, the response is 409 with the code too_many, and the offer stays.")
	op.DefaultStatus = http.StatusCreated
	huma.Register(p.api, op, p.acceptOffer)
	huma.Register(p.api, call("decline-offer", http.MethodDelete, "/v1/me/offers/{id}", "Decline an offered place", "The sender is not told."), p.declineOffer)
}

func (p *publicAPI) setOffer(on bool) func(context.Context, *offerPath) (*struct{}, error) {
	return func(ctx context.Context, in *offerPath) (*struct{}, error) {
		id, err := in.id()
		if err != nil {
			return nil, err
		}
		friend, err := parseUser("user", in.User)
		if err != nil {
			return nil, err
		}
		return p.noContent(p.ports.Places.SetOffer(ctx, callerOf(ctx).id, id, friend, on), "no such place or friend; GET /v1/me/places and GET /v1/me list them")
	}
}

func (p *publicAPI) acceptOffer(ctx context.Context, in *PlacePath) (*struct{ Body PlaceBody }, error) {
	id, err := in.id()
	if err != nil {
		return nil, err
	}
	place, err := p.ports.Places.AcceptOffer(ctx, callerOf(ctx).id, id)
	if errors.Is(err, ports.ErrTooMany) {
		return nil, tooManyPlaces()
	}
	if _, err := p.noContent(err, noOffer); err != nil {
		return nil, err
	}
	return &struct{ Body PlaceBody }{placeBody(place)}, nil
}

func (p *publicAPI) declineOffer(ctx context.Context, in *PlacePath) (*struct{}, error) {
	id, err := in.id()
	if err != nil {
		return nil, err
	}
	return p.noContent(p.ports.Places.DeclineOffer(ctx, callerOf(ctx).id, id), noOffer)
}

func (p *publicAPI) listOffers(ctx context.Context) (list []OfferBody, err error) {
	var all []model.PlaceOffer
	if p.ports.Places != nil {
		all, err = p.ports.Places.Offers(ctx, callerOf(ctx).id)
	}
	list = make([]OfferBody, len(all))
	for i, o := range all {
		lat, lng := o.At.Degrees()
		list[i] = OfferBody{ID: o.ID, From: o.From, Name: o.Name, Lat: lat, Lng: lng, Radius: o.Radius}
	}
	return list, err
}
