package sqlstore

import (
	"context"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// SaveTrackers implements store.Trackers.
func (db *DB) SaveTrackers(ctx context.Context, all []store.Tracker) error {
	latest := make(map[presence.UserID]store.Tracker, len(all)) // an upsert may touch a row only once
	for _, t := range all {
		if known, ok := latest[t.User]; !ok || known.Heard < t.Heard {
			latest[t.User] = t
		}
	}
	return writeByUser(ctx, db, Write{Lock: Activity}, slices.Collect(maps.Keys(latest)), sameUser, func(ctx context.Context, tx Tx, users []presence.UserID) error {
		var rows batch
		for _, user := range users {
			t := latest[user]
			rows.add(int64(t.User), string(t.Device), int64(t.TS), int64(t.Heard), int64(t.Rests), int64(t.Every))
		}
		_, err := tx.ExecContext(ctx, db.withBatch("id", "device TEXT", "ts", "heard", "rests", "every")+`
			INSERT INTO tracker (user, device, ts, heard, rests, every)
			SELECT * FROM batch WHERE EXISTS (SELECT 1 FROM user WHERE id = batch.id)
			ON CONFLICT (user) DO UPDATE SET device = excluded.device, ts = excluded.ts, heard = excluded.heard,
				rests = excluded.rests, every = excluded.every WHERE tracker.heard < excluded.heard`, rows.json())
		return err
	})
}

// Trackers implements store.Trackers.
func (db *DB) Trackers(ctx context.Context, since presence.Millis, after presence.UserID, limit int) (all []store.Tracker, err error) {
	return readRows(ctx, db, func(t *store.Tracker) []any {
		return []any{&t.User, &t.Device, &t.TS, &t.Heard, &t.Rests, &t.Every}
	}, "SELECT user, device, ts, heard, rests, every FROM tracker WHERE user > ? AND heard > ?"+notLockedOut+" ORDER BY user LIMIT ?", int64(after), int64(since), max(limit, 0))
}
