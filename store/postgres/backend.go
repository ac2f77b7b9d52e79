package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

// Second keys of advisory locks, in locking order (G2). Those of sqlstore.Owner come after eraseKey.
const (
	migrationKey = iota
	eraseKey     // shared by the writes under sqlstore.Activity
	_            // release 0.8 takes this key together with eraseKey,
	_            // and this one together with accountsKey
	accountsKey
)

// Second keys of the locks on history, which are never taken together with those above.
const (
	moveKey   = -1 // held while rows move between tiers or are deleted; packers share it
	dayKey    = -3 // taken after moveKey to create a partition
	appendKey = -2 // only ever shared: it marks a running append
	storeKey  = -4 // held alone, to replace the record of the store that owns the tables
)

const (
	exclusive = "pg_advisory_xact_lock"
	shared    = "pg_advisory_xact_lock_shared"
)

// lockSQL returns a statement that takes locks in the given order.
func (db *DB) lockSQL(function string, keys ...int) string {
	calls := make([]string, len(keys))
	for i, key := range keys {
		calls[i] = fmt.Sprintf("%s(%d, %d)", function, db.schema, key)
	}
	return "SELECT " + strings.Join(calls, ", ")
}

// maxLockRounds is how often a write waits for a single owner before it waits for all, so that it cannot starve.
const maxLockRounds = 6

// open starts the transaction of a write. It holds no owner while it waits for another, because
// one slow user would then delay everyone who shares a write with that user.
func (s *session) open(ctx context.Context, w sqlstore.Write) error {
	opening := s.opening(w, nil)
	for round := 0; ; round++ {
		err := s.Pipeline(ctx, opening)
		busy := slices.DeleteFunc(s.Busy(), func(o sqlstore.Owner) bool { return !slices.Contains(w.Owners, o) })
		if err != nil || len(busy) == 0 {
			return err
		}
		if busy = busy[:1]; round >= maxLockRounds {
			busy = w.Owners
		}
		opening = append(plain("ROLLBACK"), s.opening(w, busy)...)
	}
}

// opening returns the statements that start a write. They wait for some owners, and try the others.
func (s *session) opening(w sqlstore.Write, awaited []sqlstore.Owner) []sqlstore.Statement {
	begin, lock := s.begin(readWrite), s.db.lockSQL
	if w.Unsynced {
		begin = append(begin, "SET LOCAL synchronous_commit = off")
	}
	await, try := s.lockOwners(awaited, false), s.lockOwners(slices.Concat(w.Owners, w.TryOwners), true)
	sharing := plain(lock(shared, accountsKey))
	switch {
	case w.Lock == sqlstore.Owners:
		return slices.Concat(plain(begin...), await, sharing, try)
	case w.Lock == sqlstore.Activity:
		return slices.Concat(plain(append(begin, lock(shared, eraseKey))...), await, try)
	case w.Lock == sqlstore.Everything && try != nil:
		return slices.Concat(plain(append(begin, lock(exclusive, eraseKey))...), await, sharing, try)
	case w.Lock == sqlstore.Everything:
		begin = append(begin, lock(exclusive, eraseKey, accountsKey))
	case w.Lock == sqlstore.Accounts:
		begin = append(begin, lock(exclusive, accountsKey))
	}
	return plain(begin...)
}

func plain(queries ...string) []sqlstore.Statement {
	all := make([]sqlstore.Statement, len(queries))
	for i, q := range queries {
		all[i].Query = q
	}
	return all
}

// commit ends the transaction of a write.
func (s *session) commit(ctx context.Context, w sqlstore.Write) error {
	if !s.detach() { // cancelling a commit would leave its outcome unknown
		<-ctx.Done()
		return ctx.Err()
	}
	end := durableCommit
	if w.Unsynced || s.turn { // a turn writes the counter, so its commit waits for the standby
		end = []string{"COMMIT"}
	}
	err := s.Pipeline(ctx, append(s.last, plain(end...)...))
	if s.admitted != 0 {
		s.db.metrics.turnWait.Observe(s.admitted - s.ready)
	}
	return err
}

// oneRow runs a write that needs no transaction. A statement that changes its row waits
// for the standby by itself. A refused lease promises nothing, so it does not wait.
func (s *session) oneRow(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	return s.autocommit(ctx, func() error {
		if err := do(ctx, s); err != nil || !s.unchanged || w.Unsynced || w.Lock == sqlstore.LeaseRow {
			return err
		}
		return s.script(ctx, awaitStandby)
	})
}

// newGates keeps the writes that wait for the accounts lock from taking the connections that logins
// write with. An exclusive lock admits two: one holds it, and the next already waits in the server.
func newGates(writers int) map[sqlstore.Lock]chan struct{} {
	return map[sqlstore.Lock]chan struct{}{
		sqlstore.Accounts: make(chan struct{}, 2), sqlstore.Everything: make(chan struct{}, 2),
		sqlstore.Owners: make(chan struct{}, max(2, writers/2-2)),
	}
}

// backend implements sqlstore.Backend.
type backend struct{ db *DB }

func (b backend) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	db, began := b.db, time.Now()
	// The gate may be full of writes that wait for one user. Each lane has only one write that just tries its owners.
	if gate := db.gates[w.Lock]; gate != nil && (w.TryOwners == nil || w.Owners != nil) {
		if err := db.enter(ctx, gate); err != nil {
			return err
		}
		defer func() { <-gate }()
	}
	pool := db.pool
	if w.Lock == sqlstore.LeaseRow {
		pool = db.control
	}
	err := db.write(ctx, pool, func(ctx context.Context, s *session) error {
		if w.Lock == sqlstore.OneRow || w.Lock == sqlstore.LeaseRow {
			return s.oneRow(ctx, w, do)
		}
		err := s.open(ctx, w)
		if w.Lock != sqlstore.Rows {
			db.metrics.lockWait.Observe(time.Since(began).Seconds())
		}
		if err != nil {
			return err
		}
		if err := do(ctx, s); err != nil {
			return err
		}
		return s.commit(ctx, w)
	})
	if err == nil && w.Committed != nil {
		w.Committed()
	}
	return err
}

func (b backend) Snapshot(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.db.use(ctx, b.db.pool, func(ctx context.Context, s *session) error {
		if err := s.script(ctx, s.begin(snapshot)...); err != nil {
			return err
		}
		if err := do(ctx, s); err != nil {
			return err
		}
		return s.script(ctx, "COMMIT")
	})
}

func (b backend) Read(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.db.read(ctx, b.db.pool, do)
}

// Poll is Read for one small, frequent query. It shares a connection only with Ping, Sync's
// first read and the check for stalled transactions, so no writer or slow read delays it (G6).
func (b backend) Poll(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.db.read(ctx, b.db.control, do)
}

func (db *DB) read(ctx context.Context, p *pool, do func(context.Context, sqlstore.Tx) error) error {
	return db.use(ctx, p, func(ctx context.Context, s *session) error {
		return s.autocommit(ctx, func() error { return do(ctx, s) })
	})
}

func (b backend) UserErased(presence.UserID) { b.db.erased.Notify() }
