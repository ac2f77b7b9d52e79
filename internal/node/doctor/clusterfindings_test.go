package doctor

import (
	"encoding/json"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestPeerFinding_NamesBlockedUDP(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Default()
		c.Stage, c.Node, c.Secret, c.Link = "test", "n1", []byte(nodetest.Secret), "127.0.0.1:7947"
		c.Network = new(nodetest.Network).Machine().Network
		links, err := cluster.OpenStreams(c, nil)
		require.NoError(t, err)
		defer links.Kill()
		go func() {
			_ = http.Serve(links.Listener(), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_ = json.NewEncoder(w).Encode(membership.Identity{Name: "n1", Release: migration.Current, Now: time.Now(), WithoutUDP: []string{"n2", "n3"}})
			}))
		}()
		row := registry.Row{Instance: model.Instance{Name: "n1"}, Addresses: registry.Addresses{Link: c.Link}}
		require.Equal(t, Finding{
			Faulty, "node n1 at 127.0.0.1:7947 gets no answers to gossip over UDP", "open the port of cluster.gossip for UDP between it and n2, n3",
		}, peerFinding(t.Context(), &c, new(membership.Identity), &row, 3))
	})
}
