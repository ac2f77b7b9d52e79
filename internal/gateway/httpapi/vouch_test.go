package httpapi

import (
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const annsKey = model.AppKeyPrefix + "ANN"

// keyedNode is a bench with one app key. It counts its lookups of users and keys.
type keyedNode struct {
	*bench
	lookups int
	revoked bool
	home    ports.Peer
}

func newKeyedNode(t *testing.T, home ports.Peer) *keyedNode {
	n := &keyedNode{bench: newBench(t, nil), home: home}
	cfg := HTTPConfig{Now: func() time.Time { return n.now }, Durable: edgetest.Patience, RequestsPerS: 1, Requests: 1000}
	p := HTTPPorts{Live: n, Views: n, Accounts: n, Histories: n, Hub: n.hub, Keys: countedKeys{node: n}, Router: n}
	n.handler = NewPublicHandler(cfg, p, n.auth, http.NotFoundHandler(), slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	return n
}

func (n *keyedNode) Route(context.Context, ports.RouteQuery) (ports.Peer, error) { return n.home, nil }

func (n *keyedNode) Login(ctx context.Context, user presence.PublicID) (presence.UserID, ports.Self, error) {
	n.lookups++
	return n.bench.Login(ctx, user)
}

type countedKeys struct {
	ports.Keys
	node *keyedNode
}

func (countedKeys) Watch(string, func()) func() { return func() {} }

func (k countedKeys) Check(_ context.Context, key string) (model.DeviceKey, error) {
	if k.node.lookups++; key != annsKey || k.node.revoked {
		return model.DeviceKey{}, ports.ErrNotFound
	}
	return model.DeviceKey{User: k.node.ids["ann"], Public: "ann", Device: "watch"}, nil
}

// linkTo is the link to a home.
type linkTo struct {
	ports.Peer
	home *keyedNode
}

func (l linkTo) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if r.Body == nil {
		r.Body = http.NoBody
	}
	edge.Forwarded(l.home.handler).ServeHTTP(w, r.WithContext(context.Background()))
	return w.Result(), nil
}

func entryAndHome(t *testing.T) (entry, home *keyedNode) {
	home = newKeyedNode(t, nil)
	return newKeyedNode(t, linkTo{home: home}), home
}

func TestVoucher_AForwardedCallIsLookedUpOnce(t *testing.T) {
	entry, home := entryAndHome(t)
	require.Equal(t, "ann", body[map[string]any](t, entry.call("ann", http.MethodGet, "/v1/me", ""), http.StatusOK)["user"])
	require.Equal(t, http.StatusOK, entry.call("ann", http.MethodGet, "/v1/history", "").Code)
	w := entry.call("", http.MethodPost, "/v1/fixes", `{"device":"other","fixes":[{"seq":1,"lat":1,"lng":1}]}`, "Authorization", "Bearer "+annsKey)
	require.Less(t, w.Code, 300, w.Body)
	require.EqualValues(t, "watch", home.history[home.ids["ann"]][0].Device, "the home knows which key it was")
	require.Equal(t, []int{3, 0}, []int{entry.lookups, home.lookups})

	entry.revoked = true
	require.Equal(t, http.StatusUnauthorized, entry.call("", http.MethodGet, "/v1/nearby", "", "Authorization", "Bearer "+annsKey).Code)
}

func TestVoucher_ADelayedCallIsCheckedAgain(t *testing.T) {
	for _, delay := range []time.Duration{time.Second, -time.Second} {
		entry, home := entryAndHome(t)
		home.now, home.revoked = home.now.Add(delay), true
		delete(home.ids, "bob")
		require.Equal(t, http.StatusUnauthorized, entry.call("", http.MethodGet, "/v1/nearby", "", "Authorization", "Bearer "+annsKey).Code)
		require.Equal(t, http.StatusNotFound, entry.call("bob", http.MethodGet, "/v1/me", "").Code)
	}
}

func TestVoucher_DoesNotOutliveALockout(t *testing.T) {
	entry, home := entryAndHome(t) // the entry node read Ann before the suspension
	home.hub.Lockouts().Apply(home.ids["ann"], model.Access{Suspended: true, Lockouts: 1}, home.now, func() {})
	require.Equal(t, http.StatusForbidden, entry.call("ann", http.MethodGet, "/v1/me", "").Code)
}

func TestVoucher_ClientsCannotSupplyOne(t *testing.T) {
	entry, home := entryAndHome(t)
	forged := voucherScheme + base64.StdEncoding.EncodeToString(fmt.Appendf(nil, `{"User":%d,"Public":"bob","Checked":%d}`, home.ids["bob"], home.now.UnixMilli()))
	servedAs := func(h http.Handler) any {
		r, w := newRequest(http.MethodGet, "/v1/me", ""), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+home.token("ann"))
		r.Header.Set(voucherHeader, forged)
		h.ServeHTTP(w, r)
		return body[map[string]any](t, w, http.StatusOK)["user"]
	}
	require.Equal(t, "bob", servedAs(edge.Forwarded(home.handler)), "on the link it is valid")
	require.Equal(t, "ann", servedAs(home.handler))
	require.Equal(t, "ann", servedAs(entry.handler))
	earlierRelease := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { edge.ProxyCall(w, r, linkTo{home: home}) })
	require.Equal(t, "ann", servedAs(earlierRelease))
}

// Otherwise a hide that has waited for the entry node's database would undo the user's next choice.
func TestVoucher_DatesAChoiceByItsArrivalAtTheEntryNode(t *testing.T) {
	const waited, transit = 8 * time.Second, 20 * time.Millisecond
	for _, skew := range []time.Duration{0, time.Second, -time.Second} {
		now := edgetest.Now
		clock, never := fence.New(time.Second, func() time.Time { return now }), func() bool { return false }
		var got fence.Times
		home := &keyedNode{bench: &bench{handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			now = now.Add(transit + skew)
			got, _ = fence.TimesOf(backdated(clock.Command(r.Context(), 0, never), r, now))
		})}}
		r, who := newRequest(http.MethodPost, choicesPath, "").WithContext(clock.Command(t.Context(), 0, never)), &caller{id: 1, checked: now}
		now = now.Add(waited)
		_, err := vouching{linkTo{home: home}, who}.RoundTrip(r)
		require.NoError(t, err)
		require.Equal(t, waited, got.Now.Sub(got.Read))
		require.False(t, got.Made.After(got.Read))
	}
}
