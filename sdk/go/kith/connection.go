package kith

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// Times of one connection.
const (
	dialTimeout  = 10 * time.Second
	writeTimeout = 10 * time.Second
	defaultPing  = 25 * time.Second
	longestPing  = 5 * time.Minute
	repeatAfter  = 2 * time.Second // a fix refused for a moment is sent again after this
	readLimit    = 8 << 20         // bytes of a server's frame: 5 000 friends fit
	subprotocol  = "kith.v1.json"
)

var errToken = errors.New("kith: no token")

// socketClient is http.DefaultClient without TCP's keep-alive probes, which would wake the radio
// between pings. A default client that the program has replaced is left as it is.
func socketClient() *http.Client {
	standard, ok := http.DefaultTransport.(*http.Transport)
	if !ok || http.DefaultClient.Transport != nil {
		return http.DefaultClient
	}
	client, transport := *http.DefaultClient, standard.Clone()
	transport.DisableKeepAlives, client.Transport = true, transport
	if dial := standard.DialContext; dial != nil {
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if tcp, ok := conn.(*net.TCPConn); ok {
				_ = tcp.SetKeepAlive(false) // a failure costs only the probes
			}
			return conn, err
		}
	}
	return &client
}

// connection is one life of the socket. worked says that the server answered the
// connect. asking is the context for Options.Token.
func (c *Client) connection(ctx, asking context.Context) (worked bool, err error) {
	c.mu.Lock()
	c.mark.look(c.now())
	c.mu.Unlock()
	token, err := c.fetchToken(asking)
	if err != nil {
		return false, fmt.Errorf("%w: %w", errToken, err)
	}
	c.mu.Lock()
	c.token = token
	radius := c.opt.Radius
	c.mu.Unlock()
	dialing, stop := context.WithTimeout(ctx, dialTimeout)
	ws, _, err := websocket.Dial(dialing, c.opt.URL, &websocket.DialOptions{HTTPClient: cmp.Or(c.opt.HTTP, socketClient()), Subprotocols: []string{subprotocol}})
	stop()
	if err != nil {
		return false, fmt.Errorf("connect: %w", err)
	}
	defer ws.CloseNow()
	ws.SetReadLimit(readLimit)
	hello := c.hello(token)
	if radius != 0 {
		hello["radius_m"] = radius
	}
	s := &socket{client: c, ws: ws, silence: 2 * defaultPing, urgent: make(chan []byte, 8), ready: make(chan struct{})}
	s.asked = c.now()
	writing, stop := context.WithTimeout(ctx, writeTimeout)
	defer stop()
	if err := s.write(writing, encode(hello)); err != nil {
		return false, err
	}
	err = s.run(ctx)
	c.hangUp()
	c.forgetAllowed()
	if _, closed := judge(err); !s.worked && closed == nil {
		c.abandonedAt = time.Now()
	}
	return s.worked, err
}

// hangUp ends what belonged to the connection that has just ended.
func (c *Client) hangUp() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.connected {
		defer c.startFallback()
	}
	c.connected, c.still, c.reminded, c.delivered, c.drop = false, false, false, false, nil
	c.reported, c.mayBeDelayed = false, false
	c.doubtClock()
	c.failCalls(ErrNotConnected)
	c.outbox.hangUp()
	c.pending.rewind()
}

// socket is a connection under way: run reads, send writes.
type socket struct {
	client   *Client
	ws       *websocket.Conn
	silence  time.Duration // the longest that the server may say nothing
	ping     time.Duration // config.ping_s
	maxFrame int
	worked   bool
	asked    int64         // unix ms by the device, when the connect went out
	every    time.Duration // how often the server wants a word; 0 = the program sees to that
	v        uint64
	urgent   chan []byte             // pongs and tokens
	ready    chan struct{}           // closed by the first `connected`
	drop     context.CancelCauseFunc // ends the connection without a goodbye

	exceptions []allowedEntry // of the `allowed` frames with `more`
}

// run ends when the connection does. The end of ctx says goodbye first: a read
// under ctx would cut the line instead.
func (s *socket) run(ctx context.Context) error {
	life, drop := context.WithCancelCause(context.WithoutCancel(ctx))
	s.drop = drop
	end := func() { drop(nil) }
	defer context.AfterFunc(ctx, func() { // a write may block the goodbye
		select {
		case <-time.After(writeTimeout):
			end()
		case <-life.Done():
		}
	})()
	var wg sync.WaitGroup
	wg.Go(func() {
		defer end() // a socket that cannot be written to is not read either
		if s.send(life, ctx.Done()) {
			_ = s.ws.Close(websocket.StatusNormalClosure, "")
		}
	})
	err := s.read(life)
	end()
	wg.Wait()
	if cause := context.Cause(life); errors.Is(cause, errNoAnswer) || errors.Is(cause, errClockSet) {
		return cause
	}
	return err
}

// errClockSet: the next connection finds the server's clock anew.
var errClockSet = errors.New("kith: the device's clock changed")

// read handles frames until the connection ends.
func (s *socket) read(ctx context.Context) error {
	for before := s.client.now(); ; before = s.client.now() {
		quiet, stop := context.WithTimeout(ctx, s.silence)
		_, text, err := s.ws.Read(quiet)
		stop()
		if err != nil {
			return err
		}
		now := s.client.now()
		if passed := now - before; passed < -slack || passed > leap {
			return errClockSet
		}
		s.client.hear(now)
		if err := s.frame(ctx, text); err != nil {
			return err
		}
	}
}

// send writes what there is until the connection ends, or until leave: then it
// is to say goodbye.
func (s *socket) send(ctx context.Context, leave <-chan struct{}) (goodbye bool) {
	ready := s.ready
	var wake <-chan struct{} // nothing but the urgent before the server's welcome
	var paced, repeat, rest <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case <-leave:
			return true
		case text := <-s.urgent:
			if s.write(ctx, text) != nil {
				return false
			}
			continue
		case <-ready:
			ready, wake = nil, s.client.wake
			if s.every > 0 {
				rest = time.After(s.every)
			}
		case <-rest:
			next, _ := s.client.rest(s.every, 0)
			rest = time.After(next)
		case <-wake:
		case <-paced:
			paced = nil
		case <-repeat:
			repeat = nil
			s.client.repeat()
		}
		wait, later, err := s.writeAll(ctx)
		if err != nil {
			return false
		}
		if wait > 0 && paced == nil {
			paced = time.After(wait)
		}
		if later && repeat == nil {
			repeat = time.After(repeatAfter)
		}
	}
}

// writeAll writes every frame whose turn has come, and returns how long the next
// has to wait (0 = there is none) and whether fixes are to be repeated later.
func (s *socket) writeAll(ctx context.Context) (wait time.Duration, later bool, err error) {
	for {
		text, wait, later := s.client.takeFrame(s.maxFrame)
		if text == nil {
			return wait, later, nil
		}
		if err := s.write(ctx, text); err != nil {
			return 0, false, err
		}
	}
}

// repeat queues what was refused for the moment.
func (c *Client) repeat() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.undated) == 0 { // they must stay last
		c.seq = c.pending.again(c.seq)
	}
}

// takeFrame returns the next frame to send, or nil, how long fixes have to wait
// for their turn, and whether some were refused for the moment.
func (c *Client) takeFrame(maxFrame int) (text []byte, wait time.Duration, later bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if text := c.takeCommand(); text != nil {
		return text, 0, false
	}
	if text := c.takeChoice(); text != nil || c.holdsFixes() {
		return text, 0, false
	}
	if len(c.undated) > 0 { // the connection is ending
		return nil, 0, false
	}
	if c.pending.unsent() {
		turn := c.pace.Reserve()
		if wait = turn.Delay(); wait == 0 {
			c.mayBeDelayed, c.reported = c.reported && c.pending.len() == 1, true
			return c.pending.next(maxFrame), 0, false
		}
		turn.Cancel()
	}
	if text := c.takeStill(); text != nil {
		return text, 0, false
	}
	if c.hurry && !c.pending.unsent() {
		if c.hurry = false; c.mayBeDelayed && c.pending.len() > 0 {
			c.mayBeDelayed = false
			return []byte(`{"type":"pong"}`), 0, false // any message ends the server's delay, and this one has no other effect
		}
	}
	return nil, wait, len(c.pending.later) > 0
}

// write has no time limit, since an uplink may be slow. read notices a dead connection.
func (s *socket) write(ctx context.Context, text []byte) error {
	return s.ws.Write(ctx, websocket.MessageText, text)
}

// frame handles one frame of the server. Types that it does not know are for
// others to read.
func (s *socket) frame(ctx context.Context, text []byte) error {
	var head struct {
		Type string `json:"type"`
		ID   string `json:"id"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return fmt.Errorf("the server sent invalid JSON: %w", err)
	}
	switch head.Type {
	case "connected":
		return s.onConnected(text)
	case "friends":
		return s.onFriends(text)
	case "far":
		return decode(text, s.client.applyFar)
	case "place":
		return decode(text, func(m PlaceEvent) { invoke(s.client.opt.OnPlace, m) })
	case "sos":
		return cmp.Or(decode(text, s.client.applySOS), decode(text, s.client.onSOSSeen))
	case "offers":
		if changed := s.client.opt.OnOffers; changed != nil {
			changed()
		}
	case "strangers":
		return s.onStrangers(text)
	case "room":
		return s.onRoom(text)
	case "self":
		return decode(text, func(m selfFrame) { invoke(s.client.opt.OnSelf, m.Position) })
	case "allowed":
		return decode(text, s.onAllowed)
	case "me":
		return s.onMe(text)
	case "ack":
		return s.onAck(text)
	case "ok":
		s.client.answered(head.ID, answer{ok: text})
	case "error":
		return s.onError(text)
	case "ping":
		s.onPing(ctx)
	case "expiring":
		return s.onExpiring(ctx)
	case "drain":
		return decode(text, func(d drain) { s.client.pauses.suggest(d.RetryAfterMS) })
	case "request":
		return s.onNotice(text, "requested")
	case "friend":
		return s.onNotice(text, "")
	}
	return nil
}

func (s *socket) put(ctx context.Context, text []byte) {
	select {
	case s.urgent <- text:
	case <-ctx.Done():
	}
}

func decode[T any](text []byte, use func(T)) error {
	var v T
	if err := json.Unmarshal(text, &v); err != nil {
		return fmt.Errorf("the server sent an invalid frame: %w", err)
	}
	use(v)
	return nil
}
