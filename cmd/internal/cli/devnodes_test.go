package cli

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cmd/internal/demo"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// post kills a node, as a page of an origin and by a host name.
func (d *trial) post(path, origin, host string) (int, string) {
	d.t.Helper()
	req, err := http.NewRequestWithContext(d.t.Context(), http.MethodPost, d.word("http")+path, nil)
	require.NoError(d.t, err)
	req.Close = true
	if origin != "" {
		req.Header.Set("Origin", origin)
	}
	if host != "" {
		req.Host = host
	}
	return d.exchange(req)
}

func (d *trial) exchange(req *http.Request) (int, string) {
	resp, err := http.DefaultClient.Do(req)
	require.NoError(d.t, err)
	defer resp.Body.Close()
	said, err := io.ReadAll(resp.Body)
	require.NoError(d.t, err)
	return resp.StatusCode, string(said)
}

func (d *trial) operatorGet(path string) (int, string) {
	req, err := http.NewRequestWithContext(d.t.Context(), http.MethodGet, d.word("http")+path, nil)
	require.NoError(d.t, err)
	req.Close = true
	req.Header.Set("Authorization", "Bearer "+d.word("backend"))
	return d.exchange(req)
}

// nodeOf connects as somebody whom only the token names, and returns to which node.
func (d *trial) nodeOf(p demo.Persona) string {
	d.t.Helper()
	at := make(chan string, 1)
	ctx, stop := context.WithTimeout(d.t.Context(), patience)
	defer stop()
	err := kith.New(kith.Options{
		URL: d.word("websocket"), Token: func(context.Context) (string, error) { return p.Token, nil },
		OnConnected: func(m kith.Connected) {
			at <- m.Node
			stop()
		},
	}).Run(ctx)
	require.NoError(d.t, err)
	require.Len(d.t, at, 1, "%s does not connect", p.User)
	name, _, _ := strings.Cut(<-at, "#")
	return name
}

func TestDev_NodesAreKilledByTheirOwnPageOnly(t *testing.T) {
	d := startDev(t, "--nodes", "3", "--people", "20")
	all := d.personas()
	require.Contains(t, []string{"n1", "n2", "n3"}, d.nodeOf(all[0]))
	require.Eventually(t, func() bool {
		code, room := d.operatorGet("/v1/rooms/ride")
		return code == http.StatusOK && (strings.Contains(room, `"peers":4`) || strings.Contains(room, `"peers":5`)) // Alice may be there
	}, patience, 100*time.Millisecond, "the riders meet in their room: %s", d.said)
	const kill = "/dev/nodes/n2/kill"
	for _, by := range []struct{ origin, host string }{
		{"http://evil.example", ""}, {"http://127.0.0.1:1", ""}, {"null", ""}, {"http://rebound.example", "rebound.example"},
	} {
		code, said := d.post(kill, by.origin, by.host)
		require.Equal(t, http.StatusForbidden, code, "%v: %s", by, said)
	}
	code, _ := d.get(kill, "")
	require.Equal(t, http.StatusMethodNotAllowed, code)
	_, said := d.get("/dev/nodes.json", "")
	require.JSONEq(t, `[{"name":"n1","back_s":0},{"name":"n2","back_s":0},{"name":"n3","back_s":0}]`, said)

	code, said = d.post(kill, d.word("http"), "")
	require.Equal(t, http.StatusNoContent, code, said)
	_, said = d.get("/dev/nodes.json", "")
	require.Regexp(t, `"n2","back_s":(30|2\d)}`, said)
	code, said = d.post(kill, "", "")
	require.Equal(t, http.StatusConflict, code, "it is dead: %s", said)
	code, _ = d.post("/dev/nodes/n1/kill", "", "")
	require.Equal(t, http.StatusNoContent, code)
	code, said = d.post("/dev/nodes/n3/kill", "", "")
	require.Equal(t, http.StatusConflict, code)
	require.Contains(t, said, "n3 is the last running node")
	awaitPage(t, d.word("admin")+"v1/stats", `"instance":"n3#`)

	d.firstMove(all[0])
	d.end()
}
