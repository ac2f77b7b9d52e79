package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/coder/websocket"
)

// socket is a WebSocket that counts its bytes and parses nothing. The SDK's client hides the frames,
// and a thousand of them would spend more CPU on a full room than the node does.
type socket struct {
	conn   *websocket.Conn
	closed chan struct{}
	cause  error // set before closed is

	mu    sync.Mutex
	waits []*wait
	asked int
}

// wait is for the next frame that contains all of texts.
type wait struct {
	socket *socket
	texts  []string
	found  chan []byte
}

func dial(ctx context.Context, address string, received *atomic.Int64) *socket {
	conn, _, err := websocket.Dial(ctx, "ws://"+address+"/v1/ws", nil) //nolint:bodyclose // the library closes it
	check(err)
	conn.SetReadLimit(-1)
	s := &socket{conn: conn, closed: make(chan struct{})}
	go func() {
		defer close(s.closed)
		s.cause = s.read(context.WithoutCancel(ctx), received)
	}()
	return s
}

func (s *socket) read(ctx context.Context, received *atomic.Int64) error {
	var frame bytes.Buffer
	for {
		_, content, err := s.conn.Reader(ctx)
		if err != nil {
			return err
		}
		frame.Reset()
		if _, err := frame.ReadFrom(content); err != nil {
			return err
		}
		if bytes.HasPrefix(frame.Bytes(), []byte(`{"type":"ping"`)) {
			_ = s.conn.Write(ctx, websocket.MessageText, []byte(`{"type":"pong"}`)) // the next read reports a fault
			continue
		}
		received.Add(int64(frame.Len()))
		s.mu.Lock()
		s.waits = slices.DeleteFunc(s.waits, func(w *wait) bool { return w.take(frame.Bytes()) })
		s.mu.Unlock()
	}
}

func (w *wait) take(frame []byte) bool {
	for _, text := range w.texts {
		if !bytes.Contains(frame, []byte(text)) {
			return false
		}
	}
	w.found <- bytes.Clone(frame)
	return true
}

// expect must precede the cause of the frame.
func (s *socket) expect(texts ...string) *wait {
	w := &wait{s, texts, make(chan []byte, 1)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waits = append(s.waits, w)
	return w
}

func (w *wait) frame(ctx context.Context) string {
	cause := context.DeadlineExceeded
	select {
	case frame := <-w.found:
		return string(frame)
	case <-w.socket.closed:
		cause = w.socket.cause
	case <-ctx.Done():
	}
	require(len(w.found) > 0, "no frame with %s: %w", strings.Join(w.texts, " and "), cause)
	return string(<-w.found)
}

// send sends a message with these fields.
func (s *socket) send(ctx context.Context, fields string) {
	check(s.conn.Write(ctx, websocket.MessageText, []byte("{"+fields+"}")))
}

// ask is send with an id. It returns the answer, which must not be an error.
func (s *socket) ask(ctx context.Context, fields string) string {
	s.mu.Lock()
	s.asked++
	id := fmt.Sprintf(`"id":"q%d"`, s.asked)
	s.mu.Unlock()
	w := s.expect(id)
	s.send(ctx, fields+","+id)
	answer := w.frame(ctx)
	require(!strings.HasPrefix(answer, `{"type":"error"`), "%s", excerpt(answer))
	return answer
}

func (s *socket) isOpen() bool {
	select {
	case <-s.closed:
		return false
	default:
		return true
	}
}

func (s *socket) close() {
	_ = s.conn.CloseNow()
	<-s.closed
}

// connect opens a user's socket, and reports a position. It returns when the view has arrived.
func (w *world) connect(ctx context.Context, user string, received *atomic.Int64) *socket {
	s := dial(ctx, w.kith.Public, received)
	view := s.expect(`{"type":"friends"`)
	s.ask(ctx, fmt.Sprintf(`"type":"connect","device":"phone","ping_s":300,"absent_events":true,"short_events":true,"token":%q`, w.token(user)))
	s.send(ctx, `"type":"fix",`+w.nextFix(user))
	view.frame(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sockets[user] = s
	return s
}

// online returns a user's socket, which it opens if necessary.
func (c *call) online(user string) *socket {
	if s := c.sockets[user]; s != nil && s.isOpen() {
		return s
	}
	return c.connect(c.ctx, user, &c.received)
}

// message sends the AsyncAPI message of this name, and waits for its answer.
func message(name, fields string) step {
	return step{operation: "ws " + name, do: func(c *call, s step) string {
		return c.online(s.user(c)).ask(c.ctx, c.expand(fields))
	}}
}

// report sends a message that is answered by an ack.
func report(name, fields string) step {
	return step{operation: "ws " + name, do: func(c *call, s step) string {
		socket := c.online(s.user(c))
		ack := socket.expect(`{"type":"ack"`)
		socket.send(c.ctx, c.expand(fields))
		return ack.frame(c.ctx)
	}}
}

// visit sends a connect on a further socket, and waits for a frame with this text.
func visit(name, fields, text string) step {
	return step{operation: "ws " + name, do: func(c *call, _ step) string {
		s := dial(c.ctx, c.kith.Public, &c.received)
		c.visits = append(c.visits, s)
		w := s.expect(text)
		s.ask(c.ctx, c.expand(`"type":"connect",`+fields))
		return w.frame(c.ctx)
	}}
}

func connects(user string) step {
	return action("ws connect", func(c *call) { c.online(c.expand(user)) })
}
