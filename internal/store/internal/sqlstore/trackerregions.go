package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// TrackerRegions returns a user's places, and what SetTrackerRegions has stored for a device.
func (db *DB) TrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID) (places []model.OwnPlace, state string, renewed presence.Millis, err error) {
	err = db.readBatch(ctx,
		collect(&places, geofenceFields, selectGeofences+" ORDER BY id", int64(user)),
		Query{"SELECT state, renewed FROM tracker_region WHERE user = ? AND device = ?", []any{int64(user), string(device)}, func(row Row) error {
			return row.Scan(&state, &renewed)
		}})
	return places, state, renewed, err
}

// SetTrackerRegions stores which places a device has been sent. It keeps the devices that were renewed last.
func (db *DB) SetTrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID, state string, renewed presence.Millis) error {
	return db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(user).owners}, func(ctx context.Context, tx Tx) error {
		if _, err := tx.ExecContext(ctx, `DELETE FROM tracker_region WHERE user = ?1 AND device NOT IN (
			SELECT device FROM tracker_region WHERE user = ?1 ORDER BY renewed DESC LIMIT ?2)`, int64(user), maxCursors); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO tracker_region (user, device, state, renewed) SELECT id, ?2, ?3, ?4 FROM user WHERE id = ?1
			ON CONFLICT (user, device) DO UPDATE SET state = excluded.state, renewed = excluded.renewed`, int64(user), string(device), state, int64(renewed))
		return err
	})
}
