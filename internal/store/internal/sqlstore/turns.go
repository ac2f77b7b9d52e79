package sqlstore

import (
	"context"
	"errors"
	"slices"
)

// Revisions and log entries must become visible in order (S9). Under the Accounts lock, a
// transaction takes its revisions from the counter. Transactions under Owners run side by side, so
// each reserves a block of revisions, and waits for its turn before it commits.
//
// After its reservation, a transaction must not wait for a row that a later one may have locked,
// or the two deadlock. It therefore writes only rows of its owners.

// SharedTx is the Tx of a database with Dialect.Owners.
type SharedTx interface {
	// Busy returns those of Write.TryOwners that are not locked.
	Busy() []Owner
	// LockAccounts returns the statement that completes the lock Everything of a write with owners.
	LockAccounts() Statement
	// Reserve returns a statement that reserves the n revisions after base. Rolling back to an
	// earlier savepoint would give up the place in the order.
	Reserve(n uint64, base *uint64) Statement
	// AwaitTurn returns a statement that waits until all earlier reservations have ended, and
	// raises the counter.
	AwaitTurn(base, n uint64) Statement
	// Finish has statements sent with the commit, so that no round trip delays the next turn.
	Finish(last []Statement)
	// Effort returns, after the commit, the time from Reserve to AwaitTurn as a multiple of the
	// acceptable time. It is 0 without a turn.
	Effort() float64
}

// IsRev selects the row of the revision counter. PostgreSQL's backend replaces it with a condition
// that skips old versions of the row. An update needs the Accounts lock, or it may miss the row.
const IsRev = "counter.name = 'rev'"

const (
	selectRev = "SELECT value FROM counter WHERE " + IsRev
	raiseRev  = "UPDATE counter SET value = value + ? WHERE " + IsRev + " RETURNING value"
)

func (db *DB) newLogged(tx Tx, w Write) *loggedTx {
	l := &loggedTx{Tx: tx, db: db}
	if l.shared, _ = tx.(SharedTx); w.Lock == Owners {
		l.held = make(map[Owner]bool, len(w.TryOwners))
		for _, o := range slices.Concat(w.Owners, w.TryOwners) {
			l.held[o] = true
		}
		for _, o := range l.shared.Busy() {
			delete(l.held, o)
		}
	}
	return l
}

// reserve queues the reservation of n revisions, if the transaction needs one.
func (l *loggedTx) reserve(n int) {
	if l.held != nil && n > 0 {
		l.reserved = uint64(n)
		l.pending = append(l.pending, l.shared.Reserve(l.reserved, &l.base))
	}
}

// loadRev prepares calls of the method nextRev after the next flush. storeRev must follow them.
func (l *loggedTx) loadRev() {
	if l.held == nil {
		l.pending = append(l.pending, Statement{Query: selectRev, Into: []any{&l.rev}})
	}
}

func (l *loggedTx) nextRev() uint64 {
	l.rev = max(l.rev, l.base) + 1
	return l.rev
}

func (l *loggedTx) storeRev() {
	if l.held == nil {
		l.later("UPDATE counter SET value = ? WHERE "+IsRev, int64(l.rev))
	}
}

// takeRevs takes n revisions. After the next flush, the result points to the last of them.
func (l *loggedTx) takeRevs(n uint64) (last *uint64) {
	if l.held != nil {
		l.rev = max(l.rev, l.base) + n
		return new(l.rev)
	}
	last = new(uint64)
	l.pending = append(l.pending, Statement{raiseRev, []any{n}, []any{last}})
	return last
}

// nextRev takes one revision, outside a wave.
func nextRev(ctx context.Context, tx Tx) (rev uint64, err error) {
	if l := loggedOf(tx); l != nil && l.held != nil {
		return l.nextRev(), nil
	}
	err = tx.QueryRowContext(ctx, raiseRev, 1).Scan(&rev)
	return rev, err
}

// lastRev is the latest Rev that was given to anything.
func lastRev(ctx context.Context, q Queryer) (rev uint64, err error) {
	err = q.QueryRowContext(ctx, selectRev).Scan(&rev)
	return rev, err
}

var errUnreserved = errors.New("store: a change has not reserved enough revisions")

// finish sends the queued writes and the log entry. A transaction that has neither taken a
// revision nor logged a change does not wait for its turn.
func (l *loggedTx) finish(ctx context.Context) error {
	if l.held != nil && (l.rev != 0 || len(l.changes) > 0) {
		if l.reserved == 0 || l.rev > l.base+l.reserved {
			return errUnreserved
		}
		l.pending = append(l.pending, l.shared.AwaitTurn(l.base, l.reserved))
	}
	if err := l.queueEntry(); err != nil {
		return err
	}
	if l.shared == nil {
		return l.flush(ctx)
	}
	l.shared.Finish(l.pending)
	return nil
}
