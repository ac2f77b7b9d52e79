//go:build faults

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// TestFault_Logins gives the emptiest node a fault while it is ready. Clients must still get in through the balancer.
func TestFault_Logins(t *testing.T) {
	t.Parallel()
	for name, haproxy := range map[string]bool{"Nginx": false, "HAProxy": true} {
		t.Run(name, func(t *testing.T) { loginsWithoutLinks(t, haproxy) })
	}
	t.Run("NoDatabaseConnection", func(t *testing.T) {
		c := start(t, Options{})
		c.sql(t, "CREATE ROLE odd LOGIN IN ROLE "+c.sql(t, "SELECT current_user"))
		database, err := url.Parse(c.primaryURL)
		require.NoError(t, err)
		database.User = url.User("odd")
		c.opt.Env = []string{"KITH_STORE_URL=" + database.String()}
		users := occupyTwoNodes(t, c)
		c.opt.Env = nil

		c.sql(t, "ALTER ROLE odd CONNECTION LIMIT 0")
		c.sql(t, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'odd'")
		requireSecondDevices(t, c, users)
		c.statusSays(t, 25*time.Second, "Degraded: node n3 reports that PostgreSQL is unreachable")
	})
}

func loginsWithoutLinks(t *testing.T, haproxy bool) {
	cluster := func(t *testing.T) *Cluster {
		opt := namespaces(t, 3)
		if opt.HAProxy = haproxy; haproxy {
			require.NoError(t, servers.Require(t.Context(), t.Output(), map[string]string{"haproxy": "haproxy"}))
		}
		return start(t, opt)
	}
	t.Run("NoLinkToTheHome", func(t *testing.T) {
		c := cluster(t)
		users := occupyTwoNodes(t, c)
		defer cutLinks(t, c.Nodes[2], "drop")()
		requireSecondDevices(t, c, users)
		c.statusSays(t, 25*time.Second, "Degraded.*no working link to node n3")
	})
	t.Run("NoLinksAtAll", func(t *testing.T) {
		c := cluster(t)
		for _, n := range c.Nodes {
			defer cutLinks(t, n, "drop")()
		}
		time.Sleep(20 * time.Second) // the keepalives are overdue
		requireSecondDevices(t, c, []string{"ann", "bob", "cy"})
		for _, n := range c.Nodes {
			assert.True(t, n.isReady(t.Context()), n.Name)
		}
	})
}

// occupyTwoNodes signs users in through the balancer, and restarts the third node, which is then the emptiest.
func occupyTwoNodes(t *testing.T, c *Cluster) (users []string) {
	for i := range 12 {
		users = append(users, fmt.Sprint("user", i))
	}
	signInAll(t, c, users, "phone")
	restart(t, c.Nodes[2])
	probes := 0
	eventually(t, patience, func() error { // a balancer avoids a node for a while after it has failed
		probes++
		probe := fmt.Sprint("probe", probes)
		signInAll(t, c, []string{probe}, "phone")
		if scrape(c.Nodes[2])[sockets] == 0 {
			return errors.New("the third node gets no sockets")
		}
		return nil
	})
	return users
}

// requireSecondDevices adds a user who has no home yet. Each new device then starts an SOS.
func requireSecondDevices(t *testing.T, c *Cluster, users []string) {
	clients, slowest := signInAll(t, c, append(users, "newcomer"), "tablet")
	t.Logf("RESULT %s: the slowest login took %v", t.Name(), slowest)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, client := range clients {
		_, err := client.SetSOS(ctx, true)
		require.NoError(t, err)
	}
}

// signInAll connects a device of each user through the balancer, until the test ends. The SDK retries.
func signInAll(t *testing.T, c *Cluster, users []string, device string) (clients []*kith.Client, slowest time.Duration) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, user := range users {
		client := kith.New(kith.Options{
			URL: c.SocketURL(), Device: device,
			Token: func(context.Context) (string, error) { return c.Token(user) },
		})
		running.Go(func() { assert.NoError(t, client.Run(t.Context())) })
		_, err := client.Fix(kith.Fix{Lat: 47.1, Lng: 9.5})
		require.NoError(t, err)
		clients = append(clients, client)
	}
	return clients, eventually(t, time.Minute, func() error {
		for i, client := range clients {
			if client.Stats().Connections == 0 {
				return fmt.Errorf("%s is not signed in", users[i])
			}
		}
		return nil
	})
}
