package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/presence"
)

// The statements in this file run on a restored database that no node uses. It may have any
// earlier schema, so has reports whether a table exists.

// ClearOutdated removes what is out of date in any backup, and records the time in the counter "restored".
func ClearOutdated(ctx context.Context, tx Tx, has func(table string) bool, now presence.Millis) error {
	for _, t := range Tables {
		if t.Restored == "" || !has(t.Name) {
			continue
		}
		if _, err := tx.ExecContext(ctx, t.Restored); err != nil {
			return fmt.Errorf("clear %s: %w", t.Name, err)
		}
	}
	_, err := tx.ExecContext(ctx, "INSERT INTO counter (name, value) VALUES ('raised-restored', ?) ON CONFLICT (name) DO UPDATE SET value = excluded.value", int64(now))
	return err
}

// Calling returns the users whose SOS ClearOutdated would end, in order.
func Calling(ctx context.Context, tx Tx, has func(table string) bool) ([]presence.PublicID, error) {
	if !has("sos") {
		return nil, nil
	}
	return ScanColumn[presence.PublicID](ctx, tx, "SELECT public FROM user WHERE id IN (SELECT user FROM sos) ORDER BY public")
}

// EndUnverified ends all follow links, invites, guests and subscriptions, because their users may
// have ended any of them since the backup. Keys remain: without them, nobody could sign in to
// see what has happened, and tracking apps would discard positions.
func EndUnverified(ctx context.Context, tx Tx, has func(table string) bool, now presence.Millis) (ending.Report, error) {
	r, at := ending.Report{Unverified: true}, []any{int64(now)}
	if has("push_subscription") {
		if err := readAll(ctx, tx, collect(&r.Unalerted, func(user *presence.PublicID) []any { return []any{user} },
			"SELECT public FROM user WHERE id IN (SELECT user FROM push_subscription) ORDER BY public")); err != nil {
			return r, err
		}
	}
	for _, s := range []struct {
		table, statement string
		args             []any
		count            *int
	}{
		{"room", "UPDATE room AS r SET until = 0 WHERE until > ? AND " + isLink, at, &r.Links}, // EndRooms deletes them
		{"invite", "DELETE FROM invite WHERE until > ? AND (uses IS NULL OR uses > 0)", at, &r.Invites},
		{"sign_in", "DELETE FROM sign_in WHERE expires > ?", at, &r.Invites},
		// These accounts may have been claimed since, so the loss of their invites must not erase them.
		{"unclaimed", "DELETE FROM unclaimed", nil, new(int)},
		{"stay", "DELETE FROM stay WHERE user >= " + firstGuest, nil, new(int)},
		{"guest", "DELETE FROM guest", nil, &r.Guests},
		{"push_subscription", "DELETE FROM push_subscription", nil, new(int)},
	} {
		if !has(s.table) {
			continue
		}
		n, err := Affected(ctx, tx, s.statement, s.args...)
		if err != nil {
			return r, fmt.Errorf("end the access in %s: %w", s.table, err)
		}
		*s.count += int(n)
	}
	return r, nil
}

// FinishRestore is ClearOutdated and EndUnverified for a database that other tools have restored.
// It is for kith restore --in-place.
func (db *DB) FinishRestore(ctx context.Context, now presence.Millis) (r ending.Report, err error) {
	err = db.backend.Write(ctx, Write{Lock: Everything}, func(ctx context.Context, tx Tx) error {
		all := func(string) bool { return true }
		calling, err := Calling(ctx, tx, all)
		if err != nil {
			return err
		}
		if err := ClearOutdated(ctx, tx, all, now); err != nil {
			return err
		}
		if err := db.skipTenures(ctx, tx, now); err != nil {
			return err
		}
		r, err = EndUnverified(ctx, tx, all, now)
		r.Calling = calling
		return err
	})
	return r, err
}
