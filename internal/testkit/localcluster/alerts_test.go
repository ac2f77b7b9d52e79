//go:build faults

package localcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestFault_Alerts runs the supplied rules in Prometheus.
func TestFault_Alerts(t *testing.T) {
	t.Parallel()
	t.Run("HealthyDeploy", func(t *testing.T) {
		t.Parallel()
		c := start(t, Options{})
		server := startPrometheus(t, c)
		signInAll(t, c, []string{"ann", "bob", "cy", "di", "ed", "flo"}, "phone")
		server.await(t, "count(kith:node) == 3")
		for _, n := range c.Nodes {
			restart(t, n)
			c.statusSays(t, patience, "Healthy: 3 nodes")
		}
		server.await(t, "count(changes(process_start_time_seconds[30m]) == 1) == 3")
		time.Sleep(150 * time.Second) // longer than most rules wait
		for _, alerts := range []string{`max_over_time(ALERTS{alertstate="firing"}[1h])`, "ALERTS"} {
			series, err := server.query(t, alerts)
			require.NoError(t, err)
			require.Empty(t, series, alerts)
		}
	})
	t.Run("CrashLoop", func(t *testing.T) {
		t.Parallel()
		c := start(t, Options{})
		server := startPrometheus(t, c)
		server.await(t, "count(kith:node) == 3")
		for range 5 {
			c.Nodes[2].Kill()
			require.NoError(t, c.Nodes[2].Start(t.Context()))
			time.Sleep(10 * time.Second)
		}
		c.statusSays(t, patience, "Degraded: node n3 keeps crashing and restarting")
		server.await(t, `ALERTS{alertname="KithRestarts", alertstate="firing"}`)
	})
}
