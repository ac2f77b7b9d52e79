package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

// PushKeyBody has the key that a browser needs to subscribe, and the user's subscriptions.
type PushKeyBody struct {
	Key           string                      `json:"key,omitempty" doc:"The applicationServerKey for PushManager.subscribe, in base64url; absent unless push.private_key is set"`
	Subscriptions []notify.ListedSubscription `json:"subscriptions" nullable:"false" doc:"Oldest first"`
}

// SubscriptionBody is the result of PushSubscription.toJSON in a browser, or an ntfy topic.
type SubscriptionBody struct {
	Endpoint string                `json:"endpoint,omitempty" doc:"The URL at the browser's push service; required without ntfy"`
	Keys     *SubscriptionKeysBody `json:"keys,omitempty" doc:"Required with endpoint"`
	Ntfy     *string               `json:"ntfy,omitempty" example:"https://ntfy.example.com/kith-3f9c1a7b" doc:"The URL of an ntfy topic, instead of endpoint. That server can read the notifications"`
	Token    string                `json:"token,omitempty" doc:"An access token for the ntfy server"`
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
		return p.userOperation(id, method, path, summary, p.ports.Notifications != nil, noPush)
	}
	op := call("push-key", http.MethodGet, "/v1/me/push", "Read the server's Web Push key and my subscriptions")
	op.Description = "It never returns a topic, an endpoint or a token."
	huma.Register(p.api, op, p.pushKey)
	op = call("subscribe", http.MethodPut, "/v1/me/push", "Subscribe a browser or an ntfy topic to push notifications")
	op.Description = "Send the result of PushSubscription.toJSON; other fields, such as expirationTime, are ignored. " +
		"The request is idempotent. Beyond 10 subscriptions, a new one replaces the oldest. " +
		"Subscribing a browser answers 503 unless push.private_key is set."
	huma.Register(p.api, op, p.subscribe)
	huma.Register(p.api, call("unsubscribe", http.MethodDelete, "/v1/me/push/{id}", "Delete a push subscription"), p.unsubscribe)
	op = call("test-push", http.MethodPost, "/v1/me/push/test", "Send a test notification to my browsers and topics")
	op.Description = "Webhooks that list notification get it too."
	huma.Register(p.api, op, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return p.noContent(p.ports.Notifications.SendTest(ctx, callerOf(ctx).id), "no such user")
	})
}

func (p *publicAPI) pushKey(ctx context.Context, _ *struct{}) (*struct{ Body PushKeyBody }, error) {
	all, err := p.ports.Notifications.Subscriptions(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	body := PushKeyBody{Subscriptions: all}
	if p.ports.Push != nil {
		body.Key = p.ports.Push.PublicKey()
	}
	return &struct{ Body PushKeyBody }{body}, nil
}

func (p *publicAPI) subscribe(ctx context.Context, in *struct{ Body SubscriptionBody }) (*struct{ Body SubscribedBody }, error) {
	id, err := p.addSubscription(ctx, &in.Body)
	var problem *edge.Problem
	switch {
	case errors.As(err, &problem):
		return nil, problem
	case errors.Is(err, ports.ErrNtfyTopic):
		return nil, edge.BadField("ntfy", "%v", err)
	case errors.Is(err, ports.ErrNtfyToken):
		return nil, edge.BadField("token", "%v", err)
	case errors.Is(err, ports.ErrPushEndpoint):
		return nil, edge.BadField("endpoint", "%v", err)
	case errors.Is(err, ports.ErrPushKeys):
		return nil, edge.BadField("keys", "%v", err)
	case err != nil:
		return nil, p.fail(err)
	}
	return &struct{ Body SubscribedBody }{SubscribedBody{id}}, nil
}

func (p *publicAPI) addSubscription(ctx context.Context, b *SubscriptionBody) (id string, err error) {
	who := callerOf(ctx)
	var device model.DeviceID
	if who.key != nil {
		device = who.key.Device
	}
	switch {
	case b.Ntfy != nil && b.Endpoint != "":
		return "", edge.BadField("ntfy", "send either ntfy or endpoint")
	case b.Ntfy != nil:
		return p.ports.Notifications.SubscribeTopic(ctx, who.id, device, *b.Ntfy, b.Token)
	case p.ports.Push == nil:
		return "", edge.Unavailable(noPush)
	case b.Endpoint == "":
		return "", edge.BadField("endpoint", "send endpoint and keys, or ntfy")
	case b.Keys == nil:
		return "", edge.BadField("keys", "keys is required with endpoint")
	}
	return p.ports.Push.Subscribe(ctx, who.id, model.PushSubscription{Endpoint: b.Endpoint, P256DH: b.Keys.P256DH, Auth: b.Keys.Auth, Device: device})
}

func (p *publicAPI) unsubscribe(ctx context.Context, in *subscriptionPath) (*struct{}, error) {
	return p.noContent(p.ports.Notifications.Unsubscribe(ctx, callerOf(ctx).id, in.ID), "no such subscription")
}
