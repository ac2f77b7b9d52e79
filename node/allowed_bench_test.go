package node_test

import (
	"context"
	"fmt"
	"log/slog"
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
// that do not. It reports the median times from `connect` until the last frame, and their ratio. The friends
// are offline, which makes the login as cheap as it can be.
func BenchmarkLoginWithAllowed(b *testing.B) {
	b.Run("SQLite", func(b *testing.B) { benchmarkLogins(b, nodetest.Config(b)) })
	b.Run("PostgreSQL", func(b *testing.B) {
		cfg := nodetest.Config(b)
		cfg.Store.URL = nodetest.Postgres(b)
		benchmarkLogins(b, cfg)
	})
}

func benchmarkLogins(b *testing.B, cfg config.Config) {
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
	token, err := auth.Issue("ann", time.Hour, time.Now())
	require.NoError(b, err)

	var plain, asking []time.Duration
	for b.Loop() {
		plain = append(plain, timeLogin(b, n.PublicURL(), token, false))
		asking = append(asking, timeLogin(b, n.PublicURL(), token, true))
	}
	median := func(all []time.Duration) float64 {
		return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() * 1000
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(plain), "ms/login")
	b.ReportMetric(median(asking), "ms/login-allowed")
	b.ReportMetric(median(asking)/median(plain), "ratio")
}

func timeLogin(b *testing.B, url, token string, allowed bool) time.Duration {
	<-time.After(100 * time.Millisecond) // the previous session ends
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
