package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// PlacePutBody creates or replaces a place. The handler checks its ranges, to give each its own error.
type PlacePutBody struct {
	Name   string   `json:"name" example:"School" doc:"1 to 64 characters; shown to friends"`
	Lat    *float64 `json:"lat" nullable:"false" doc:"Degrees; never shown to friends"`
	Lng    *float64 `json:"lng" nullable:"false" doc:"Degrees; never shown to friends"`
	Radius float64  `json:"radius_m" example:"150" doc:"50 to 5,000 metres"`
}

// PlaceBody is a place as its owner sees it.
type PlaceBody struct {
	ID     model.PlaceID   `json:"id" example:"school"`
	Name   string          `json:"name" example:"School"`
	Lat    float64         `json:"lat" doc:"Degrees"`
	Lng    float64         `json:"lng" doc:"Degrees"`
	Radius float32         `json:"radius_m" doc:"Metres"`
	Since  presence.Millis `json:"since,omitempty" doc:"When I arrived, in Unix milliseconds; absent if I am not there"`
}

// PlacesBody lists the caller's places.
type PlacesBody struct {
	Places []PlaceBody `json:"places" doc:"Ordered by id"`
	Offers []OfferBody `json:"offers" doc:"Places that friends offer me; at most 200"`
}

// VisitBody says that a friend is at one of their places.
type VisitBody struct {
	User  presence.PublicID `json:"user" example:"bob"`
	Place model.PlaceID     `json:"place" example:"school"`
	Name  string            `json:"name" example:"School" doc:"The name of the place"`
	Since presence.Millis   `json:"since,omitempty" doc:"When they arrived, in Unix milliseconds; absent unless I was told of the arrival and they have shared exactly since"`
}

// VisitsBody lists the friends who are at their places.
type VisitsBody struct {
	Visits   []VisitBody `json:"visits" doc:"Of a friend at nested places, the smallest comes first"`
	LastSeen []VisitBody `json:"last_seen,omitempty" doc:"Likewise, for friends whose last known position is at a place"`
}

// PlacePath names a place in a path.
type PlacePath struct {
	ID string `path:"id" example:"school" doc:"1 to 64 characters of A-Z a-z 0-9 . _ ~ @ -"`
}

type placeInput struct {
	PlacePath
	Body PlacePutBody
}

func (p *publicAPI) registerPlaces() {
	call := func(id, method, path, summary string) huma.Operation {
		return p.userOperation(id, method, path, summary, p.ports.Places != nil, "places are not available on this server")
	}
	op := call("put-place", http.MethodPut, "/v1/me/places/{id}", "Create or replace one of my places")
	op.Description, op.Responses = "Friends with an exact share are told when I arrive and leave. "+placeLimit, p.placeResponses()
	huma.Register(p.api, op, func(ctx context.Context, in *placeInput) (*putOutput[PlaceBody], error) {
		return p.putPlace(ctx, callerOf(ctx).id, in)
	})
	huma.Register(p.api, call("list-places", http.MethodGet, "/v1/me/places", "List my places"), p.listPlaces)
	huma.Register(p.api, call("delete-place", http.MethodDelete, "/v1/me/places/{id}", "Delete one of my places"), p.deletePlace)
	op = call("visits", http.MethodGet, "/v1/visits", "List the friends in my view who are at one of their places")
	op.Description = "The WebSocket's place messages report changes."
	huma.Register(p.api, op, p.visits)
	p.registerOffers()
	p.registerArrivals()
	p.registerBackendPlaces()
}

const placeLimit = "A user can have 50 places; another one gets 409 with the code too_many."

func (p *publicAPI) placeResponses() map[string]*huma.Response {
	return putResponses[PlaceBody](p, "The place was replaced", "The place was created")
}

func (in *PlacePath) id() (model.PlaceID, error) {
	id, err := model.ParsePlaceID(in.ID)
	if err != nil {
		return "", edge.BadField("id", "id: %v", err)
	}
	return id, nil
}

func (in *placeInput) geofence() (g model.Geofence, err error) {
	if g.ID, err = in.id(); err != nil {
		return g, err
	}
	b := &in.Body
	switch g.Name, err = model.ParseName(b.Name); {
	case err != nil:
		return g, edge.BadField("name", "name: %v", err)
	case g.Name == "":
		return g, edge.BadField("name", "name must not be empty")
	case b.Lat == nil: // huma accepts a key in another case, which the decoder ignores
		return g, missingField("lat")
	case b.Lng == nil:
		return g, missingField("lng")
	case b.Radius < model.MinGeofenceRadius || b.Radius > model.MaxGeofenceRadius:
		return g, edge.BadField("radius_m", "radius_m must be from %d to %d metres", model.MinGeofenceRadius, model.MaxGeofenceRadius)
	}
	g.Radius = float32(b.Radius)
	if g.At, err = geo.FromDegrees(*b.Lat, *b.Lng); err != nil {
		field := "lat"
		if errors.Is(err, geo.ErrLng) {
			field = "lng"
		}
		return g, edge.WireProblem(wire.NewError(wire.BadCoordinate, field, ""))
	}
	return g, nil
}

func placeBody(place model.OwnPlace) PlaceBody {
	lat, lng := place.At.Degrees()
	return PlaceBody{ID: place.ID, Name: place.Name, Lat: lat, Lng: lng, Radius: place.Radius, Since: place.Since}
}

func (p *publicAPI) putPlace(ctx context.Context, user presence.UserID, in *placeInput) (*putOutput[PlaceBody], error) {
	place, err := in.geofence()
	if err != nil {
		return nil, err
	}
	stored, created, err := p.ports.Places.PutPlace(ctx, user, place)
	switch {
	case errors.Is(err, ports.ErrTooMany):
		return nil, tooManyPlaces()
	case err != nil:
		return nil, p.fail(err)
	}
	return putResult(placeBody(stored), created), nil
}

// tooManyPlaces is not 429, since waiting does not help.
func tooManyPlaces() error {
	return edge.NewProblem(http.StatusConflict, wire.TooMany, "a user can have at most %d places; delete one first", model.MaxGeofences)
}

func (p *publicAPI) listPlaces(ctx context.Context, _ *struct{}) (*struct{ Body PlacesBody }, error) {
	all, err := p.ports.Places.Places(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	body := PlacesBody{Places: make([]PlaceBody, len(all))}
	for i, place := range all {
		body.Places[i] = placeBody(place)
	}
	if body.Offers, err = p.listOffers(ctx); err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body PlacesBody }{body}, nil
}

func (p *publicAPI) deletePlace(ctx context.Context, in *PlacePath) (*struct{}, error) {
	id, err := in.id()
	if err != nil {
		return nil, err
	}
	return p.noContent(p.ports.Places.DeletePlace(ctx, callerOf(ctx).id, id), "no such place; GET /v1/me/places lists them")
}

func (p *publicAPI) visits(ctx context.Context, _ *struct{}) (*struct{ Body VisitsBody }, error) {
	all, err := p.ports.Places.Visits(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	body := VisitsBody{Visits: []VisitBody{}}
	for _, v := range all {
		if v.Past {
			body.LastSeen = append(body.LastSeen, VisitBody{User: v.User, Place: v.Place, Name: v.Name})
		} else {
			body.Visits = append(body.Visits, VisitBody{User: v.User, Place: v.Place, Name: v.Name, Since: v.Since})
		}
	}
	return &struct{ Body VisitsBody }{body}, nil
}
