package nodetest

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/node/machine"
)

// Machine is the value of node.Options.Machine.
type Machine = machine.Machine

// Machine returns a machine for a single node, at 127.0.0.1.
func (n *Network) Machine() *Machine {
	return &Machine{Network: host{n, netip.AddrFrom4([4]byte{127, 0, 0, 1})}}
}

// host is the interface of one machine. Unlike a client's, its traffic is subject to faults.
type host struct {
	*Network
	ip netip.Addr
}

// fault affects the traffic from an address to a port, and the answers.
type fault struct {
	hits func(from netip.Addr, to netip.AddrPort) bool
	// A silent fault loses packets, so connections hang and continue when it ends.
	// Any other resets connections, and refuses new ones.
	silent bool
	only   string // "tcp" or "udp"; "" = both
}

// faultOn returns the first fault of a route, or nil. n.mu is held.
func (n *Network) faultOn(protocol string, from netip.Addr, to netip.AddrPort) *fault {
	for i := range n.faults {
		if f := &n.faults[i]; (f.only == "" || f.only == protocol) && f.hits(from, to) {
			return f
		}
	}
	return nil
}

// changeFaults replaces the faults, and applies them to the open connections.
func (n *Network) changeFaults(change func([]fault) []fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = change(n.faults)
	for c := range n.open {
		switch f := n.faultOn("tcp", c.local.Addr(), c.remote); {
		case f == nil || f.silent:
			c.stall(f != nil)
		default:
			c.reset()
		}
	}
	if n.healed != nil {
		close(n.healed)
		n.healed = nil
	}
}

// Dial waits while a silent fault hides the address.
func (h host) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	from := netip.AddrPortFrom(h.ip, h.spare().Port())
	for {
		c, changed, err := h.tryDial(from, to)
		if changed == nil {
			return c, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
		}
	}
}

// tryDial returns a connection, an error, or a channel that is closed when the faults change.
func (n *Network) tryDial(from, to netip.AddrPort) (net.Conn, <-chan struct{}, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if f := n.faultOn("tcp", from.Addr(), to); f != nil && f.silent {
		if n.healed == nil {
			n.healed = make(chan struct{})
		}
		return nil, n.healed, nil
	} else if f != nil {
		return nil, nil, errRefused
	}
	c, err := n.connect(from, to)
	if err != nil {
		return nil, nil, err
	}
	if n.open == nil {
		n.open = map[*conn]struct{}{}
	}
	if from.Port()%sweepEvery == 0 {
		maps.DeleteFunc(n.open, func(c *conn, _ struct{}) bool { return c.ended() })
	}
	n.open[c] = struct{}{}
	return c, nil, nil
}

// sweepEvery is after about how many new connections the ended ones are forgotten.
const sweepEvery = 256

// ListenPacket is net.ListenPacket for UDP.
func (h host) ListenPacket(address string) (net.PacketConn, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.sockets[at] != nil {
		return nil, syscall.EADDRINUSE
	}
	if h.sockets == nil {
		h.sockets = map[netip.AddrPort]*packetConn{}
	}
	h.sockets[at] = &packetConn{network: h.Network, at: at, unread: make(chan packet, backlog)}
	return h.sockets[at], nil
}

type packet struct {
	from netip.AddrPort
	data []byte
}

// packetConn is a UDP socket without deadlines.
type packetConn struct {
	network *Network
	at      netip.AddrPort
	unread  chan packet
}

func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	p, ok := <-c.unread
	if !ok {
		return 0, nil, net.ErrClosed
	}
	return copy(b, p.data), net.UDPAddrFromAddrPort(p.from), nil
}

// WriteTo loses the packet if there is a fault, no receiver, or no room.
func (c *packetConn) WriteTo(b []byte, address net.Addr) (int, error) {
	to, err := netip.ParseAddrPort(address.String())
	if err != nil {
		return 0, err
	}
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.sockets[c.at] != c {
		return 0, net.ErrClosed
	}
	if receiver := n.sockets[to]; receiver != nil && n.faultOn("udp", c.at.Addr(), to) == nil {
		select {
		case receiver.unread <- packet{c.at, bytes.Clone(b)}:
		default:
		}
	}
	return len(b), nil
}

func (c *packetConn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.network.sockets[c.at] != c {
		return net.ErrClosed
	}
	delete(c.network.sockets, c.at)
	close(c.unread)
	return nil
}

func (c *packetConn) LocalAddr() net.Addr              { return net.UDPAddrFromAddrPort(c.at) }
func (c *packetConn) SetDeadline(time.Time) error      { return errors.ErrUnsupported }
func (c *packetConn) SetReadDeadline(time.Time) error  { return errors.ErrUnsupported }
func (c *packetConn) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }
