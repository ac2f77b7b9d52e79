package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/store"
)

// member is one call's part of a transaction.
//
// The do of a member with reads gets their results, and queues its writes with later. Such members
// with different owners form a wave, which needs one round trip for all reads and one for all
// writes. Any other member runs alone, in a savepoint.
type member struct {
	scope
	kind      kind
	revs      *int // the most revisions that it takes; nil = one more than it has owners
	reads     []Statement
	do        func(context.Context, *loggedTx) error
	committed func() // as Write.Committed; may be nil

	ctx      context.Context
	err      error
	done     chan struct{}
	patience time.Duration // of its last stay in the lane awaitOwners
}

func newMember(s scope, do func(context.Context, Tx) error) *member {
	return &member{scope: s, do: func(ctx context.Context, tx *loggedTx) error { return do(ctx, tx) }}
}

func notifyCommitted(group []*member) {
	for _, m := range group {
		if m.err == nil && m.committed != nil {
			m.committed()
		}
	}
}

// passOn ends m with errBusy, and returns true, unless the transaction has all of its owners.
func (l *loggedTx) passOn(m *member) bool {
	if need(l, m.scope) == nil {
		return false
	}
	m.err = errBusy
	close(m.done)
	return true
}

// runAll runs members in order.
func (l *loggedTx) runAll(ctx context.Context, group []*member) error {
	var members []*member
	revs := 0
	for _, m := range group {
		if m.err = fenced(m.ctx); m.err == nil {
			members, revs = append(members, m), revs+*cmp.Or(m.revs, new(len(m.owners)+1))
		}
	}
	l.reserve(revs)
	for len(members) > 0 {
		n, run := waveLength(members), l.runWave
		if n == 0 {
			n, run = 1, l.runAlone
		}
		if err := run(ctx, members[:n]...); err != nil {
			return err
		}
		members = members[n:]
	}
	return nil
}

func waveLength(members []*member) int {
	var owners []Owner
	for i, m := range members {
		if m.reads == nil || slices.ContainsFunc(m.owners, func(o Owner) bool { return slices.Contains(owners, o) }) {
			return i
		}
		owners = append(owners, m.owners...)
	}
	return len(members)
}

func (l *loggedTx) runWave(ctx context.Context, wave ...*member) error {
	l.loadRev()
	var reads []Statement
	for _, m := range wave {
		reads = append(reads, m.reads...)
	}
	if err := l.flush(ctx, reads...); err != nil {
		return err
	}
	stored := l.rev
	for _, m := range wave {
		if err := l.attempt(ctx, m); err != nil {
			return err
		}
	}
	l.queueRows()
	if l.rev != stored {
		l.storeRev()
	}
	return nil
}

func (l *loggedTx) runAlone(ctx context.Context, one ...*member) error {
	if err := l.flush(ctx, Statement{Query: "SAVEPOINT member"}); err != nil {
		return err
	}
	m := one[0]
	if err := l.attempt(ctx, m); err != nil {
		return err
	}
	if m.err != nil {
		return l.flush(ctx, Statement{Query: "ROLLBACK TO SAVEPOINT member"})
	}
	// Within a savepoint, SQLite copies each page before it changes it. The queued writes are never undone alone.
	if m.kind == large {
		l.pending = slices.Insert(l.pending, 0, Statement{Query: "RELEASE SAVEPOINT member"})
	}
	return nil
}

// attempt runs m. Its error goes to m.err, and discards what m has queued and recorded. attempt
// itself fails only if the transaction cannot go on: the database has failed, or m has sent writes
// without a savepoint.
func (l *loggedTx) attempt(ctx context.Context, m *member) error {
	before := *l
	err := m.do(ctx, l)
	if err == nil || l.db.dialect.Failed(err) || m.reads != nil && l.sent != before.sent {
		return err
	}
	m.err, l.pending, l.changes, l.friendships, l.kept = err, before.pending, before.changes, before.friendships, before.kept
	return nil
}

// endAll gives the members of a transaction their results. Any of them may have caused err, so
// if there are several, they get only its text.
func endAll(group []*member, err error) {
	if err != nil && len(group) > 1 {
		err = fmt.Errorf("%w: a shared transaction failed: %v", store.ErrUnavailable, err)
	}
	for _, m := range group {
		m.err = cmp.Or(err, m.err)
		close(m.done)
	}
}
