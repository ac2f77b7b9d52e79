package sqlstore

import (
	"context"
	"errors"
	"hash/fnv"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Lock names the transactions that must not overlap. A backend may exclude more:
// SQLite has a single writer.
type Lock int

// The locks. See docs/design/store.md#locks.
const (
	Accounts   Lock = iota // excludes Accounts and Owners
	Owners                 // excludes Accounts, and the transactions that have one of Write.Owners
	Activity               // Owners for rows that Accounts does not cover, such as last known positions
	Everything             // excludes all of the above; with Write.Owners, only from SharedTx.LockAccounts on
	OneRow                 // no lock: one statement writes one row
	LeaseRow               // OneRow that should not queue behind other work
	Rows                   // no lock: a transaction that locks rows with Dialect.SkipLocked
)

// Owner is a user, a room or a unique name, as the second key of an advisory lock. Keys can
// coincide, which only makes a write wait. Those of users are the same as in release 0.7.
type Owner int32

// The ranges of Owner. The keys from -15 to 4 are the backend's.
const (
	FirstUser = 5
	UserKeys  = 1 << 30
	FirstRoom = -16 // rooms, and then names, count down
	RoomKeys  = 1 << 29
)

// PostgreSQL's lock table has room for 64 locks per connection by default, and most of a node's
// connections hold none.
const (
	maxOwners   = 512 // a change with more takes the Accounts lock
	batchOwners = 128 // per transaction of a background write
)

// scope is what a change locks. The zero value is the Accounts lock.
type scope struct {
	owners []Owner
	search *Statement // finds further owners before the change begins; see searching
}

// allAccounts is the scope of the rare changes that do not name their owners.
var allAccounts scope

// ofUsers skips guests, whose rows belong to their room.
func ofUsers(ids ...presence.UserID) scope {
	s := scope{owners: make([]Owner, 0, len(ids))}
	for _, id := range ids {
		if id != 0 && !id.Guest() {
			s.owners = append(s.owners, Owner(FirstUser+id%UserKeys))
		}
	}
	return s
}

func (s scope) andRoom(key model.RoomKey) scope {
	s.owners = append(slices.Clip(s.owners), FirstRoom-Owner(key%RoomKeys))
	return s
}

func ofRoom(key model.RoomKey) scope { return ofUsers().andRoom(key) }

// andName adds an id that the change may insert into a unique column.
func (s scope) andName(name string) scope {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	s.owners = append(slices.Clip(s.owners), FirstRoom-RoomKeys-Owner(h.Sum32()%RoomKeys))
	return s
}

// searching adds the owners that a query returns, as rows of a user and a room, of which one may
// be 0. The query runs without a lock, so the change must still call need.
func (s scope) searching(query string, args ...any) scope {
	s.search = &Statement{Query: query, Args: args}
	return s
}

type ownerRow struct {
	user presence.UserID
	room model.RoomKey
}

func (r *ownerRow) fields() []any { return []any{&r.user, &r.room} }

func ofRows(rows []ownerRow) scope {
	s := ofUsers()
	for _, r := range rows {
		if s.owners = append(s.owners, ofUsers(r.user).owners...); r.room != 0 {
			s.owners = append(s.owners, ofRoom(r.room).owners...)
		}
	}
	return s
}

// errBusy is the result of a change whose owners another transaction has locked.
var errBusy = errors.New("store: a user or a room is locked")

// errQueued is the result of a change that has waited behind another one's locks. Its own may be free.
var errQueued = errors.New("store: another change is waiting for a lock")

// narrowScope is the result of a change that needs more than it has locked. It is undone, and
// runs again with these owners too, or under the Accounts lock if there are none.
type narrowScope []Owner

func (narrowScope) Error() string { return "store: a change has not locked all of its owners" }

// need fails with a narrowScope unless tx covers s.
func need(tx Tx, s scope) error {
	l := loggedOf(tx)
	if l == nil || l.held == nil {
		return nil
	}
	missing := slices.DeleteFunc(slices.Clone(s.owners), func(o Owner) bool { return l.held[o] })
	if s.owners != nil && len(missing) == 0 {
		return nil
	}
	return narrowScope(missing)
}

// needRows is need for the owners that a query returns, in the form of searching.
func needRows(ctx context.Context, tx Tx, query string, args ...any) error {
	if l := loggedOf(tx); l == nil || l.held == nil {
		return nil
	}
	var rows []ownerRow
	if err := readAll(ctx, tx, collect(&rows, (*ownerRow).fields, query, args...)); err != nil {
		return err
	}
	return need(tx, ofRows(rows))
}

// inChunks calls do for consecutive parts of all that have at most limit owners, or one element.
// A database with a single writer gets all at once.
func inChunks[T any](db *DB, all []T, limit int, of func(T) scope, do func(some []T, owners []Owner) error) error {
	if !db.dialect.Owners {
		return do(all, nil)
	}
	for len(all) > 0 {
		n, owners, seen := 0, []Owner{}, map[Owner]bool{}
		for ; n < len(all); n++ {
			more := slices.DeleteFunc(of(all[n]).owners, func(o Owner) bool { return seen[o] })
			if n > 0 && len(owners)+len(more) > limit {
				break
			}
			for _, o := range more {
				seen[o] = true
			}
			owners = append(owners, more...)
		}
		if err := do(all[:n], owners); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

// writeByUser runs do in one transaction for each part of all, with the users of that part as owners.
func writeByUser[T any](ctx context.Context, db *DB, w Write, all []T, user func(T) presence.UserID, do func(context.Context, Tx, []T) error) error {
	return inChunks(db, all, batchOwners, func(v T) scope { return ofUsers(user(v)) }, func(some []T, owners []Owner) error {
		w.Owners = owners
		return db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error { return do(ctx, tx, some) })
	})
}

func sameUser(id presence.UserID) presence.UserID { return id }

// skippingLocked continues the WHERE clause of a statement under the lock Rows. rows is the
// statement's table and condition.
func (db *DB) skippingLocked(rows string) string {
	if db.dialect.SkipLocked == "" {
		return ""
	}
	return " AND ctid = ANY (ARRAY(SELECT ctid FROM " + rows + db.dialect.SkipLocked + "))"
}
