package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/wire"
)

// StrangersBody is what a user is shown of strangers. It only documents: wire writes it.
type StrangersBody struct {
	Near      []StrangerBody `json:"near" doc:"At most 100, the nearest first; empty while off"`
	MinPeople int            `json:"min_people" doc:"Of a square kilometre with fewer people nobody is shown"`
	Next      int64          `json:"next,omitempty" doc:"Unix milliseconds when this changes next; absent while off"`
	Until     int64          `json:"until,omitempty" doc:"Unix milliseconds when it turns itself off; absent while off"`
}

// StrangerBody is one stranger.
type StrangerBody struct {
	ID     string `json:"id" doc:"For about a day, and for me alone" example:"s~k3VvQ0m1x2Yb7RtA"`
	Name   string `json:"name,omitempty" doc:"What they want to be called; absent = they have not said"`
	Bucket string `json:"bucket" enum:"<1,1-2,2-5,5-8" doc:"Kilometres between my square kilometre and theirs"`
	Seen   string `json:"seen" enum:"10m,1h,today" doc:"Within what time they last reported"`
}

func (p *publicAPI) registerStrangers() {
	huma.Register(p.api, huma.Operation{
		OperationID: "strangers", Method: http.MethodGet, Path: "/v1/strangers", Tags: []string{"user"},
		Summary:     "Strangers near me",
		Description: "The same list as the WebSocket's strangers messages make. A user turns it on and off there.",
		Security:    needsUser, Middlewares: huma.Middlewares{p.asUser},
		Responses: map[string]*huma.Response{
			"200":     answer("Who is there", "application/json", schemaFor[StrangersBody](p.api)),
			"default": p.errorsOf(),
		},
	}, p.strangers)
}

func (p *publicAPI) strangers(ctx context.Context, _ *struct{}) (*rawOutput, error) {
	if p.ports.Strangers == nil {
		return nil, p.fail(ports.ErrNoStrangers)
	}
	l, err := p.ports.Strangers.Around(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	return &rawOutput{ContentType: "application/json", Body: wire.AppendLookout(nil, l)}, nil
}
