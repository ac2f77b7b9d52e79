package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// SaveLeads implements store.Leads.
func (db *DB) SaveLeads(ctx context.Context, all []store.Lead) error {
	return writeByUser(ctx, db, Write{Lock: Activity}, all, func(l store.Lead) presence.UserID { return l.User }, func(ctx context.Context, tx Tx, some []store.Lead) error {
		var rows batch
		for _, l := range some {
			rows.add(int64(l.User), int64(l.Saved), l.State)
		}
		// The scalar subquery is always an index lookup; EXISTS may read all users.
		_, err := tx.ExecContext(ctx, db.withBatch("id", "saved", "state TEXT")+`INSERT INTO lead_device (user, saved, state)
			SELECT * FROM batch WHERE (SELECT true FROM user WHERE id = batch.id)
			ON CONFLICT (user) DO UPDATE SET saved = excluded.saved, state = excluded.state
			WHERE lead_device.saved <= excluded.saved`, rows.json())
		return err
	})
}
