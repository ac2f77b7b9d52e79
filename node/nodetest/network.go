package nodetest

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// backlog is the number of connections that wait for Accept, and of unread packets.
const backlog = 1024

// Network is a loopback interface in memory. Unlike real sockets, its connections let the
// clock of testing/synctest advance while they wait. The zero value is ready to use.
type Network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	ports     uint16 // assigned so far

	sockets map[netip.AddrPort]*packetConn
	open    map[*conn]struct{} // the dialing ends of connections between machines
	faults  []fault
	healed  chan struct{} // closed when faults change; nil = nobody waits
}

// Listen is net.Listen for an IP:PORT. Port 0 selects a free one.
func (n *Network) Listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	if at.Port() == 0 {
		at = n.spare()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[at] != nil {
		return nil, syscall.EADDRINUSE
	}
	if n.listeners == nil {
		n.listeners = map[netip.AddrPort]*listener{}
	}
	n.listeners[at] = &listener{network: n, at: at, waiting: make(chan *conn, backlog)}
	return n.listeners[at], nil
}

// Dial is net.Dialer.DialContext.
func (n *Network) Dial(_ context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	from := n.spare()
	n.mu.Lock()
	defer n.mu.Unlock()
	c, err := n.connect(from, to)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// connect returns the dialing end of a new connection. n.mu is held.
func (n *Network) connect(from, to netip.AddrPort) (*conn, error) {
	l := n.listeners[to]
	if l == nil || len(l.waiting) == backlog {
		return nil, errRefused
	}
	up, down := newStream(), newStream()
	l.waiting <- &conn{in: up, out: down, local: to, remote: from}
	return &conn{in: down, out: up, local: from, remote: to}, nil
}

var errRefused = &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}

func (n *Network) spare() netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports++
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 1<<15|n.ports)
}

type listener struct {
	network *Network
	at      netip.AddrPort
	waiting chan *conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.waiting; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.at] != l {
		return net.ErrClosed
	}
	delete(l.network.listeners, l.at)
	close(l.waiting)
	for c := range l.waiting {
		_ = c.Close()
	}
	return nil
}
