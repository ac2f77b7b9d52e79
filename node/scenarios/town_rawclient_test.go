package scenarios

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

type msg map[string]any

// rawClient is one WebSocket connection. It answers pings, queues all other frames, and
// never reconnects.
type rawClient struct {
	t     *testing.T
	ws    *websocket.Conn
	calls int
	hello msg    // connected
	seen  []msg  // frames that were read while waiting for others
	last  string // the last frame read, byte for byte

	mu      sync.Mutex
	unread  []string // the end of the connection is a frame of type "closed"
	arrived chan struct{}

	mayBreak bool        // a fault can end the connection at any time, so a failed write is no error
	over     atomic.Bool // it has ended
}

// frame has the fields of a server's frames that all and first return.
type frame struct {
	Type       string
	Full       bool
	Near, Gone []kith.Friend
	Close      model.CloseCode
}

func (c *caller) openSocket() (ws *websocket.Conn) {
	c.tw.t.Helper()
	var err error
	c.repeat("a new socket", func() (resp *http.Response) {
		ws, resp, err = websocket.Dial(c.tw.t.Context(), c.url+"/v1/ws", &websocket.DialOptions{HTTPClient: &c.http})
		return resp
	})
	require.NoError(c.tw.t, err)
	ws.SetReadLimit(4 << 20)
	c.tw.t.Cleanup(func() { _ = ws.CloseNow() })
	return ws
}

// dial opens a socket, and sends its first frame.
func (c *caller) dial(connect msg) *rawClient {
	c.tw.t.Helper()
	return c.begin(c.openSocket(), connect)
}

// tryDial is dial with one attempt. It returns nil if the node refuses the socket.
func (c *caller) tryDial(connect msg) *rawClient {
	ws, _, err := websocket.Dial(c.tw.t.Context(), c.url+"/v1/ws", &websocket.DialOptions{HTTPClient: &c.http})
	if err != nil {
		return nil
	}
	ws.SetReadLimit(4 << 20)
	c.tw.t.Cleanup(func() { _ = ws.CloseNow() })
	return c.begin(ws, connect)
}

func (c *caller) begin(ws *websocket.Conn, connect msg) *rawClient {
	s := &rawClient{t: c.tw.t, ws: ws, arrived: make(chan struct{}, 1), mayBreak: c.tw.cluster != nil}
	go s.receive(c.tw.said)
	connect["type"] = "connect"
	s.send(connect)
	return s
}

// connect opens a socket, and tries again while the server says to.
func (c *caller) connect(device string) *rawClient {
	c.tw.t.Helper()
	return c.connectWith(msg{"token": c.token, "device": device})
}

// connectWith is connect with any first frame.
func (c *caller) connectWith(connect msg) (s *rawClient) {
	c.tw.t.Helper()
	eventually(c.tw.t, func() bool {
		s = c.dial(connect)
		s.hello = s.await("connected closed", nil)
		if s.hello["type"] == "closed" && c.tw.disturbed() {
			task.Pause(s.t.Context(), time.Second) // a fault may also end it without a code
		} else if s.hello["type"] == "closed" {
			require.GreaterOrEqual(s.t, s.hello["close"], 4100.0)
		}
		return s.hello["type"] == "connected"
	})
	return s
}

// user connects as a user.
func (tw *town) user(name string) *rawClient { return tw.as(name, anyNode).connect("default") }

func (s *rawClient) receive(said io.Writer) {
	defer s.hangUp()
	defer s.over.Store(true)
	for open := true; open; {
		_, text, err := s.ws.Read(s.t.Context())
		if err != nil {
			text, open = fmt.Appendf(nil, `{"type":"closed","close":%d}`, max(websocket.CloseStatus(err), 0)), false
		}
		_, _ = said.Write(text)
		if typeOf(string(text)) == "ping" {
			_ = s.ws.Write(s.t.Context(), websocket.MessageText, []byte(`{"type":"pong"}`))
			continue
		}
		s.mu.Lock()
		s.unread = append(s.unread, string(text))
		s.mu.Unlock()
		select {
		case s.arrived <- struct{}{}:
		default:
		}
	}
}

func typeOf(frame string) string {
	_, rest, _ := strings.Cut(frame, `"type":"`)
	kind, _, _ := strings.Cut(rest, `"`)
	return kind
}

func (s *rawClient) hangUp() { _ = s.ws.CloseNow() }

func (s *rawClient) send(m msg) {
	s.t.Helper()
	text, err := json.Marshal(m)
	require.NoError(s.t, err)
	s.raw(string(text))
}

func (s *rawClient) raw(text string) {
	s.t.Helper()
	if err := s.ws.Write(s.t.Context(), websocket.MessageText, []byte(text)); !s.mayBreak {
		require.NoError(s.t, err)
	}
}

// read takes the next frame from the queue.
func (s *rawClient) read() msg {
	s.t.Helper()
	require.NotEqual(s.t, "closed", typeOf(s.last), "the connection has ended: %s", s.last)
	for timeout := time.After(patience); ; {
		s.mu.Lock()
		if len(s.unread) > 0 {
			s.last, s.unread = s.unread[0], s.unread[1:]
			s.mu.Unlock()
			return decodeAs[msg](s.t, s.last)
		}
		s.mu.Unlock()
		select {
		case <-s.arrived:
		case <-timeout:
			require.FailNow(s.t, "no frame arrives", "%v", s.seen)
		}
	}
}

// await takes the first frame that has one of these types and satisfies is. It looks at
// s.seen first, and adds to it the frames that it passes over.
func (s *rawClient) await(types string, is func(msg) bool) msg {
	s.t.Helper()
	fits := func(m msg) bool {
		return slices.Contains(strings.Fields(types), fmt.Sprint(m["type"])) && (is == nil || is(m))
	}
	if i := slices.IndexFunc(s.seen, fits); i >= 0 {
		m := s.seen[i]
		s.seen = slices.Delete(s.seen, i, i+1)
		return m
	}
	for began := time.Now(); ; {
		m := s.read()
		if fits(m) {
			return m
		}
		s.seen = append(s.seen, m)
		require.Less(s.t, time.Since(began), patience, "no %s", types)
	}
}

// awaitOrClosed is await that also accepts the end of the connection.
func (s *rawClient) awaitOrClosed(types string, is func(msg) bool) msg {
	s.t.Helper()
	if typeOf(s.last) == "closed" {
		return decodeAs[msg](s.t, s.last)
	}
	return s.await(types+" closed", func(m msg) bool { return m["type"] == "closed" || is(m) })
}

// request sends a frame with an id, and returns the answer.
func (s *rawClient) request(m msg) msg {
	s.t.Helper()
	answer := s.tryRequest(m)
	require.NotEqual(s.t, "closed", answer["type"], "the connection has ended: %s", s.last)
	return answer
}

// tryRequest is request, but the answer may be the end of the connection.
func (s *rawClient) tryRequest(m msg) msg {
	s.t.Helper()
	s.calls++
	m = maps.Clone(m) // parallel subtests may share it
	m["id"] = fmt.Sprint("c", s.calls)
	s.send(m)
	return s.awaitOrClosed("ok error", func(answer msg) bool { return answer["id"] == m["id"] })
}

// closed waits for the end of the connection, and returns the close code.
func (s *rawClient) closed() model.CloseCode { return s.first("closed").Close }

// all returns the unread frames of these types, and leaves them in the queue.
func (s *rawClient) all(types ...string) (found []frame) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, text := range s.unread {
		if slices.Contains(types, typeOf(text)) {
			found = append(found, decodeAs[frame](s.t, text))
		}
	}
	return found
}

// first waits until all has a frame, and returns it.
func (s *rawClient) first(types ...string) frame {
	s.t.Helper()
	eventually(s.t, func() bool { return len(s.all(types...)) > 0 }, "no %v", types)
	return s.all(types...)[0]
}

// home returns the node and the session that the connection belongs to.
func (s *rawClient) home() [2]any { return [2]any{s.hello["node"], s.hello["session"]} }

// at sends a position, in metres north of the origin.
func (s *rawClient) at(metres float64) *rawClient {
	s.send(msg{"type": "fix", "seq": time.Now().UnixMicro() + int64(s.calls), "lat": latNorth(metres), "lng": 13.4})
	s.calls++ // virtual time may stand still
	return s
}

// fix sends a position and takes its ack.
func (s *rawClient) fix(seq int, lat, lng float64) {
	s.t.Helper()
	s.send(msg{"type": "fix", "seq": seq, "lat": lat, "lng": lng})
	s.await("ack", func(m msg) bool { return int(m["seq"].(float64)) >= seq })
}

// saw reports whether an unread frame shows a friend at this distance.
func (s *rawClient) saw(user string, metres float64) bool {
	return slices.ContainsFunc(s.all("friends"), func(f frame) bool {
		return slices.ContainsFunc(f.Near, func(n kith.Friend) bool { return n.User == user && math.Abs(n.DistanceM-metres) < 2 })
	})
}

func (s *rawClient) sees(user string, metres float64) {
	s.t.Helper()
	eventually(s.t, func() bool { return s.saw(user, metres) }, "%s is not seen at %v m", user, metres)
}

// sawGone reports whether an unread frame removes a friend.
func (s *rawClient) sawGone() bool {
	return slices.ContainsFunc(s.all("friends"), func(f frame) bool { return len(f.Gone) > 0 })
}
