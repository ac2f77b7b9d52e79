package kith

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
)

type frame = map[string]any

// fake is a server within a synctest bubble. It acknowledges fixes and confirms commands, and
// each of its connections is a new session.
type fake struct {
	*Client
	t       *testing.T
	offline atomic.Bool  // connection attempts fail
	mute    atomic.Bool  // commands get no answer
	dead    atomic.Int64 // the number of a connection that loses all frames
	conns   atomic.Int64
	peer    atomic.Pointer[peer] // of the last connection
	user    atomic.Value         // the subject of issued tokens
	frames  chan frame

	instead atomic.Pointer[http.HandlerFunc] // if set, serves all requests
}

// inBubble runs a test with a client that is not running yet.
func inBubble(t *testing.T, opt Options, test func(*testing.T, *fake)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{t: t, frames: make(chan frame, 1000)}
		f.user.Store("alice")
		memory := httptest.NewTestServer(t, f).Client().Transport.(*http.Transport)
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			if f.offline.Load() {
				return nil, errors.New("no network")
			}
			return memory.DialContext(ctx, network, address)
		}
		opt.URL, opt.HTTP = "ws://kith.test", &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
		opt.Token = func(ctx context.Context) (string, error) { return tokenOf(f.user.Load(), TokenRefused(ctx)), nil }
		f.Client = New(opt)
		f.pauses.rand = func() float64 { return 0.04 } // below a second
		test(t, f)
	})
}

func tokenOf(user any, renewed bool) string {
	return fmt.Sprint("e30.", base64.RawURLEncoding.EncodeToString(encode(frame{"sub": user})), ".", renewed)
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if serve := f.instead.Load(); serve != nil {
		(*serve)(w, r)
		return
	}
	if r.URL.Path != "/v1/ws" {
		f.frames <- frame{"type": r.Method}
		if r.Header.Get("Authorization") != "Bearer "+tokenOf(f.user.Load(), true) {
			http.Error(w, `{"code":"unauthorized"}`, http.StatusUnauthorized)
		}
		return
	}
	ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
	if err != nil {
		return
	}
	defer ws.CloseNow()
	p, n := &peer{t: f.t, ws: ws}, f.conns.Add(1)
	f.peer.Store(p)
	for {
		_, text, err := ws.Read(context.Background())
		var m frame
		if err != nil || json.Unmarshal(text, &m) != nil {
			return
		}
		switch {
		case f.dead.Load() == n:
		case m["type"] == "connect":
			p.say(`{"type":"connected","user":%q,"session":%d,"now":%d,"config":{"fix_s":30,"stale_s":600,"max_frame_bytes":1000,"ping_s":86400}}`,
				f.user.Load(), n, time.Now().UnixMilli())
		default:
			f.frames <- m
			f.answer(p, m)
		}
	}
}

func (f *fake) answer(p *peer, m frame) {
	if list, ok := m["fixes"].([]any); ok {
		m = list[len(list)-1].(frame)
	}
	switch {
	case m["seq"] != nil:
		p.say(`{"type":"ack","seq":%.0f}`, m["seq"])
	case m["id"] != nil && !f.mute.Load():
		p.say(`{"type":"ok","id":%q,"friends":2}`, m["id"])
	}
}

// run starts the client. Run's result arrives on the channel.
func (f *fake) run(ctx context.Context) <-chan error {
	result, over := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(over)
		result <- f.Run(ctx)
	}()
	f.t.Cleanup(func() { <-over })
	synctest.Wait()
	return result
}

func (f *fake) say(format string, args ...any) {
	f.peer.Load().say(format, args...)
	synctest.Wait()
}

func (f *fake) disconnect() {
	f.offline.Store(true)
	_ = f.peer.Load().ws.CloseNow()
	synctest.Wait()
}

// reconnect restores the network after d, and waits for the connection.
func (f *fake) reconnect(d time.Duration) {
	time.Sleep(d)
	f.offline.Store(false)
	synctest.Sleep(time.Second)
}

// take returns the frames that have arrived since the last call.
func (f *fake) take() (all []frame) {
	synctest.Wait()
	for len(f.frames) > 0 {
		all = append(all, <-f.frames)
	}
	return all
}

// column returns one field of each frame.
func column(frames []frame, field string) (values []any) {
	for _, m := range frames {
		values = append(values, m[field])
	}
	return values
}

// async makes a call in the background, and returns once it blocks.
func async(call func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	synctest.Wait()
	return result
}

func offBy(d time.Duration) Options {
	return Options{Now: func() time.Time { return time.Now().Add(d) }}
}

// in returns the true time after d.
func in(d time.Duration) int64 { return time.Now().Add(d).UnixMilli() }
