package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/standin/network"
)

// The protocols of the link port, which are negotiated in the TLS handshake (ALPN).
const (
	directProtocol = "kith-link/2" // a stream of batches
	connProtocol   = "kith-conn/1" // connections of Dial and Listener
)

const (
	handshakeTimeout = 5 * time.Second
	maxHandshakes    = 1024 // in progress; further connections wait in the kernel's backlog
)

// port authenticates incoming connections and hands each to the handler of its protocol.
type port struct {
	ctx   context.Context // canceling it closes the port and all its connections
	tcp   net.Listener
	tls   *tls.Config
	conns *inlet
	// protocols is complete before serve. Each handler takes over the connection, and returns by the end of ctx.
	protocols map[string]func(ctx context.Context, secure *tls.Conn)
}

func newPort(ctx context.Context, tcp net.Listener, all []keys) *port {
	choose := func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		i := slices.IndexFunc(all, func(k keys) bool { return k.id == hello.ServerName })
		return all[max(i, 0)].link, nil // with an unknown secret, the dialer gets ErrSecret
	}
	conns := newInlet(ctx, tcp.Addr())
	return &port{
		ctx: ctx, tcp: tcp, tls: &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: choose},
		conns: conns, protocols: map[string]func(context.Context, *tls.Conn){connProtocol: conns.offer},
	}
}

// serve accepts connections until the TCP listener is closed.
func (p *port) serve() {
	var handshakes sync.WaitGroup
	defer handshakes.Wait()
	slots := make(chan struct{}, maxHandshakes)
	for {
		raw, err := p.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of file descriptors, for example
			pause(p.ctx, 100*time.Millisecond)
			continue
		}
		slots <- struct{}{}
		handshakes.Go(func() {
			defer func() { <-slots }()
			p.admit(raw)
		})
	}
}

func (p *port) admit(raw net.Conn) {
	ctx, cancel := context.WithTimeout(p.ctx, handshakeTimeout)
	defer cancel()
	secure := tls.Server(newSocket(raw), p.tls)
	if secure.HandshakeContext(ctx) != nil {
		_ = raw.Close()
		return
	}
	p.protocols[cmp.Or(secure.ConnectionState().NegotiatedProtocol, connProtocol)](ctx, secure)
}

// dial connects to a link port with the first secret that the other node knows.
func dial(ctx context.Context, via network.Network, all []keys, address string, protocol string) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	for _, k := range all {
		raw, err := network.Dial(ctx, via, new(net.Dialer), "tcp", address)
		if err != nil {
			return nil, err
		}
		config := k.link.Clone()
		config.NextProtos = []string{protocol}
		secure := tls.Client(newSocket(raw), config)
		if err = secure.HandshakeContext(ctx); err == nil {
			return secure, nil
		}
		if _ = raw.Close(); !errors.Is(err, ErrSecret) {
			return nil, err
		}
	}
	return nil, ErrSecret
}

// Dial connects to the Listener of the node whose link port is at address, whether or
// not the caller is a member. It uses only the stage and the secrets of cfg.
func Dial(ctx context.Context, cfg *Config, address string) (net.Conn, error) {
	all, err := cfg.keys()
	if err != nil {
		return nil, err
	}
	secure, err := dial(ctx, cfg.Network, all, address, connProtocol)
	if err != nil {
		return nil, err
	}
	return own(context.Background(), secure), nil
}

// ownedConn is a TLS connection that is closed when its owner's context is canceled.
type ownedConn struct {
	net.Conn
	raw    net.Conn
	disown func() bool
}

func own(owner context.Context, secure *tls.Conn) net.Conn {
	raw := secure.NetConn().(*socket).Conn
	return &ownedConn{Conn: secure, raw: raw, disown: context.AfterFunc(owner, func() { _ = raw.Close() })}
}

// NetConn returns the connection beneath TLS, for setting socket options.
func (c *ownedConn) NetConn() net.Conn { return c.raw }

// Close omits the TLS closure alert, which blocks for seconds if the other node is frozen.
// The protocols above detect truncation by their own framing.
func (c *ownedConn) Close() error {
	c.disown()
	return c.raw.Close()
}

// inlet is the net.Listener of one protocol.
type inlet struct {
	owner  context.Context // of its connections
	ctx    context.Context
	cancel context.CancelFunc
	addr   net.Addr
	conns  chan net.Conn
}

func newInlet(ctx context.Context, addr net.Addr) *inlet {
	l := &inlet{owner: ctx, addr: addr, conns: make(chan net.Conn)}
	l.ctx, l.cancel = context.WithCancel(ctx)
	return l
}

// offer passes a connection to Accept, or closes it when ctx or the listener ends.
func (l *inlet) offer(ctx context.Context, secure *tls.Conn) {
	conn := own(l.owner, secure)
	select {
	case l.conns <- conn:
		return
	case <-l.ctx.Done():
	case <-ctx.Done():
	}
	_ = conn.Close()
}

func (l *inlet) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *inlet) Close() error {
	l.cancel()
	return nil
}

func (l *inlet) Addr() net.Addr { return l.addr }
