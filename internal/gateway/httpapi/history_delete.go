package httpapi

import (
	"context"
	"math"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

type deleteOwnHistoryInput struct {
	From string `query:"from" required:"true" example:"2026-01-31" doc:"Start, inclusive: an ISO 8601 date or time, or Unix milliseconds"`
	To   string `query:"to" required:"true" example:"2026-02-01" doc:"End, exclusive, in the same forms as from"`
	TZ   string `query:"tz" example:"Europe/Berlin" doc:"IANA time zone or UTC offset for a from or to that has no offset; defaults to UTC"`
}

type deleteUserHistoryInput struct {
	UserPath
	From string `query:"from" example:"2026-01-31" doc:"Start, inclusive: an ISO 8601 date or time, or Unix milliseconds"`
	To   string `query:"to" example:"2026-02-01" doc:"End, exclusive, in the same forms as from"`
	TZ   string `query:"tz" example:"Europe/Berlin" doc:"IANA time zone or UTC offset for a from or to that has no offset; defaults to UTC"`

	whole bool
}

// Resolve implements huma.Resolver. Only a request without a query deletes everything, so
// that an empty or misspelled parameter cannot.
func (in *deleteUserHistoryInput) Resolve(ctx huma.Context) []error {
	in.whole = ctx.URL().RawQuery == ""
	return nil
}

func (p *publicAPI) registerHistoryDeletion() {
	const repeatable = "After an error, part of the range may be deleted; repeat the call."
	huma.Register(p.api, huma.Operation{
		OperationID: "delete-own-history", Method: http.MethodDelete, Path: "/v1/history", Tags: []string{"user"},
		Summary:     "Delete my fixes in a time range",
		Description: "Requires a user token or a browser key. " + repeatable,
		Security:    needsUser, Middlewares: huma.Middlewares{p.asReader},
	}, func(ctx context.Context, in *deleteOwnHistoryInput) (*struct{}, error) {
		return nil, p.deleteRange(ctx, callerOf(ctx).public, &HistoryParams{From: in.From, To: in.To, TZ: in.TZ})
	})
	theirs := p.operatorCall("delete-user-history", http.MethodDelete, "/v1/users/{user}/history", "Delete a user's fixes")
	theirs.Description = "Without a query, deletes the whole history. Otherwise from and to are both required. " + repeatable
	huma.Register(p.api, theirs, func(ctx context.Context, in *deleteUserHistoryInput) (*struct{}, error) {
		user, err := p.existingUser(ctx, "user", in.User)
		switch {
		case err != nil:
			return nil, err
		case in.whole:
			return nil, p.deleteHistory(ctx, user, math.MinInt64, math.MaxInt64)
		}
		return nil, p.deleteRange(ctx, user, &HistoryParams{From: in.From, To: in.To, TZ: in.TZ})
	})
}

func (p *publicAPI) deleteRange(ctx context.Context, user presence.PublicID, in *HistoryParams) error {
	switch {
	case in.From == "":
		return edge.BadField("from", "from is missing; a range needs both from and to")
	case in.To == "":
		return edge.BadField("to", "to is missing; a range needs both from and to")
	}
	q, problem := in.query()
	if problem != nil {
		return problem
	}
	return p.deleteHistory(ctx, user, q.From, q.To)
}

func (p *publicAPI) deleteHistory(ctx context.Context, user presence.PublicID, from, to presence.Millis) error {
	deleter, ok := p.ports.Histories.(ports.HistoryDeleter)
	if !ok {
		return p.fail(ports.ErrUnavailable)
	}
	if err := deleter.DeleteHistory(ctx, user, from, to); err != nil {
		return p.fail(err)
	}
	return nil
}
