//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// audited is the part of a store that the audit reads.
type audited interface {
	store.ChangeLog
	Friends(context.Context, presence.UserID) (store.Reading, error)
}

// audit checks that revisions become visible in order (S9), and that no acknowledged write is lost.
type audit struct {
	db       audited                           // without delays
	position atomic.Pointer[store.LogPosition] // up to which it has read
	counter  atomic.Uint64                     // the latest AsOf

	mu       sync.Mutex
	complete uint64 // no revision up to this one may still appear in the log
	visible  uint64 // the counter must have reached this one
	logged   map[mention]bool
	looks    int
	err      error // the first
}

// mention pairs the name of a field of store.Change with the user in that field.
type mention struct {
	field string
	user  presence.PublicID
}

func newAudit(ctx context.Context, db audited) (*audit, error) {
	a := &audit{db: db, logged: map[mention]bool{}}
	position, err := db.LastChange(ctx)
	a.position.Store(&position)
	return a, err
}

// look reads the counter and then the log, which must by then have all revisions up to the counter.
func (a *audit) look(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.looks++
	r, err := a.db.Friends(ctx, 1)
	if err == nil && r.AsOf < a.visible {
		err = fmt.Errorf("the counter is %d, after revision %d was visible", r.AsOf, a.visible)
	}
	a.counter.Store(r.AsOf)
	for more := true; more && err == nil; {
		var entries []store.LogEntry
		entries, more, err = a.db.Changes(ctx, *a.position.Load())
		for i := range entries {
			err = cmp.Or(err, a.read(&entries[i]))
		}
	}
	a.complete = max(a.complete, r.AsOf)
	a.visible, a.err = max(a.visible, a.complete), cmp.Or(a.err, err)
}

func (a *audit) read(e *store.LogEntry) (err error) {
	before := a.complete
	for _, c := range e.Changes {
		var m mention
		var rev uint64
		switch {
		case c.Pair != nil:
			m, rev = mention{"Pair", c.Pair.A.Public}, c.Pair.Outcome.A.Rev
		case c.Share != nil:
			m, rev = mention{"Share", public(c.Share.User)}, c.Share.Rev
		case c.Erasure != nil:
			m, rev = mention{"Erasure", c.Erasure.User.Public}, c.Erasure.Erased.Rev
		case c.Withdrawal != nil:
			rev = c.Withdrawal.Rev
		case c.Watchlist != 0:
			m = mention{"Watchlist", public(c.Watchlist)}
		case c.Alerted != nil:
			m = mention{"Alerted", c.Alerted.Alert.User}
		}
		if rev != 0 && rev <= before {
			err = fmt.Errorf("entry %d of the log has revision %d, after revision %d was visible", e.Number, rev, before)
		}
		a.logged[m], a.complete = true, max(a.complete, rev)
	}
	position := e.LogPosition
	a.position.Store(&position)
	return err
}

// returned checks a revision that is not logged. before is the counter from before its write began.
func (a *audit) returned(rev, before uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.visible = max(a.visible, rev); rev <= before && a.err == nil {
		a.err = fmt.Errorf("a write got revision %d, after revision %d was visible", rev, before)
	}
}

// conclude compares the tables and the log with what was acknowledged.
func (a *audit) conclude(ctx context.Context, conn *pgx.Conn, kinds []*kind, out io.Writer) error {
	a.look(ctx)
	problems, total := []error{a.err}, 0
	for _, k := range kinds {
		if k.stored == "" {
			continue
		}
		var users []int64
		var unlogged, unstored int
		for i := range k.served {
			if k.served[i].Load() == 0 {
				continue
			}
			if users = append(users, int64(k.user(i))); k.logged != "" && !a.logged[mention{k.logged, public(k.user(i))}] {
				unlogged++
			}
		}
		if err := conn.QueryRow(ctx, "SELECT count(*) FROM unnest($1::bigint[]) u WHERE NOT EXISTS (SELECT FROM "+k.stored+")", users).Scan(&unstored); err != nil {
			return err
		}
		if total += len(users); unlogged+unstored > 0 {
			problems = append(problems, fmt.Errorf("%s: of %d acknowledged writes, the tables lack %d and the log lacks %d", k.name, len(users), unstored, unlogged))
		}
	}
	err := errors.Join(problems...)
	if err == nil {
		fmt.Fprintf(out, "Revisions were in order at %d readings of the counter and the log. None of %d acknowledged writes is lost.\n", a.looks, total)
	}
	return err
}
