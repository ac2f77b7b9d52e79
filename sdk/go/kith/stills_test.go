package kith

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
)

// said runs a client against a server that acknowledges all, and hands over what was
// sent between two calls, by type. cut ends the connection; the next one is of another session.
func said(t *testing.T, opt Options) (c *Client, take func() []string, cut func()) {
	frames, conns := make(chan string, 1000), make(chan *websocket.Conn, 10)
	var session atomic.Int64
	server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
		if err != nil {
			return
		}
		conns <- ws
		p := &peer{t: t, ws: ws}
		p.expect("connect")
		p.say(`{"type":"connected","user":"alice","session":%d,"now":%d,"config":{"fix_s":30,"stale_s":600,"max_frame_bytes":65536,"ping_s":86400}}`, session.Add(1), time.Now().UnixMilli())
		for {
			_, text, err := ws.Read(context.Background())
			if err != nil {
				return
			}
			var m struct {
				Type string
				Seq  uint64
			}
			_ = json.Unmarshal(text, &m)
			frames <- m.Type
			if m.Type == "fix" {
				p.say(`{"type":"ack","seq":%d}`, m.Seq)
			}
		}
	}))
	opt.URL, opt.HTTP = "ws://kith.test", server.Client()
	opt.Token = func(context.Context) (string, error) { return "t", nil }
	c = New(opt)
	ctx, stop := context.WithCancel(t.Context())
	over := make(chan struct{})
	go func() {
		defer close(over)
		_ = c.Run(ctx)
	}()
	t.Cleanup(func() {
		stop()
		<-over
	})
	synctest.Wait()
	take = func() (all []string) {
		synctest.Wait()
		for len(frames) > 0 {
			all = append(all, <-frames)
		}
		return all
	}
	return c, take, func() { _ = (<-conns).CloseNow() }
}

func TestV12_WhoStaysStaysInSight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, take, cut := said(t, Options{})
		time.Sleep(time.Minute)
		require.Empty(t, take(), "no position yet")
		fix(t, c, Fix{})
		time.Sleep(95 * time.Second)
		require.Equal(t, []string{"fix", "still", "still"}, take())
		time.Sleep(20 * time.Minute)
		require.Len(t, take(), 7, "at last every three minutes")
		fix(t, c, Fix{})
		time.Sleep(29 * time.Second)
		require.Equal(t, []string{"fix"}, take(), "since the last word")

		cut()
		time.Sleep(80 * time.Second)
		require.Equal(t, []string{"still", "still"}, take(), "the new session does not know where")

		time.Sleep(time.Hour)
		take()
		time.Sleep(time.Hour)
		require.Empty(t, take(), "an old position does not stay for ever")
		c.Still()
		time.Sleep(185 * time.Second)
		require.Equal(t, []string{"still", "still"}, take())
	})
}

func TestV12_AFixThatCameTooLateIsNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, take, _ := said(t, Options{})
		fix(t, c, Fix{TS: c.now() - 11*60_000})
		time.Sleep(65 * time.Second)
		require.Equal(t, []string{"fix", "still", "still"}, take())
	})
}

func TestV12_NoStillsLeavesItToTheProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, take, _ := said(t, Options{NoStills: true})
		fix(t, c, Fix{})
		time.Sleep(5 * time.Minute)
		require.Equal(t, []string{"fix"}, take())
	})
}

// The device may have moved while the program was not measuring.
func TestStillsEndWithRun(t *testing.T) {
	for name, offline := range map[string]bool{"after a connection": false, "before the first connection": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{}, func(t *testing.T, f *fake) {
				f.offline.Store(offline)
				ctx, stop := context.WithCancel(t.Context())
				ended := f.run(ctx)
				fix(t, f.Client, Fix{})
				time.Sleep(time.Second)
				stop()
				require.NoError(t, <-ended)
				time.Sleep(20 * time.Minute)

				f.offline.Store(false)
				f.run(t.Context())
				time.Sleep(5 * time.Minute)
				require.NotContains(t, column(f.take(), "type"), "still")
				fix(t, f.Client, Fix{})
				time.Sleep(35 * time.Second)
				require.Equal(t, []any{"fix", "still"}, column(f.take(), "type"))
			})
		})
	}
}

func TestStillsOutlastAShortStop(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		ctx, stop := context.WithCancel(t.Context())
		ended := f.run(ctx)
		fix(t, f.Client, Fix{})
		time.Sleep(time.Second)
		stop()
		require.NoError(t, <-ended)
		time.Sleep(10 * time.Second)
		f.run(t.Context())
		time.Sleep(time.Minute)
		require.Contains(t, column(f.take(), "type"), "still")
	})
}

func TestTheFirstStillOfAConnectionCarriesTheFix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _ := said(t, Options{})
		fix(t, c, Fix{Lat: 52.5, Lng: 13.4})
		synctest.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		next := func() string {
			c.still = true
			return string(c.takeStill())
		}
		require.NotContains(t, next(), "52.5")
		c.delivered = false // as after a reconnect to the same session
		require.Contains(t, next(), "52.5")
		require.NotContains(t, next(), "52.5")
	})
}
