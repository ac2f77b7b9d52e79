package node_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func holderOf(token string, n *node.Node) *guest {
	return &guest{url: n.PublicURL(), token: token, http: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
}

// expect makes one call, requires its status and returns its body.
func (g *guest) expect(t *testing.T, status int, call, body string) string {
	t.Helper()
	method, path, _ := strings.Cut(call, " ")
	resp, answer := g.raw(t, method, path, body)
	require.Equal(t, status, resp.StatusCode, "%s: %s", call, answer)
	return answer
}

func decodeAs[T any](t *testing.T, text string) (v T) {
	require.NoError(t, json.Unmarshal([]byte(text), &v))
	return v
}

// inviteAlice returns the body that previews or redeems a new invite.
func inviteAlice(t *testing.T, n *node.Node) string {
	answer := holderOf(nodetest.Key, n).expect(t, 201, "POST /v1/users/alice/invites", `{"name":"Alice","friends":["alice","bob"]}`)
	invite, ok := strings.CutPrefix(decodeAs[httpapi.SignInLinkBody](t, answer).URL, n.PublicURL()+"/#signin=")
	require.True(t, ok)
	return fmt.Sprintf(`{"invite":%q}`, invite)
}

func signInAlice(t *testing.T, n *node.Node) string {
	return decodeAs[httpapi.SignedInBody](t, holderOf("", n).expect(t, 201, "POST /v1/signin/redeem", inviteAlice(t, n))).Key
}

func appKey(t *testing.T, n *node.Node, user string) string {
	return decodeAs[httpapi.DeviceKeyBody](t, holderOf(nodetest.Key, n).expect(t, 201, "POST /v1/users/"+user+"/devices", `{"device":"pixel"}`)).Key
}

func adminPage(t *testing.T, n *node.Node, path string) string {
	admin := holderOf("", n)
	admin.url = n.AdminURL()
	return admin.expect(t, 200, "GET "+path, "")
}

const anySecret = `k[dbi]_[A-Z2-7]{26}`

// keyNode opens a node without an HS256 secret. When the test ends, its log and its files
// must contain no secret.
func keyNode(t *testing.T, cfg config.Config) *node.Node {
	provider := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(provider.Close)
	cfg.Auth.HS256Secret, cfg.Auth.JWKSURL, cfg.Auth.Audience, cfg.Auth.Issuer = "", provider.URL, "kith", provider.URL
	var log nodetest.Buffer
	n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	require.NoError(t, err)
	t.Cleanup(func() {
		n.Kill()
		require.NotRegexp(t, anySecret, log.String())
		files, _ := filepath.Glob(filepath.Join(cfg.Node.Data, "kith.db*"))
		require.NotEmpty(t, files)
		for _, file := range files {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			require.NotRegexp(t, anySecret, string(content), file)
		}
	})
	return n
}

// requireRefusedSocket requires that connecting ends with close code 4001.
func requireRefusedSocket(t *testing.T, g *guest) {
	ws, _, err := websocket.Dial(t.Context(), g.url+"/v1/ws", nil)
	require.NoError(t, err)
	s := &routedSocket{t: t, ws: ws}
	s.send(map[string]any{"type": "connect", "token": g.token})
	go s.read()
	require.EqualValues(t, 4001, s.first("connected", "closed").Code)
}

func TestKeys_BrowserStaysSignedIn(t *testing.T) {
	cfg := nodetest.Config(t)
	n := keyNode(t, cfg)
	invite, browser := inviteAlice(t, n), holderOf("", n)
	browser.http.Jar, _ = cookiejar.New(nil)
	browser.expect(t, 204, "POST /v1/signin/resume", "")
	browser.expect(t, 401, "POST /v1/signin/redeem", `{"invite":""}`)
	require.Contains(t, browser.expect(t, 200, "POST /v1/signin/preview", invite), `"name":"Alice"`)
	signedIn := browser.expect(t, 201, "POST /v1/signin/redeem", invite)
	browser.expect(t, 401, "POST /v1/signin/redeem", invite)
	invite = inviteAlice(t, n)
	holderOf(nodetest.Key, n).expect(t, 204, "DELETE /v1/users/alice/invites", "")
	browser.expect(t, 401, "POST /v1/signin/redeem", invite)

	n.Kill()
	n = keyNode(t, cfg)
	browser.url = n.PublicURL()
	require.Equal(t, signedIn, browser.expect(t, 200, "POST /v1/signin/resume", ""), "from the cookie alone")
	browser.token = decodeAs[httpapi.SignedInBody](t, signedIn).Key
	require.Contains(t, browser.expect(t, 200, "GET /v1/me", ""), `"user":"bob"`)
	require.Contains(t, browser.expect(t, 200, "GET /v1/me/devices", ""), `"current":true`)
	browser.expect(t, 200, "GET /v1/rooms", "")
	socket := browser.connect(t, "tab")
	// Sign out between the header and the body of a request for a new key.
	slow, err := net.Dial("tcp", strings.TrimPrefix(n.PublicURL(), "http://"))
	require.NoError(t, err)
	defer slow.Close()
	responses := bufio.NewReader(slow)
	send := func(text string) int {
		_, _ = io.WriteString(slow, text)
		resp, err := http.ReadResponse(responses, nil)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}
	require.Equal(t, 100, send("POST /v1/me/devices HTTP/1.1\r\nHost: kith\r\nExpect: 100-continue\r\nContent-Length: 14\r\nAuthorization: Bearer "+browser.token+"\r\n\r\n"))
	browser.expect(t, 204, "POST /v1/signin/end", "")
	require.Equal(t, 401, send(`{"device":"x"}`))
	require.EqualValues(t, 4001, socket.first("closed").Code)
	browser.expect(t, 401, "GET /v1/me", "")
	browser.expect(t, 204, "POST /v1/signin/resume", "")
}

func TestKeys_Scopes(t *testing.T) {
	n := keyNode(t, nodetest.Config(t))
	browser := holderOf(signInAlice(t, n), n)
	const name = "Zoë's 100% phone?"
	added := decodeAs[httpapi.DeviceKeyBody](t, browser.expect(t, 201, "POST /v1/me/devices", `{"device":"`+name+`","base_url":"https://example.org/kith/"}`))
	require.Equal(t, "https://example.org/kith/in/"+added.Key, added.URLs.In)
	for _, bad := range []string{"", "..", "a/b", `a\n.`, strings.Repeat("x", 65)} {
		browser.expect(t, 400, "POST /v1/me/devices", `{"device":"`+bad+`"}`)
	}
	browser.expect(t, 401, "GET /in/"+browser.token+"?lat=1&lon=2", "")

	app := holderOf(added.Key, n)
	app.expect(t, 200, "POST /v1/fixes", `{"device":"another","fixes":[{"lat":1,"lng":2,"seq":1}]}`)
	require.Contains(t, browser.expect(t, 200, "GET /v1/history?format=csv", ""), name)
	app.expect(t, 200, "POST /owntracks", `{"_type":"location","lat":1,"lon":2}`)
	app.expect(t, 200, "GET /v1/nearby", "")
	app.expect(t, 204, "POST /v1/signin/resume", "")
	requireRefusedSocket(t, app)
	api := decodeAs[struct {
		Paths map[string]map[string]struct{ Security []any }
	}](t, app.expect(t, 200, "GET /docs/openapi.json", ""))
	for path, methods := range api.Paths {
		for method, op := range methods {
			if len(op.Security) > 0 && path != "/v1/fixes" && path != "/v1/nearby" && path != "/owntracks" {
				resp, answer := app.raw(t, strings.ToUpper(method), path, "")
				require.Contains(t, []int{401, 403}, resp.StatusCode, "%s %s", method, path)
				require.NotRegexp(t, anySecret, answer)
			}
		}
	}

	secure := "https://" + strings.TrimPrefix(n.PublicURL(), "http://")
	for _, tt := range []struct {
		path, origin, cookie string
		status               int
	}{
		{"/v1/signin/resume", secure, "__Host-kith", 200},
		{"/v1/signin/resume", secure, "kith", 204},
		{"/v1/signin/resume", "https://example.org", "__Host-kith", 403},
		{"/v1/me/devices", secure, "__Host-kith", 401},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n.PublicURL()+tt.path, nil)
		require.NoError(t, err)
		req.Header = http.Header{"Origin": {tt.origin}, "Cookie": {tt.cookie + "=" + browser.token}}
		resp, err := browser.http.Do(req)
		require.NoError(t, err)
		_, _ = io.Copy(io.Discard, resp.Body)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, tt.status, resp.StatusCode, tt)
		require.Equal(t, tt.status == 200, strings.Contains(resp.Header.Get("Set-Cookie"), "HttpOnly; Secure; SameSite=Strict"))
	}

	browser.expect(t, 204, "DELETE /v1/me/devices/"+url.PathEscape(name), "")
	app.expect(t, 401, "GET /v1/nearby", "")
	browser.expect(t, 204, "DELETE /v1/me", "")
	holderOf(nodetest.Key, n).expect(t, 201, "POST /v1/users/alice/invites", "")
	browser.expect(t, 401, "GET /v1/me", "") // the new alice does not inherit keys
}

// overlandBatch has n points, of which three are bad.
func overlandBatch(n int) string {
	points := make([]string, n)
	for i := range points {
		points[i] = fmt.Sprintf(`{"type":"Feature","geometry":{"type":"Point","coordinates":[13.4,52.5]},"properties":{"timestamp":%q}}`,
			time.Now().Add(time.Duration(i-n-5)*time.Second).Format(time.RFC3339))
	}
	points[0], points[n/2], points[n-1] = "null", strings.Replace(points[1], "52.5", "91", 1), strings.Replace(points[2], `"2`, `"x`, 1)
	return `{"locations":[` + strings.Join(points, ",") + `]}`
}

func requireStored(t *testing.T, n *node.Node, user string, want int) {
	t.Helper()
	rows := holderOf(nodetest.Key, n).expect(t, 200, "GET /v1/users/"+user+"/history?format=csv&limit=10000", "")
	require.Equal(t, want, strings.Count(rows, "pixel"))
}

func TestKeys_Intake(t *testing.T) {
	n := keyNode(t, nodetest.Config(t))
	inviteAlice(t, n)
	alice, bob, app := "/in/"+appKey(t, n, "alice"), "/in/"+appKey(t, n, "bob"), holderOf("", n)
	batch := overlandBatch(200)
	for range 2 {
		require.JSONEq(t, `{"result":"ok"}`, app.expect(t, 200, "POST "+alice, batch))
		requireStored(t, n, "alice", 197)
	}
	require.Regexp(t, `refused.*bad_coordinate"} 2\n`, adminPage(t, n, "/metrics"))
	require.Empty(t, app.expect(t, 200, "GET "+alice+"?lat=52.5&lon=13.4001", ""))
	require.Empty(t, app.expect(t, 200, "POST "+alice+"?id=7&lat=52.5&lon=13.4002", ""))
	resp, err := app.http.PostForm(app.url+alice, url.Values{"lat": {"52.5"}, "lon": {"13.4003"}})
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	watch, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.AdminURL()+"/v1/users/alice/trace", nil)
	require.NoError(t, err)
	watch.Header.Set("Accept", "text/event-stream") // messages are traced while a stream is open
	stream, err := app.http.Do(watch)
	require.NoError(t, err)
	defer stream.Body.Close()
	require.Contains(t, app.expect(t, 200, "GET "+alice+"?lat=91&lon=0", ""), "1 not stored")
	trace := adminPage(t, n, "/v1/users/alice/trace")
	require.Contains(t, trace, "bad_coordinate")
	require.NotRegexp(t, anySecret, trace)
	for _, unknown := range []string{"", "<gpx/>", `{"_type":"weather"}`, `{"points":[]}`} {
		require.NotRegexp(t, anySecret, app.expect(t, 422, "POST "+alice, unknown))
	}
	app.expect(t, 413, "POST "+alice, strings.Repeat(" ", 1<<20+1))
	app.expect(t, 405, "PUT "+alice, "")
	requireStored(t, n, "alice", 200)

	app.expect(t, 200, "POST "+bob, overlandBatch(1100))
	requireStored(t, n, "bob", 1097)
	require.Eventually(t, func() bool {
		_, answer := app.raw(t, "POST", bob, `{"_type":"location","lat":52.5,"lon":13.4}`)
		return strings.Contains(answer, `"name":"Alice"`)
	}, time.Minute, 50*time.Millisecond)
	require.NotRegexp(t, anySecret, adminPage(t, n, "/metrics"))
}

func TestKeys_RevokedOnEveryNode(t *testing.T) {
	address := nodetest.Postgres(t)
	nodes := routingRing(t, func(c *config.Config) { c.Store.URL = address }).nodes
	browser, kept, phone := signInAlice(t, nodes[0]), signInAlice(t, nodes[1]), "/in/"+appKey(t, nodes[2], "alice")
	other := holderOf(kept, nodes[0]).connect(t, "other")
	batch := overlandBatch(200)
	var sockets []*routedSocket
	for i, n := range nodes { // two of them proxy
		sockets = append(sockets, holderOf(browser, n).connect(t, fmt.Sprint("tab ", i)))
		holderOf("", n).expect(t, 200, "POST "+phone, batch)
		holderOf("", n).expect(t, 200, fmt.Sprintf("GET %s?lat=52.5&lon=13.400%d&desc=50%%;", phone, i), "")
		holderOf(browser, n).expect(t, 201, "POST /v1/me/devices", fmt.Sprintf(`{"device":"%d"}`, i))
	}
	requireStored(t, nodes[1], "alice", 197+len(nodes))

	holderOf(kept, nodes[2]).expect(t, 204, "DELETE /v1/me/devices/pixel", "")
	holderOf(nodetest.Key, nodes[1]).expect(t, 204, "DELETE /v1/users/alice/devices/browser", "")
	revoked := time.Now()
	for _, n := range nodes {
		holderOf("", n).expect(t, 401, "POST "+phone, "lat=1&lon=2")
		holderOf(browser, n).expect(t, 401, "GET /v1/nearby", "")
	}
	for _, s := range sockets {
		require.EqualValues(t, 4001, s.first("closed").Code)
	}
	t.Log("all sockets closed after", time.Since(revoked)) // package account tests the bound in virtual time
	for _, n := range nodes {
		requireRefusedSocket(t, holderOf(browser, n))
		require.NotRegexp(t, anySecret, adminPage(t, n, "/metrics"))
	}
	other.at(0).first("ack")
}
