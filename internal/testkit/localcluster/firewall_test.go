//go:build faults

package localcluster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestFault_FirewallBesideTheLastRelease upgrades one node behind a firewall, and then goes back.
func TestFault_FirewallBesideTheLastRelease(t *testing.T) {
	t.Parallel()
	old, err := releaseBinary(t.Context(), lastRelease)
	require.NoError(t, err)
	opt := namespaces(t, 3)
	opt.Binary = old
	c := start(t, opt)
	n := c.Nodes[2]
	says := func(text string) {
		t.Helper()
		eventually(t, patience, func() error {
			var h struct{ Problems, Warnings []struct{ Text string } }
			if err := call(t.Context(), http.MethodGet, "http://"+n.Admin+"/v1/health", "", nil, &h); err != nil {
				return err
			}
			if !strings.Contains(fmt.Sprint(h), text) {
				return fmt.Errorf("health says: %v", h)
			}
			return nil
		})
	}

	stopNode(t, n)
	c.opt.Binary = currentBinary(t)
	heal := drop(t, n, addressesOf(c.Nodes[0], c.Nodes[1]), inbound, outbound)
	started := make(chan error, 1)
	go func() { started <- n.Start(t.Context()) }()
	says("is starting, and has no connection in both directions")
	require.False(t, n.isReady(t.Context()))
	heal()
	require.NoError(t, <-started)
	c.statusSays(t, patience, "Healthy: 3 nodes")

	heal = drop(t, n, "udp %sport 7946", inbound, outbound)
	says("gets no answers to gossip over UDP")
	status, err := c.Command("status", "--strict", "--admin", "http://"+n.Admin).CombinedOutput()
	require.NoError(t, err, "%s", status)
	require.Contains(t, string(status), "Warning: node n3 gets no answers to gossip over UDP")
	doctor, _ := c.Command("doctor").CombinedOutput() // it fails, since it finds a fault
	require.Contains(t, string(doctor), "gets no answers to gossip over UDP")
	stopNode(t, n)
	c.statusSays(t, patience, "Healthy: 2 nodes") // a death would be reported for ten minutes
	heal()

	c.opt.Binary = old
	require.NoError(t, n.Start(t.Context()))
	c.statusSays(t, time.Minute, "Healthy: 3 nodes")
}
