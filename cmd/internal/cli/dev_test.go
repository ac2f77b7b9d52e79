package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cmd/internal/demo"
	"github.com/kith-nearby/kith/internal/node/pages"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// trial is a kith dev process.
type trial struct {
	t    *testing.T
	cmd  *exec.Cmd
	said *nodetest.Buffer // stderr
	from time.Time        // when it was started
	text string           // what it printed
	at   time.Time        // when
}

func startDev(t *testing.T, args ...string) *trial {
	t.Helper()
	servers.Integration(t)
	d := &trial{t: t, cmd: exec.Command("kith", append([]string{"dev", "--tokens"}, args...)...), said: &nodetest.Buffer{}}
	d.cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	d.cmd.Stderr = d.said
	out, err := d.cmd.StdoutPipe()
	require.NoError(t, err)
	d.from = time.Now()
	require.NoError(t, d.cmd.Start())
	t.Cleanup(func() { _ = d.cmd.Process.Kill() })
	var text strings.Builder
	for in := bufio.NewScanner(out); in.Scan(); {
		if d.at.IsZero() {
			d.at = time.Now()
		}
		text.WriteString(in.Text() + "\n")
		if strings.Contains(in.Text(), "/v1/nearby") {
			break
		}
	}
	require.False(t, d.at.IsZero(), "%s", d.said)
	d.text = text.String()
	return d
}

// word returns what stands after a name in the first such line.
func (d *trial) word(name string) string {
	d.t.Helper()
	m := regexp.MustCompile(`(?m)^  ` + name + ` +(\S+)$`).FindStringSubmatch(d.text)
	require.NotNil(d.t, m, "%s in %s", name, d.text)
	return m[1]
}

func (d *trial) get(path string, host string) (int, string) {
	d.t.Helper()
	req, err := http.NewRequestWithContext(d.t.Context(), http.MethodGet, d.word("http")+path, nil)
	require.NoError(d.t, err)
	if host != "" {
		req.Host = host
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	require.NoError(d.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(d.t, err)
	return resp.StatusCode, string(body)
}

// end sends SIGINT and waits.
func (d *trial) end() {
	d.t.Helper()
	began := time.Now()
	require.NoError(d.t, d.cmd.Process.Signal(syscall.SIGINT))
	require.NoError(d.t, d.cmd.Wait(), "%s", d.said)
	require.Less(d.t, time.Since(began), patience)
	require.NotContains(d.t, d.said.String(), "people left")
}

// firstMove connects as alice, who is in the middle of the city, and returns how
// long after the first line it was when she saw somebody move.
func (d *trial) firstMove(p demo.Persona) time.Duration {
	d.t.Helper()
	var mu sync.Mutex
	at := map[string]kith.Friend{}
	moved := make(chan time.Time, 1)
	c := kith.New(kith.Options{
		URL: d.word("websocket"), Token: func(context.Context) (string, error) { return p.Token, nil },
		OnFriends: func(m kith.Friends) {
			mu.Lock()
			defer mu.Unlock()
			for _, f := range m.Near {
				if before, known := at[f.User]; known && (before.Lat != f.Lat || before.Lng != f.Lng) {
					select {
					case moved <- time.Now():
					default:
					}
				}
				at[f.User] = f
			}
		},
	})
	_, err := c.Fix(kith.Fix{Lat: p.Lat, Lng: p.Lng})
	require.NoError(d.t, err)
	ctx, stop := context.WithCancel(d.t.Context())
	over := make(chan error, 1)
	go func() { over <- c.Run(ctx) }()
	defer func() {
		stop()
		require.NoError(d.t, <-over)
	}()
	select {
	case t := <-moved:
		return t.Sub(d.at)
	case <-time.After(patience):
		d.t.Fatal("nobody moves")
		return 0
	}
}

func (d *trial) personas() []demo.Persona {
	d.t.Helper()
	code, body := d.get(pages.PersonasPath, "")
	require.Equal(d.t, http.StatusOK, code, body)
	var all []demo.Persona
	require.NoError(d.t, json.Unmarshal([]byte(body), &all))
	return all
}

// TestDev_TheFirstDotMovesWithinTwoSeconds, or, where the machine is busy, within as
// long as three starts of the process; and it tries again.
func TestDev_TheFirstDotMovesWithinTwoSeconds(t *testing.T) {
	var took time.Duration
	for range 5 {
		d := startDev(t)
		start := d.at.Sub(d.from)
		took = d.firstMove(d.personas()[0])
		d.end()
		t.Logf("the first dot moved %v after the first line, which came after %v", took.Round(time.Millisecond), start.Round(time.Millisecond))
		if took < max(2*time.Second, 3*start) {
			return
		}
	}
	t.Fatalf("the first dot moved after %v", took)
}

func TestDev_PersonasAreForThisMachine(t *testing.T) {
	d := startDev(t, "--city", "35.6,139.7", "--people", "20", "--seed", "7")
	all := d.personas()
	require.Len(t, all, 6)
	require.Equal(t, "alice", all[0].User)
	require.Equal(t, "Alice", all[0].Name)
	require.Equal(t, d.word("alice"), all[0].Token)
	require.Equal(t, d.word("bob"), all[1].Token)
	require.InDelta(t, 35.6, all[0].Lat, 1e-3)
	require.Contains(t, d.text, "20 simulated people around 35.6,139.7")
	for _, host := range []string{"localhost", "127.0.0.1:8080", "[::1]:80", "localhost:80"} {
		code, _ := d.get(pages.PersonasPath, host)
		require.Equal(t, http.StatusOK, code, host)
	}
	code, body := d.get(pages.PersonasPath, "rebound.example")
	require.Equal(t, http.StatusForbidden, code)
	require.NotContains(t, body, "token")
	code, body = d.get("/", "")
	require.Equal(t, http.StatusOK, code)
	require.Contains(t, body, "&#34;dev&#34;:true", "the page offers them")
	require.Contains(t, d.text, d.word("http")+"/#user=alice\n")
	_, track := d.operatorGet("/v1/users/alice/history?from=2000-01-01&to=2100-01-01")
	require.Greater(t, strings.Count(track, `"lat"`), 20, "Alice has a track: %s", track)

	require.NotContains(t, body, "nodes", "a single node has no button that kills it")
	code, _ = d.get("/dev/nodes.json", "")
	require.Equal(t, http.StatusNotFound, code)
	code, _ = d.post("/dev/nodes/n1/kill", "", "")
	require.NotEqual(t, http.StatusNoContent, code)
	d.end()
}

func TestDev_Refuses(t *testing.T) {
	for want, args := range map[string][]string{
		`--city: unknown city "Nowhere"`:      {"dev", "--city", "Nowhere"},
		"--people: 1 people; use 2 to 100000": {"dev", "--people", "1"},
	} {
		var out, said strings.Builder
		require.Equal(t, exitUsage, run(args, &console{out: &out, err: &said, now: time.Now}))
		require.Contains(t, said.String(), want)
	}
}
