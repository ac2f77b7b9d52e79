package localcluster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

func TestHealthNamesAnAbsentStandbyWithoutAnyClient(t *testing.T) {
	c := start(t, Options{Nodes: 1})
	awaitHealth := func(state, cause string) {
		took := eventually(t, time.Minute, func() error {
			var health struct{ State, Summary string }
			if err := call(t.Context(), http.MethodGet, "http://"+c.Nodes[0].Admin+"/v1/health", "", nil, &health); err != nil {
				return err
			}
			if health.State != state || !strings.Contains(health.Summary, cause) {
				return fmt.Errorf("health is %+v", health)
			}
			return nil
		})
		t.Logf("%s after %v", state, took)
	}
	setStandby := func(name string) {
		pgtest.Exec(t, c.primaryURL, "ALTER SYSTEM SET synchronous_standby_names = '"+name+"'")
		pgtest.Exec(t, c.primaryURL, "SELECT pg_reload_conf()")
	}
	setStandby("absent")
	awaitHealth("degraded", "synchronous standby")
	require.True(t, c.Nodes[0].isReady(t.Context()), "all nodes share this fault")
	setStandby("")
	awaitHealth("healthy", "")
}
