package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Seen implements store.Circles.
func (db *DB) Seen(ctx context.Context, all []store.Sighting) error {
	var rows batch
	for _, s := range all {
		rows.add(int64(s.User), int64(s.At))
	}
	w := Write{Lock: Activity}
	if len(all) == 1 { // precedes each change of a share, and cannot deadlock
		w.Lock = OneRow
	}
	return db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, db.withBatch("id", "at")+`UPDATE user SET seen = b.at
			FROM (SELECT id, max(at) AS at FROM batch GROUP BY id) b WHERE user.id = b.id AND seen < b.at`, rows.json())
		return err
	})
}

// turn keeps what friends know of when id was last seen, before id's share goes from
// was to is: with one friend, or with everyone (0).
func turn(tx *loggedTx, id, friend presence.UserID, was, is presence.Mode) {
	switch {
	case (was == presence.None) == (is == presence.None):
	case is != presence.None:
		tx.later("UPDATE friendship SET since = u.seen FROM user u WHERE u.id = ?1 AND user = ?1 AND ?2 IN (0, friend)",
			int64(id), int64(friend))
	default:
		tx.later(`UPDATE friendship SET seen = u.seen FROM user u WHERE u.id = ?1 AND user = ?1 AND ?2 IN (0, friend)
			AND u.seen > since AND u.mode <> ?3 AND friendship.mode <> ?3`, int64(id), int64(friend), presence.None)
	}
}

// Ending implements store.Circles.
func (db *DB) Ending(ctx context.Context, now presence.Millis, limit int) (all []store.Ending, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var e store.Ending
			err := rows.Scan(&e.User, &e.Friend, &e.Public)
			all = append(all, e)
			return err
		}, `SELECT id, 0, '' FROM user WHERE until <> 0 AND until <= ?1
			UNION ALL SELECT f.user, f.friend, u.public FROM friendship f JOIN user u ON u.id = f.friend WHERE f.until <> 0 AND f.until <= ?1
			LIMIT ?2`, int64(now), limit)
	})
	return all, err
}
