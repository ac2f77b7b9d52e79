package nodetest_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func open(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
	return node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler), Machine: m})
}

func TestANodeIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), open)
		c.Start(0, 1, 2)
		c.Kill(0)
		c.Start(3)
		c.Await() // until the running nodes see exactly each other

		resp, err := c.Client().Get(c.URL() + "/readyz")
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, http.StatusOK, resp.StatusCode)
	})
}

// This test uses only what a program outside this module can.
func TestCluster_FriendsStayInViewWhileAllNodesAreReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := nodetest.Config(t)
		c := nodetest.NewCluster(t, new(nodetest.Network), cfg, open)
		c.Start(0, 1, 2)
		c.Await()
		require.NoError(t, c.Node(0).ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
			yield(store.Pair{A: "ann", B: "bob"}, nil)
		}))
		ann, bob := connect(t, c, "ann"), connect(t, c, "bob")

		for i, fault := range []func(){
			func() {},
			func() { c.Kill(0); c.Start(3) },
			func() { require.NoError(t, c.Drain(1)()); c.Start(4) },
			func() { c.Partition(2); c.Kill(2); c.Start(5) },
		} {
			fault()
			time.Sleep(time.Minute)
			lat := 52.5 + float64(i)/1000
			for _, client := range []*kith.Client{ann, bob} {
				_, err := client.Fix(kith.Fix{Lat: lat, Lng: 13.4})
				require.NoError(t, err)
			}
			time.Sleep(time.Second)
			require.InDelta(t, lat, bob.View()["ann"].Lat, 1e-6, fmt.Sprint("after fault ", i))
		}
		require.Equal(t, []int{3, 4, 5}, c.Running())
		c.Await()
	})
}

func connect(t *testing.T, c *nodetest.Cluster[*node.Node], user presence.PublicID) *kith.Client {
	auth, err := node.NewAuth(&c.Config)
	require.NoError(t, err)
	client := kith.New(kith.Options{
		URL: strings.Replace(c.URL(), "http", "ws", 1) + "/v1/ws", HTTP: c.Client(),
		Token: func(context.Context) (string, error) { return auth.Issue(user, time.Hour, time.Now()) },
	})
	go func() { _ = client.Run(t.Context()) }()
	return client
}
