//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// restingEvery is how often a resting phone repeats its position, as Kith's clients send a still.
const restingEvery = 3 * time.Minute

// centrifugoClient publishes to its user's channel. In the foreground it subscribes to the
// channels of the friends in range, which it knows without asking.
type centrifugoClient struct {
	ctx    context.Context
	ws     *websocket.Conn
	phone  *phone
	id     int
	last   kith.Fix
	saidAt time.Time
}

type object = map[string]any

var withoutProbes = &http.Client{Transport: &http.Transport{DialContext: metered(&net.Dialer{KeepAlive: -1})}}

func dialCentrifugo(ctx context.Context, p *phone, background bool) client {
	ws, _, err := websocket.Dial(ctx, "ws://"+p.addr+"/v1/ws", &websocket.DialOptions{HTTPClient: withoutProbes})
	check(err)
	c := &centrifugoClient{ctx: ctx, ws: ws, phone: p}
	c.send("connect", object{"token": p.token()})
	_, answer, err := ws.Read(ctx)
	if check(err); !bytes.HasPrefix(answer, []byte(`{"id":1,"connect"`)) {
		check(fmt.Errorf("connect was answered by %s", answer))
	}
	go c.read()
	if c.fix(p.measure()); !background {
		c.setBackground(false)
	}
	return c
}

// send writes a command for each of bodies, in one frame.
func (c *centrifugoClient) send(command string, bodies ...object) {
	var frame bytes.Buffer
	for _, body := range bodies {
		c.id++
		check(json.NewEncoder(&frame).Encode(object{"id": c.id, command: body}))
	}
	check(c.ws.Write(c.ctx, websocket.MessageText, bytes.TrimSpace(frame.Bytes())))
}

func (c *centrifugoClient) read() {
	for {
		_, frame, err := c.ws.Read(c.ctx)
		if c.ctx.Err() != nil {
			return
		}
		check(err)
		for line := range bytes.Lines(frame) {
			var m struct {
				Error json.RawMessage
				Push  struct {
					Channel string
					Pub     struct{ Data kith.Fix }
				}
			}
			if check(json.Unmarshal(line, &m)); m.Error != nil {
				check(fmt.Errorf("the server answered %s", line))
			}
			if string(bytes.TrimSpace(line)) == "{}" { // ping and pong
				_ = c.ws.Write(c.ctx, websocket.MessageText, []byte("{}"))
			}
			c.phone.crowd.shown(c.phone, strings.TrimPrefix(m.Push.Channel, "of-"), m.Push.Pub.Data.TS)
		}
	}
}

func (c *centrifugoClient) fix(f kith.Fix) {
	c.saidAt = time.Now()
	c.send("publish", object{"channel": "of-" + c.phone.User, "data": f})
	c.last, c.last.TS = f, 0 // a repetition is not timed
}

func (c *centrifugoClient) rest() {
	if time.Since(c.saidAt) >= restingEvery {
		c.fix(c.last)
	}
}

func (c *centrifugoClient) setBackground(on bool) {
	var channels []object
	for _, friend := range c.phone.InRange {
		channels = append(channels, object{"channel": "of-" + friend})
	}
	if on {
		c.send("unsubscribe", channels...)
	} else {
		c.send("subscribe", channels...)
	}
}

// changeAccount does nothing, since Centrifugo has no accounts.
func (c *centrifugoClient) changeAccount() {}
