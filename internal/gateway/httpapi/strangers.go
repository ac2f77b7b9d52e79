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
	Near      []StrangerBody `json:"near" doc:"At most 100, nearest first; empty while turned off"`
	MinPeople int            `json:"min_people" doc:"People appear when at least this many are in a square kilometre"`
	Next      int64          `json:"next,omitempty" doc:"Time of the next update, in Unix milliseconds; absent while turned off"`
	Until     int64          `json:"until,omitempty" doc:"When it turns off automatically, in Unix milliseconds; absent while turned off"`
}

// StrangerBody is one stranger.
type StrangerBody struct {
	ID     string `json:"id" doc:"Valid for about a day, and only for the caller" example:"s~k3VvQ0m1x2Yb7RtA"`
	Name   string `json:"name,omitempty" doc:"Their chosen name, if any"`
	Bucket string `json:"bucket" enum:"<1,1-2,2-5,5-8" doc:"Kilometres between my square kilometre and theirs"`
	Seen   string `json:"seen" enum:"10m,1h,today" doc:"How recently they reported"`
}

func (p *publicAPI) registerStrangers() {
	huma.Register(p.api, huma.Operation{
		OperationID: "strangers", Method: http.MethodGet, Path: "/v1/strangers", Tags: []string{"user"},
		Summary:     "Strangers near me",
		Description: "The same list as in the WebSocket's strangers messages. Users turn it on and off over the WebSocket.",
		Security:    needsUser, Middlewares: huma.Middlewares{p.asUser},
		Responses: map[string]*huma.Response{
			"200":     answer("The strangers nearby", "application/json", schemaFor[StrangersBody](p.api)),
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
