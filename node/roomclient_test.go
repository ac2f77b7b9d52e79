package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

const roomPatience = 60 * time.Second

// roomNode is a node, or a cluster, whose rooms are tested over real sockets.
type roomNode struct {
	*Node   // of a cluster, the first
	t       *testing.T
	cfg     config.Config
	auth    *edge.Auth
	cluster *testCluster // nil = a single node
}

// onOneAndThreeNodes runs a test on a single node, and on a cluster behind round robin.
func onOneAndThreeNodes(t *testing.T, change func(*config.Config), test func(*testing.T, *roomNode)) {
	t.Parallel()
	t.Run("one node", func(t *testing.T) {
		t.Parallel()
		test(t, openRoomNode(t, change))
	})
	t.Run("three nodes", func(t *testing.T) {
		t.Parallel()
		test(t, openRoomCluster(t, change))
	})
}

func newRoomNode(t *testing.T, change func(*config.Config)) *roomNode {
	t.Helper()
	cfg := nodetest.Config(t)
	if change != nil {
		change(&cfg)
	}
	auth, err := NewAuth(&cfg)
	require.NoError(t, err)
	return &roomNode{t: t, cfg: cfg, auth: auth}
}

func openRoomNode(t *testing.T, change func(*config.Config)) *roomNode {
	t.Helper()
	n := newRoomNode(t, change)
	n.reopen()
	t.Cleanup(func() { n.stop() })
	return n
}

func openRoomCluster(t *testing.T, change func(*config.Config)) *roomNode {
	t.Helper()
	n := newRoomNode(t, change)
	n.cluster = openTestCluster(t, n.cfg, quiet())
	n.Node = n.nodes()[0]
	return n
}

func (n *roomNode) nodes() []*Node {
	if n.cluster == nil {
		return []*Node{n.Node}
	}
	return n.cluster.nodes()
}

// via returns a way to one node of a cluster that bypasses the balancer.
func (n *roomNode) via(node *Node) *roomNode { return &roomNode{Node: node, t: n.t, auth: n.auth} }

func (n *roomNode) PublicURL() string {
	if n.cluster == nil {
		return n.Node.PublicURL()
	}
	return n.cluster.url
}

func (n *roomNode) SocketURL() string {
	return "ws" + strings.TrimPrefix(n.PublicURL(), "http") + "/v1/ws"
}

func (n *roomNode) reopen() {
	n.t.Helper()
	if n.cluster != nil {
		for i := range n.cluster.slots {
			n.cluster.open(i)
		}
		n.Node = n.nodes()[0]
		return
	}
	var err error
	n.Node, err = Open(context.Background(), n.cfg, quiet())
	require.NoError(n.t, err)
}

func (n *roomNode) stop() {
	if n.cluster != nil {
		for i := range n.cluster.slots {
			n.cluster.kill(i)
		}
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = n.Close(ctx)
}

// roomPeer is a client that speaks the protocol by hand.
type roomPeer struct {
	t     *testing.T
	ws    *websocket.Conn
	calls int
	seen  []msg  // frames that were read while waiting for others
	hello msg    // connected
	last  string // the last frame, byte for byte
}

type msg map[string]any

func (n *roomNode) dial() *roomPeer {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), roomPatience)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, n.SocketURL(), nil)
	require.NoError(n.t, err)
	ws.SetReadLimit(4 << 20)
	p := &roomPeer{t: n.t, ws: ws}
	n.t.Cleanup(p.hangUp)
	go func() { // the node closes clients that leave a ping unread
		every := time.NewTicker(4 * time.Second)
		defer every.Stop()
		for {
			select {
			case <-every.C:
				_ = ws.Write(n.t.Context(), websocket.MessageText, []byte(`{"type":"pong"}`))
			case <-n.t.Context().Done():
				return
			}
		}
	}()
	return p
}

func (p *roomPeer) hangUp() { _ = p.ws.CloseNow() }

func (n *roomNode) token(user string) string {
	token, err := n.auth.Issue(presence.PublicID(user), time.Hour, time.Now())
	require.NoError(n.t, err)
	return token
}

// user connects as a user, on a device of their own.
func (n *roomNode) user(name string) *roomPeer { return n.device(name, "default") }

func (n *roomNode) device(name, device string) *roomPeer {
	n.t.Helper()
	p := n.dial()
	p.send(msg{"type": "connect", "token": n.token(name), "device": device})
	p.hello = p.await("connected", nil)
	return p
}

func (p *roomPeer) send(m msg) {
	p.t.Helper()
	b, err := json.Marshal(m)
	require.NoError(p.t, err)
	p.raw(string(b))
}

func (p *roomPeer) raw(s string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), roomPatience)
	defer cancel()
	require.NoError(p.t, p.ws.Write(ctx, websocket.MessageText, []byte(s)))
}

func (p *roomPeer) read() (msg, error) {
	ctx, cancel := context.WithTimeout(context.Background(), roomPatience)
	defer cancel()
	_, b, err := p.ws.Read(ctx)
	if err != nil {
		return nil, err
	}
	p.last = string(b)
	m := msg{}
	require.NoError(p.t, json.Unmarshal(b, &m), "%s", b)
	return m, nil
}

// await returns the first frame of a type for which is says so, also of those that were
// read before; the others are kept.
func (p *roomPeer) await(kind string, is func(msg) bool) msg {
	p.t.Helper()
	fits := func(m msg) bool { return m["type"] == kind && (is == nil || is(m)) }
	for i, m := range p.seen {
		if fits(m) {
			p.seen = append(p.seen[:i:i], p.seen[i+1:]...)
			return m
		}
	}
	for {
		m, err := p.read()
		require.NoError(p.t, err, "while waiting for %s", kind)
		if fits(m) {
			return m
		}
		p.seen = append(p.seen, m)
	}
}

// event awaits an event of any room.
func (p *roomPeer) event(name string) msg {
	p.t.Helper()
	return p.await("room", func(m msg) bool { return m["event"] == name })
}

// call sends an operation on a room, and returns the answer.
func (p *roomPeer) call(op string, fields msg) msg {
	p.t.Helper()
	p.calls++
	id := fmt.Sprintf("c%d", p.calls)
	m := msg{"type": "room", "op": op, "id": id}
	for k, v := range fields {
		m[k] = v
	}
	p.send(m)
	for {
		m, err := p.read()
		require.NoError(p.t, err, "while waiting for the answer to %s", op)
		if m["id"] == id {
			return m
		}
		p.seen = append(p.seen, m)
	}
}

// do is call for what must succeed.
func (p *roomPeer) do(op string, fields msg) msg {
	p.t.Helper()
	m := p.call(op, fields)
	require.Equal(p.t, "ok", m["type"], "%s: %v", op, m)
	return m
}

// refused is call for what must not.
func (p *roomPeer) refused(code, op string, fields msg) msg {
	p.t.Helper()
	m := p.call(op, fields)
	require.Equal(p.t, code, m["code"], "%s: %v", op, m)
	return m
}

// at sends a fix and awaits its ack.
func (p *roomPeer) at(seq int, lat, lng float64) {
	p.t.Helper()
	p.send(msg{"type": "fix", "seq": seq, "lat": lat, "lng": lng})
	p.await("ack", func(m msg) bool { return int(m["seq"].(float64)) >= seq })
}

// sees awaits positions that have a peer at a latitude; 0 = hidden.
func (p *roomPeer) sees(user string, lat float64) msg {
	p.t.Helper()
	var found msg
	p.await("room", func(m msg) bool {
		if m["event"] != "positions" {
			return false
		}
		for _, o := range m["peers"].([]any) {
			if o := o.(map[string]any); o["user"] == user && (o["lat"] == lat || lat == 0 && o["hidden"] == true) {
				found = o
			}
		}
		return found != nil
	})
	return found
}

// peers are the users in a state, by id.
func peers(state msg) map[string]msg {
	all := map[string]msg{}
	for _, p := range state["peers"].([]any) {
		p := msg(p.(map[string]any))
		all[p["user"].(string)] = p
	}
	return all
}

// closed reads on to the end, and returns the close code.
func (p *roomPeer) closed() int {
	p.t.Helper()
	for {
		m, err := p.read()
		if err == nil {
			p.seen = append(p.seen, m)
			continue
		}
		var e websocket.CloseError
		require.True(p.t, errors.As(err, &e), "%v", err)
		return int(e.Code)
	}
}
