package localcluster

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// awaitStoreUp waits for a value of kith_store_up. A scrape does not ping the database.
func awaitStoreUp(t *testing.T, n *Node, value string) {
	eventually(t, patience, func() error {
		resp, err := httpClient.Get("http://" + n.Admin + "/metrics")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if text, _ := io.ReadAll(resp.Body); !strings.Contains(string(text), "\nkith_store_up "+value+"\n") {
			return fmt.Errorf("kith_store_up of %s is not %s", n.Name, value)
		}
		return nil
	})
}

func checkReadiness(t *testing.T, c *Cluster) {
	c.Postgres.Stop()
	for _, n := range c.Nodes {
		awaitStoreUp(t, n, "0")
		require.False(t, n.isReady(t.Context()))
	}
	require.Equal(t, http.StatusOK, servers.Status(t.Context(), c.URL+"/healthz"), "nginx still passes on calls")

	restarted, err := c.Postgres.Restart(t.Context())
	require.NoError(t, err)
	c.Postgres = restarted
	for _, n := range c.Nodes {
		awaitStoreUp(t, n, "1")
	}
	eventually(t, patience, func() error { return call(t.Context(), http.MethodGet, c.URL+"/readyz", "", nil, nil) })
}
