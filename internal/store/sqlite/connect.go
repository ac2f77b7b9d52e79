package sqlite

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strconv"
	"time"
)

// pageSize suits packs of some 10 KiB; it is fixed when a file is created.
const pageSize = 8192

// dsn names the file with the settings that each connection needs. The driver
// sorts what stands in _pragma, and runs keys with a name of their own after it in
// an order of its own: page_size must come before journal_mode, which writes the
// first page, and query_only last. secure_delete keeps S6: what is deleted is
// overwritten, not only unlinked.
func dsn(path string, o Options, write bool) string {
	q := url.Values{
		"_busy_timeout": {strconv.FormatInt(o.BusyTimeout.Milliseconds(), 10)},
		"_pragma": {
			fmt.Sprintf("page_size(%d)", pageSize),
			"secure_delete(ON)",
			"temp_store(MEMORY)",
			fmt.Sprintf("cache_size(-%d)", o.CacheBytes/1024),
			// If the checkpointer does not get to it, a commit does it after all.
			fmt.Sprintf("wal_autocheckpoint(%d)", 4*restartPages),
		},
		"_journal_mode": {"WAL"},
		"_synchronous":  {o.Synchronous},
	}
	if write {
		q.Set("_txlock", "immediate")
	} else {
		q.Set("_query_only", "1")
	}
	return fileURL(path, q)
}

func fileURL(path string, q url.Values) string {
	u := url.URL{Scheme: "file", Opaque: (&url.URL{Path: path}).EscapedPath(), RawQuery: q.Encode()}
	return u.String()
}

// owner is the lock that makes this process the only one on a database: an
// exclusive transaction, never committed, on an empty file beside it. The
// system ends it with the process, however that ends.
type owner struct {
	db   *sql.DB
	conn *sql.Conn
}

func own(ctx context.Context, path string, patience time.Duration) (*owner, error) {
	q := url.Values{"_busy_timeout": {strconv.FormatInt(patience.Milliseconds(), 10)}, "_journal_mode": {"MEMORY"}}
	db, err := sql.Open("sqlite", fileURL(path+"-owner", q))
	if err != nil {
		return nil, err
	}
	conn, err := db.Conn(ctx)
	if err == nil {
		_, err = conn.ExecContext(ctx, "BEGIN EXCLUSIVE")
	}
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	return &owner{db: db, conn: conn}, nil
}

func (o *owner) release() {
	_ = o.conn.Close()
	_ = o.db.Close()
}

// connect opens the two pools: one connection that writes, a few that read.
func connect(ctx context.Context, path string, o Options) (write, read *sql.DB, err error) {
	if write, err = sql.Open("sqlite", dsn(path, o, true)); err != nil {
		return nil, nil, err
	}
	write.SetMaxOpenConns(1)
	write.SetMaxIdleConns(1)
	if err = write.PingContext(ctx); err != nil {
		_ = write.Close()
		return nil, nil, err
	}
	return write, readers(write, path, o, o.Readers), nil
}

// pollers is the size of DB.poll.
const pollers = 2

// readers returns a pool of n reading connections.
func readers(write *sql.DB, path string, o Options, n int) *sql.DB {
	pool := sql.OpenDB(cachingConnector{write.Driver(), dsn(path, o, false)})
	pool.SetMaxOpenConns(n)
	pool.SetMaxIdleConns(n)
	return pool
}
