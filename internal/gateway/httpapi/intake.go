package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

const intakePath = "/in/{key}"

// IntakeRequest is a request to the intake without its body.
type IntakeRequest struct {
	Key string `path:"key" doc:"An app key"`

	query     string
	agent     string
	ownTracks bool // it has the header that these apps send
}

// Resolve implements huma.Resolver.
func (in *IntakeRequest) Resolve(ctx huma.Context) []error {
	in.query, in.agent, in.ownTracks = ctx.URL().RawQuery, ctx.Header("User-Agent"), ctx.Header("X-Limit-U") != ""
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
			Description: "The format is recognized from the query and the body; phones.md lists fields and units. alarm=sos starts an SOS. " +
				"200: every point was stored, or dropped and counted in the device list. 422: the format was not recognized. 503: retry the request.",
			Middlewares:  huma.Middlewares{p.asApp},
			MaxBodyBytes: maxReportBody, BodyReadTimeout: bodyWithin, SkipValidateBody: true,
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
	p.allowTrailingSlash(http.MethodGet, intakePath)
	p.allowTrailingSlash(http.MethodPost, intakePath)
}

// allowTrailingSlash serves a route also with a slash at its end. Apps do not follow a redirect
// of a POST.
func (p *publicAPI) allowTrailingSlash(method, path string) {
	mux := p.api.Adapter()
	mux.Handle(&huma.Operation{Method: method, Path: path + "/{$}"}, func(ctx huma.Context) {
		r, w := humago.Unwrap(ctx)
		trimmed := *r.URL
		trimmed.Path, trimmed.RawPath = strings.TrimSuffix(trimmed.Path, "/"), strings.TrimSuffix(trimmed.RawPath, "/")
		r.URL = &trimmed
		mux.ServeHTTP(w, r)
	})
}

// asApp admits requests with an app key in the path. Other credentials are too powerful for a URL.
func (p *publicAPI) asApp(ctx huma.Context, next func(huma.Context)) {
	key := ctx.Param("key")
	if !strings.HasPrefix(key, model.AppKeyPrefix) {
		p.refuse(ctx, unauthorized(invalidToken, "the path must end with an app key; create one on the map page or with kith device add"))
		return
	}
	p.admit(ctx, next, key, invalidToken, reportCall)
}

func (p *publicAPI) intake(ctx context.Context, in *intakeInput) (*rawOutput, error) {
	now := p.millis()
	report, err := apps.Decode(in.query, in.RawBody, now)
	switch {
	case report.Format == apps.OwnTracks, err != nil && in.ownTracks && len(in.RawBody) == 0: // it posts nothing when a friend is deleted
		return p.ownTracks(ctx, &trackerInput{RawBody: in.RawBody, Agent: in.agent})
	case errors.Is(err, apps.ErrTooLarge):
		return nil, edge.NewProblem(http.StatusRequestEntityTooLarge, wire.TooLarge, "%v", err)
	case err != nil:
		return nil, edge.NewProblem(http.StatusUnprocessableEntity, wire.BadField, "%v", err)
	}
	if report.SOS {
		var cancel context.CancelFunc
		ctx, cancel = p.outliveClient(ctx)
		defer cancel()
	}
	if callerOf(ctx).homeless {
		err = edge.Unavailable("the SOS has started, but the position was not stored; retry the request")
	} else {
		err = p.recordApp(ctx, &model.Batch{Fixes: report.Fixes, Rests: report.Rests, Power: report.Power}, reportTime{at: now, undatedPing: report.RestAssumed})
	}
	if report.SOS { // even if the position was not stored, because not every app retries
		err = cmp.Or(p.startAppSOS(ctx, &report), err)
	}
	if err != nil {
		return nil, err
	}
	p.drop(ctx, "", string(report.Format), report.Refused...)
	contentType, body := report.Response()
	return &rawOutput{ContentType: contentType, Body: body}, nil
}
