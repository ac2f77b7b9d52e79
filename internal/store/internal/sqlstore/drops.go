package sqlstore

import (
	"context"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// AddDrops implements store.DroppedPoints.
func (db *DB) AddDrops(ctx context.Context, drops map[presence.UserID][]model.Drop) error {
	return writeByUser(ctx, db, Write{Lock: Activity, Unsynced: true}, slices.Collect(maps.Keys(drops)), sameUser, func(ctx context.Context, tx Tx, users []presence.UserID) error {
		var rows batch
		for _, user := range users {
			for _, d := range drops[user] {
				rows.add(int64(user), string(d.Device), d.Count, int64(d.At), d.Code, d.Message)
			}
		}
		_, err := tx.ExecContext(ctx, db.withBatch("id", "device TEXT", "points", "latest", "code TEXT", "message TEXT")+`
			INSERT INTO dropped (user, device, points, latest, code, message)
			SELECT * FROM batch WHERE EXISTS (SELECT 1 FROM user WHERE id = batch.id)
			ON CONFLICT (user, device) DO UPDATE SET points = dropped.points + excluded.points,
				latest = CASE WHEN excluded.latest < dropped.latest THEN dropped.latest ELSE excluded.latest END,
				code = CASE WHEN excluded.latest < dropped.latest THEN dropped.code ELSE excluded.code END,
				message = CASE WHEN excluded.latest < dropped.latest THEN dropped.message ELSE excluded.message END`, rows.json())
		if err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, db.withIDs()+`DELETE FROM dropped WHERE (user, device) IN (
			SELECT user, device FROM (
				SELECT user, device, row_number() OVER (PARTITION BY user ORDER BY latest DESC, device) AS n
				FROM dropped WHERE user IN (SELECT id FROM batch)) ranked
			WHERE n > ?)`, idBatch(users).json(), store.MaxDrops)
		return err
	})
}

// Drops implements store.DroppedPoints.
func (db *DB) Drops(ctx context.Context, user presence.UserID) (all []model.Drop, err error) {
	return readRows(ctx, db, func(d *model.Drop) []any {
		return []any{&d.Device, &d.Count, &d.At, &d.Code, &d.Message}
	}, "SELECT device, points, latest, code, message FROM dropped WHERE user = ? ORDER BY device", int64(user))
}

func resetDrops(ctx context.Context, tx Tx, user presence.UserID, device model.DeviceID) error {
	_, err := tx.ExecContext(ctx, "DELETE FROM dropped WHERE user = ? AND device = ?", int64(user), string(device))
	return err
}
