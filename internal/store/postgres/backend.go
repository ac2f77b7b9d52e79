package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Second keys of advisory locks, in locking order (G2). Those of sqlstore.Owner come after eraseKey.
const (
	migrationKey = iota
	eraseKey     // shared by the writes under sqlstore.Activity
	_            // unused; the keys must keep their numbers across releases
	_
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
	busy, err := s.tryOpening(ctx, w, s.opening(w, nil))
	if err != nil || len(busy) == 0 {
		return err
	}
	select {
	case s.db.waiters <- struct{}{}:
		defer func() { <-s.db.waiters }()
	default:
		return errTooManyWaiters
	}
	for round := 0; err == nil && len(busy) > 0; round++ {
		busy, err = s.tryOpening(ctx, w, s.reopening(w, busy[:1], round))
	}
	return err
}

// tryOpening runs the statements that start a write, and returns the owners that it still needs.
func (s *session) tryOpening(ctx context.Context, w sqlstore.Write, opening []sqlstore.Statement) ([]sqlstore.Owner, error) {
	err := s.Pipeline(ctx, opening)
	return slices.DeleteFunc(s.Busy(), func(o sqlstore.Owner) bool { return !slices.Contains(w.Owners, o) }), err
}

// reopening returns the statements that start a write again, once a busy owner is free.
func (s *session) reopening(w sqlstore.Write, busy []sqlstore.Owner, round int) []sqlstore.Statement {
	rollback := plain("ROLLBACK")
	switch {
	case round >= maxLockRounds:
		return slices.Concat(rollback, s.opening(w, w.Owners))
	case w.Lock == sqlstore.Everything:
		// It waits without the erase lock, behind which the writes of other users would fill the pool.
		return slices.Concat(rollback, plain(s.begin(readWrite)...), s.lockOwners(busy, false), rollback, s.opening(w, nil))
	}
	return slices.Concat(rollback, s.opening(w, busy))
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
	run := s.autocommit
	if s.asyncCommit && !w.Unsynced { // G18
		run = s.inTransaction
	}
	return run(ctx, func() error {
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

// errTooManyWaiters ends an attempt at a write that would have to wait for an owner on one connection too many.
var errTooManyWaiters = errors.New("store: too many writes are waiting for locks")

// The pause before the next attempt doubles between these bounds.
const minPollPause, maxPollPause = 10 * time.Millisecond, 250 * time.Millisecond

// Write waits for busy owners in the server if it can, and otherwise polls without holding a connection (G6).
func (b backend) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	began := time.Now()
	for pause := minPollPause; ; pause = min(2*pause, maxPollPause) {
		err := b.db.attemptWrite(ctx, w, began, do)
		switch {
		case !errors.Is(err, errTooManyWaiters):
			return err
		case time.Since(began) >= b.db.o.Timeout:
			return errTimeout
		case !task.Pause(ctx, pause):
			return mapped(ctx.Err())
		}
	}
}

func (db *DB) attemptWrite(ctx context.Context, w sqlstore.Write, began time.Time, do func(context.Context, sqlstore.Tx) error) error {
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
		if errors.Is(err, errTooManyWaiters) {
			return err
		}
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
