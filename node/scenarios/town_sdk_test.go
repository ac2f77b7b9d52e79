package scenarios

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// sdkDevice is the Go SDK in a seeded world. Unlike a person, it never blocks the test, and its
// network may forbid sockets, so that it falls back to HTTP.
type sdkDevice struct {
	*kith.Client
	tw        *town
	stopRun   func() // nil = it is not running
	noSockets atomic.Bool

	mu        sync.Mutex
	connected bool
	acked     uint64
	posted    map[uint64]bool // by Seq, the fixes that were accepted over HTTP
	self      *kith.Self
}

// sdkDevice returns a device that is not running. With stills, it vouches for its last fix by itself.
func (tw *town) sdkDevice(user, device string, stills bool) *sdkDevice {
	d := &sdkDevice{tw: tw, posted: map[uint64]bool{}}
	d.Client = kith.New(kith.Options{
		URL: socketURL(tw.url), HTTP: &http.Client{Transport: d}, Device: device, Now: tw.now.now, NoStills: !stills,
		PerS: 500, AckDelay: -1, // both would count virtual time, of which the worlds skip most
		Token:       func(context.Context) (string, error) { return tw.token(user), nil },
		OnConnected: func(kith.Connected) { d.locked(func() { d.connected = true }) },
		OnClosed:    func(error) { d.locked(func() { d.connected = false }) },
		OnAck:       func(a kith.Ack) { d.locked(func() { d.acked = max(d.acked, a.Seq) }) },
		OnSelf:      func(s *kith.Self) { d.locked(func() { d.self = s }) },
	})
	tw.t.Cleanup(d.stop)
	return d
}

func (d *sdkDevice) locked(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

// RoundTrip is the device's network.
func (d *sdkDevice) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Path == "/v1/ws" && d.noSockets.Load() {
		return nil, errors.New("this network forbids WebSockets")
	}
	var sent struct{ Fixes []kith.Fix }
	if req.URL.Path == "/v1/fixes" {
		body, _ := req.GetBody()
		_ = json.NewDecoder(body).Decode(&sent)
	}
	resp, err := d.tw.http.Transport.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusOK {
		for _, f := range sent.Fixes {
			d.locked(func() { d.posted[f.Seq] = true })
		}
	}
	return resp, err
}

// run starts the SDK anew, so that it connects at once.
func (d *sdkDevice) run(sockets bool) {
	d.stop()
	d.noSockets.Store(!sockets)
	d.stopRun = task.Start(context.Background(), func(ctx context.Context) { _ = d.Run(ctx) })
}

func (d *sdkDevice) stop() {
	if d.running() {
		d.stopRun()
		d.stopRun = nil
		d.locked(func() { d.connected, d.self = false, nil })
	}
}

func (d *sdkDevice) running() bool { return d != nil && d.stopRun != nil }

func (d *sdkDevice) hasSocket() (has bool) {
	d.locked(func() { has = d.connected })
	return has
}

// delivered reports whether the server has confirmed a fix.
func (d *sdkDevice) delivered(seq uint64) (delivered bool) {
	d.locked(func() { delivered = seq <= d.acked || d.posted[seq] })
	return delivered
}

// command calls a method in the background. A protective choice then stays in Choices until it is answered.
func (d *sdkDevice) command(do func(context.Context)) {
	go do(d.tw.t.Context())
	d.tw.wait(0)
}

// backgroundCall is a call that is repeated until the server answers it for good.
type backgroundCall struct {
	done    chan struct{}
	refusal string // "" = it was accepted
}

// start calls attempt until that reports an answer, or the test ends.
func (c *backgroundCall) start(ctx context.Context, attempt func() (answered bool)) *backgroundCall {
	c.done = make(chan struct{})
	go func() {
		for !attempt() {
			if !task.Pause(ctx, 2*time.Second) {
				return
			}
		}
		close(c.done)
	}()
	return c
}

// persist repeats a command of the SDK until it succeeds.
func (d *sdkDevice) persist(do func(context.Context) error) *backgroundCall {
	ctx := d.tw.t.Context()
	return new(backgroundCall).start(ctx, func() bool { return do(ctx) == nil })
}

// persist repeats a user's POST after each 503 or timeout.
func (tw *town) persist(user, path string, body msg) *backgroundCall {
	text, err := json.Marshal(body)
	require.NoError(tw.t, err)
	c, token, ctx := new(backgroundCall), tw.token(user), tw.t.Context()
	return c.start(ctx, func() bool {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		req, _ := http.NewRequestWithContext(ctx, http.MethodPost, tw.url+path, bytes.NewReader(text))
		req.Header.Set("Content-Type", "application/json")
		if req.Header.Set("Authorization", "Bearer "+token); path == "/owntracks" {
			req.SetBasicAuth(user, token)
		}
		resp, err := tw.http.Do(req)
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		if resp.StatusCode == http.StatusServiceUnavailable {
			return false
		}
		if answer, _ := io.ReadAll(resp.Body); resp.StatusCode >= 300 {
			c.refusal = resp.Status + ": " + string(answer)
		}
		return true
	})
}

// accepted reports whether the call has been answered, and requires success.
func (c *backgroundCall) accepted(t require.TestingT) bool {
	select {
	case <-c.done:
		require.Empty(t, c.refusal)
		return true
	default:
		return false
	}
}
