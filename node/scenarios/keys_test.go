package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// inviteAlice returns the body that previews or redeems a new invite.
func (tw *town) inviteAlice(slot int) string {
	operator := tw.holder(nodetest.Key, slot)
	answer := operator.expect(201, "POST /v1/users/alice/invites", `{"name":"Alice","friends":["alice","bob"]}`)
	invite, ok := strings.CutPrefix(decodeAs[httpapi.SignInLinkBody](tw.t, answer).URL, operator.url+"/#signin=")
	require.True(tw.t, ok)
	return fmt.Sprintf(`{"invite":%q}`, invite)
}

func (tw *town) signInAlice(slot int) string {
	return decodeAs[httpapi.SignedInBody](tw.t, tw.holder("", slot).expect(201, "POST /v1/signin/redeem", tw.inviteAlice(slot))).Key
}

func (tw *town) pixelKey(slot int, user string) string {
	return decodeAs[httpapi.DeviceKeyBody](tw.t, tw.holder(nodetest.Key, slot).expect(201, "POST /v1/users/"+user+"/devices", `{"device":"pixel"}`)).Key
}

const anySecret = `k[dbi]_[A-Z2-7]{26}`

// startWithoutSecret starts a node without an HS256 secret. When the test ends, its log and
// its files must contain no key.
func (tw *town) startWithoutSecret() {
	t, provider := tw.t, "http://"+nodetest.FreePort(tw.t)
	tw.start(func(c *config.Config) {
		c.Auth.HS256Secret, c.Auth.JWKSURL, c.Auth.Audience, c.Auth.Issuer = "", provider, "kith", provider
	})
	t.Cleanup(func() {
		tw.kill(0)
		require.NotRegexp(t, anySecret, tw.log.String())
		files, _ := filepath.Glob(filepath.Join(tw.cfg.Node.Data, "kith.db*"))
		require.NotEmpty(t, files)
		for _, file := range files {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			require.NotRegexp(t, anySecret, string(content), file)
		}
	})
}

// requireRefusedSocket requires that connecting ends with close code 4001.
func (c *caller) requireRefusedSocket() {
	require.EqualValues(c.tw.t, 4001, c.dial(msg{"token": c.token}).first("connected", "closed").Close)
}

func TestKeys_BrowserStaysSignedIn(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.startWithoutSecret()
		invite, browser := tw.inviteAlice(0), tw.holder("", 0)
		browser.http.Jar, _ = cookiejar.New(nil)
		browser.expect(204, "POST /v1/signin/resume", "")
		browser.expect(401, "POST /v1/signin/redeem", `{"invite":""}`)
		require.Contains(t, browser.expect(200, "POST /v1/signin/preview", invite), `"name":"Alice"`)
		signedIn := browser.expect(201, "POST /v1/signin/redeem", invite)
		browser.expect(401, "POST /v1/signin/redeem", invite)
		invite = tw.inviteAlice(0)
		tw.holder(nodetest.Key, 0).expect(204, "DELETE /v1/users/alice/invites", "")
		browser.expect(401, "POST /v1/signin/redeem", invite)

		tw.kill(0)
		tw.open()
		require.Equal(t, signedIn, browser.expect(200, "POST /v1/signin/resume", ""), "from the cookie alone")
		browser.token = decodeAs[httpapi.SignedInBody](t, signedIn).Key
		require.Contains(t, browser.expect(200, "GET /v1/me", ""), `"user":"bob"`)
		require.Contains(t, browser.expect(200, "GET /v1/me/devices", ""), `"current":true`)
		browser.expect(200, "GET /v1/rooms", "")
		socket := browser.connect("tab")
		// Sign out between the header and the body of a request for a new key.
		finish := browser.delayed("/v1/me/devices", `{"device":"x"}`)
		browser.expect(204, "POST /v1/signin/end", "")
		require.Equal(t, 401, finish())
		require.EqualValues(t, 4001, socket.closed())
		browser.expect(401, "GET /v1/me", "")
		browser.expect(204, "POST /v1/signin/resume", "")
	})
}

func TestKeys_Scopes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.startWithoutSecret()
		browser := tw.holder(tw.signInAlice(0), 0)
		const name = "Zoë's 100% phone?"
		added := decodeAs[httpapi.DeviceKeyBody](t, browser.expect(201, "POST /v1/me/devices", `{"device":"`+name+`","base_url":"https://example.org/kith/"}`))
		require.Equal(t, "https://example.org/kith/in/"+added.Key, added.URLs.In)
		for _, bad := range []string{"", "..", "a/b", `a\n.`, strings.Repeat("x", 65)} {
			browser.expect(400, "POST /v1/me/devices", `{"device":"`+bad+`"}`)
		}
		browser.expect(401, "GET /in/"+browser.token+"?lat=1&lon=2", "")

		app := tw.holder(added.Key, 0)
		app.expect(200, "POST /v1/fixes", `{"device":"another","fixes":[{"lat":1,"lng":2,"seq":1}]}`)
		require.Contains(t, browser.expect(200, "GET /v1/history?format=csv", ""), name)
		app.expect(200, "POST /owntracks", `{"_type":"location","lat":1,"lon":2}`)
		app.expect(200, "GET /v1/nearby", "")
		app.expect(204, "POST /v1/signin/resume", "")
		app.requireRefusedSocket()
		api := decodeAs[struct {
			Paths map[string]map[string]struct{ Security []any }
		}](t, app.expect(200, "GET /docs/openapi.json", ""))
		for path, methods := range api.Paths {
			for method, op := range methods {
				if len(op.Security) > 0 && path != "/v1/fixes" && path != "/v1/nearby" && path != "/owntracks" {
					resp, answer := app.do(strings.ToUpper(method), path, "")
					require.Contains(t, []int{401, 403}, resp.StatusCode, "%s %s", method, path)
					require.NotRegexp(t, anySecret, answer)
				}
			}
		}

		secure := "https://" + strings.TrimPrefix(tw.url, "http://")
		for _, tt := range []struct {
			path, origin, cookie string
			status               int
		}{
			{"/v1/signin/resume", secure, "__Host-kith", 200},
			{"/v1/signin/resume", secure, "kith", 204},
			{"/v1/signin/resume", "https://example.org", "__Host-kith", 403},
			{"/v1/me/devices", secure, "__Host-kith", 401},
		} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, tw.url+tt.path, nil)
			require.NoError(t, err)
			req.Header = http.Header{"Origin": {tt.origin}, "Cookie": {tt.cookie + "=" + browser.token}}
			resp, err := browser.http.Do(req)
			require.NoError(t, err)
			_, _ = io.Copy(io.Discard, resp.Body)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, tt.status, resp.StatusCode, tt)
			require.Equal(t, tt.status == 200, strings.Contains(resp.Header.Get("Set-Cookie"), "HttpOnly; Secure; SameSite=Strict"))
		}

		browser.expect(204, "DELETE /v1/me/devices/"+url.PathEscape(name), "")
		app.expect(401, "GET /v1/nearby", "")
		browser.expect(204, "DELETE /v1/me", "")
		tw.holder(nodetest.Key, 0).expect(201, "POST /v1/users/alice/invites", "")
		browser.expect(401, "GET /v1/me", "") // the new alice does not inherit keys
	})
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

func (tw *town) requireStored(user string, want int) {
	tw.t.Helper()
	rows := tw.holder(nodetest.Key, anyNode).expect(200, "GET /v1/users/"+user+"/history?format=csv&limit=10000", "")
	require.Equal(tw.t, want, strings.Count(rows, "pixel"))
}

func TestKeys_Intake(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.startWithoutSecret()
		tw.inviteAlice(0)
		alice, bob, app := "/in/"+tw.pixelKey(0, "alice"), "/in/"+tw.pixelKey(0, "bob"), tw.holder("", 0)
		batch := overlandBatch(200)
		for range 2 {
			require.JSONEq(t, `{"result":"ok"}`, app.expect(200, "POST "+alice, batch))
			tw.requireStored("alice", 197)
		}
		require.Regexp(t, `refused.*bad_coordinate"} 2\n`, tw.admin(0).expect(200, "GET /metrics", nil))
		require.Empty(t, app.expect(200, "GET "+alice+"?lat=52.5&lon=13.4001", ""))
		require.Empty(t, app.expect(200, "POST "+alice+"?id=7&lat=52.5&lon=13.4002", ""))
		resp, err := app.http.PostForm(app.url+alice, url.Values{"lat": {"52.5"}, "lon": {"13.4003"}})
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		watch, err := http.NewRequestWithContext(t.Context(), http.MethodGet, tw.node.AdminURL()+"/v1/users/alice/trace", nil)
		require.NoError(t, err)
		watch.Header.Set("Accept", "text/event-stream") // messages are traced while a stream is open
		stream, err := app.http.Do(watch)
		require.NoError(t, err)
		defer stream.Body.Close()
		require.Contains(t, app.expect(200, "GET "+alice+"?lat=91&lon=0", ""), "1 not stored")
		trace := tw.admin(0).expect(200, "GET /v1/users/alice/trace", nil)
		require.Contains(t, trace, "bad_coordinate")
		require.NotRegexp(t, anySecret, trace)
		for _, unknown := range []string{"", "<gpx/>", `{"_type":"weather"}`, `{"points":[]}`} {
			require.NotRegexp(t, anySecret, app.expect(422, "POST "+alice, unknown))
		}
		app.expect(413, "POST "+alice, strings.Repeat(" ", 1<<20+1))
		app.expect(405, "PUT "+alice, "")
		tw.requireStored("alice", 200)

		app.expect(200, "POST "+bob, overlandBatch(1100))
		tw.requireStored("bob", 1097)
		eventually(t, func() bool {
			_, answer := app.do("POST", bob, `{"_type":"location","lat":52.5,"lon":13.4}`)
			return strings.Contains(answer, `"name":"Alice"`)
		})
		require.NotRegexp(t, anySecret, tw.admin(0).expect(200, "GET /metrics", nil))
	})
}

func TestKeys_RevokedOnEveryNode(t *testing.T) {
	t.Parallel()
	tw := newRoutingTown(t, onPostgres(t))
	browser, kept, phone := tw.signInAlice(0), tw.signInAlice(1), "/in/"+tw.pixelKey(2, "alice")
	other := tw.holder(kept, 0).connect("other")
	batch := overlandBatch(200)
	var sockets []*rawClient
	for i := range tw.slots { // two of them proxy
		sockets = append(sockets, tw.holder(browser, i).connect(fmt.Sprint("tab ", i)))
		tw.holder("", i).expect(200, "POST "+phone, batch)
		tw.holder("", i).expect(200, fmt.Sprintf("GET %s?lat=52.5&lon=13.400%d&desc=50%%;", phone, i), "")
		tw.holder(browser, i).expect(201, "POST /v1/me/devices", fmt.Sprintf(`{"device":"%d"}`, i))
	}
	tw.requireStored("alice", 197+len(tw.slots))

	tw.holder(kept, 2).expect(204, "DELETE /v1/me/devices/pixel", "")
	tw.holder(nodetest.Key, 1).expect(204, "DELETE /v1/users/alice/devices/browser", "")
	revoked := time.Now()
	for i := range tw.slots {
		tw.holder("", i).expect(401, "POST "+phone, "lat=1&lon=2")
		tw.holder(browser, i).expect(401, "GET /v1/nearby", "")
	}
	for _, s := range sockets {
		require.EqualValues(t, 4001, s.closed())
	}
	t.Log("all sockets closed after", time.Since(revoked)) // package account tests the bound in virtual time
	for i := range tw.slots {
		tw.holder(browser, i).requireRefusedSocket()
		require.NotRegexp(t, anySecret, tw.admin(i).expect(200, "GET /metrics", nil))
	}
	other.at(0).first("ack")
}
