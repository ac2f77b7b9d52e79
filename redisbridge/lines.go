package redisbridge

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/internal/sys/rawio"
	"github.com/kith-nearby/kith/internal/sys/resolve"
)

// lines are the connections to a server, whether open or being made, so that they
// can be dropped without waiting for the other side. Whoever makes them ends them.
type lines struct {
	life context.Context // ends with the lines
	stop context.CancelFunc
	via  network.Network // may be nil

	dialed atomic.Uint64 // connections that have been made

	mu   sync.Mutex
	open map[*line]struct{} // at most what the pools hold, and those of sentinels
}

type line struct {
	net.Conn
	of *lines
}

func newLines(via network.Network) *lines {
	l := &lines{via: via, open: map[*line]struct{}{}}
	l.life, l.stop = context.WithCancel(context.Background())
	return l
}

// keepAlive finds out that a server has gone without a word.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 5 * time.Second, Count: 3}

// dialer makes connections within the deadline, TLS included. Clusters and sentinels lead
// to other hosts than the URL's. Their certificates may be for their own address, or for
// the host in the URL.
func (l *lines) dialer(deadline time.Duration, secure *tls.Config) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, deadline)
		defer cancel()
		defer context.AfterFunc(l.life, cancel)()
		conn, err := l.dial(ctx, network, address, secure)
		if host, _, _ := net.SplitHostPort(address); errors.As(err, new(x509.HostnameError)) && host != secure.ServerName {
			own := secure.Clone()
			own.ServerName = host
			return l.dial(ctx, network, address, own)
		}
		return conn, err
	}
}

func (l *lines) dial(ctx context.Context, protocol, address string, secure *tls.Config) (net.Conn, error) {
	conn, err := l.connect(ctx, protocol, address)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	made, err := l.keep(conn)
	if err != nil || secure == nil {
		return made, err
	}
	// The line is below TLS: to end that politely would wait for the other side.
	covered := tls.Client(made, secure)
	if err := covered.HandshakeContext(ctx); err != nil {
		_ = made.Close()
		return nil, fmt.Errorf("connect: %w", err)
	}
	return covered, nil
}

func (l *lines) connect(ctx context.Context, protocol, address string) (net.Conn, error) {
	if l.via != nil {
		return l.via.Dial(ctx, protocol, address)
	}
	return resolve.Dial(ctx, &net.Dialer{KeepAliveConfig: keepAlive}, protocol, address)
}

func (l *lines) keep(conn net.Conn) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.life.Err() != nil {
		_ = conn.Close()
		return nil, redis.ErrClosed
	}
	made := &line{Conn: rawio.Wrap(conn), of: l}
	l.open[made] = struct{}{}
	l.dialed.Add(1)
	if raw, ok := conn.(syscall.Conn); ok {
		return socket{made, raw}, nil
	}
	return made, nil
}

// socket is a line whose end the pool can see before it uses it again.
type socket struct {
	*line
	syscall.Conn
}

// Close closes it, unless it was dropped: who owns it learns of that otherwise.
func (l *line) Close() error {
	l.of.mu.Lock()
	_, open := l.of.open[l]
	delete(l.of.open, l)
	l.of.mu.Unlock()
	if !open {
		return nil
	}
	return l.Conn.Close()
}

// drop closes all connections; what is under way on them fails.
func (l *lines) drop() {
	l.mu.Lock()
	open := l.open
	l.open = map[*line]struct{}{}
	l.mu.Unlock()
	for each := range open {
		_ = each.Conn.Close()
	}
}

// end drops all connections, and those that are being made; there are no more.
func (l *lines) end() {
	l.stop()
	l.drop()
}
