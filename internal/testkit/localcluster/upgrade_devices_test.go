//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// prepareDevices returns a check in which a user leaves a tablet at home, and is then handed over
// from node to node. The position must stay with the phone.
func prepareDevices(c *Cluster) func(*testing.T, *Node) {
	var users int
	return func(t *testing.T, restarted *Node) {
		t.Run("DevicesAfter_"+restarted.Name, func(t *testing.T) {
			for first := range c.Nodes {
				users++
				user := fmt.Sprint("commuter", users)
				report := func(device string, lat, speed float64, age time.Duration) {
					ts := time.Now().Add(-age).UnixMilli()
					fixes := []any{map[string]any{"lat": lat, "lng": 20, "acc": 10, "speed": speed, "ts": ts, "seq": ts}}
					eventually(t, patience, func() error {
						return c.callAs(t.Context(), c.Nodes[first], user, http.MethodPost, "/v1/fixes", map[string]any{"device": device, "fixes": fixes})
					})
				}
				report("tablet", -40, 0, 30*time.Second)
				report("phone", -40, 0, 25*time.Second)
				c.requireSelf(t, c.Nodes[first], user, -40)
				report("phone", -40.01, 40, 0)
				for i := range len(c.Nodes) + 1 {
					n := c.Nodes[(first+i)%len(c.Nodes)]
					c.requireSelf(t, n, user, -40.01)
					require.Equal(t, n.Name, c.homes(t, user)[user])
					report("tablet", -40, 0, 0)
					c.requireSelf(t, n, user, -40.01)
				}
			}
		})
	}
}

// requireSelf connects to n, which makes it the user's home, and waits for a position of the phone.
func (c *Cluster) requireSelf(t *testing.T, n *Node, user string, lat float64) {
	t.Helper()
	var self atomic.Pointer[kith.Self]
	page := kith.New(kith.Options{
		URL: "ws://" + n.Public + "/v1/ws", Device: "page", OnSelf: self.Store,
		Token: func(context.Context) (string, error) { return c.Token(user) },
	})
	defer task.Start(t.Context(), func(ctx context.Context) { _ = page.Run(ctx) })()
	eventually(t, patience, func() error {
		if s := self.Load(); s == nil || s.Device != "phone" || math.Abs(s.Lat-lat) > 1e-6 {
			return fmt.Errorf("%s shows %s at %+v", n.Name, user, s)
		}
		return nil
	})
}
