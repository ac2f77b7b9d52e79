package socket

import (
	"bytes"
	"context"
	"net"
	"net/url"
	"sync"
	"time"

	"github.com/gobwas/ws"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// forwardedStall multiplies StallAfter on the home's side of a proxied socket. Only the
// entry node sees whether a slow client still makes progress.
const forwardedStall = 12

// redialAfter paces the attempts to reach a home. Gossip needs seconds to declare a death,
// and a client that was refused several times meanwhile would back off for much longer.
const redialAfter = 500 * time.Millisecond

// upstream is the WebSocket from the entry node of a proxied socket to the user's home.
// Neither direction has a queue: when one side stops reading, the other side's writes
// block, and the home conflates the view as it does for any slow client.
type upstream struct {
	net     net.Conn
	in      reader     // of the relaying goroutine
	writing sync.Mutex // held while a frame is written
}

// route finds the home of c.user, and reports whether it is this node. Otherwise the
// connection has been proxied there, beginning with the connect message, or closed.
// A nil connect means that the message cannot be repeated, so it must be served here.
func (c *Conn) route(f *wire.Frame, user presence.PublicID, connect []byte) (local bool) {
	hub, router := c.sockets.hub, c.sockets.ports.Router
	if router == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	for c.alive() && ctx.Err() == nil {
		home, err := router.Route(ctx, ports.RouteQuery{User: c.user, Public: user, Device: f.Device, Claim: true, Forwarded: c.forwarded})
		if connect == nil || err == nil && home == nil {
			return true
		}
		if err != nil {
			break
		}
		if up, err := dialUpstream(ctx, home, hub.cfg.SendBuffer); err == nil {
			c.proxyTo(up)
			up.send(ws.OpText, connect)
			return false
		}
		c.rest(redialAfter)
	}
	c.reject(f, wire.NewError(wire.Unavailable, "", "The node that serves this user is unavailable; connect again."), model.Overloaded)
	return false
}

func dialUpstream(ctx context.Context, home ports.Peer, buffer int) (*upstream, error) {
	nc, err := home.Dial(ctx)
	if err != nil {
		return nil, err
	}
	up := &upstream{net: nc}
	defer context.AfterFunc(ctx, up.close)()
	if tcp, ok := rawConn(nc).(*net.TCPConn); ok && buffer > 0 { // what waits in the kernel is not conflated
		_ = tcp.SetReadBuffer(2 * buffer)
		_ = tcp.SetWriteBuffer(buffer)
	}
	giveUpAfter(nc, unackedFor) // gossip may still reach a home that this node cannot
	if simulated, ok := rawConn(nc).(interface{ SetUserTimeout(time.Duration) }); ok {
		simulated.SetUserTimeout(unackedFor)
	}
	// Nothing is left in the dialer's buffer: the home waits for the connect message.
	if _, _, err := (ws.Dialer{}).Upgrade(nc, &url.URL{Host: "home", Path: edge.SocketPath}); err != nil {
		up.close()
		return nil, err
	}
	return up, nil
}

// rawConn returns the connection beneath TLS and other wrappers.
func rawConn(nc stream) stream {
	for {
		wrapper, ok := nc.(interface{ NetConn() net.Conn })
		if !ok {
			return nc
		}
		nc = wrapper.NetConn()
	}
}

func (up *upstream) close() { _ = up.net.Close() }

// send writes one frame, and blocks while the home does not read.
func (up *upstream) send(op ws.OpCode, payload []byte) {
	up.writing.Lock()
	defer up.writing.Unlock()
	up.write(op, payload)
}

// sendClose tells the home that the client has left on purpose. It gives up if the home does not read.
func (up *upstream) sendClose() {
	_ = up.net.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
	up.send(ws.OpClose, nil)
}

// write ignores errors: relay notices the end after reading the home's last frames.
func (up *upstream) write(op ws.OpCode, payload []byte) {
	b := readBuffers.Get().(*[readBuffer]byte)
	defer readBuffers.Put(b)
	// The mask is zero, as there is no cache between two nodes to protect.
	_, _ = up.net.Write(appendFrame(b[:0], ws.Header{Fin: true, OpCode: op, Masked: true, Length: int64(len(payload))}, payload))
}

func appendFrame(b []byte, h ws.Header, payload []byte) []byte {
	buf := bytes.NewBuffer(b)
	_ = ws.WriteHeader(buf, h) // fails only for a negative length
	return append(buf.Bytes(), payload...)
}

// receive reads the next frame of the home. The payload is valid until the next call.
func (up *upstream) receive() (h ws.Header, payload []byte, err error) {
	if err = up.in.wait(up.net); err != nil {
		return h, nil, err
	}
	if h, err = up.in.header(up.net); err != nil {
		return h, nil, err
	}
	payload, err = up.in.payload(up.net, h)
	return h, payload, err
}

func (c *Conn) proxyTo(up *upstream) {
	hub := c.sockets.hub
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase != entering {
		up.close()
		return
	}
	c.release()
	c.phase = proxied
	c.upstream.Store(up)
	c.pulseProxied(hub.clock())
	hub.pulse.arm(c, c.due.phaseEnd)
	hub.metrics.proxied.Inc()
	hub.upstreams.Add(1)
	hub.work.Go(func() { c.relay(up) })
}

// relay copies whole frames from the home to the client, so that this node can add a
// close frame of its own at any time. It ends when hangUp closes the upstream.
func (c *Conn) relay(up *upstream) {
	defer c.sockets.hub.metrics.proxied.Dec()
	defer c.sockets.hub.upstreams.Add(-1)
	defer up.in.free()
	for {
		h, payload, err := up.receive()
		switch {
		case err != nil:
			c.close(model.Overloaded, "The node that served this user is unavailable; connect again.")
			return
		case h.OpCode == ws.OpClose:
			code, reason := ws.ParseCloseFrameData(payload)
			c.close(model.CloseCode(code), reason)
			return
		}
		c.enqueueWaiting(func(p *pending) { p.events = appendFrame(p.events, h, payload) })
	}
}

// pulseProxied tells the home that a slow client still reads or writes. The home's ping, or part of a
// frame, may be waiting in this node's buffers, where the home cannot see it. The caller holds c.mu.
func (c *Conn) pulseProxied(now time.Duration) {
	hub, up := c.sockets.hub, c.upstream.Load()
	c.due.phaseEnd = now + hub.cfg.PongWithin/2
	uploading := c.in.uploading()
	if uploading {
		c.post(wire.AppendPing)
	}
	if (uploading || c.traffic.written.Load() != c.due.taken && c.reading()) && up.writing.TryLock() {
		hub.work.Go(func() {
			defer up.writing.Unlock()
			up.write(ws.OpPong, nil)
		})
	}
}
