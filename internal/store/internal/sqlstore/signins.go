package sqlstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// AddSignIn implements store.SignIns.
func (db *DB) AddSignIn(ctx context.Context, user presence.UserID, invite store.Secret, expires presence.Millis) error {
	return db.update(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		if _, err := activeUser(ctx, tx, user); err != nil {
			return err
		}
		return insertSignIn(ctx, tx, user, invite, expires, "")
	})
}

// ReplaceSignIns implements store.SignIns.
func (db *DB) ReplaceSignIns(ctx context.Context, user presence.UserID, invite store.Secret, expires, now presence.Millis) (int, error) {
	var replaced int64
	err := db.update(ctx, ofUsers(user), func(ctx context.Context, tx Tx) (err error) {
		if _, err := activeUser(ctx, tx, user); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "DELETE FROM sign_in WHERE user = ? AND expires <= ?", int64(user), int64(now)); err != nil {
			return err
		}
		if replaced, err = Affected(ctx, tx, "DELETE FROM sign_in WHERE user = ?", int64(user)); err != nil {
			return err
		}
		return insertSignIn(ctx, tx, user, invite, expires, "")
	})
	return int(replaced), err
}

// insertSignIn stores an invite. issuer is the hash of the browser key that asks for it; "" = the operator does.
func insertSignIn(ctx context.Context, tx Tx, user presence.UserID, invite store.Secret, expires presence.Millis, issuer string) error {
	if _, err := tx.ExecContext(ctx, `DELETE FROM sign_in WHERE user = ?1 AND hash NOT IN
		(SELECT hash FROM sign_in WHERE user = ?1 ORDER BY expires DESC LIMIT ?2)`, int64(user), store.MaxSignIns-1); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, "INSERT INTO sign_in (hash, user, expires, issuer) VALUES (?, ?, ?, nullif(?, ''))", hexHash(invite), int64(user), int64(expires), issuer)
	return err
}

func selectSignIn(ctx context.Context, q Queryer, invite store.Secret, now presence.Millis) (user presence.UserID, s model.SignIn, err error) {
	var suspended bool
	err = q.QueryRowContext(ctx, `SELECT u.id, u.public, u.name, s.expires, u.suspended FROM sign_in s JOIN user u ON u.id = s.user
		WHERE s.hash = ? AND s.expires > ?`, hexHash(invite), int64(now)).Scan(&user, &s.User, &s.Name, &s.Expires, &suspended)
	if suspended {
		err = store.ErrSuspended
	}
	return user, s, found(err)
}

// SignIn implements store.SignIns.
func (db *DB) SignIn(ctx context.Context, invite store.Secret, now presence.Millis) (s model.SignIn, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		_, s, err = selectSignIn(ctx, tx, invite, now)
		return err
	})
	return s, err
}

// RedeemSignIn implements store.SignIns. If the user created the invite, their other browsers are notified.
func (db *DB) RedeemSignIn(ctx context.Context, invite, key store.Secret, device model.DeviceID, now presence.Millis) (k model.DeviceKey, err error) {
	invited := ofUsers().searching("SELECT user, 0 FROM sign_in WHERE hash = ?", hexHash(invite))
	err = db.notifying(ctx, invited, now, func(tx *alertTx) error {
		user, s, err := selectSignIn(tx.ctx, tx, invite, now)
		if err != nil {
			return err
		}
		if err := need(tx, ofUsers(user)); err != nil {
			return err
		}
		var own int
		if err := tx.QueryRowContext(tx.ctx, "DELETE FROM sign_in WHERE hash = ? RETURNING CASE WHEN issuer IS NOT NULL AND inviter IS NULL THEN 1 ELSE 0 END", hexHash(invite)).Scan(&own); err != nil {
			return err
		}
		k = model.DeviceKey{User: user, Public: s.User, Device: device, Browser: true, Created: now, LastSeen: now}
		if err := insertNumbered(tx.ctx, tx, &k, key); err != nil || own == 0 {
			return err
		}
		logChange(tx.loggedTx, store.Change{SignedIn: user})
		return tx.notify(&model.Alert{Kind: model.SignInAlert, User: s.User, TS: now, Name: string(k.Device)}, user, []presence.UserID{user})
	})
	return k, err
}

// insertNumbered stores a key, and appends a number to its name if that is taken.
func insertNumbered(ctx context.Context, tx Tx, k *model.DeviceKey, key store.Secret) error {
	existing, err := ScanRows(ctx, tx, keyFields, selectKeys("k.user = ?"), int64(k.User))
	if err != nil {
		return err
	}
	for n, name := 2, k.Device; ; n++ {
		if err := insertKey(ctx, tx, *k, key, existing); !errors.Is(err, store.ErrTaken) {
			return err
		}
		k.Device = model.DeviceID(fmt.Sprintf("%.*s %d", presence.MaxIDLength-len(" 99"), name, n))
	}
}

// CancelSignIns implements store.SignIns.
func (db *DB) CancelSignIns(ctx context.Context, user presence.UserID) error {
	return db.update(ctx, ofUsers(user), execOnly("DELETE FROM sign_in WHERE user = ?", int64(user)))
}
