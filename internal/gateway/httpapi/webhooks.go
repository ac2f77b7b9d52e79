package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/notify"
	"github.com/kith-nearby/kith/wire"
)

func (p *publicAPI) registerWebhooks() {
	p.api.OpenAPI().Webhooks = map[string]*huma.PathItem{"event": {Post: &huma.Operation{
		Security:    needsNobody,
		OperationID: "event", Summary: "A friend came into or left a user's range",
		Description: "Sent to each configured webhook, signed according to Standard Webhooks 1.0.",
		RequestBody: &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.Event](p.api)}}},
		Responses: map[string]*huma.Response{
			"2XX":     {Description: "The event is accepted"},
			"default": {Description: "The event is retried with the same webhook-id"},
		},
	}}}
	alert := *p.api.OpenAPI().Webhooks["event"].Post
	alert.OperationID, alert.Summary = "alert", "A user arrived at a place, left it, or started or ended an SOS"
	alert.Description = "Sent only to webhooks that list the type in events."
	alert.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.AlertEvent](p.api)}}}
	p.api.OpenAPI().Webhooks["alert"] = &huma.PathItem{Post: &alert}
	friendship := alert
	friendship.OperationID, friendship.Summary = "friendship", "A user started or ended a friendship"
	friendship.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.FriendshipEvent](p.api)}}}
	p.api.OpenAPI().Webhooks["friendship"] = &huma.PathItem{Post: &friendship}
	notification := alert
	notification.OperationID, notification.Summary = "notification", "A user is to be notified, as by Web Push"
	notification.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[notify.NotificationEvent](p.api)}}}
	p.api.OpenAPI().Webhooks["notification"] = &huma.PathItem{Post: &notification}
	greeting, report := alert, alert
	greeting.OperationID, greeting.Summary = "greeting", "A user greeted a stranger"
	greeting.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.GreetingEvent](p.api)}}}
	p.api.OpenAPI().Webhooks["greeting"] = &huma.PathItem{Post: &greeting}
	report.OperationID, report.Summary = "stranger-report", "A user reported a stranger"
	report.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.ReportEvent](p.api)}}}
	p.api.OpenAPI().Webhooks["stranger-report"] = &huma.PathItem{Post: &report}
	op := p.operatorCall("resync-webhooks", http.MethodPost, "/v1/webhooks/resync", "Resend the current state to all webhooks")
	op.Description = "Resends the last event of each pair of friends with its original n. Use it after a receiver has lost data."
	huma.Register(p.api, op, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		err := p.ports.Webhooks.Resync(ctx)
		if errors.Is(err, ports.ErrNotFound) {
			return nil, edge.NewProblem(http.StatusNotFound, wire.NotFound, "no webhook is configured; add one to webhooks in the configuration")
		}
		if err != nil {
			return nil, p.fail(err)
		}
		return nil, nil
	})
}
