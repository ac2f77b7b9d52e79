package postgres

import (
	"context"
	"database/sql"
	"sync"
	"time"
)

const (
	defaultConnections = 16
	// fewestConnections lets one write wait for a lock while another user's passes.
	fewestConnections  = 2
	controlConnections = 2
	appendConnections  = 2
	// idleFor outlasts the pause between the jobs that run every minute. They need extra
	// connections, and each new one loads the catalog and plans its statements again.
	idleFor = 5 * time.Minute
	// surplusIdleFor applies while a pool has more than a few connections. Other nodes may be
	// waiting for them at the server's connection limit.
	surplusIdleFor = 30 * time.Second
	// shrunkFor is how long a pool stays small after the server has refused a connection.
	shrunkFor = 5 * time.Second
)

// pool is a set of connections, of which writers cannot take all (G6).
type pool struct {
	*sql.DB
	size    int
	writers chan struct{}

	mu     sync.Mutex
	shrunk time.Time // zero = the pool has its full size
}

func (db *DB) newPool(size, writers int) *pool {
	p := &pool{DB: sql.OpenDB(connector{db}), size: size, writers: make(chan struct{}, writers)}
	p.SetMaxOpenConns(size)
	p.SetMaxIdleConns(size)
	p.SetConnMaxIdleTime(idleFor)
	return p
}

func (db *DB) pools() [4]*pool { return [...]*pool{db.pool, db.control, db.historyPool, db.appendPool} }

// shrink limits the pool to the connections that it has, less release, so that calls queue
// for those. It reports whether the pool had its full size.
func (p *pool) shrink(release int) (first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.SetMaxOpenConns(max(1, min(p.size, p.Stats().OpenConnections)-release))
	first, p.shrunk = p.shrunk.IsZero(), time.Now()
	return first
}

func (p *pool) regrow() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.shrunk.IsZero() && time.Since(p.shrunk) > shrunkFor {
		p.shrunk = time.Time{}
		p.SetMaxOpenConns(p.size)
		p.SetMaxIdleConns(p.size)
	}
}

// limitIdleTime selects the idle time that suits the number of open connections.
func (p *pool) limitIdleTime() {
	if few := max(fewestConnections, p.size/4); p.Stats().OpenConnections > few {
		p.SetConnMaxIdleTime(surplusIdleFor)
	} else {
		p.SetConnMaxIdleTime(idleFor)
	}
}

// acquire returns a connection of p. At a connection limit it waits until ctx ends.
func (db *DB) acquire(ctx context.Context, p *pool) (*sql.Conn, error) {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		conn, err := p.Conn(ctx)
		if !atLimit(err) {
			return conn, err
		}
		if p != db.pool { // the small pools take precedence
			db.pool.shrink(1)
		}
		if p.shrink(0) {
			db.o.Logger.Warn("store: calls wait for a connection; raise the connection limit or lower pool_max_conns", "err", err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// enter takes a place in a semaphore.
func (db *DB) enter(ctx context.Context, places chan struct{}) error {
	select {
	case places <- struct{}{}:
		return nil
	case <-time.After(db.o.Timeout):
		return errTimeout
	case <-ctx.Done():
		return mapped(ctx.Err())
	}
}

// AdmitLogin limits the reads of friends to half of the pool (G6).
func (b backend) AdmitLogin(ctx context.Context) (done func(), err error) {
	return func() { <-b.db.logins }, b.db.enter(ctx, b.db.logins)
}

// write is use for calls that may wait for a lock or the standby.
func (db *DB) write(ctx context.Context, p *pool, do func(context.Context, *session) error) error {
	if err := db.enter(ctx, p.writers); err != nil {
		return err
	}
	defer func() { <-p.writers }()
	defer db.watchWrite()()
	return db.use(ctx, p, func(ctx context.Context, s *session) error {
		if err := s.reconfigure(ctx); err != nil {
			return err
		}
		return do(ctx, s)
	})
}
