package localcluster

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestArchive(t *testing.T) {
	t.Parallel()
	servers.Need(t, "weed")
	c := start(t, Options{Archive: true, Nodes: 1, Env: []string{"KITH_NODE_MAX_PAUSE=1m"}})
	url, now := "http://"+c.Nodes[0].Public, time.Now()
	token, err := c.Token("ann")
	require.NoError(t, err)
	report := func(seq int, age time.Duration) {
		fix := map[string]any{"seq": seq, "lat": 47.1, "lng": 9.5, "ts": now.Add(-age).UnixMilli()}
		require.NoError(t, call(t.Context(), http.MethodPost, url+"/v1/fixes", token, map[string]any{"fixes": []any{fix}}, nil))
	}
	kith := func(args ...string) (string, error) {
		cmd := c.Command(args...)
		cmd.Env = append(cmd.Env, "KITH_NODE_NAME=n1", "KITH_NODE_LISTEN="+c.Nodes[0].Public, "KITH_NODE_ADMIN="+c.Nodes[0].Admin)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	report(1, 10*24*time.Hour)
	report(2, 5*24*time.Hour)
	report(3, 0)
	before := c.history(t, "ann")
	require.Len(t, before, 3)

	out, err := kith("history", "compact")
	require.NoError(t, err, out)
	require.Contains(t, out, "fixes converted 0, packed ") // the node may have done a part
	require.Equal(t, before, c.history(t, "ann"))
	out, _ = kith("doctor")
	require.Contains(t, out, "archive: s3://history/kith can be written")

	c.SeaweedFS.Stop()
	report(4, 0)
	for _, format := range []string{"json", "csv"} {
		require.ErrorContains(t, call(t.Context(), http.MethodGet, url+"/v1/history?format="+format, token, nil, nil), "503")
	}
	var recent struct{ Fixes []historyRow }
	require.NoError(t, call(t.Context(), http.MethodGet, fmt.Sprint(url, "/v1/history?from=", now.Add(-time.Hour).UnixMilli()), token, nil, &recent))
	require.Len(t, recent.Fixes, 2)
	require.NoError(t, call(t.Context(), http.MethodDelete, url+"/v1/me", token, nil, nil))
	out, err = kith("history", "compact")
	require.Error(t, err, "the archive still has the erased rows")
	require.Contains(t, out, "s3://history/kith/")
}
