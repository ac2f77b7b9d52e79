package sqlstore

import (
	"context"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	sparedHash    = "CASE WHEN spared_for = not_before THEN spared ELSE '' END"
	accessColumns = "suspended <> 0, not_before, lockouts, " + sparedHash
)

// notLockedOut keeps a restart from showing a user again who was locked out after their last report.
const notLockedOut = "(SELECT suspended = 0 AND not_before <= tracker.heard FROM user WHERE id = tracker.user)"

// lockoutFields returns the destinations for id and accessColumns.
func lockoutFields(l *store.Lockout) []any {
	return []any{&l.User, &l.Access.Suspended, &l.Access.NotBefore, &l.Access.Lockouts, &l.Access.Spared}
}

// activeUser is byID, but returns ErrSuspended for a suspended user.
func activeUser(ctx context.Context, q Queryer, id presence.UserID) (store.User, error) {
	u, err := byID(ctx, q, id)
	if err == nil && u.Access.Suspended {
		err = store.ErrSuspended
	}
	return u, err
}

// UserPage implements store.Administration.
func (db *DB) UserPage(ctx context.Context, after presence.PublicID, limit int) (page []store.ListedUser, err error) {
	err = db.readBatch(ctx, collect(&page, func(u *store.ListedUser) []any { return append(userFields(&u.User), &u.Seen) },
		"SELECT "+userColumns+", seen FROM user WHERE public > ? ORDER BY public LIMIT ?", string(after), limit))
	return page, err
}

// SimilarUsers implements store.Administration.
func (db *DB) SimilarUsers(ctx context.Context, ids []presence.PublicID) (map[presence.PublicID]presence.PublicID, error) {
	var wanted batch
	for _, id := range ids {
		wanted.add(string(id), strings.ToLower(string(id))) // the database's locale may fold I differently
	}
	similar := map[presence.PublicID]presence.PublicID{}
	// SQLite uses the index on lower(public) only for a value without a type affinity, which || removes.
	return similar, db.readBatch(ctx, Query{
		db.withBatch("wanted TEXT", "folded TEXT") + `SELECT wanted, coalesce((SELECT public FROM user WHERE lower(public) = folded || '' ORDER BY created, id LIMIT 1), '')
			FROM batch WHERE NOT EXISTS (SELECT 1 FROM user WHERE public = wanted)`,
		[]any{wanted.json()},
		func(row Row) error {
			var id, other presence.PublicID
			err := row.Scan(&id, &other)
			if other != "" {
				similar[id] = other
			}
			return err
		},
	})
}

// Suspend implements store.Administration.
func (db *DB) Suspend(ctx context.Context, id presence.UserID) (l store.Lockout, err error) {
	err = db.change(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		if l, err = lockOut(ctx, tx, "suspended = 1", int64(id)); err != nil {
			return err
		}
		if err := logOffers(ctx, tx, id, true); err != nil {
			return err
		}
		if err := logLastKnown(ctx, tx, id, true); err != nil {
			return err
		}
		rev, err := nextRev(ctx, tx)
		if err != nil {
			return err
		}
		return withdrawal{user: id, rev: rev, forGood: true}.apply(ctx, tx)
	})
	return l, err
}

// Unsuspend implements store.Administration. It logs nothing for the user, since no node remembers the login of a suspended user.
func (db *DB) Unsuspend(ctx context.Context, id presence.UserID) error {
	return db.change(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		if u, err := byID(ctx, tx, id); err != nil || !u.Access.Suspended {
			return err
		}
		// Doing this at the end of the suspension also covers those that were queued during it.
		if err := endNotificationsAbout(ctx, tx, id); err != nil {
			return err
		}
		// Without the record of the devices, no late fix from the time of the suspension is shown.
		if err := execAll(ctx, tx, []any{int64(id)}, "DELETE FROM lead_device WHERE user = ?", "UPDATE user SET suspended = 0 WHERE id = ?"); err != nil {
			return err
		}
		if err := logLastKnown(ctx, tx, id, false); err != nil {
			return err
		}
		return logOffers(ctx, tx, id, false)
	})
}

// RevokeAll implements store.Administration. The schema deletes the invites and subscriptions of each
// key with it, and the user's room invites at a lockout.
func (db *DB) RevokeAll(ctx context.Context, id presence.UserID, notBefore presence.Millis, spare *store.Secret) (l store.Lockout, revoked []model.DeviceID, err error) {
	spared, raised := "", greatest("not_before", "?2")
	if spare != nil {
		spared = hexHash(*spare)
	}
	err = db.change(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		if l, err = lockOut(ctx, tx, "not_before = "+raised+", spared_for = "+raised+", spared = ?3", int64(id), int64(notBefore), spared); err != nil {
			return err
		}
		if revoked, err = ScanColumn[model.DeviceID](ctx, tx, "DELETE FROM device_key WHERE user = ? AND hash <> ? RETURNING device", int64(id), spared); err != nil {
			return err
		}
		for _, device := range revoked {
			if err := resetDrops(ctx, tx, id, device); err != nil {
				return err
			}
		}
		if len(revoked) > 0 {
			if _, err := tx.ExecContext(ctx, countRevocation); err != nil {
				return err
			}
		}
		return execAll(ctx, tx, []any{int64(id)}, "DELETE FROM sign_in WHERE user = ?", deletePushSubscriptions+" AND device = ''")
	})
	slices.Sort(revoked)
	return l, revoked, err
}

// lockOut applies an assignment to user ?1, logs the lockout, and ends the user's follow links.
func lockOut(ctx context.Context, tx Tx, assignment string, args ...any) (l store.Lockout, err error) {
	row := tx.QueryRowContext(ctx, "UPDATE user SET "+assignment+", lockouts = lockouts + 1 WHERE id = ?1 RETURNING id, "+accessColumns, args...)
	if err := row.Scan(lockoutFields(&l)...); err != nil {
		return l, found(err)
	}
	logChange(tx, store.Change{Lockout: &l})
	return l, endLinks(ctx, tx, l.User)
}

// revokeKeys deletes a user's keys and unused invites.
func revokeKeys(ctx context.Context, tx Tx, id presence.UserID) error {
	return execAll(ctx, tx, []any{int64(id)},
		countRevocation+" AND EXISTS (SELECT 1 FROM device_key WHERE user = ?1)",
		"DELETE FROM device_key WHERE user = ?1",
		"DELETE FROM sign_in WHERE user = ?1",
	)
}

// Lockouts implements store.Administration.
func (db *DB) Lockouts(ctx context.Context, ids []presence.UserID) (all []store.Lockout, err error) {
	var wanted batch
	for i, id := range ids {
		wanted.add(i, int64(id))
	}
	err = db.readBatch(ctx, collect(&all, lockoutFields,
		db.withBatch("i", "wanted")+"SELECT id, "+accessColumns+" FROM batch JOIN user ON id = wanted WHERE lockouts > 0", wanted.json()))
	return all, err
}
