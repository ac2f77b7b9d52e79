package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	userColumns = "id, public, created, mode, until, then_mode, rev, name, color"
	selectUser  = "SELECT " + userColumns + " FROM user WHERE "
)

// userFields returns the destinations for userColumns.
func userFields(u *store.User) []any {
	return []any{&u.ID, &u.Public, &u.Created, &u.All.Mode, &u.All.Until, &u.All.Then, &u.AllRev, &u.Card.Name, &u.Card.Color}
}

// oneUser reads the user that where picks, or gives ErrNotFound.
func oneUser(ctx context.Context, q Queryer, where string, arg any) (u store.User, err error) {
	err = q.QueryRowContext(ctx, selectUser+where, arg).Scan(userFields(&u)...)
	return u, found(err)
}

func found(err error) error {
	if errors.Is(err, sql.ErrNoRows) {
		return store.ErrNotFound
	}
	return err
}

func byPublic(ctx context.Context, q Queryer, public presence.PublicID) (store.User, error) {
	return oneUser(ctx, q, "public = ?", string(public))
}

func byID(ctx context.Context, q Queryer, id presence.UserID) (store.User, error) {
	return oneUser(ctx, q, "id = ?", int64(id))
}

// User implements store.Users.
func (db *DB) User(ctx context.Context, public presence.PublicID) (u store.User, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		u, err = byPublic(ctx, tx, public)
		return err
	})
	return u, err
}

// UserByID implements store.Users.
func (db *DB) UserByID(ctx context.Context, id presence.UserID) (u store.User, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		u, err = byID(ctx, tx, id)
		return err
	})
	return u, err
}

// Ensure implements store.Users.
func (db *DB) Ensure(ctx context.Context, public presence.PublicID, now presence.Millis) (u store.User, created bool, err error) {
	if u, err = db.User(ctx, public); !errors.Is(err, store.ErrNotFound) {
		return u, false, err
	}
	// Checked only for new users: older releases accepted ids that are reserved now.
	if _, err := presence.ParsePublicID(string(public)); err != nil {
		return store.User{}, false, err
	}
	err = db.backend.Write(ctx, Write{Lock: Accounts, Committed: func() { db.backend.UserCreated(u.ID) }}, func(ctx context.Context, tx Tx) error {
		u, created, err = ensure(ctx, tx, public, now)
		return err
	})
	if err != nil {
		return store.User{}, false, err
	}
	return u, created, nil
}

func ensure(ctx context.Context, tx Tx, public presence.PublicID, now presence.Millis) (store.User, bool, error) {
	u, err := byPublic(ctx, tx, public)
	if !errors.Is(err, store.ErrNotFound) {
		return u, false, err
	}
	u = store.User{Public: public, Created: now}
	if err := tx.QueryRowContext(ctx, "INSERT INTO user (public, created) VALUES (?, ?) RETURNING id", string(public), int64(now)).Scan(&u.ID); err != nil {
		return store.User{}, false, err
	}
	return u, true, unbar(ctx, tx, u)
}

// SetAll implements store.Users.
func (db *DB) SetAll(ctx context.Context, id presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (store.User, error) {
	u, _, err := db.updateAll(ctx, id, func(was presence.Share) presence.Share { return presence.NewShare(mode, until, then, was) })
	return u, err
}

// ExpireAll implements store.ShareExpiry.
func (db *DB) ExpireAll(ctx context.Context, id presence.UserID, now presence.Millis) (store.User, bool, error) {
	return db.updateAll(ctx, id, expireAt(now))
}

func expireAt(now presence.Millis) func(presence.Share) presence.Share {
	return func(was presence.Share) presence.Share {
		if was.Until == 0 || was.Until > now {
			return was
		}
		return presence.NewShare(was.Then, 0, nil, was)
	}
}

func (db *DB) updateAll(ctx context.Context, id presence.UserID, update func(presence.Share) presence.Share) (u store.User, changed bool, err error) {
	err = db.change(ctx, func(ctx context.Context, tx Tx) error {
		if u, err = byID(ctx, tx, id); err != nil {
			return err
		}
		all := update(u.All)
		if changed = all != u.All; !changed {
			return nil
		}
		if err := turn(ctx, tx, id, 0, u.All.Mode, all.Mode); err != nil {
			return err
		}
		u.All = all
		if u.AllRev, err = nextRev(ctx, tx); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, "UPDATE user SET mode = ?, until = ?, then_mode = ?, rev = ? WHERE id = ?",
			all.Mode, int64(all.Until), all.Then, int64(u.AllRev), int64(id))
		return err
	})
	if err != nil {
		return store.User{}, false, err
	}
	return u, changed, nil
}

// UserIDs implements store.UserResolver.
func (db *DB) UserIDs(ctx context.Context, users []presence.PublicID) (ids []presence.UserID, err error) {
	var names batch
	for i, public := range users {
		names.add(i, string(public))
	}
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var id presence.UserID
			err := rows.Scan(&id)
			ids = append(ids, id)
			return err
		}, db.withBatch("n", "public TEXT")+"SELECT coalesce((SELECT id FROM user WHERE public = batch.public), 0) FROM batch ORDER BY n", names.json())
	})
	return ids, err
}
