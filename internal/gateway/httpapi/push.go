package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// PushKeyBody has the key that a browser needs to subscribe.
type PushKeyBody struct {
	Key string `json:"key" doc:"The applicationServerKey for PushManager.subscribe, in base64url"`
}

// SubscriptionBody is the result of PushSubscription.toJSON in a browser.
type SubscriptionBody struct {
	Endpoint string               `json:"endpoint" doc:"The URL at the browser's push service"`
	Keys     SubscriptionKeysBody `json:"keys"`
}

// SubscriptionKeysBody has the keys with which notifications are encrypted.
type SubscriptionKeysBody struct {
	P256DH string `json:"p256dh" doc:"The browser's public key, in base64url"`
	Auth   string `json:"auth" doc:"The authentication secret, in base64url"`
}

// SubscribedBody names a subscription.
type SubscribedBody struct {
	ID string `json:"id" doc:"For DELETE /v1/me/push/{id}"`
}

type subscriptionPath struct {
	ID string `path:"id" pattern:"^[!-~]{1,128}$" doc:"An id returned by PUT /v1/me/push"`
}

const noPush = "push notifications are not configured; the operator can set push.private_key"

func (p *publicAPI) registerPush() {
	call := func(id, method, path, summary string) huma.Operation {
		return p.userOperation(id, method, path, summary, p.ports.Push != nil, noPush)
	}
	op := call("push-key", http.MethodGet, "/v1/me/push", "Read the server's Web Push key")
	op.Description = "The calls under /v1/me/push answer 503 unless push.private_key is set."
	huma.Register(p.api, op, p.pushKey)
	op = call("subscribe", http.MethodPut, "/v1/me/push", "Subscribe a browser to push notifications")
	op.Description = "Send the result of PushSubscription.toJSON; other fields, such as expirationTime, are ignored. " +
		"The request is idempotent. Beyond 10 subscriptions, a new one replaces the oldest."
	huma.Register(p.api, op, p.subscribe)
	huma.Register(p.api, call("unsubscribe", http.MethodDelete, "/v1/me/push/{id}", "Delete a push subscription"), p.unsubscribe)
	tests, ok := p.ports.Push.(ports.PushTests)
	if p.ports.PushTests != nil {
		tests, ok = p.ports.PushTests, true
	}
	op = p.userOperation("test-push", http.MethodPost, "/v1/me/push/test", "Send a test notification to my browsers", ok, noPush)
	op.Description = "Webhooks that list notification get it too; with one, push.private_key is not needed."
	huma.Register(p.api, op, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return p.noContent(tests.SendTest(ctx, callerOf(ctx).id), "no such user")
	})
}

func (p *publicAPI) pushKey(context.Context, *struct{}) (*struct{ Body PushKeyBody }, error) {
	return &struct{ Body PushKeyBody }{PushKeyBody{p.ports.Push.PublicKey()}}, nil
}

func (p *publicAPI) subscribe(ctx context.Context, in *struct{ Body SubscriptionBody }) (*struct{ Body SubscribedBody }, error) {
	who := callerOf(ctx)
	s := presence.PushSubscription{Endpoint: in.Body.Endpoint, P256DH: in.Body.Keys.P256DH, Auth: in.Body.Keys.Auth}
	if who.key != nil {
		s.Device = who.key.Device
	}
	id, err := p.ports.Push.Subscribe(ctx, who.id, s)
	switch {
	case errors.Is(err, ports.ErrPushEndpoint):
		return nil, edge.BadField("endpoint", "%v", err)
	case errors.Is(err, ports.ErrPushKeys):
		return nil, edge.BadField("keys", "%v", err)
	case err != nil:
		return nil, p.fail(err)
	}
	return &struct{ Body SubscribedBody }{SubscribedBody{id}}, nil
}

func (p *publicAPI) unsubscribe(ctx context.Context, in *subscriptionPath) (*struct{}, error) {
	return p.noContent(p.ports.Push.Unsubscribe(ctx, callerOf(ctx).id, in.ID), "no such subscription")
}
