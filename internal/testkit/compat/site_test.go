package compat

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

const (
	apiKey  = "operator-key-of-the-tests"
	pushKey = "BJNDvTK0IblpJZumPI3a1TRcR-Cv1NM-OmaBYl5J4biCDQ494Um2N4rkaWIhWVy4BViy1U4vgPo_iy-gWRl6C9A" // of push.private_key

	topicPath = "/family"

	// A webhook's queue is identified by its URL, so the URL is constant and the receiver is its proxy.
	settings = `
node: {listen: %q, admin: "127.0.0.1:0", data: ., drain_within: 5s}
auth: {hs256_secret: secret-of-the-tests-with-32-bytes, api_keys: [%s], auto_create: true, member_invites: true}
store: {url: %q}
history: {archive_url: %q}
presence: {far: true, last_known: 168h, max_speed_mps: 0, keep_arrivals: 168h}
strangers: {tick: 2s, match_share: opt_in}
push: {private_key: w1HqB3-9-snHQfe3SwfZvyyrPkbIEv2iCuy376w-FXA, private: true}
webhooks:
  - {url: "http://backend.invalid/kith", proxy: %q, private: true, secret: whsec_a2l0aC10cmllcy13ZWJob29rcy1oZXJl,
     events: [friend.near, friend.gone, place.arrived, place.left, user.sos]}
`
)

// site is what surrounds a node: its configuration, database, archive, one browser, and a receiver
// for webhooks and an ntfy topic.
type site struct {
	t       *testing.T
	file    string // of the configuration
	cfg     config.Config
	db      database
	archive *s3test.Prefix // nil = none
	browser *pushtest.Browser
	topic   string // its URL
	now     func() time.Time

	mu       sync.Mutex
	busy     bool // webhook events are refused
	received map[string]any
}

func newSite(t *testing.T, format string, archive bool) *site {
	s := &site{
		t: t, file: filepath.Join(t.TempDir(), "kith.yaml"), db: newDatabase(t, format),
		browser: pushtest.Start(t, pushKey).NewBrowser(), now: time.Now, received: map[string]any{},
	}
	var archiveURL string
	if archive {
		s.archive = s3test.New(t)
		archiveURL = s.archive.URL
		for _, variable := range s.archive.Variables {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
	}
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	s.topic = receiver.URL + topicPath
	address, err := port.Spare()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.file, fmt.Appendf(nil, settings, address, apiKey, s.db.url, archiveURL, receiver.URL), 0o600))
	s.cfg, _, err = config.Load(config.Sources{File: s.file})
	require.NoError(t, err)
	return s
}

// restore returns a site with the data of a format. Its browser and topic replace those that subscribed.
func restore(t *testing.T, format string, subscribed model.PushSubscription) *site {
	objects := os.DirFS(filepath.Join("testdata", format))
	keys, err := fs.Glob(objects, "*/*/*.parquet")
	require.NoError(t, err)
	s := newSite(t, format, len(keys) > 0)
	s.db.restore(t, format)
	for _, key := range keys {
		object, err := fs.ReadFile(objects, key)
		require.NoError(t, err)
		s.object(http.MethodPut, key, object)
	}
	if old, b := subscribed, s.browser.Subscription; old.Endpoint != "" {
		// The condition shows that the release stored these values unchanged.
		require.Len(t, s.db.rows(t, `UPDATE push_subscription SET endpoint = $1, p256dh = $2, auth = $3
			WHERE endpoint = $4 AND p256dh = $5 AND auth = $6 RETURNING id`, b.Endpoint, b.P256DH, b.Auth, old.Endpoint, old.P256DH, old.Auth), 1)
		for _, endpoint := range s.db.rows(t, "SELECT endpoint FROM push_subscription WHERE endpoint LIKE '%topic=%'") {
			stored, _, _ := strings.Cut(endpoint, "topic=")
			s.db.rows(t, "UPDATE push_subscription SET endpoint = $1 WHERE endpoint = $2", stored+"topic="+url.QueryEscape(s.topic), endpoint)
		}
	}
	return s
}

// object reads or writes an object of the archive.
func (s *site) object(method, key string, content []byte) []byte {
	client, err := servers.S3Client(s.archive.Getenv("AWS_ENDPOINT_URL_S3"))
	require.NoError(s.t, err)
	prefix := strings.TrimPrefix(s.archive.URL, "s3://"+servers.Bucket+"/")
	url, err := client.Presign(s.t.Context(), method, servers.Bucket, prefix+"/"+key, time.Hour, nil)
	require.NoError(s.t, err)
	status, body := request(s.t.Context(), s.t, method, url.String(), http.Header{}, content)
	require.Equal(s.t, http.StatusOK, status, "%s", body)
	return body
}

// ServeHTTP receives a webhook event, or a message for the topic.
func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.URL.Path == topicPath {
		s.received["ntfy"] = r.Header.Get("Authorization")
		return
	}
	var event map[string]any
	if s.busy || json.NewDecoder(r.Body).Decode(&event) != nil {
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	event["id"] = r.Header.Get("Webhook-Id")
	data, _ := event["data"].(map[string]any)
	if slices.Contains(attendees, presence.PublicID(fmt.Sprint(data["user"]))) {
		return // when a match is near depends on the ticks of areas
	}
	s.received[label("webhook", event["type"], data["user"], data["friend"], data["place"], data["on"])] = event
}

// inbox returns the latest push message and webhook event of each label.
func (s *site) inbox(t require.TestingT) map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.browser.Unread() > 0 {
		var m map[string]any
		require.NoError(t, json.Unmarshal([]byte(s.browser.Next().Payload), &m))
		s.received[label("push", m["type"], m["user"], m["place"], m["event"], m["on"])] = m
	}
	return maps.Clone(s.received)
}

func label(parts ...any) string {
	return strings.TrimSpace(strings.ReplaceAll(fmt.Sprintln(parts...), " <nil>", ""))
}

// call is a request and its response.
type call struct {
	User   presence.PublicID `json:"user,omitempty"`   // "" = Key
	Key    string            `json:"key,omitempty"`    // a key or token; "" = the API key
	Invite string            `json:"invite,omitempty"` // for /v1/ws, replaces User and Key
	Method string            `json:"method,omitempty"` // "" = POST with a body, and GET without
	Path   string            `json:"path"`             // "inbox" = what the browser and the webhook have received
	Post   json.RawMessage   `json:"post,omitempty"`   // for /v1/ws, a frame to send
	Frame  string            `json:"frame,omitempty"`  // for /v1/ws, the type of the frame that is the response
	Status int               `json:"status,omitempty"` // 0 = 2xx
	Poll   bool              `json:"poll,omitempty"`   // the response depends on background work
	Body   any               `json:"body"`
}

// do makes a call and returns the response.
func (s *site) do(t require.TestingT, c call) (body any) {
	if c.Path == "inbox" {
		return s.inbox(t)
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	url, bearer := "http://"+s.cfg.Node.Listen+c.Path, cmp.Or(c.Key, apiKey)
	if c.User != "" {
		bearer = s.token(t, c.User)
	}
	if c.Frame != "" {
		return exchange(ctx, t, url, bearer, c)
	}
	method := http.MethodGet
	if c.Post != nil {
		method = http.MethodPost
	}
	header := http.Header{"Authorization": {"Bearer " + bearer}, "Content-Type": {"application/json"}}
	status, text := request(ctx, t, cmp.Or(c.Method, method), url, header, c.Post)
	require.True(t, status == c.Status || c.Status == 0 && status/100 == 2, "%s %s: %d %s", c.User, c.Path, status, text)
	if len(text) > 0 {
		require.NoError(t, json.Unmarshal(text, &body))
	}
	return body
}

func (s *site) token(t require.TestingT, user presence.PublicID) string {
	auth, err := node.NewAuth(&s.cfg)
	require.NoError(t, err)
	token, err := auth.Issue(user, time.Hour, s.now())
	require.NoError(t, err)
	return token
}

func request(ctx context.Context, t require.TestingT, method, url string, header http.Header, content []byte) (status int, body []byte) {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(content))
	require.NoError(t, err)
	req.Header = header
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, body
}

// exchange makes a call on a new WebSocket.
func exchange(ctx context.Context, t require.TestingT, url, token string, c call) map[string]any {
	conn, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{Subprotocols: []string{"kith.v1.json"}})
	require.NoError(t, err)
	defer conn.Close(websocket.StatusNormalClosure, "")
	connect := map[string]any{"type": "connect", "token": token, "device": "tab", "self": c.Frame == "self"}
	if c.Invite != "" {
		connect = map[string]any{"type": "connect", "invite": c.Invite}
	}
	require.NoError(t, wsjson.Write(ctx, conn, connect))
	for {
		var frame map[string]any
		require.NoError(t, wsjson.Read(ctx, conn, &frame), "%s waits for the frame %q", c.User, c.Frame)
		require.NotEqual(t, "error", frame["type"], frame)
		if frame["type"] == c.Frame {
			return frame
		}
		if frame["type"] == "connected" && c.Post != nil {
			require.NoError(t, conn.Write(ctx, websocket.MessageText, c.Post))
		}
	}
}
