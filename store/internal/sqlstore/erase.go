package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Erase implements store.Erasures. The same transaction adds the user to the table
// erasing, from which the backend learns whose history to delete.
func (db *DB) Erase(ctx context.Context, id presence.UserID) (store.Erased, error) {
	return db.erase(ctx, id, nil)
}

// erase runs after, unless it is nil, at the end of the transaction.
func (db *DB) erase(ctx context.Context, id presence.UserID, after func(context.Context, *loggedTx) error) (e store.Erased, err error) {
	err = db.logged(ctx, Write{Lock: Everything, Committed: func() { db.backend.UserErased(id) }}, func(ctx context.Context, tx *loggedTx) error {
		if err := db.partForever(ctx, tx, id); err != nil {
			return err
		}
		if e, err = EraseIdentity(ctx, tx, id); err != nil || after == nil {
			return err
		}
		return after(ctx, tx)
	})
	if err != nil {
		return store.Erased{}, err
	}
	return e, nil
}

// EraseIdentity deletes all of a user except history and webhook state.
func EraseIdentity(ctx context.Context, tx Tx, id presence.UserID) (e store.Erased, err error) {
	u, err := byID(ctx, tx, id)
	if err != nil {
		return e, err
	}
	if e.Rev, err = nextRev(ctx, tx); err != nil {
		return e, err
	}
	if err := ScanAll(ctx, tx, func(rs *sql.Rows) error {
		var friend presence.UserID
		err := rs.Scan(&friend)
		e.Friends = append(e.Friends, friend)
		return err
	}, "SELECT friend FROM friendship WHERE user = ? ORDER BY friend", int64(id)); err != nil {
		return e, err
	}
	if err := ScanAll(ctx, tx, func(rs *sql.Rows) error {
		var r store.Related
		err := rs.Scan(&r.User, &r.List)
		e.Others = append(e.Others, r)
		return err
	}, `SELECT asker, ?2 FROM request WHERE asked = ?1 AND stranger <> 1 UNION ALL SELECT asked, ?3 FROM request WHERE asker = ?1
		UNION ALL SELECT user, ?4 FROM blocked WHERE other = ?1 AND stranger = 0`, int64(id), presence.Asked, presence.Asking, presence.Blocked); err != nil {
		return e, err
	}
	if _, err := tx.ExecContext(ctx, "INSERT INTO erasing (user, public) VALUES (?, ?)", int64(id), string(u.Public)); err != nil {
		return e, err
	}
	if err := bar(ctx, tx, u); err != nil {
		return e, err
	}
	if err := endRoomInvites(ctx, tx, id); err != nil {
		return e, err
	}
	if e.Rooms, err = leaveRooms(ctx, tx, id); err != nil {
		return e, err
	}
	if err := revokeKeys(ctx, tx, id, ""); err != nil {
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
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		err := tx.QueryRowContext(ctx, "SELECT user FROM erasing WHERE public = ? ORDER BY user DESC LIMIT 1", string(public)).Scan(&id)
		if errors.Is(err, sql.ErrNoRows) {
			return store.ErrNotFound
		}
		return err
	})
	return id, err
}
