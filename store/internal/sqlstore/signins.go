package sqlstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// AddSignIn implements store.SignIns.
func (db *DB) AddSignIn(ctx context.Context, user presence.UserID, invite store.Secret, expires presence.Millis) error {
	return db.change(ctx, func(ctx context.Context, tx Tx) error {
		if _, err := activeUser(ctx, tx, user); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM sign_in WHERE user = ?1 AND hash NOT IN
			(SELECT hash FROM sign_in WHERE user = ?1 ORDER BY expires DESC LIMIT ?2)`, int64(user), store.MaxSignIns-1); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, "INSERT INTO sign_in (hash, user, expires) VALUES (?, ?, ?)", hexHash(invite), int64(user), int64(expires))
		return err
	})
}

func selectSignIn(ctx context.Context, q Queryer, invite store.Secret, now presence.Millis) (user presence.UserID, s presence.SignIn, err error) {
	var suspended bool
	err = q.QueryRowContext(ctx, `SELECT u.id, u.public, u.name, s.expires, u.suspended FROM sign_in s JOIN user u ON u.id = s.user
		WHERE s.hash = ? AND s.expires > ?`, hexHash(invite), int64(now)).Scan(&user, &s.User, &s.Name, &s.Expires, &suspended)
	if suspended {
		err = store.ErrSuspended
	}
	return user, s, found(err)
}

// SignIn implements store.SignIns.
func (db *DB) SignIn(ctx context.Context, invite store.Secret, now presence.Millis) (s presence.SignIn, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		_, s, err = selectSignIn(ctx, tx, invite, now)
		return err
	})
	return s, err
}

// RedeemSignIn implements store.SignIns.
func (db *DB) RedeemSignIn(ctx context.Context, invite, key store.Secret, device presence.DeviceID, now presence.Millis) (k presence.DeviceKey, err error) {
	err = db.change(ctx, func(ctx context.Context, tx Tx) error {
		user, s, err := selectSignIn(ctx, tx, invite, now)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "DELETE FROM sign_in WHERE hash = ?", hexHash(invite)); err != nil {
			return err
		}
		existing, err := selectKeys(ctx, tx, "k.user = ?", int64(user))
		if err != nil {
			return err
		}
		k = presence.DeviceKey{User: user, Public: s.User, Device: device, Browser: true, Created: now, LastSeen: now}
		for n := 2; ; n++ {
			if err := insertKey(ctx, tx, k, key, existing); !errors.Is(err, store.ErrTaken) {
				return err
			}
			k.Device = presence.DeviceID(fmt.Sprintf("%.*s %d", presence.MaxIDLength-len(" 99"), device, n))
		}
	})
	return k, err
}

// CancelSignIns implements store.SignIns.
func (db *DB) CancelSignIns(ctx context.Context, user presence.UserID) error {
	return db.change(ctx, func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, "DELETE FROM sign_in WHERE user = ?", int64(user))
		return err
	})
}
