package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/privilege"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Limits of bodies.
const (
	maxReportBody = 1 << 20 // bytes
	bodyWithin    = 10 * time.Second
)

// ReportBody is what POST /v1/fixes takes. It only documents: wire reads it.
type ReportBody struct {
	Device string    `json:"device,omitempty" maxLength:"64" default:"default" doc:"1 to 64 characters, without control characters"`
	Fixes  []FixBody `json:"fixes" minItems:"1" maxItems:"1000" doc:"In any order"`
	More   bool      `json:"more,omitempty" doc:"The device has newer fixes to send, so none of these is shown as its position"`
}

// FixBody is one fix of a report. Optional members may be null. A measurement
// that cannot be true is dropped and the fix kept.
type FixBody struct {
	Lat      float64  `json:"lat" minimum:"-90" maximum:"90" doc:"Degrees"`
	Lng      float64  `json:"lng" minimum:"-180" maximum:"180" doc:"Degrees"`
	Seq      uint64   `json:"seq" maximum:"9007199254740991" doc:"Increases with each fix of a device"`
	TS       int64    `json:"ts,omitempty" doc:"Unix milliseconds, or a string in RFC 3339 with an offset; defaults to the server's time. Required to recognize a resent fix as a duplicate"`
	Accuracy *float64 `json:"acc,omitempty" doc:"Metres; radius of 68% confidence"`
	Altitude *float64 `json:"alt,omitempty" doc:"Metres"`
	Speed    *float64 `json:"speed,omitempty" doc:"m/s"`
	Heading  *float64 `json:"heading,omitempty" doc:"Degrees"`
	Battery  *float64 `json:"battery,omitempty" doc:"0 to 1"`
	Mock     bool     `json:"mock,omitempty" doc:"The position is simulated"`
}

// ReportedBody answers a report.
type ReportedBody struct {
	Accepted int           `json:"accepted" doc:"Number of fixes stored durably"`
	Refused  []RefusedBody `json:"refused"`
}

// RefusedBody is a fix that is nowhere: not in history and not in a view.
type RefusedBody struct {
	Index   int    `json:"index" doc:"Zero-based position in the request"`
	Code    string `json:"code" enum:"bad_field,bad_coordinate,bad_time"`
	Field   string `json:"field,omitempty"`
	Message string `json:"message" doc:"Human-readable reason"`
}

type rawInput struct {
	RawBody []byte `contentType:"application/json"`
}

func (p *publicAPI) registerFixes() {
	huma.Register(p.api, huma.Operation{
		OperationID: "report-fixes", Method: http.MethodPost, Path: "/v1/fixes", Tags: []string{"user"},
		Summary:     "Report up to 1,000 fixes",
		Description: "Accepted fixes are durable when the response is sent. The request is idempotent. Requests beyond the rate limit are delayed for a few seconds. After a 503, retry once Retry-After has passed.",
		Security:    needsUserOrApp, Middlewares: huma.Middlewares{p.asReporter, jsonBody},
		MaxBodyBytes: maxReportBody, BodyReadTimeout: bodyWithin, SkipValidateBody: true,
	}, p.reportFixes)
	documentBody(p.api.OpenAPI().Paths["/v1/fixes"].Post, schemaFor[ReportBody](p.api), true)
}

// documentBody says what a body holds that huma passes on unread.
func documentBody(op *huma.Operation, schema *huma.Schema, required bool) {
	op.RequestBody.Required = required
	op.RequestBody.Content["application/json"].Schema = schema
}

func (p *publicAPI) reportFixes(ctx context.Context, in *rawInput) (*struct{ Body ReportedBody }, error) {
	report, bad := wire.DecodeReport(in.RawBody)
	if bad != nil {
		return nil, edge.WireProblem(bad)
	}
	out := &struct{ Body ReportedBody }{ReportedBody{Refused: []RefusedBody{}}}
	check := wire.Checker{Now: p.millis(), SeqRequired: true}
	fixes := make([]model.Fix, 0, len(report.Fixes))
	var refused []*wire.Error
	for i := range report.Fixes {
		item := &report.Fixes[i]
		bad := item.Err
		if bad == nil {
			var fix model.Fix
			if fix, bad = check.Fix(&item.Raw); bad == nil {
				fixes = append(fixes, fix)
				continue
			}
		}
		refused = append(refused, bad)
		out.Body.Refused = append(out.Body.Refused, RefusedBody{Index: i, Code: bad.Code.String(), Field: bad.Field, Message: bad.Message})
	}
	if err := p.record(ctx, &model.Batch{Device: report.Device, Fixes: fixes, More: report.More}); err != nil {
		return nil, err
	}
	p.drop(ctx, report.Device, "fixes", refused...)
	out.Body.Accepted = len(fixes)
	return out, nil
}

// record hands what a device of the caller reported to their actor, in rising Seq,
// and returns once it is durable.
func (p *publicAPI) record(ctx context.Context, b *model.Batch) error {
	if len(b.Fixes) == 0 {
		return nil
	}
	if wait := p.takeFixes(ctx, len(b.Fixes)); wait > 0 {
		return sendLater(wait)
	}
	c, now, hub := callerOf(ctx), p.cfg.Now(), p.ports.Hub
	b.Device = c.device(b.Device)
	slices.SortStableFunc(b.Fixes, func(a, b model.Fix) int { return cmp.Compare(a.Seq, b.Seq) })
	waiter := hub.Await()
	defer waiter.Close()
	b.User, b.Conn, b.Received = c.id, waiter.ID(), presence.Micros(now.UnixMicro())
	p.ports.Live.Report(b)
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Durable) // begun here: Report waits too while the node is busy
	defer cancel()
	if waiter.Wait(ctx) != nil {
		if p.ports.Readiness.Fault() == ports.PrivilegeMissing {
			return edge.PortProblem(privilege.ErrMissing)
		}
		return edge.Unavailable("could not confirm that the fixes were stored; retry the request")
	}
	return nil
}
