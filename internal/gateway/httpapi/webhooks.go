package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/wire"
)

func (p *publicAPI) registerWebhooks() {
	p.api.OpenAPI().Webhooks = map[string]*huma.PathItem{"event": {Post: &huma.Operation{
		Security:    needsNobody,
		OperationID: "event", Summary: "A friend came near a user, or is near no more",
		Description: "What each webhook of the configuration is sent, signed as Standard Webhooks 1.0 asks.",
		RequestBody: &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: schemaFor[wire.Event](p.api)}}},
		Responses: map[string]*huma.Response{
			"2XX":     {Description: "The event is taken"},
			"default": {Description: "The event comes again, with the same webhook-id"},
		},
	}}}
	op := p.operatorCall("resync-webhooks", http.MethodPost, "/v1/webhooks/resync", "Send the present state to all webhooks")
	op.Description = "The last event of each pair of friends comes again, with the n that it had. It is for a service that has lost data."
	huma.Register(p.api, op, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		err := p.ports.Webhooks.Resync(ctx)
		if errors.Is(err, ports.ErrNotFound) {
			return nil, edge.NewProblem(http.StatusNotFound, wire.NotFound, "there is no webhook; add one to webhooks in the configuration")
		}
		if err != nil {
			return nil, p.fail(err)
		}
		return nil, nil
	})
}
