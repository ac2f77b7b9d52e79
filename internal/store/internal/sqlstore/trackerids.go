package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// TrackerIDs implements store.TrackerIDs.
func (db *DB) TrackerIDs(ctx context.Context, viewer presence.UserID) (map[presence.PublicID]string, error) {
	ids := map[presence.PublicID]string{}
	return ids, db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanMap(ctx, tx, ids, "SELECT u.public, t.tid FROM tracker_id t JOIN user u ON u.id = t.friend WHERE t.user = ?", int64(viewer))
	})
}

// AddTrackerIDs implements store.TrackerIDs.
func (db *DB) AddTrackerIDs(ctx context.Context, viewer presence.UserID, ids map[presence.PublicID]string) error {
	var rows batch
	for friend, tid := range ids {
		rows.add(string(friend), tid)
	}
	return db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(viewer).owners}, execOnly(
		db.withBatch("public TEXT", "tid TEXT")+`INSERT INTO tracker_id (user, friend, tid)
		SELECT ?2, u.id, tid FROM batch CROSS JOIN user u WHERE u.public = batch.public AND EXISTS (SELECT 1 FROM user WHERE id = ?2)
		ON CONFLICT DO NOTHING`, rows.json(), int64(viewer)))
}
