package httpapi

import (
	"context"
	"math"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// DeletionParams select the fixes to delete. It is exported because huma ignores embedded
// types that are not.
type DeletionParams struct {
	From   string `query:"from" example:"2026-01-31" doc:"Start, inclusive: an ISO 8601 date or time, or Unix milliseconds"`
	To     string `query:"to" example:"2026-02-01" doc:"End, exclusive, in the same forms as from"`
	TZ     string `query:"tz" example:"Europe/Berlin" doc:"IANA time zone or UTC offset for a from or to that has no offset; defaults to UTC"`
	Device string `query:"device" example:"import" doc:"Delete only the fixes of this device, named exactly as in the history"`
}

type deleteUserHistoryInput struct {
	UserPath
	DeletionParams

	whole bool
}

// Resolve implements huma.Resolver. Only a request without a query deletes everything, so
// that an empty or misspelled parameter cannot.
func (in *deleteUserHistoryInput) Resolve(ctx huma.Context) []error {
	in.whole = ctx.URL().RawQuery == ""
	return nil
}

func (p *publicAPI) registerHistoryDeletion() {
	const rules = "A query needs both from and to, or device, or all three. An unknown, repeated or empty parameter gets 400. " +
		"After an error, part of the range may be deleted; repeat the call."
	huma.Register(p.api, huma.Operation{
		OperationID: "delete-own-history", Method: http.MethodDelete, Path: "/v1/history", Tags: []string{"user"},
		Summary:     "Delete my fixes in a time range, or those of one device",
		Description: "Requires a user token or a browser key, and a query. " + rules,
		Security:    needsUser, Middlewares: huma.Middlewares{p.asReader, p.withoutBody},
	}, func(ctx context.Context, in *DeletionParams) (*struct{}, error) {
		return nil, p.deleteSelected(ctx, callerOf(ctx).public, in)
	})
	theirs := p.operatorCall("delete-user-history", http.MethodDelete, "/v1/users/{user}/history", "Delete a user's fixes")
	theirs.Description = "Without a query, deletes the whole history. " + rules
	theirs.Middlewares = append(theirs.Middlewares, p.withoutBody)
	huma.Register(p.api, theirs, func(ctx context.Context, in *deleteUserHistoryInput) (*struct{}, error) {
		user, err := p.existingUser(ctx, "user", in.User)
		switch {
		case err != nil:
			return nil, err
		case in.whole:
			return nil, p.deleteHistory(ctx, user, "", math.MinInt64, math.MaxInt64)
		}
		return nil, p.deleteSelected(ctx, user, &in.DeletionParams)
	})
}

// withoutBody refuses parameters in a body, which curl -d sends without -G. It allows the
// {} or null that some clients always send.
func (p *publicAPI) withoutBody(ctx huma.Context, next func(huma.Context)) {
	if r, _ := humago.Unwrap(ctx); r.ContentLength < 0 || r.ContentLength > int64(len("null")) {
		p.refuse(ctx, edge.BadField("body", "this call takes no body; put from, to, tz and device in the query"))
		return
	}
	next(ctx)
}

func (p *publicAPI) deleteSelected(ctx context.Context, user presence.PublicID, in *DeletionParams) error {
	device := model.DeviceID(in.Device)
	switch {
	case device != "" && model.DeviceCalled(in.Device) != device:
		return edge.BadField("device", "device is not a device id; copy it from the history")
	case device != "" && in.From == "" && in.To == "" && in.TZ == "":
		return p.deleteHistory(ctx, user, device, math.MinInt64, math.MaxInt64)
	case in.From == "":
		return edge.BadField("from", "from is missing; a range needs both from and to")
	case in.To == "":
		return edge.BadField("to", "to is missing; a range needs both from and to")
	}
	q, problem := (&HistoryParams{From: in.From, To: in.To, TZ: in.TZ}).query()
	if problem != nil {
		return problem
	}
	return p.deleteHistory(ctx, user, device, q.From, q.To)
}

// deleteHistory deletes the fixes of all devices if device is "".
func (p *publicAPI) deleteHistory(ctx context.Context, user presence.PublicID, device model.DeviceID, from, to presence.Millis) error {
	if device == "" {
		return p.failIf(p.ports.Histories.DeleteHistory(ctx, user, from, to))
	}
	return p.failIf(p.ports.Histories.DeleteDeviceHistory(ctx, user, device, from, to))
}
