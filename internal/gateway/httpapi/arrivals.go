package httpapi

import (
	"context"
	"math"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// ArrivalBody is an arrival at a place, or a departure from it.
type ArrivalBody struct {
	User  presence.PublicID `json:"user" example:"bob"`
	Place ArrivalPlaceBody  `json:"place"`
	Event string            `json:"event" enum:"arrived,left"`
	TS    presence.Millis   `json:"ts" doc:"Unix milliseconds"`
}

// ArrivalPlaceBody names a place without its circle.
type ArrivalPlaceBody struct {
	ID   model.PlaceID `json:"id" example:"school"`
	Name string        `json:"name" example:"School" doc:"Its present name"`
}

// ArrivalsBody is a page of one user's arrivals and departures.
type ArrivalsBody struct {
	Arrivals []ArrivalBody `json:"arrivals" doc:"Newest first; a page has about 100"`
	Next     string        `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
}

type arrivalsInput struct {
	User   string `query:"user" example:"bob" doc:"A friend; by default, myself"`
	Cursor string `query:"cursor" doc:"The value of next on the previous page"`
}

const noArrivals = "recent arrivals are not available on this server"

func (p *publicAPI) registerArrivals() {
	op := p.userOperation("list-arrivals", http.MethodGet, "/v1/me/arrivals", "List my recent arrivals and departures, or those of a friend", p.ports.Places != nil, noArrivals)
	op.Description = "Events are kept for presence.keep_arrivals. A friend's list has only those of which I could have been told, " +
		"since the friend turned on share_arrivals and since the share last became exact. It is empty while either is not so. 404: the user is not my friend."
	op.Middlewares[0] = p.asReader
	huma.Register(p.api, op, p.listArrivals)
}

func (p *publicAPI) listArrivals(ctx context.Context, in *arrivalsInput) (_ *struct{ Body ArrivalsBody }, err error) {
	who := callerOf(ctx)
	user, before := who.public, int64(math.MaxInt64)
	if in.User != "" {
		if user, err = parseUser("user", in.User); err != nil {
			return nil, err
		}
	}
	if in.Cursor != "" {
		if before, err = strconv.ParseInt(in.Cursor, 10, 64); err != nil {
			return nil, p.fail(ports.ErrBadCursor)
		}
	}
	page, more, err := p.ports.Places.Arrivals(ctx, who.id, user, presence.Millis(before))
	if _, err := p.noContent(err, "no such friend; GET /v1/me lists them"); err != nil {
		return nil, err
	}
	body := ArrivalsBody{Arrivals: make([]ArrivalBody, len(page))}
	for i, e := range page {
		body.Arrivals[i] = ArrivalBody{User: e.User, Place: ArrivalPlaceBody{e.Place, e.Name}, Event: "left", TS: e.TS}
		if e.On {
			body.Arrivals[i].Event = "arrived"
		}
	}
	if more {
		body.Next = strconv.FormatInt(int64(page[len(page)-1].TS), 10)
	}
	return &struct{ Body ArrivalsBody }{body}, nil
}

func (p *publicAPI) shareArrivals(ctx context.Context, on bool) error {
	if p.ports.Places == nil {
		return edge.Unavailable(noArrivals)
	}
	return p.failIf(p.ports.Places.ShareArrivals(ctx, callerOf(ctx).id, on))
}
