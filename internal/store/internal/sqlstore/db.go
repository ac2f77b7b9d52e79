// Package sqlstore implements everything in a store except history, in SQL that runs
// on both SQLite and PostgreSQL.
//
// Statements use SQLite's placeholders (? and ?N) and leave the identifier user
// unquoted; the PostgreSQL backend rewrites both. Booleans are stored as 0 and 1.
// Transactions check and then write without row locks, so each must lock the users
// and rooms whose rows it reads or writes; see locks.go.
//
// On PostgreSQL, a transaction first takes advisory locks:
//
//   - A frequent write locks its owners: the users and rooms whose rows it touches, and the recipients of its
//     notifications. It also shares the accounts lock.
//   - A suspension, a revocation, a step of an import, and a write with more than 512 owners take the accounts
//     lock exclusively. An erasure does so after it has deleted the friendships. Each change checks its caller's
//     credential under this lock.
//   - Last-seen times, last known positions and similar rows need only their users, and share the erase lock,
//     which an erasure takes exclusively.
//   - Most sweeps take no advisory lock, and use SKIP LOCKED.
//
// Changes whose owners are busy wait separately. A write holds no owner while it waits for another, unless it has
// failed six times. At most half of the connections for writing wait for an owner. Further writes poll, so one
// stuck lock cannot exhaust a pool.
//
// A new column that refers to a user needs REFERENCES "user" (id) ON DELETE CASCADE (or SET NULL), or in history
// the comment "kith: erased user", so that older releases erase its rows too. PostgreSQL's tables need a primary
// key or replica identity (identifyRows). The check at startup compares the database with generated catalogs.
package sqlstore

import (
	"context"
	"database/sql"
	"strings"
	"sync/atomic"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/presence"
)

// DB is the part of a store that both backends embed.
type DB struct {
	backend  Backend
	dialect  Dialect
	webhooks atomic.Pointer[[]int64] // row ids, in the order in which this process listed them
	queueSet atomic.Uint32           // a bit for each kind of queue that some node's webhook had at the last renewal
	lanes    lanes
	choices  choiceQueues
	skew     atomic.Int64 // microseconds by which the database's clock is ahead; see readClock

	lookups, logins, sessions *callQueue

	pushOverflows atomic.Int64
	greetingRules atomic.Pointer[greeting.Rules]
}

// New returns the store on a backend.
func New(b Backend, d Dialect) *DB {
	db := &DB{backend: b, dialect: d, lanes: newLanes(), choices: choiceQueues{byUser: map[presence.UserID][]*queuedChoice{}}}
	db.lookups = newCallQueue(admitAll, db.readCalls)
	db.logins = newCallQueue(db.admitLogin, db.readCalls)
	db.sessions = newCallQueue(admitAll, db.numberSessions)
	db.SetGreetingRules(greeting.Rules{})
	return db
}

// Backend runs transactions and maps driver errors to those of package store.
type Backend interface {
	// Write runs do once, in a transaction.
	Write(ctx context.Context, w Write, do func(context.Context, Tx) error) error
	// Snapshot runs do in a read-only transaction that sees one state.
	Snapshot(ctx context.Context, do func(context.Context, Tx) error) error
	// Read runs do outside a transaction, which is enough for a single query.
	Read(ctx context.Context, do func(context.Context, Tx) error) error
	// Poll is Read for small, frequent queries that must not wait behind other calls.
	Poll(ctx context.Context, do func(context.Context, Tx) error) error
	// UserCreated and UserErased are called from Write.Committed.
	UserCreated(id presence.UserID)
	UserErased(id presence.UserID)
}

// Dialect holds the expressions that have no portable form.
type Dialect struct {
	NowMillis string // the database's clock, in Unix milliseconds
	RandomID  string // 16 random bytes
	JSONArray string // a table with the elements of the JSON array ?1 in the column value
	Among     string // "is in the result of the query %s", evaluated by index lookups
	Arrays    bool   // it has PostgreSQL's arrays and unnest
	Lateral   bool   // it has LATERAL joins
	Sequences bool   // it has nextval
	IndexedBy bool   // a query can name its index

	FriendLists bool // it keeps a derived list of each user's friends
	Owners      bool // writes with different owners run side by side, and their Tx is a SharedTx

	SkipLocked string // ends a SELECT that locks its rows, and skips those that others have locked

	Failed func(error) bool // reports whether an error is the driver's
}

// Write describes a writing transaction.
type Write struct {
	Lock       Lock
	Owners     []Owner // for Owners, Activity and Everything
	TryOwners  []Owner // further owners, for which it does not wait; see SharedTx.Busy
	Background bool    // no client waits for it
	Bulk       bool    // such writes can outpace SQLite's checkpoints, and then wait for them
	Unsynced   bool    // a power failure may undo it
	Committed  func()  // if set, runs after the commit; on SQLite, before the next write
}

// Tx runs statements. In a Write, it passes text arguments through CleanText.
type Tx interface {
	Queryer
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Queryer is what *sql.DB and *sql.Tx have in common for reading.
type Queryer interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// ScanAll calls scan for each row of a query.
func ScanAll(ctx context.Context, q Queryer, scan func(rows *sql.Rows) error, query string, args ...any) error {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

// CleanText replaces NUL and invalid UTF-8, which PostgreSQL rejects, with U+FFFD.
func CleanText(s string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(s, "\uFFFD"), "\x00", "\uFFFD")
}

// greatest is the portable form of SQLite's max(a, b).
func greatest(a, b string) string {
	return "CASE WHEN " + a + " > " + b + " THEN " + a + " ELSE " + b + " END"
}
