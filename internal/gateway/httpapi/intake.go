package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

const intakePath = "/in/{key}"

// IntakeRequest is a request to the intake without its body.
type IntakeRequest struct {
	Key string `path:"key" doc:"An app key"`

	query     string
	ownTracks bool // it has the header that these apps send
}

// Resolve implements huma.Resolver.
func (in *IntakeRequest) Resolve(ctx huma.Context) []error {
	in.query, in.ownTracks = ctx.URL().RawQuery, ctx.Header("X-Limit-U") != ""
	return nil
}

type intakeInput struct {
	IntakeRequest
	RawBody []byte `contentType:"application/json"`
}

func (p *publicAPI) registerIntake() {
	op := func(method string) huma.Operation {
		return huma.Operation{
			OperationID: "intake-" + strings.ToLower(method), Method: method, Path: intakePath, Tags: []string{"apps"},
			Summary: "Report from OwnTracks, Traccar Client, OsmAnd, GPSLogger or Overland",
			Description: "The format is recognized from the query and the body; phones.md lists fields and units. " +
				"200: every point is durable or permanently refused. 422: the format is not understood. 503: send the same again.",
			Middlewares:  huma.Middlewares{p.asApp},
			MaxBodyBytes: bodyLimit(maxReportBody), BodyReadTimeout: bodyWithin, SkipValidateBody: true,
			Responses: map[string]*huma.Response{
				"200":     answer(`Friends for OwnTracks, {"result":"ok"} for Overland, plain text for the others`, "application/json", &huma.Schema{}),
				"default": p.errorsOf(),
			},
		}
	}
	huma.Register(p.api, op(http.MethodGet), func(ctx context.Context, in *IntakeRequest) (*rawOutput, error) {
		return p.intake(ctx, &intakeInput{IntakeRequest: *in})
	})
	huma.Register(p.api, op(http.MethodPost), p.intake)
	post, object := p.api.OpenAPI().Paths[intakePath].Post, &huma.Schema{Type: huma.TypeObject}
	documentBody(post, object, false)
	post.RequestBody.Content["application/x-www-form-urlencoded"] = &huma.MediaType{Schema: object}
}

// asApp admits requests with an app key in the path. Other credentials are too powerful for a URL.
func (p *publicAPI) asApp(ctx huma.Context, next func(huma.Context)) {
	key := ctx.Param("key")
	if !strings.HasPrefix(key, presence.AppKeyPrefix) {
		p.refuse(ctx, unauthorized(invalidToken, "the path must end with an app key; create one on the map page or with kith device add"))
		return
	}
	p.admit(ctx, next, key, invalidToken, reportCall)
}

func (p *publicAPI) intake(ctx context.Context, in *intakeInput) (*rawOutput, error) {
	report, err := apps.Decode(in.query, in.RawBody, presence.Millis(p.cfg.Now().UnixMilli()))
	switch {
	case report.Format == apps.OwnTracks, err != nil && in.ownTracks && len(in.RawBody) == 0: // it posts nothing when a friend is deleted
		return p.ownTracks(ctx, &trackerInput{RawBody: in.RawBody})
	case errors.Is(err, apps.ErrTooLarge):
		return nil, edge.NewProblem(http.StatusRequestEntityTooLarge, wire.TooLarge, "%v", err)
	case err != nil:
		return nil, edge.NewProblem(http.StatusUnprocessableEntity, wire.BadField, "%v", err)
	}
	if err := p.record(ctx, &presence.Batch{Fixes: report.Fixes}); err != nil {
		return nil, err
	}
	for _, refused := range report.Refused {
		p.ports.Hub.RefusedFix(callerOf(ctx).public, string(report.Format), refused)
	}
	contentType, body := report.Response()
	return &rawOutput{ContentType: contentType, Body: body}, nil
}
