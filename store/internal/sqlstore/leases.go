package sqlstore

import (
	"context"
	"time"
)

// oldExpiry is the last expiry that a node of an earlier release has written.
const oldExpiry = "CASE WHEN lease.expires = lease.own_expires THEN lease.old_expires ELSE lease.expires END"

// OldNodes returns the condition that a node of an earlier release has run within the last minute.
// Every node renews this lease, and such a node cannot start once the schema is newer.
func (d Dialect) OldNodes() string {
	return "EXISTS (SELECT 1 FROM lease WHERE name = 'deployment' AND " + oldExpiry + " > " + d.NowMillis + " - 60000)"
}

// Lease implements store.Leases.
func (db *DB) Lease(ctx context.Context, name, holder string, ttl time.Duration) (held bool, err error) {
	err = db.backend.Write(ctx, Write{Lock: LeaseRow}, func(ctx context.Context, tx Tx) error {
		// Without NOT EXISTS, each losing attempt would lock the row, which PostgreSQL writes to its log.
		done, err := tx.ExecContext(ctx, `WITH until AS MATERIALIZED (SELECT `+db.dialect.NowMillis+` + ?3 AS at)
			INSERT INTO lease (name, holder, expires, own_expires) SELECT ?1, ?2, at, at FROM until
			WHERE NOT EXISTS (SELECT 1 FROM lease WHERE name = ?1 AND holder <> ?2 AND expires > `+db.dialect.NowMillis+`)
			ON CONFLICT (name) DO UPDATE SET holder = excluded.holder, expires = excluded.expires, own_expires = excluded.expires, old_expires = `+oldExpiry+`
			WHERE lease.holder = excluded.holder OR lease.expires <= `+db.dialect.NowMillis, name, holder, ttl.Milliseconds())
		if err != nil {
			return err
		}
		n, err := done.RowsAffected()
		held = n == 1
		return err
	})
	return held && err == nil, err
}

// EndLease implements store.Leases.
func (db *DB) EndLease(ctx context.Context, name, holder string) error {
	return db.backend.Write(ctx, Write{Lock: LeaseRow}, func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, "DELETE FROM lease WHERE name = ? AND holder = ?", name, holder)
		return err
	})
}

// LeaseHolder implements store.Leases.
func (db *DB) LeaseHolder(ctx context.Context, name string) (holder string, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, "SELECT coalesce(max(holder), '') FROM lease WHERE name = ? AND expires > "+db.dialect.NowMillis, name).Scan(&holder)
	})
	return holder, err
}
