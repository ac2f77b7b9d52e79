package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const annsBrowser = model.BrowserKeyPrefix + "ANN"

// alertNode is a bench with the ports of alerts. They record their calls, and return what the test sets.
type alertNode struct {
	*bench
	otherAlertPorts
	calls       []string
	err         error
	places      []model.OwnPlace
	visits      []model.PlaceVisit
	transitions []model.PlaceTransition
	choices     []model.AlertChoice
}

// otherAlertPorts has the methods that no test here calls.
type otherAlertPorts struct {
	ports.Places
	ports.SOS
	ports.AlertChoices
	ports.Notifications
}

func newAlertNode(t *testing.T, change func(*HTTPConfig, *HTTPPorts)) *alertNode {
	n := &alertNode{bench: newBench(t, nil)}
	cfg := HTTPConfig{Now: func() time.Time { return n.now }, Durable: edgetest.Patience, RequestsPerS: 1, Requests: 1000}
	p := HTTPPorts{Live: n, Views: n, Accounts: n, Readiness: n, Hub: n.hub, Keys: appAndBrowserKeys{}, Places: n, SOS: n, Choices: n, Push: n, Notifications: n}
	if change != nil {
		change(&cfg, &p)
	}
	n.handler = NewPublicHandler(cfg, p, n.auth, http.NotFoundHandler(), slog.New(slog.NewTextHandler(n.log, nil)), prometheus.NewRegistry())
	return n
}

type appAndBrowserKeys struct{ ports.Keys }

func (appAndBrowserKeys) Watch(string, func()) func() { return func() {} }

func (appAndBrowserKeys) Check(_ context.Context, key string) (model.DeviceKey, error) {
	if key == annsBrowser {
		return model.DeviceKey{User: 1, Public: "ann", Device: "firefox", Browser: true}, nil
	}
	return model.DeviceKey{User: 1, Public: "ann", Device: "watch"}, nil
}

func (n *alertNode) note(what ...any) error {
	n.calls = append(n.calls, strings.TrimSpace(fmt.Sprintln(what...)))
	return n.err
}

func (n *alertNode) PutPlace(_ context.Context, user presence.UserID, g model.Geofence) (model.OwnPlace, bool, error) {
	created := len(n.places) == 0
	n.places = []model.OwnPlace{{Geofence: g}}
	return n.places[0], created, n.note("put", user, g.ID)
}

func (n *alertNode) Places(context.Context, presence.UserID) ([]model.OwnPlace, error) {
	return n.places, n.err
}

func (n *alertNode) DeletePlace(_ context.Context, user presence.UserID, id model.PlaceID) error {
	return n.note("delete", user, id)
}

func (n *alertNode) Visits(context.Context, presence.UserID) ([]model.PlaceVisit, error) {
	return n.visits, n.err
}

func (n *alertNode) TakeTransitions(_ context.Context, user presence.UserID, device model.DeviceID) ([]model.PlaceTransition, error) {
	return n.transitions, n.note("take", user, device)
}

func (n *alertNode) Offers(context.Context, presence.UserID) ([]model.PlaceOffer, error) {
	return nil, nil
}

func (n *alertNode) TrackerRegions(context.Context, presence.UserID, model.DeviceID) ([]model.OwnPlace, string, presence.Millis, error) {
	return nil, "", 0, nil
}

func (n *alertNode) PressSOS(_ context.Context, user presence.UserID, _ model.DeviceID, _ ...model.Fix) (friends, reachable int, err error) {
	return 3, 2, n.note("sos", user, true, "fixes", len(n.history[user]))
}

func (n *alertNode) EndSOS(_ context.Context, user presence.UserID) (int, error) {
	return 3, n.note("sos", user, false, "fixes", len(n.history[user]))
}

func (n *alertNode) DefaultChoice(context.Context, presence.UserID) (model.AlertChoice, error) {
	return model.AlertChoice{}, ports.ErrNotFound
}

func (n *alertNode) Choose(_ context.Context, user presence.UserID, c model.AlertChoice) error {
	n.choices = []model.AlertChoice{c}
	return n.note("choose", user)
}

func (n *alertNode) Choices(context.Context, presence.UserID) ([]model.AlertChoice, error) {
	return n.choices, n.err
}

func (n *alertNode) PublicKey() string { return "BKey" }

func (n *alertNode) Subscribe(_ context.Context, user presence.UserID, s model.PushSubscription) (string, error) {
	return "s1", n.note("subscribe", user, s.Endpoint, s.P256DH, s.Auth, s.Device)
}

func (n *alertNode) Subscriptions(context.Context, presence.UserID) ([]notify.ListedSubscription, error) {
	return []notify.ListedSubscription{}, nil
}

func (n *alertNode) Unsubscribe(_ context.Context, user presence.UserID, id string) error {
	return n.note("unsubscribe", user, id)
}

// answers requires the status and JSON body of a call by ann.
func (n *alertNode) answers(status int, want, method, target, body string) {
	n.t.Helper()
	w := n.call("ann", method, target, body)
	require.Equal(n.t, status, w.Code, w.Body.String())
	if want != "" {
		require.JSONEq(n.t, want, w.Body.String())
	}
}
