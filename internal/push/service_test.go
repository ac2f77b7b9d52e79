package push

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

func TestSubscribe(t *testing.T) {
	f := newFixture(t)
	ctx, good := t.Context(), f.remote.NewBrowser().Subscription
	id, err := f.Subscribe(ctx, f.ann, good)
	require.NoError(t, err)
	padded := good
	padded.P256DH, padded.Auth = good.P256DH+"=", good.Auth+"=="
	again, err := f.Subscribe(ctx, f.ann, padded)
	require.NoError(t, err)
	require.Equal(t, id, again)
	require.ErrorIs(t, f.Unsubscribe(ctx, f.bob, id), ports.ErrNotFound)
	require.NoError(t, f.Unsubscribe(ctx, f.ann, id))

	for _, endpoint := range []string{"", "/path", "ws" + good.Endpoint[4:], good.Endpoint + "\x00", good.Endpoint + strings.Repeat("a", maxEndpoint)} {
		_, err := f.Subscribe(ctx, f.ann, model.PushSubscription{Endpoint: endpoint, P256DH: good.P256DH, Auth: good.Auth})
		require.ErrorIs(t, err, ports.ErrPushEndpoint)
		require.NotContains(t, err.Error(), "127.0.0.1", "P7")
	}
	offCurve := encode(append([]byte{4}, make([]byte, 64)...))
	for _, keys := range [][2]string{{"", good.Auth}, {offCurve, good.Auth}, {good.P256DH + "!", good.Auth}, {good.P256DH, ""}, {good.P256DH, good.Auth + "AA"}} {
		_, err := f.Subscribe(ctx, f.ann, model.PushSubscription{Endpoint: good.Endpoint, P256DH: keys[0], Auth: keys[1]})
		require.ErrorIs(t, err, ports.ErrPushKeys)
	}
	require.Zero(t, f.number("SELECT count(*) FROM push_subscription"))
}

func TestP4_LoopbackGetsNoConnection(t *testing.T) {
	f := newFixture(t)
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	server.Start()
	defer server.Close()
	secure := strings.Replace(server.URL, "http:", "https:", 1)
	endpoints := []string{server.URL, secure}
	sub := f.remote.NewBrowser().Subscription
	for _, sub.Endpoint = range endpoints {
		_, err := f.Subscribe(t.Context(), f.ann, sub)
		require.NoError(t, err)
	}

	f.restart(func(c *Config) { c.Private = false })
	f.enqueue(f.ann, sos(1))
	f.await(rejected, len(endpoints))
	s := newSender(f.Service, sosQueue)
	for _, sub.Endpoint = range endpoints {
		_, err := f.Subscribe(t.Context(), f.ann, sub)
		require.ErrorIs(t, err, ports.ErrPushEndpoint)

		// The client alone must refuse too, as for a public name that resolves to this address.
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, sub.Endpoint, http.NoBody)
		require.NoError(t, err)
		_, err = s.client.Do(request)
		require.Error(t, err)
		require.Equal(t, rejected, s.failed(t.Context(), "push.example.org", err).result)
	}
	require.Zero(t, connections.Load())
}

func TestEndpointsUnderInvalidAreRefusedAndDeleted(t *testing.T) {
	f := newFixture(t)
	ctx, sub := t.Context(), f.remote.NewBrowser().Subscription
	f.restart(func(c *Config) { c.Transport = noNetwork{} })
	for _, host := range []string{"Permanently-Removed.INVALID.", "a.invalid:8443", "permanently-removed.invalid"} {
		sub.Endpoint = "https://" + host + "/fcm/send/a"
		_, err := f.Subscribe(ctx, f.ann, sub)
		require.ErrorIs(t, err, ports.ErrPushEndpoint)
		require.ErrorContains(t, err, "another browser")
	}

	stored := store.PushSubscription{PushSubscription: sub, ID: "old", User: f.ann, Service: "permanently-removed.invalid"}
	require.NoError(t, f.db.AddPushSubscription(ctx, stored, f.now()))
	recipients, err := f.db.SOSRecipients(ctx, f.bob, f.now())
	require.NoError(t, err)
	require.Equal(t, []store.SOSRecipient{{User: f.ann}}, recipients)
	f.enqueue(f.ann, sos(1))
	f.await(gone, 1)
	require.Zero(t, f.number("SELECT count(*) FROM push_subscription"))
}

type noNetwork struct{}

func (noNetwork) RoundTrip(*http.Request) (*http.Response, error) { return nil, net.ErrClosed }
