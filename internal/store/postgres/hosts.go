package postgres

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
)

// headStart is how long the current host may be silent before the others are tried too.
const headStart = time.Second

// host is one entry of the URL's host list.
type host struct {
	address string
	config  *pgx.ConnConfig // names only this host
	pooled  atomic.Bool     // it has turned out to be a pooler
}

// splitHosts separates the hosts of a configuration. pgx itself tries them in order for
// every connection, so a first host that hangs would cost each call its deadline.
func splitHosts(config *pgx.ConnConfig) (hosts []*host) {
	first := &pgconn.FallbackConfig{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}
	for _, f := range append([]*pgconn.FallbackConfig{first}, config.Fallbacks...) {
		address := net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port)))
		if last := len(hosts) - 1; last >= 0 && hosts[last].address == address { // with and without TLS
			hosts[last].config.Fallbacks = append(hosts[last].config.Fallbacks, f)
			continue
		}
		c := config.Copy()
		c.Host, c.Port, c.TLSConfig, c.Fallbacks = f.Host, f.Port, f.TLSConfig, nil
		hosts = append(hosts, &host{address: address, config: c})
	}
	return hosts
}

// connector opens connections to the writable host. It implements driver.Connector.
type connector struct{ db *DB }

func (connector) Driver() driver.Driver { return stdlib.GetDefaultDriver() }

func (c connector) Connect(ctx context.Context) (driver.Conn, error) {
	db := c.db
	ctx, cancel := context.WithTimeout(ctx, db.o.Timeout) // database/sql also connects in the background
	defer cancel()
	type attempt struct {
		host *host
		conn driver.Conn
		err  error
	}
	current, currentFailed, attempts := db.current.Load(), make(chan struct{}), make(chan attempt)
	for _, h := range db.hosts {
		go func() {
			if h != current {
				select {
				case <-time.After(headStart):
				case <-currentFailed:
				case <-ctx.Done():
				}
			}
			conn, err := db.connect(ctx, h)
			attempts <- attempt{h, conn, err}
		}()
	}
	var conn driver.Conn
	var failures []error
	for range db.hosts {
		switch a := <-attempts; {
		case a.err != nil:
			failures = append(failures, fmt.Errorf("%s: %w", a.host.address, connectFailure(a.err)))
			if a.host == current {
				close(currentFailed)
			}
		case conn != nil:
			_ = a.conn.Close()
		default:
			conn = a.conn
			cancel()
			if a.host != current && db.current.Swap(a.host) != a.host {
				db.o.Logger.Info("store: using another PostgreSQL host", "host", a.host.address)
			}
		}
	}
	if conn != nil {
		return conn, nil
	}
	for _, decisive := range []func(error) bool{atLimit, db.permanent} {
		if i := slices.IndexFunc(failures, decisive); i >= 0 {
			return nil, connectError{failures[i]}
		}
	}
	return nil, connectError{errors.Join(failures...)}
}

// connect opens a connection to one host.
func (db *DB) connect(ctx context.Context, h *host) (driver.Conn, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	config, wasPooled := h.withFreshCredentials(), h.pooled.Load()
	if wasPooled { // unnamed statements only
		config.DefaultQueryExecMode, config.DescriptionCacheCapacity = pgx.QueryExecModeCacheDescribe, 512
	}
	config.ValidateConnect, config.OnNotice = db.probe, noteCancelledWait
	obsolete := func() bool { return db.current.Load() != h }
	conn, err := stdlib.GetConnector(config,
		stdlib.OptionShouldPing(func(ctx context.Context, p stdlib.ShouldPingParams) bool { return !obsolete() && isStale(ctx, p) }),
		stdlib.OptionResetSession(func(context.Context, *pgx.Conn) error {
			if obsolete() {
				return driver.ErrBadConn
			}
			return nil
		}),
	).Connect(ctx)
	if err != nil {
		return nil, err
	}
	native := conn.(*stdlib.Conn).Conn().PgConn()
	if stateOf(native).pooled && !wasPooled { // the mode of an open connection cannot be changed
		_ = conn.Close()
		h.pooled.Store(true)
		return db.connect(ctx, h)
	}
	if err := db.configure(ctx, native); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// isStale pings a connection that has been idle. The driver's own ping would spend the
// caller's whole deadline on a connection that the network has dropped silently.
func isStale(ctx context.Context, p stdlib.ShouldPingParams) bool {
	if p.IdleDuration < 1500*time.Millisecond { // jobs that run every second need none
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return p.Conn.Ping(ctx) != nil
}
