package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The schema deletes an invite with the browser key that created it.

// ownerOf returns the user of a browser key.
func ownerOf(ctx context.Context, tx Tx, key store.Secret) (user presence.UserID, err error) {
	err = tx.QueryRowContext(ctx, "SELECT user FROM device_key WHERE hash = ? AND browser <> 0", hexHash(key)).Scan(&user)
	return user, found(err)
}

// AddBrowserInvite stores an invite for the owner of a browser key, in place of those that the owner's
// browsers have created before. ErrNotFound.
func (db *DB) AddBrowserInvite(ctx context.Context, key, invite store.Secret, expires presence.Millis) error {
	return db.change(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		user, err := ownerOf(ctx, tx, key)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "DELETE FROM sign_in WHERE user = ? AND issuer IS NOT NULL AND inviter IS NULL", int64(user)); err != nil {
			return err
		}
		return insertSignIn(ctx, tx, user, invite, expires, hexHash(key))
	})
}

// AddMemberInvite creates the user s.User with an invite from the owner of a browser key. It returns
// ErrTaken if that user exists, and ErrTooMany if the owner has limit unused invites. ErrNotFound.
func (db *DB) AddMemberInvite(ctx context.Context, key, invite store.Secret, s model.SignIn, limit int, now presence.Millis) (id presence.UserID, err error) {
	err = db.creatingUsers(ctx, func(used presence.UserID) error {
		return db.submit(ctx, &member{committed: func() { db.backend.UserCreated(id) }, do: func(ctx context.Context, tx *loggedTx) error {
			inviter, err := ownerOf(ctx, tx, key)
			if err != nil {
				return err
			}
			var unused int
			if err := tx.QueryRowContext(ctx, "SELECT count(*) FROM sign_in WHERE inviter = ? AND expires > ?", int64(inviter), int64(now)).Scan(&unused); err != nil {
				return err
			}
			if unused >= limit {
				return store.ErrTooMany
			}
			if id, err = createUnclaimed(ctx, tx, s, used, now); err != nil {
				return err
			}
			_, err = tx.ExecContext(ctx, "INSERT INTO sign_in (hash, user, expires, issuer, inviter) VALUES (?, ?, ?, ?, ?)",
				hexHash(invite), int64(id), int64(s.Expires), hexHash(key), int64(inviter))
			return err
		}})
	})
	return id, err
}

func createUnclaimed(ctx context.Context, tx *loggedTx, s model.SignIn, used presence.UserID, now presence.Millis) (presence.UserID, error) {
	u, created, err := ensure(ctx, ctx, tx, s.User, now)
	switch {
	case err != nil:
		return 0, err
	case !created:
		return 0, store.ErrTaken
	case u.ID <= used:
		return 0, errUsedID
	}
	logChange(tx, store.Change{}) // as in Ensure
	if _, err := tx.ExecContext(ctx, "UPDATE user SET name = ? WHERE id = ?", s.Name, int64(u.ID)); err != nil {
		return 0, err
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO unclaimed (user) VALUES (?)", int64(u.ID))
	return u.ID, err
}

// AbandonedUser returns a user of AddMemberInvite who has never had a key or reported a position, and
// has no invite that expires after a time. ErrNotFound.
func (db *DB) AbandonedUser(ctx context.Context, expired presence.Millis) (user presence.PublicID, err error) {
	return readValue[presence.PublicID](ctx, db, `SELECT (SELECT public FROM user WHERE id = n.user) FROM unclaimed n
			WHERE (SELECT seen FROM user WHERE id = n.user) = 0
			AND NOT EXISTS (SELECT 1 FROM sign_in s WHERE s.user = n.user AND s.expires > ?) LIMIT 1`, int64(expired))
}
