package sqlstore

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// Erase implements store.Erasures. The same transaction adds the user to the table
// erasing, from which the backend learns whose history to delete.
func (db *DB) Erase(ctx context.Context, id presence.UserID) (store.Erased, error) {
	return db.erase(ctx, id, nil)
}

// erase runs after, unless it is nil, at the end of the transaction. Deleting the friendships takes
// most of its time, so it does that before it excludes the writes of other users, if it can.
func (db *DB) erase(ctx context.Context, id presence.UserID, after func(context.Context, *loggedTx) error) (e store.Erased, err error) {
	w := Write{Lock: Everything, Committed: func() { db.backend.UserErased(id) }}
	now := job.Clock(ctx)
	var named []presence.UserID
	if db.dialect.Owners {
		if named, err = lookUp(ctx, db, idField, selectFriendIDs+" LIMIT ?", int64(id), maxOwners); err != nil {
			return e, err
		}
		if len(named) > 0 && len(named) < maxOwners {
			w.Owners = ofUsers(append(named, id)...).owners
		}
	}
	err = db.logged(ctx, w, func(ctx context.Context, tx *loggedTx) (err error) {
		var ended []presence.UserID
		switch {
		case w.Owners != nil:
			ended, err = endNamedFriendships(ctx, tx, id, named)
		case len(named) > 0: // too many to lock, so tx has the Accounts lock
			ended, err = endAllFriendships(ctx, tx, id)
		}
		if err != nil {
			return err
		}
		if err := db.partForever(ctx, tx, id); err != nil {
			return err
		}
		if e, err = eraseIdentity(ctx, tx, id, ended, now()); err != nil || after == nil {
			return err
		}
		return after(ctx, tx)
	})
	if err != nil {
		return store.Erased{}, err
	}
	return e, nil
}

const selectFriendIDs = "SELECT friend FROM friendship WHERE user = ? ORDER BY friend"

// deleteFriendships is PostgreSQL's statement for both rows of each friendship of user ?1; see deleteTogether.
const deleteFriendships = `WITH own AS (DELETE FROM friendship WHERE user = ?1 RETURNING friend)
	DELETE FROM friendship WHERE friend = ?1 AND user = ANY (ARRAY(SELECT friend FROM own))`

// endNamedFriendships deletes a user's friendships if they are still those that tx has locked, and
// returns the friends if so. In either case it then takes the Accounts lock.
func endNamedFriendships(ctx context.Context, tx *loggedTx, id presence.UserID, named []presence.UserID) ([]presence.UserID, error) {
	ended, writes, err := friendshipEnds(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(ended, named) {
		ended, writes = nil, nil
	}
	return ended, tx.flush(ctx, append(writes, tx.shared.LockAccounts())...)
}

// endAllFriendships deletes a user's friendships, and returns the friends.
func endAllFriendships(ctx context.Context, tx *loggedTx, id presence.UserID) ([]presence.UserID, error) {
	ended, writes, err := friendshipEnds(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	return ended, tx.flush(ctx, writes...)
}

// friendshipEnds returns the friends of a user who is being erased, and the statements that end the friendships.
func friendshipEnds(ctx context.Context, tx Tx, id presence.UserID) (friends []presence.UserID, writes []Statement, err error) {
	u, err := byID(ctx, tx, id)
	if err != nil {
		return nil, nil, err
	}
	writes = []Statement{{Query: barFriends, Args: []any{int64(id), former(u.Public)}}, {Query: deleteFriendships, Args: []any{int64(id)}}}
	err = readAll(ctx, tx, collect(&friends, idField, selectFriendIDs, int64(id)))
	return friends, writes, err
}

// EraseIdentity deletes all of a user except history and webhook state.
func EraseIdentity(ctx context.Context, tx Tx, id presence.UserID) (store.Erased, error) {
	return eraseIdentity(ctx, tx, id, nil, job.Clock(ctx)())
}

// eraseIdentity is EraseIdentity after the transaction has deleted the friendships with ended.
func eraseIdentity(ctx context.Context, tx Tx, id presence.UserID, ended []presence.UserID, now time.Time) (e store.Erased, err error) {
	u, err := byID(ctx, tx, id)
	if err != nil {
		return e, err
	}
	if e.Rev, err = nextRev(ctx, tx); err != nil {
		return e, err
	}
	e.Friends = ended
	if err := readAll(ctx, tx, collect(&e.Friends, idField, selectFriendIDs, int64(id))); err != nil {
		return e, err
	}
	if e.Others, err = ScanRows(ctx, tx, func(r *store.Related) []any { return []any{&r.User, &r.List, &r.GreetingID} },
		`SELECT asker, ?2, '' FROM request WHERE asked = ?1 AND stranger <> 1 UNION ALL SELECT r.asked, ?3, `+requestRef+` FROM request r WHERE r.asker = ?1
		UNION ALL SELECT user, ?4, '' FROM blocked WHERE other = ?1 AND stranger = 0`, int64(id), model.Asked, model.Asking, model.Blocked); err != nil {
		return e, err
	}
	for i := range e.Others {
		e.Others[i].GreetingID = shownRequest(e.Others[i].GreetingID).id()
	}
	if _, err := tx.ExecContext(ctx, "INSERT INTO erasing (user, public) VALUES (?, ?)", int64(id), string(u.Public)); err != nil {
		return e, err
	}
	if _, err := tx.ExecContext(ctx, RecordErasedID, former(u.Public), int64(max(ending.NotBefore(now), u.Access.NotBefore))); err != nil {
		return e, err
	}
	if err := bar(ctx, tx, u); err != nil {
		return e, err
	}
	if err := barLifts(ctx, tx, u); err != nil {
		return e, err
	}
	if err := endRoomInvites(ctx, tx, id); err != nil {
		return e, err
	}
	if e.Rooms, err = leaveRooms(ctx, tx, id); err != nil {
		return e, err
	}
	if err := revokeKeys(ctx, tx, id); err != nil {
		return e, err
	}
	if err := logPartners(ctx, tx, id); err != nil {
		return e, err
	}
	if err := runEach(ctx, tx, int64(id), erasures...); err != nil {
		return e, err
	}
	logChange(tx, store.Change{Erasure: &store.Erasure{User: u.Ref(), Erased: e}})
	return e, nil
}

// Erasing implements store.Erasures.
func (db *DB) Erasing(ctx context.Context, public presence.PublicID) (id presence.UserID, err error) {
	return readValue[presence.UserID](ctx, db, "SELECT user FROM erasing WHERE public = ? ORDER BY user DESC LIMIT 1", string(public))
}
