package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Seen implements store.Circles.
func (db *DB) Seen(ctx context.Context, all []store.Sighting) error {
	w := Write{Lock: Activity}
	if len(all) == 1 { // precedes each change of a share, and cannot deadlock
		w.Lock = OneRow
	}
	return writeByUser(ctx, db, w, all, func(s store.Sighting) presence.UserID { return s.User }, func(ctx context.Context, tx Tx, some []store.Sighting) error {
		var rows batch
		for _, s := range some {
			rows.add(int64(s.User), int64(s.At))
		}
		_, err := tx.ExecContext(ctx, db.withBatch("id", "at")+`UPDATE user SET seen = b.at
			FROM (SELECT id, max(at) AS at FROM batch GROUP BY id) b WHERE user.id = b.id AND seen < b.at`, rows.json())
		return err
	})
}

// sharedSeen is the last report of user u that was not hidden from everyone.
const sharedSeen = "CASE WHEN u.mode <> 2 AND u.seen > u.shown_since THEN u.seen ELSE u.hidden_seen END"

// seenThrough is the last report of user u that the friend of u's friendship t may know of.
// It equals friend.lastSeen.
func seenThrough(t string) string {
	return "CASE WHEN " + t + ".mode <> 2 AND " + sharedSeen + " > " + greatest(t+".since", t+".seen") + " THEN " + sharedSeen + " ELSE " + t + ".seen END"
}

// lastSeen is the last report of the friend that the user may know of, given the friend's sharedSeen.
func (f *friend) lastSeen(shared presence.Millis) presence.Millis {
	if f.Theirs.Mode != presence.None && shared > max(f.since, f.seen) {
		return shared
	}
	return f.seen
}

// sinceFriendship is the column since of a friendship of user a that begins at a time. The stored
// report alone would not do, because the user's actor may know of a later one from before that time.
func sinceFriendship(began string) string {
	return "(SELECT " + greatest("seen", "CAST("+began+" AS bigint) - 1") + " FROM user WHERE id = a)"
}

// turn updates the row of friendship in which id begins or ceases to hide from a friend.
// seen keeps the last report before hiding, and since the last one before it ended.
func turn(tx *loggedTx, id, friend presence.UserID, was, is presence.Mode) {
	rows, args := " FROM user u WHERE u.id = ?1 AND user = ?1 AND friend = ?2", []any{int64(id), int64(friend)}
	switch {
	case (was == presence.None) == (is == presence.None):
	case is != presence.None:
		tx.later("UPDATE friendship SET since = u.seen"+rows, args...)
	default:
		tx.later("UPDATE friendship SET seen = "+seenThrough("friendship")+rows, args...)
	}
}

// turnAll is turn for hiding from everyone, which is kept in the user's own row.
func turnAll(tx *loggedTx, id presence.UserID, was, is presence.Mode) {
	switch {
	case (was == presence.None) == (is == presence.None):
	case is != presence.None:
		tx.later("UPDATE user SET shown_since = seen WHERE id = ?", int64(id))
	default:
		tx.later("UPDATE user SET hidden_seen = seen WHERE id = ? AND seen > shown_since", int64(id))
	}
}

// Ending implements store.Circles.
func (db *DB) Ending(ctx context.Context, now presence.Millis, limit int) ([]store.Ending, error) {
	return readRows(ctx, db, func(e *store.Ending) []any { return []any{&e.User, &e.Friend, &e.Public} },
		`SELECT id, 0, '' FROM user WHERE until <> 0 AND until <= ?1
			UNION ALL SELECT f.user, f.friend, u.public FROM friendship f JOIN user u ON u.id = f.friend WHERE f.until <> 0 AND f.until <= ?1
			LIMIT ?2`, int64(now), limit)
}
