package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

func (p *publicAPI) registerOwnTracks() {
	huma.Register(p.api, huma.Operation{
		OperationID: "owntracks", Method: http.MethodPost, Path: "/owntracks", Tags: []string{"owntracks"},
		Summary: "The OwnTracks apps in HTTP mode",
		Description: "Takes a location message and answers with the locations and cards of the friends near, or with presence.far at any distance. " +
			"Its tst is also its seq, so a message sent again changes nothing. Messages of other types are answered with [], and so is a location " +
			"that can never be taken: the apps would send it for ever, and nothing after it. What is no OwnTracks message gets 422, " +
			"and what can be sent later 503, since the apps delete what gets another status of 4xx.",
		Security: needsTracker, Middlewares: huma.Middlewares{p.asTracker, jsonBody},
		MaxBodyBytes: bodyLimit(maxReportBody), BodyReadTimeout: bodyWithin, SkipValidateBody: true,
		Responses: map[string]*huma.Response{
			"200":     answer("Friends near, as OwnTracks messages", "application/json", &huma.Schema{Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeObject}}),
			"default": p.errorsOf(),
		},
	}, p.ownTracks)
	documentBody(p.api.OpenAPI().Paths["/owntracks"].Post, &huma.Schema{Type: huma.TypeObject}, false)
}

type trackerInput struct {
	RawBody []byte `contentType:"application/json"`
	Device  string `header:"X-Limit-D" doc:"The device; absent = that of the message's topic"`
}

func (p *publicAPI) ownTracks(ctx context.Context, in *trackerInput) (*rawOutput, error) {
	batch, err := trackerFix(in.RawBody, presence.Millis(p.cfg.Now().UnixMilli()))
	if err == nil && in.Device != "" {
		batch.Device = presence.DeviceCalled(in.Device)
	}
	var refused *wire.Error
	switch {
	case errors.As(err, &refused):
		p.ports.Hub.RefusedFix(callerOf(ctx).public, "owntracks", refused)
		fallthrough
	case errors.Is(err, errNoLocation):
		return &rawOutput{ContentType: "application/json", Body: []byte("[]")}, nil
	case err != nil:
		return nil, err
	}
	if err := p.record(ctx, batch); err != nil {
		return nil, err
	}
	visible := p.ports.Views.Nearby
	if p.ports.Far != nil {
		visible = p.ports.Far.Friends
	}
	near, err := visible(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	cards, err := p.trackerCards(ctx, near)
	if err != nil {
		return nil, edge.Unavailable("the position is stored, but the friends could not be read; send the same again")
	}
	return &rawOutput{ContentType: "application/json", Body: trackerAnswer(near, cards)}, nil
}
