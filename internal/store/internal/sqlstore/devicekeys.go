package sqlstore

import (
	"context"
	"database/sql"
	"encoding/hex"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// countRevocation lets a restore of SQLite tell whether a database continues a backup.
const countRevocation = "UPDATE counter SET value = value + 1 WHERE name = 'revocations'"

func hexHash(s store.Secret) string { return hex.EncodeToString(s[:]) }

func keyFields(k *model.DeviceKey) []any {
	return []any{&k.User, &k.Public, &k.Device, &k.Browser, &k.Created, &k.LastSeen, &k.Access.Suspended, &k.Access.NotBefore, &k.Access.Lockouts, &k.Access.Spared, &k.Pools}
}

func selectKeys(where string) string {
	return `SELECT u.id, u.public, k.device, k.browser, k.created, k.seen, ` + accessColumns + `,
		coalesce((SELECT pools FROM member_pool WHERE user = k.user AND k.browser <> 0), '') FROM device_key k JOIN user u ON u.id = k.user
		WHERE ` + where + " ORDER BY k.created, k.device"
}

// insertKey returns ErrTaken or ErrTooMany without failing the transaction.
func insertKey(ctx context.Context, tx Tx, k model.DeviceKey, key store.Secret, existing []model.DeviceKey) error {
	switch {
	case slices.ContainsFunc(existing, func(e model.DeviceKey) bool { return e.Device == k.Device }):
		return store.ErrTaken
	case len(existing) >= model.MaxDeviceKeys:
		return store.ErrTooMany
	}
	_, err := tx.ExecContext(ctx, "INSERT INTO device_key (hash, user, device, browser, created, seen) VALUES (?, ?, ?, ?, ?, ?)",
		hexHash(key), int64(k.User), string(k.Device), k.Browser, int64(k.Created), int64(k.LastSeen))
	return err
}

// AddAppKey implements store.DeviceKeys.
func (db *DB) AddAppKey(ctx context.Context, user presence.UserID, device model.DeviceID, key store.Secret, now presence.Millis) error {
	return db.update(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		if _, err := activeUser(ctx, tx, user); err != nil {
			return err
		}
		existing, err := ScanRows(ctx, tx, keyFields, selectKeys("k.user = ?"), int64(user))
		if err != nil {
			return err
		}
		if err := insertKey(ctx, tx, model.DeviceKey{User: user, Device: device, Created: now}, key, existing); err != nil {
			return err
		}
		return resetDrops(ctx, tx, user, device)
	})
}

// DeviceKey implements store.DeviceKeys.
func (db *DB) DeviceKey(ctx context.Context, key store.Secret) (model.DeviceKey, error) {
	return readRow(ctx, db, keyFields, selectKeys("k.hash = ?"), hexHash(key))
}

// DeviceKeys implements store.DeviceKeys.
func (db *DB) DeviceKeys(ctx context.Context, user presence.UserID) ([]model.DeviceKey, error) {
	return readRows(ctx, db, keyFields, selectKeys("k.user = ?"), int64(user))
}

// TouchKey implements store.DeviceKeys.
func (db *DB) TouchKey(ctx context.Context, key store.Secret, now presence.Millis) error {
	return db.backend.Write(ctx, Write{Lock: OneRow, Unsynced: true}, execOnly("UPDATE device_key SET seen = ? WHERE hash = ?", int64(now), hexHash(key)))
}

// RevokeKey implements store.DeviceKeys.
func (db *DB) RevokeKey(ctx context.Context, user presence.UserID, device model.DeviceID) error {
	return db.change(ctx, allAccounts, func(ctx context.Context, tx Tx) error {
		row := tx.QueryRowContext(ctx, "DELETE FROM device_key WHERE user = ? AND device = ? RETURNING 1", int64(user), string(device))
		if err := found(row.Scan(new(int))); err != nil {
			return err
		}
		if err := resetDrops(ctx, tx, user, device); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, countRevocation)
		return err
	})
}

// RevokedKeys implements store.Revocations.
func (db *DB) RevokedKeys(ctx context.Context, keys []store.Secret) (revoked []store.Secret, err error) {
	var hashes batch
	for i, key := range keys {
		hashes.add(i, hexHash(key))
	}
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var i int
			err := rows.Scan(&i)
			revoked = append(revoked, keys[i])
			return err
		}, db.withBatch("i", "hash TEXT")+"SELECT i FROM batch WHERE NOT EXISTS (SELECT 1 FROM device_key k WHERE k.hash = batch.hash)", hashes.json())
	})
	return revoked, err
}
