package sqlstore

import (
	"context"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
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
			rows.add(int64(t.User), string(t.Device), int64(t.TS), int64(t.Heard), int64(t.Rests), int64(t.Every), int64(t.Home), int64(t.Session))
		}
		_, err := tx.ExecContext(ctx, db.withBatch("id", "device TEXT", "ts", "heard", "rests", "every", "home", "session")+`
			INSERT INTO tracker (user, device, ts, heard, rests, every, home, session)
			SELECT * FROM batch WHERE EXISTS (SELECT 1 FROM user WHERE id = batch.id)
			ON CONFLICT (user) DO UPDATE SET device = excluded.device, ts = excluded.ts, heard = excluded.heard,
				rests = excluded.rests, every = excluded.every,
				home = CASE WHEN excluded.session >= tracker.session THEN excluded.home ELSE tracker.home END,
				session = `+greatest("tracker.session", "excluded.session")+`
			WHERE tracker.heard < excluded.heard`, rows.json())
		return err
	})
}

// Trackers implements store.Trackers.
func (db *DB) Trackers(ctx context.Context, since presence.Millis, after presence.UserID, limit int) (all []store.Tracker, err error) {
	return readRows(ctx, db, trackerFields, "SELECT user, device, ts, heard, rests, every, home, session FROM tracker WHERE user > ? AND heard > ? AND "+
		notLockedOut+" ORDER BY user LIMIT ?", int64(after), int64(since), max(limit, 0))
}

func trackerFields(t *store.Tracker) []any {
	return []any{&t.User, &t.Device, &t.TS, &t.Heard, &t.Rests, &t.Every, &t.Home, &t.Session}
}

// MoveTrackers implements trackerhome.Store.
func (db *DB) MoveTrackers(ctx context.Context, moves []trackerhome.Move) error {
	userOf := func(m trackerhome.Move) presence.UserID { return m.User }
	return writeByUser(ctx, db, Write{Lock: Activity}, moves, userOf, func(ctx context.Context, tx Tx, moves []trackerhome.Move) error {
		var rows batch
		for _, m := range moves {
			rows.add(int64(m.User), int64(m.Home), int64(m.Session))
		}
		// Both the old and the new home report a move, and the second write changes nothing.
		_, err := tx.ExecContext(ctx, db.withBatch("id", "new_home", "new_session")+`
			UPDATE tracker SET home = new_home, session = new_session FROM batch
			WHERE user = id AND user `+db.among("SELECT id FROM batch")+`
				AND session <= new_session AND (home <> new_home OR session <> new_session)`, rows.json())
		return err
	})
}

// HomesOfTrackers implements trackerhome.Store. Unlike DISTINCT, it reads one index entry per home.
func (db *DB) HomesOfTrackers(ctx context.Context) ([]store.Home, error) {
	return readColumn[store.Home](ctx, db, `WITH RECURSIVE homes (home) AS (
			SELECT min(home) FROM tracker
			UNION ALL SELECT (SELECT min(home) FROM tracker WHERE home > homes.home) FROM homes WHERE home IS NOT NULL
		) SELECT home FROM homes WHERE home IS NOT NULL ORDER BY home`)
}

// trackerSlot is trackerhome.Slot, spelled as in the index tracker_home.
const trackerSlot = "(user % 1024 * 633 % 1024)"

// TrackersIn implements trackerhome.Store.
func (db *DB) TrackersIn(ctx context.Context, r trackerhome.Range, limit int) ([]store.Tracker, error) {
	return readRows(ctx, db, trackerFields, `SELECT user, device, ts, CASE WHEN `+notLockedOut+` THEN heard ELSE 0 END, rests, every, home, session
		FROM tracker WHERE home = ?1 AND `+trackerSlot+` >= ?2 AND `+trackerSlot+` < ?3 AND (`+trackerSlot+` > ?2 OR user > ?4)
		ORDER BY `+trackerSlot+`, user LIMIT ?5`, int64(r.Home), r.From, r.To, int64(r.After), max(limit, 0))
}
