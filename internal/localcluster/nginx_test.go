package localcluster

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/servers"
)

func TestNginxLogsNoKey(t *testing.T) {
	if servers.Find("nginx") == "" {
		t.Skip("nginx is not installed")
	}
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("crash") {
			panic(http.ErrAbortHandler)
		}
	}))
	defer node.Close()
	c := &Cluster{Dir: t.TempDir(), Nodes: []*Node{{Public: node.Listener.Addr().String()}}}
	require.NoError(t, c.startNginx(t.Context()))
	defer c.nginx.Stop()
	for path, want := range map[string]int{"/in/kd_SECRET": 200, "/in/kd_SECRET?crash": 502, "//in/kd_SECRET?crash": 502, "/v1/me?crash": 502} {
		resp, err := node.Client().Get(c.URL + path)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, want, resp.StatusCode, path)
	}
	var logs strings.Builder
	dir := os.DirFS(c.Dir)
	files, err := fs.Glob(dir, "nginx/*log")
	require.NoError(t, err)
	for _, file := range files {
		text, err := fs.ReadFile(dir, file)
		require.NoError(t, err)
		logs.Write(text)
	}
	require.Contains(t, logs.String(), "/v1/me?crash", "other errors are still logged")
	require.NotContains(t, logs.String(), "SECRET")
}
