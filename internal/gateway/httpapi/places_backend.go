package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The responses in this file omit since. With it, a key could locate a user who hides, by moving a circle.

// UserPlacesBody lists a user's places for a backend.
type UserPlacesBody struct {
	Places []PlaceBody `json:"places" doc:"Ordered by id, and without since"`
}

type (
	userPlacePath struct {
		UserPath
		PlacePath
	}
	userPlaceInput struct {
		UserPath
		PlacePath
		Body PlacePutBody
	}
)

func (p *publicAPI) registerBackendPlaces() {
	const path = "/v1/users/{user}/places"
	op := p.operatorCall("put-user-place", http.MethodPut, path+"/{id}", "Create or replace a place of a user")
	op.Description, op.Responses = "The user sees, changes and deletes it like any other. The response has no since. "+placeLimit, p.placeResponses()
	huma.Register(p.api, withBody(op, smallBody), p.putUserPlace)
	huma.Register(p.api, p.operatorCall("list-user-places", http.MethodGet, path, "List a user's places"), p.listUserPlaces)
	huma.Register(p.api, p.operatorCall("delete-user-place", http.MethodDelete, path+"/{id}", "Delete a place of a user"), p.deleteUserPlace)
}

func (p *publicAPI) placeOwner(ctx context.Context, in UserPath) (presence.UserID, error) {
	public, err := parseUser("user", in.User)
	if err != nil {
		return 0, err
	}
	if p.ports.Places == nil {
		return 0, edge.Unavailable("places are not available on this server")
	}
	user, err := p.ports.Places.Owner(ctx, public)
	_, err = p.noContent(err, "no such user; create one with PUT /v1/users/{user}")
	return user, err
}

func (p *publicAPI) putUserPlace(ctx context.Context, in *userPlaceInput) (*putOutput[PlaceBody], error) {
	user, err := p.placeOwner(ctx, in.UserPath)
	if err != nil {
		return nil, err
	}
	out, err := p.putPlace(ctx, user, &placeInput{in.PlacePath, in.Body})
	if err == nil {
		out.Body.Since = 0
	}
	return out, err
}

func (p *publicAPI) listUserPlaces(ctx context.Context, in *UserPath) (*struct{ Body UserPlacesBody }, error) {
	user, err := p.placeOwner(ctx, *in)
	if err != nil {
		return nil, err
	}
	all, err := p.ports.Places.Places(ctx, user)
	if err != nil {
		return nil, p.fail(err)
	}
	body := UserPlacesBody{Places: make([]PlaceBody, len(all))}
	for i, place := range all {
		body.Places[i] = placeBody(model.OwnPlace{Geofence: place.Geofence})
	}
	return &struct{ Body UserPlacesBody }{body}, nil
}

func (p *publicAPI) deleteUserPlace(ctx context.Context, in *userPlacePath) (*struct{}, error) {
	user, err := p.placeOwner(ctx, in.UserPath)
	if err != nil {
		return nil, err
	}
	id, err := in.id()
	if err != nil {
		return nil, err
	}
	return p.noContent(p.ports.Places.DeletePlace(ctx, user, id), "no such place; GET /v1/users/{user}/places lists them")
}
