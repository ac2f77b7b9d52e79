package web

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	secret = "a secret of the tests of the pages"
	apiKey = "an operator of the tests"
	// patience is how long anything may take that must happen; a loaded machine may
	// need much of it.
	patience = 2 * time.Minute
	poll     = 20 * time.Millisecond
	// maxRepeats is how many calls to a node may need repeating. More would hide a wrong 503.
	maxRepeats = 10
)

// built is a folder for what the tests build. It ends with them.
var built string

func TestMain(m *testing.M) { os.Exit(runTests(m)) }

func runTests(m *testing.M) int {
	dir, err := os.MkdirTemp("", "kith-web-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	built = dir
	return leak.Check(m.Run, func() {
		endChromium()
		http.DefaultTransport.(*http.Transport).CloseIdleConnections()
	})
}

var buildOnce = sync.OnceValues(func() (string, error) { return binary.Build(built) })

// kith returns the binary under test.
func kith(t testing.TB) string {
	t.Helper()
	servers.Integration(t)
	bin, err := buildOnce()
	require.NoError(t, err)
	return bin
}

// longPause allows for a busy machine, which may stall a node.
const longPause = "KITH_NODE_MAX_PAUSE=1m"

func environment() []string { return append(servers.Environ(), longPause) }

// node is a `kith serve` process with its data, which may be stopped and started
// again on the same data and port.
type node struct {
	t        testing.TB
	dir      string
	settings []string
	url      string           // http://HOST:PORT of the public port
	admin    string           // of the admin port
	repeats  atomic.Int32     // calls that were repeated after 503
	process  *servers.Process // the latest
}

// serve starts a node with these settings, key=value each, besides those that all
// tests have.
func serve(t testing.TB, settings ...string) *node {
	t.Helper()
	address, err := port.Spare() // it may be started again there
	require.NoError(t, err)
	n := &node{t: t, dir: t.TempDir(), settings: settings, url: "http://" + address}
	admin, err := port.Spare()
	require.NoError(t, err)
	n.admin = "http://" + admin
	yaml := fmt.Sprintf("node: {admin: %q, drain_within: 5s}\nauth: {hs256_secret: %q, api_keys: [%q], auto_create: true}\n"+
		"presence: {offline_grace: 2s}\nlog: {format: json}\n", admin, secret, apiKey)
	require.NoError(t, os.WriteFile(filepath.Join(n.dir, "kith.yaml"), []byte(yaml), 0o600))
	t.Cleanup(n.stop)
	n.start()
	return n
}

// start starts the process and waits until it serves.
func (n *node) start() {
	n.t.Helper()
	k := servers.Kith{Binary: kith(n.t), Dir: n.dir, Env: []string{longPause}, Public: strings.TrimPrefix(n.url, "http://")}
	k.Flags = []string{"--config", "kith.yaml", "--set", "node.data=" + n.dir, "--set", "node.listen=" + k.Public}
	for _, setting := range n.settings {
		k.Flags = append(k.Flags, "--set", setting)
	}
	var err error
	n.process, err = k.Serve(n.t.Context())
	require.NoError(n.t, err)
}

// stop ends the process as an operator does.
func (n *node) stop() {
	if n.process == nil {
		return
	}
	if n.process.Signal(syscall.SIGTERM); n.process.ExitWithin(patience) == -1 {
		n.t.Error("the node did not end by itself")
	}
}

// call sends a request with a bearer token and returns the answer's body.
func (n *node) call(method, path, bearer string, body any) []byte {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for repeated := false; ; {
		var b bytes.Buffer
		if body != nil {
			require.NoError(n.t, json.NewEncoder(&b).Encode(body))
		}
		req, err := http.NewRequestWithContext(ctx, method, n.url+path, &b)
		require.NoError(n.t, err)
		req.Header.Set("Authorization", "Bearer "+bearer)
		if path == "/owntracks" {
			req.SetBasicAuth("app", bearer)
		}
		req.Header.Set("Content-Type", "application/json")
		answer, err := http.DefaultClient.Do(req)
		require.NoError(n.t, err)
		text, err := io.ReadAll(answer.Body)
		require.NoError(n.t, err)
		require.NoError(n.t, answer.Body.Close())
		if answer.StatusCode == http.StatusTooManyRequests { // as a client should
			seconds, err := strconv.Atoi(answer.Header.Get("Retry-After"))
			require.NoError(n.t, err)
			time.Sleep(time.Duration(seconds) * time.Second)
			continue
		}
		if answer.StatusCode == http.StatusServiceUnavailable { // the machine is busy; each of our calls may come twice
			if !repeated {
				repeated = true
				require.LessOrEqual(n.t, int(n.repeats.Add(1)), maxRepeats, "too many calls got 503")
			}
			time.Sleep(poll)
			continue
		}
		require.Less(n.t, answer.StatusCode, 300, "%s %s: %s", method, path, text)
		return text
	}
}

// befriend makes two users, and friends of them.
func (n *node) befriend(a, b string) {
	n.t.Helper()
	for _, user := range []string{a, b} {
		n.call(http.MethodPut, "/v1/users/"+user, apiKey, nil)
	}
	n.call(http.MethodPut, "/v1/users/"+a+"/friends/"+b+"?restore=true", apiKey, nil)
}

// fix is a position as the HTTP API takes it.
type fix struct {
	Lat     float64  `json:"lat"`
	Lng     float64  `json:"lng"`
	Seq     int      `json:"seq"`
	Acc     float64  `json:"acc,omitempty"`
	Heading *float64 `json:"heading,omitempty"`
	Speed   *float64 `json:"speed,omitempty"`
	Battery *float64 `json:"battery,omitempty"`
}

// report sends fixes of a user over HTTP.
func (n *node) report(user string, fixes ...fix) {
	n.t.Helper()
	n.call(http.MethodPost, "/v1/fixes", token(user, time.Hour), map[string]any{"fixes": fixes})
}

// token signs a user token (RFC 7519, HS256).
func token(user string, ttl time.Duration, pools ...string) string {
	part := base64.RawURLEncoding.EncodeToString
	claims, _ := json.Marshal(map[string]any{"sub": user, "exp": time.Now().Add(ttl).Unix(), "kith_pools": append([]string{}, pools...)})
	text := part([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + part(claims)
	mac := hmac.New(sha256.New, []byte(secret))
	_, _ = mac.Write([]byte(text)) // a hash takes everything
	return text + "." + part(mac.Sum(nil))
}
