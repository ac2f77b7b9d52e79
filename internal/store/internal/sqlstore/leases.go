package sqlstore

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/store"
)

// Lease implements store.Leases.
func (db *DB) Lease(ctx context.Context, name, holder string, ttl time.Duration) (held bool, err error) {
	err = db.backend.Write(ctx, Write{Lock: LeaseRow}, func(ctx context.Context, tx Tx) error {
		// Without NOT EXISTS, each losing attempt would lock the row, which PostgreSQL writes to its log.
		done, err := tx.ExecContext(ctx, `INSERT INTO lease (name, holder, expires) SELECT ?1, ?2, `+db.dialect.NowMillis+` + ?3
			WHERE NOT EXISTS (SELECT 1 FROM lease WHERE name = ?1 AND holder <> ?2 AND expires > `+db.dialect.NowMillis+`)
			ON CONFLICT (name) DO UPDATE SET holder = excluded.holder, expires = excluded.expires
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
	return readValue[string](ctx, db, "SELECT coalesce(max(holder), '') FROM lease WHERE name = ? AND expires > "+db.dialect.NowMillis, name)
}

// ListLeases implements store.Leases.
func (db *DB) ListLeases(ctx context.Context) (all []store.Lease, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		all, err = ScanRows(ctx, tx, func(l *store.Lease) []any { return []any{&l.Name, &l.Holder, &l.Expired} },
			"SELECT name, holder, expires <= "+db.dialect.NowMillis+" FROM lease ORDER BY name")
		return err
	})
	return all, err
}
