package https

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/crypto/acme"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

var errNoCertificate = errors.New("there is no certificate yet")

// source supplies the certificate for handshakes.
type source interface {
	certificate(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// run keeps the certificate current until ctx ends.
	run(ctx context.Context)
}

// Add returns a listener that accepts the connections of plain and those of node.https, so that
// one server limits and drains both. If HTTPS is off, or after an error, it returns plain.
func Add(plain net.Listener, cfg *config.Node, log *slog.Logger, reg prometheus.Registerer) (net.Listener, error) {
	if !cfg.HTTPS.Enabled() {
		reg.MustRegister(metrics{})
		return plain, nil
	}
	// Pings find dead clients. TCP's own probes would wake a resting phone every 15 s.
	tcp, err := (&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp", cfg.HTTPS.Listen)
	if err != nil {
		return plain, fmt.Errorf("%w; node.https.listen needs a free port, and below 1024 the capability CAP_NET_BIND_SERVICE", err)
	}
	var s source
	if cfg.HTTPS.Domain == "" {
		s = newFiles(&cfg.HTTPS, log)
	} else {
		s = newRenewer(cfg, log)
	}
	reg.MustRegister(metrics{s})
	return join(plain, tcp, s), nil
}

// listener has the address of the plain listener.
type listener struct {
	net.Listener
	secure   net.Listener
	source   source
	accepted chan accepted
	closed   chan struct{}

	start sync.Once
	stop  func() // set by start
	close func() error
}

type accepted struct {
	conn net.Conn
	err  error
}

func join(plain, tcp net.Listener, s source) *listener {
	// HTTP/2 is not offered, because a WebSocket takes over its connection.
	secure := tls.NewListener(tcp, &tls.Config{GetCertificate: s.certificate, NextProtos: []string{"http/1.1", acme.ALPNProto}})
	l := &listener{Listener: plain, secure: secure, source: s, accepted: make(chan accepted), closed: make(chan struct{})}
	l.close = sync.OnceValue(func() error {
		l.start.Do(func() { l.stop = func() {} })
		close(l.closed)
		defer l.stop()
		return errors.Join(plain.Close(), secure.Close())
	})
	return l
}

// Accept starts the source on its first call, since only a node that serves can answer the
// authority's challenge.
func (l *listener) Accept() (net.Conn, error) {
	l.start.Do(func() {
		l.stop = task.Start(context.Background(), l.forward(l.Listener), l.forward(l.secure), l.source.run)
	})
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// forward passes errors on too, so that the server decides whether to pause or to fail.
func (l *listener) forward(from net.Listener) func(context.Context) {
	return func(ctx context.Context) {
		for {
			conn, err := from.Accept()
			select {
			case l.accepted <- accepted{conn, err}:
			case <-ctx.Done():
				if err == nil {
					_ = conn.Close()
				}
				return
			}
		}
	}
}

func (l *listener) Close() error { return l.close() }
