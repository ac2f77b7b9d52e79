package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/internal/work/throttle"
)

// Options tunes a store. The zero value of each field means its default.
type Options struct {
	// Timeout limits the wait for a connection, a lock or one statement. Default 10 s.
	Timeout time.Duration
	// Logger receives failures of background work. Default: none.
	Logger *slog.Logger
	// Wait makes Open retry until the server accepts writes, ctx ends or an error is permanent.
	// It also lets a migration wait for its locks without a limit. As befits a node, Open then converts
	// old_history and refuses a role that lacks a privilege, and Ping reports one that is revoked later.
	Wait bool
	// History says where history is stored.
	History HistoryOptions

	values context.Context // of the call of Open, for migration.WithFuture; nil = none
	tracer pgx.QueryTracer // for the test of query plans; nil = none

	idsWithin   time.Duration // for history.idsWithin; 0 = one second
	settingsFor time.Duration // how long a connection keeps its view of the server's settings; 0 = 10 s
}

// relational lets DB embed the shared store without exporting a field.
type relational = sqlstore.DB

// DB is a store in the first schema of the connection's search_path.
type DB struct {
	*relational

	o       Options
	config  *pgx.ConnConfig
	id      string // identifies this handle in application_name
	schema  int32  // its OID, the first key of all advisory locks
	pool    *pool
	control *pool // for pings, polls, leases and evictions, which must work while pool is exhausted

	history     *history // nil on the handle of a server that has only history
	historyPool *pool    // for queries and background work, if the server has the other tables too
	appendPool  *pool

	barred atomic.Pointer[foreignStore] // why only control may be used; nil = no restriction

	denied  atomic.Pointer[error] // the privileges that the role lacked at the last check; nil = none
	denials throttle.Lines[struct{}]

	hosts          []*host
	current        atomic.Pointer[host] // the last that was found writable
	acceptReadOnly bool                 // only for Inspect

	metrics    *metrics
	overdue    atomic.Int32                    // writes; see watchWrite
	logins     chan struct{}                   // a place for each running read of a user's friends
	waiters    chan struct{}                   // a place for each write that waits for an owner on a connection
	gates      map[sqlstore.Lock]chan struct{} // writers queue here, without a connection
	statements sync.Map                        // SQL text of this program → *statement
	erased     job.Signal                      // wakes the eraser

	life    context.Context // ends with Close
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

var _ store.Database = (*DB)(nil)

// Open connects to a postgres:// or postgresql:// URL and creates or upgrades the tables.
// It accepts the tables of a newer release if they permit this one.
// The URL may list several hosts, of which the writable one is used, and may name a
// transaction pooler. Besides libpq's parameters, it may have pool_max_conns (default 16).
func Open(ctx context.Context, address string, o Options) (*DB, error) {
	o.values = context.WithoutCancel(ctx)
	db, err := newDB(address, o)
	if err != nil {
		return nil, err
	}
	db.awaitAddresses(ctx)
	db.workers.Go(db.evictLoop)
	if db.history, err = newHistory(db); err == nil {
		if server := db.history.server; server != db {
			server.awaitAddresses(ctx)
		}
		err = db.admit(ctx)
	}
	if err == nil {
		err = db.await(ctx, db.prepare)
	}
	if err == nil {
		err = db.history.server.await(ctx, db.history.prepare)
	}
	if err == nil {
		err = db.checkSchemas(ctx)
	}
	if err == nil && o.Wait {
		err = db.await(ctx, db.history.awaitConversion)
	}
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	db.workers.Go(db.eraseLoop)
	db.workers.Go(db.listLoop)
	db.workers.Go(db.history.renewLoop)
	if o.Wait {
		db.workers.Go(func() { db.privilegeLoop("") })
		db.workers.Go(func() { db.xidAgeLoop("store", db) })
		db.workers.Go(db.tableLockLoop)
		db.workers.Go(func() { db.standbyLoop(db.metrics.standbyMissing.WithLabelValues("store")) })
		if server := db.history.server; server != db {
			server.workers.Go(func() { db.xidAgeLoop("history", server) })
			server.workers.Go(func() { server.standbyLoop(db.metrics.standbyMissing.WithLabelValues("history")) })
			server.workers.Go(func() { server.privilegeLoop("history.url: ") })
		}
	}
	return db, nil
}

// newDB returns a handle that has not connected yet.
func newDB(address string, o Options) (*DB, error) {
	config, connections, err := parseURL(address)
	if err != nil {
		return nil, err
	}
	config.Tracer = o.tracer
	o.Timeout = cmp.Or(o.Timeout, 10*time.Second)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	db := &DB{o: o, config: config, hosts: splitHosts(config), id: rand.Text()[:10], metrics: newMetrics()}
	db.current.Store(db.hosts[0])
	db.relational = sqlstore.New(backend{db}, dialect)
	connections = max(connections, fewestConnections)
	forReads := (connections + 4) / 8
	db.waiters = make(chan struct{}, (connections-forReads)/2)
	db.pool, db.control = db.newPool(connections, connections-forReads), db.newPool(controlConnections, 1)
	db.gates, db.logins = newGates(connections-forReads), make(chan struct{}, max(1, connections/2))
	db.historyPool, db.appendPool = db.newPool(max(2, connections/4), max(1, connections/8)), db.newPool(appendConnections, appendConnections)
	db.life, db.cancel = context.WithCancel(cmp.Or(o.values, context.Background()))
	return db, nil
}

// await calls prepare, and retries as Options.Wait says.
func (db *DB) await(ctx context.Context, prepare func(context.Context) error) error {
	var logged time.Time
	for {
		err := prepare(ctx)
		if err == nil {
			return nil
		}
		if !db.o.Wait || ctx.Err() != nil || db.permanent(err) {
			return fmt.Errorf("open PostgreSQL database %s: %w%s", db.config.Database, err, advice(err))
		}
		if time.Since(logged) > 10*time.Second {
			logged = time.Now()
			db.o.Logger.Warn("waiting for PostgreSQL", "err", err.Error()+advice(err))
		}
		if !task.Pause(ctx, 500*time.Millisecond) {
			return fmt.Errorf("open PostgreSQL database %s: %w", db.config.Database, ctx.Err())
		}
	}
}

func (db *DB) prepare(ctx context.Context) error {
	if err := db.migrate(ctx, db.migrateStore); err != nil {
		return err
	}
	if err := db.buildIndexes(ctx, storeSchema); err != nil || !db.o.Wait {
		return err
	}
	if err := db.Sync(ctx); err != nil {
		return fmt.Errorf("wait for the synchronous standby: %w", err)
	}
	return nil
}

// Name returns host:port/database for the host in use, without credentials.
func (db *DB) Name() string { return db.current.Load().address + "/" + db.config.Database }

func (db *DB) findSchema(ctx context.Context) error {
	return db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		var encoding string
		err := s.QueryRowContext(ctx, "SELECT coalesce("+currentSchema+"::integer, 0), current_setting('server_encoding')").Scan(&db.schema, &encoding)
		switch {
		case err != nil:
			return err
		case db.schema == 0:
			return errors.New("search_path names no schema that this role can use: create one with CREATE SCHEMA")
		case encoding != "UTF8" && encoding != "SQL_ASCII":
			return fmt.Errorf("its encoding is %s: create it with ENCODING 'UTF8'", encoding)
		}
		return nil
	})
}

// Ping implements store.Store. It also fails on a read-only server, such as a standby.
func (db *DB) Ping(ctx context.Context) error {
	return db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		var readOnly bool
		err := s.QueryRowContext(ctx, "SELECT current_setting('transaction_read_only')::boolean").Scan(&readOnly)
		if readOnly {
			return errReadOnly
		}
		return cmp.Or(err, db.knownDenial())
	})
}

// Close stops background work and closes all connections.
func (db *DB) Close() error {
	db.cancel()
	if db.history != nil {
		db.history.close()
	}
	db.workers.Wait()
	for _, p := range db.pools() {
		_ = p.Close() // closing a broken connection can fail, and loses nothing
	}
	return nil
}
