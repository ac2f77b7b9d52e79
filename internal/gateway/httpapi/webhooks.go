package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/wire"
)

func (p *publicAPI) registerWebhooks() {
	events := map[string]*huma.PathItem{}
	describe := func(id, summary, description string, body *huma.Schema) {
		events[id] = &huma.PathItem{Post: &huma.Operation{
			OperationID: id, Summary: summary, Description: description, Security: needsNobody,
			RequestBody: &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: body}}},
			Responses: map[string]*huma.Response{
				"2XX":     {Description: "The event is accepted"},
				"default": {Description: "The event is retried with the same webhook-id"},
			},
		}}
	}
	const toAll = "Sent to each configured webhook, signed according to Standard Webhooks 1.0."
	const ifListed = "Sent only to webhooks that list the type in events."
	describe("event", "A friend came into or left a user's range", toAll, schemaFor[wire.Event](p.api))
	describe("alert", "A user arrived at a place, left it, or started or ended an SOS", ifListed, schemaFor[wire.AlertEvent](p.api))
	describe("friendship", "A user started or ended a friendship", ifListed, schemaFor[wire.FriendshipEvent](p.api))
	describe("notification", "A user is to be notified, as by Web Push", ifListed, schemaFor[notify.NotificationEvent](p.api))
	describe("greeting", "A user greeted a stranger, or replied to a greeting", ifListed, schemaFor[wire.GreetingEvent](p.api))
	describe("stranger-report", "A user reported a stranger", ifListed, schemaFor[wire.ReportEvent](p.api))
	p.api.OpenAPI().Webhooks = events
	op := p.operatorCall("resync-webhooks", http.MethodPost, "/v1/webhooks/resync", "Resend the current state to all webhooks")
	op.Description = "Resends the last event of each pair of friends with its original n. Use it after a receiver has lost data."
	huma.Register(p.api, op, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return p.noContent(p.ports.Webhooks.Resync(ctx), "no webhook is configured; add one to webhooks in the configuration")
	})
}
