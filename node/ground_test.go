package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store/sqlite"
)

// ground is a node whose clock stands still until the test sets it, and users who speak
// the public protocol and nothing else. Two of them in which the same is done say the
// same, byte for byte.
type ground struct {
	*town
	http  *http.Client
	seq   atomic.Int64
	heard nodetest.Buffer // all that the node has said
}

// dawn is when the clock of a ground begins: on a tick, and later than any deadline of
// the sockets, which follow the real clock.
var dawn = time.Date(2031, 5, 5, 6, 0, 0, 0, time.UTC)

func newGround(t *testing.T, change func(*config.Config)) *ground {
	t.Helper()
	g := &ground{town: &town{t: t, cfg: nodetest.Config(t), log: &nodetest.Buffer{}}, http: &http.Client{Transport: &http.Transport{}}}
	g.now.from = dawn
	g.cfg.Presence.StaleAfter = 24 * time.Hour // so that people need not report all the time
	if change != nil {
		change(&g.cfg)
	}
	db, err := sqlite.Open(t.Context(), filepath.Join(g.cfg.Node.Data, "kith.db"), sqlite.Options{})
	require.NoError(t, err)
	_, err = db.Secret(t.Context(), "strangers", []byte("the same in all!"))
	require.NoError(t, err)
	require.NoError(t, db.Close())
	g.begin()
	t.Cleanup(g.http.CloseIdleConnections)
	return g
}

// pass lets time pass, and all happen that is due.
func (g *ground) pass(d time.Duration) {
	g.t.Helper()
	g.later(d)
	quiesce(g.t, g.nodes())
}

// tick lets the time come when strangers have been shown what is new.
func (g *ground) tick() {
	g.t.Helper()
	rules := g.node.strangers
	now := presence.Millis(g.now.now().UnixMilli())
	next := rules.TickTime(rules.TickAt(now) + 1)
	g.pass(time.Duration(next-now-1) * time.Millisecond) // by now all have said where they are
	g.pass(time.Duration(rules.Tick/8) * time.Millisecond)
}

func (g *ground) token(user string) string {
	token, err := g.auth.Issue(presence.PublicID(user), 48*time.Hour, g.now.now())
	require.NoError(g.t, err)
	return token
}

func (g *ground) ask(user, method, path string, body any) string {
	g.t.Helper()
	var in io.Reader
	if body != nil {
		raw, err := json.Marshal(body)
		require.NoError(g.t, err)
		in = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(g.t.Context(), method, g.url+path, in)
	require.NoError(g.t, err)
	req.Header.Set("Authorization", "Bearer "+g.token(user))
	resp, err := g.http.Do(req)
	require.NoError(g.t, err)
	defer resp.Body.Close()
	out, err := io.ReadAll(resp.Body)
	require.NoError(g.t, err)
	require.Less(g.t, resp.StatusCode, 300, "%s", out)
	_, _ = g.heard.Write(out)
	return string(out)
}

// at reports where a user is.
func (g *ground) at(user string, p geo.Point) {
	g.t.Helper()
	lat, lng := p.Degrees()
	fix := map[string]any{"seq": g.seq.Add(1), "lat": lat, "lng": lng, "ts": g.now.now().UnixMilli()}
	g.ask(user, http.MethodPost, "/v1/fixes", map[string]any{"fixes": []any{fix}})
}

// each reports where users are, all at a time: a report is answered once it is on disk.
func (g *ground) each(where map[string]geo.Point) {
	g.t.Helper()
	var all sync.WaitGroup
	for user, p := range where {
		all.Go(func() { g.at(user, p) })
	}
	all.Wait()
}

// surely reports where users are, and again when that is believed.
func (g *ground) surely(where map[string]geo.Point) {
	g.t.Helper()
	g.each(where)
	g.pass(5 * time.Second)
	g.each(where)
}

// one is a stranger as clients see them.
type one struct{ ID, Name, Bucket, Seen string }

// sees returns what GET /v1/strangers says.
func (g *ground) sees(user string) (near []one, raw string) {
	g.t.Helper()
	raw = g.ask(user, http.MethodGet, "/v1/strangers", nil)
	var body struct{ Near []one }
	require.NoError(g.t, json.Unmarshal([]byte(raw), &body))
	return body.Near, raw
}

// names returns the names of those whom a user sees, with their buckets.
func (g *ground) names(user string) map[string]string {
	near, _ := g.sees(user)
	all := map[string]string{}
	for _, s := range near {
		all[s.Name] = s.Bucket
	}
	return all
}

// testSocket is a connection of a user.
type testSocket struct {
	g      *ground
	ws     *websocket.Conn
	calls  int
	frames []string // all that came, without what is about the connection itself
}

func (g *ground) socket(user string) *testSocket {
	g.t.Helper()
	ws, resp, err := websocket.Dial(g.t.Context(), "ws"+strings.TrimPrefix(g.url, "http")+"/v1/ws", nil)
	require.NoError(g.t, err)
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	g.t.Cleanup(func() { _ = ws.CloseNow() }) // else a test that fails waits for it
	ws.SetReadLimit(1 << 20)
	s := &testSocket{g: g, ws: ws}
	s.send(`{"type":"connect","token":%q}`, g.token(user))
	s.until(`"type":"connected"`)
	s.frames = nil
	return s
}

func (s *testSocket) send(format string, args ...any) {
	s.g.t.Helper()
	require.NoError(s.g.t, s.ws.Write(s.g.t.Context(), websocket.MessageText, fmt.Appendf(nil, format, args...)))
}

// until reads until a frame has this in it, and returns that frame.
func (s *testSocket) until(what string) string {
	s.g.t.Helper()
	ctx, cancel := context.WithTimeout(s.g.t.Context(), patience)
	defer cancel()
	for {
		_, frame, err := s.ws.Read(ctx)
		require.NoError(s.g.t, err)
		_, _ = s.g.heard.Write(frame)
		if !bytes.Contains(frame, []byte(`"type":"ping"`)) { // which come at moments of the real clock
			s.frames = append(s.frames, string(frame))
		}
		if bytes.Contains(frame, []byte(what)) {
			return string(frame)
		}
	}
}

// call sends a message, whose members are given, and returns the answer.
func (s *testSocket) call(members string, args ...any) string {
	s.g.t.Helper()
	s.calls++
	s.send(fmt.Sprintf(`{"id":"%d",%s}`, s.calls, members), args...)
	return s.until(fmt.Sprintf(`"id":"%d"`, s.calls))
}

// meet has a user meet strangers for a day.
func (g *ground) meet(user string) {
	g.t.Helper()
	s := g.socket(user)
	s.call(`"type":"strangers","on":true,"for_s":86400,"name":%q`, user)
	s.until(`"type":"strangers"`)
	require.NoError(g.t, s.ws.CloseNow())
}

// here has users be at a place and meet strangers.
func (g *ground) here(p geo.Point, users ...string) {
	g.t.Helper()
	where := map[string]geo.Point{}
	for _, user := range users {
		g.meet(user)
		where[user] = p
	}
	g.each(where)
}

func point(t *testing.T, lat, lng float64) geo.Point {
	t.Helper()
	p, err := geo.FromDegrees(lat, lng)
	require.NoError(t, err)
	return p
}
