package node_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkLoginWithAllowed alternates new sessions of a user with 5,000 friends that ask for `allowed`, and
// that do not. It reports the times from `connect` until the last frame, and their ratio. Each is the
// first decile, because waits for a processor on a busy machine are much longer than the difference.
// Usually a tenth of the friends are online. With none, the login is as cheap as it can be.
func BenchmarkLoginWithAllowed(b *testing.B) {
	for _, online := range []int{store.MaxFriends / 10, 0} {
		b.Run(fmt.Sprint("SQLite/online=", online), func(b *testing.B) { benchmarkLogins(b, nodetest.Config(b), online) })
		b.Run(fmt.Sprint("PostgreSQL/online=", online), func(b *testing.B) {
			cfg := nodetest.Config(b)
			cfg.Store.URL = nodetest.Postgres(b)
			benchmarkLogins(b, cfg, online)
		})
	}
}

func benchmarkLogins(b *testing.B, cfg config.Config, online int) {
	cfg.Presence.OfflineGrace, cfg.Gateway.FixesPerS = time.Millisecond, 1000
	n, err := node.Open(b.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(b, err)
	defer n.Close(context.Background())
	require.NoError(b, n.ImportFriends(b.Context(), func(yield func(store.Pair, error) bool) {
		for i := 0; i < store.MaxFriends && yield(store.Pair{A: "ann", B: presence.PublicID(fmt.Sprint("friend", i))}, nil); i++ {
		}
	}))
	auth, err := node.NewAuth(&cfg)
	require.NoError(b, err)
	tokenOf := func(user string) string {
		token, err := auth.Issue(presence.PublicID(user), time.Hour, time.Now())
		require.NoError(b, err)
		return token
	}
	for i := range online {
		reportFromAfar(b, n.PublicURL(), tokenOf(fmt.Sprint("friend", i)))
	}
	token := tokenOf("ann")

	var plain, asking []time.Duration
	for b.Loop() {
		plain = append(plain, timeLogin(b, n.PublicURL(), token, false))
		asking = append(asking, timeLogin(b, n.PublicURL(), token, true))
	}
	decile := func(all []time.Duration) float64 {
		return slices.Sorted(slices.Values(all))[len(all)/10].Seconds() * 1000
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(decile(plain), "ms/login")
	b.ReportMetric(decile(asking), "ms/login-allowed")
	b.ReportMetric(decile(asking)/decile(plain), "ratio")
}

// reportFromAfar keeps a friend online without a socket.
func reportFromAfar(b *testing.B, url, token string) {
	req, err := http.NewRequestWithContext(b.Context(), http.MethodPost, url+"/v1/fixes", strings.NewReader(`{"fixes":[{"seq":1,"lat":48.1,"lng":11.6}]}`))
	require.NoError(b, err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(b, err)
	require.NoError(b, resp.Body.Close())
	require.Equal(b, http.StatusOK, resp.StatusCode)
}

func timeLogin(b *testing.B, url, token string, allowed bool) time.Duration {
	<-time.After(50 * time.Millisecond) // the previous session ends
	ws, _, err := websocket.Dial(b.Context(), url+"/v1/ws", nil)
	require.NoError(b, err)
	defer ws.Close(websocket.StatusNormalClosure, "")
	began := time.Now()
	for _, frame := range []string{
		fmt.Sprintf(`{"type":"connect","token":%q,"allowed":%t}`, token, allowed),
		fmt.Sprintf(`{"type":"fix","seq":%d,"lat":52.5,"lng":13.4}`, began.UnixMicro()),
	} {
		require.NoError(b, ws.Write(b.Context(), websocket.MessageText, []byte(frame)))
	}
	for hasView, hasAllowed := false, !allowed; !hasView || !hasAllowed; {
		_, frame, err := ws.Read(b.Context())
		require.NoError(b, err)
		hasView = hasView || strings.HasPrefix(string(frame), `{"type":"friends"`)
		hasAllowed = hasAllowed || strings.Contains(string(frame), `"state":"current"`)
	}
	return time.Since(began)
}
