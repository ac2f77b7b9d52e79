package dart

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

func needDart(t *testing.T) *servers.Dart {
	t.Parallel()
	return servers.NewDart(t)
}

// startNode returns the URL of a node, and a function that issues its tokens.
func startNode(t *testing.T) (url string, token func(user string) string) {
	cfg := nodetest.Config(t)
	cfg.Presence.Far = true
	cfg.Strangers.Tick, cfg.Strangers.MinPeople, cfg.Strangers.Most = time.Second, 2, 2
	n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close(context.Background())) })
	return n.PublicURL(), func(user string) string { return nodetest.PoolToken(user, "fair") }
}

// The steps share one copy of the package and one compilation.
func TestDart(t *testing.T) {
	dart := needDart(t)
	dir := dart.Copy(".")
	dart.Run(dir, "analyze", "--fatal-infos")
	tests := dart.Compile(dir, "test/main.dart")
	dart.Run(dir, tests)

	url, token := startNode(t)
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, token(r.FormValue("user")))
	}))
	defer tokens.Close()
	dart.Run(dir, tests, url, tokens.URL)
}
