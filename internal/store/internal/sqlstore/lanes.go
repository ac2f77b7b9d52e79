package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/store"
)

// kind says which changes may share a transaction.
type kind int

const (
	commands     kind = iota // of clients
	observations             // apart, so that their backlog or failure does not affect a block
	large                    // one per transaction
	kinds
)

// lockMode is how a lane gets its locks.
type lockMode int

const (
	tryOwners   lockMode = iota // it passes on the changes whose owners are busy, so they delay no others
	awaitOwners                 // it waits for those of its leader; the other changes return to tryOwners after a time
	lockAccounts
	lockModes
)

const (
	// maxGroup bounds the changes of one transaction. PostgreSQL slows down beyond 64 savepoints.
	maxGroup = 48
	// maxWidenings is how often a change may ask for more owners before it gets the Accounts lock.
	maxWidenings = 3
	// fanOut is how many changes one call submits at once, so that they share their turns.
	fanOut = 16
	// A change stays behind another one's wait for a time that doubles between these bounds.
	minPatience, maxPatience = 25 * time.Millisecond, 400 * time.Millisecond
)

// lane commits concurrent changes together. It has no goroutine: one caller at a time leads a
// transaction, and takes along the calls that wait.
type lane struct {
	kind   kind
	mode   lockMode
	leader chan struct{} // holds one token
	limit  int           // of the next group; owned by the leader

	mu    sync.Mutex
	queue []*member // one per blocked call
}

type lanes [kinds][lockModes]*lane

func newLanes() (all lanes) {
	for k := range kinds {
		for mode := range lockModes {
			all[k][mode] = &lane{kind: k, mode: mode, leader: make(chan struct{}, 1), limit: maxGroup}
		}
	}
	return all
}

// change runs do with s locked. do runs again if it returns the error of need.
func (db *DB) change(ctx context.Context, s scope, do func(context.Context, Tx) error) error {
	return db.submit(ctx, newMember(s, do))
}

// update is change for a write that takes no revision and logs nothing, and so needs no turn.
func (db *DB) update(ctx context.Context, s scope, do func(context.Context, Tx) error) error {
	m := newMember(s, do)
	m.revs = new(0)
	return db.submit(ctx, m)
}

// submit returns once m is committed, has failed, or was cancelled before it began.
func (db *DB) submit(ctx context.Context, m *member) error {
	m.requireCredential(ctx)
	if m.search != nil && db.dialect.Owners {
		rows, err := lookUp(ctx, db, (*ownerRow).fields, m.search.Query, m.search.Args...)
		if err != nil {
			return err
		}
		m.owners = append(m.owners, ofRows(rows).owners...)
	}
	if c, ok := ctx.Value(choiceKey{}).(*choice); ok {
		defer db.awaitEarlier(ctx, c, m.owners)()
	}
	for mode, widened := tryOwners, 0; ; {
		if !db.dialect.Owners || m.owners == nil || len(m.owners) > maxOwners || widened > maxWidenings {
			mode = lockAccounts
		}
		err := db.queueIn(ctx, db.lanes[m.kind][mode], m)
		switch missing, narrow := errors.AsType[narrowScope](err); {
		case errors.Is(err, errBusy):
			mode = awaitOwners
		case errors.Is(err, errQueued):
			mode = tryOwners
		case !narrow:
			return err
		case len(missing) == 0:
			mode = lockAccounts
		default:
			m.owners, widened = append(m.owners, missing...), widened+1
		}
	}
}

func (db *DB) queueIn(ctx context.Context, l *lane, m *member) error {
	if ctx.Err() != nil {
		return cancelled(ctx)
	}
	m.ctx, m.err, m.done = ctx, nil, make(chan struct{})
	l.mu.Lock()
	l.queue = append(l.queue, m)
	l.mu.Unlock()
	var retry <-chan time.Time
	if l.mode == awaitOwners {
		m.patience = min(max(2*m.patience, minPatience), maxPatience)
		retry = time.After(m.patience)
	}
	select {
	case <-m.done:
	case <-retry:
		if l.take(m) != nil {
			return errQueued
		}
		<-m.done
	case l.leader <- struct{}{}:
		select {
		case <-m.done: // the previous leader took it
		default:
			db.lead(l, m)
		}
		<-l.leader
	case <-ctx.Done():
		if l.take(m) != nil {
			return cancelled(ctx)
		}
		<-m.done
	}
	if errors.Is(m.err, context.Canceled) && ctx.Err() != nil {
		return cancelled(ctx)
	}
	return m.err
}

func cancelled(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, ctx.Err())
	}
	return ctx.Err()
}

// pick returns first and the oldest other members that fit into its transaction, with their owners.
// They stay in the queue, where their callers can still cancel them.
func (l *lane) pick(first *member) (group []*member, owners []Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	group, owners = []*member{first}, slices.Clone(first.owners)
	for _, m := range l.queue {
		if l.kind == large || len(group) == l.limit || l.mode != lockAccounts && len(owners)+len(m.owners) > maxOwners {
			break
		}
		if m != first {
			group, owners = append(group, m), append(owners, m.owners...)
		}
	}
	return group, owners
}

// take removes members from the queue, and returns those that were still in it.
func (l *lane) take(members ...*member) (taken []*member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range members {
		if i := slices.Index(l.queue, m); i >= 0 {
			taken, l.queue = append(taken, m), slices.Delete(l.queue, i, i+1)
		}
	}
	return taken
}

func (l *lane) takeAll() (taken []*member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	taken, l.queue = l.queue, nil
	return taken
}

// lead runs one transaction. It is cancelled when all of its callers have given up.
func (db *DB) lead(l *lane, first *member) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var callers atomic.Int32
	leave := func() {
		if callers.Add(-1) == 0 {
			cancel()
		}
	}
	join := func(m *member) {
		callers.Add(1)
		stop := context.AfterFunc(m.ctx, leave)
		context.AfterFunc(ctx, func() { stop() })
	}
	join(first)
	var picked, group []*member
	var began *loggedTx
	w := Write{Lock: Accounts, Committed: func() { notifyCommitted(group) }}
	if l.mode != lockAccounts {
		picked, w.TryOwners = l.pick(first)
		if w.Lock = Owners; l.mode == awaitOwners {
			w.Owners = first.owners
		}
	}
	err := db.logged(ctx, w, func(ctx context.Context, tx *loggedTx) error {
		if callers.Add(1) == 1 {
			return context.Canceled
		}
		if began = tx; picked == nil {
			picked, _ = l.pick(first)
		}
		group = slices.DeleteFunc(l.take(picked...), tx.passOn)
		for _, m := range group {
			if m != first {
				join(m)
			}
		}
		if leave(); len(group) == 0 {
			return errBusy
		}
		return tx.runAll(ctx, group)
	})
	switch {
	case began != nil:
		l.adapt(began, len(group))
	case first.ctx.Err() != nil, l.mode == awaitOwners:
		group = l.take(first)
	default: // the others have waited as long, and would fail in turn
		group = l.takeAll()
	}
	endAll(group, err)
}

// adapt keeps groups small while the database is slow: a transaction that has reserved revisions
// delays the commits of all later ones, on every node.
func (l *lane) adapt(tx *loggedTx, members int) {
	if tx.reserved == 0 {
		return
	}
	if effort := tx.shared.Effort(); effort > 0 {
		l.limit = int(max(1, min(float64(members)/effort, maxGroup)))
	}
}
