package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/presence"
)

// An actor is overdue if its deadline has passed, or if it has yet to handle an erasure. The
// queries in this file find such actors by index, and read no others. In each, ?1 is the time.

// roomDeadlinePassed is true of a row w of room_actor. A deadline after the end of its room is never delivered.
const roomDeadlinePassed = "w.wake <> 0 AND w.wake > 0 AND w.wake <= ?1 AND w.wake <= (SELECT until FROM room WHERE id = w.room)"

// overduePage returns the query for a page of a part. ?2 and ?3 are the cursor's Wake and ID, and ?4 is the limit.
func (db *DB) overduePage(part storedactor.Part) string {
	among := func(ids string) string { return fmt.Sprintf(db.dialect.Among, ids) }
	const ofDurable = "SELECT " + listedColumns + " FROM durable_actor a WHERE a.id "
	switch part {
	case storedactor.Erasures:
		// With user, PostgreSQL sees that the order is that of the index.
		return ofDurable + among(`SELECT actor FROM (SELECT DISTINCT user, actor FROM durable_user
			WHERE user IS NULL AND actor > ?3 ORDER BY user, actor LIMIT ?4) page`) + " ORDER BY a.id"
	case storedactor.Deadlines:
		// With a comparison of rows, SQLite would read all actors of the cursor's deadline for each page.
		return ofDurable + among(`SELECT actor FROM (SELECT actor FROM durable_due WHERE wake <> 0 AND wake = ?2 AND actor > ?3 ORDER BY wake, actor LIMIT ?4) same
			UNION ALL SELECT actor FROM (SELECT actor FROM durable_due WHERE wake <> 0 AND wake > ?2 AND wake <= ?1 ORDER BY wake, actor LIMIT ?4) later`) +
			" ORDER BY a.wake, a.id LIMIT ?4"
	}
	return `SELECT a.room, (SELECT kind FROM room WHERE id = a.room), (SELECT public FROM room WHERE id = a.room), coalesce(length(a.state), 0), ` +
		greatest("a.wake", "0") + `, (SELECT count(*) FROM room_erased WHERE room = a.room) FROM room_actor a WHERE a.room ` +
		among("SELECT room FROM (SELECT room + 0 AS room FROM room_actor w WHERE "+roomDeadlinePassed+
			" UNION ALL SELECT room FROM room_erased) due WHERE room > ?3 GROUP BY room ORDER BY room LIMIT ?4") + " ORDER BY a.room"
}

// ListOverdueActors returns at most limit overdue actors: the durable ones with an erasure, then
// the other durable ones by deadline, then those of rooms. The kind "" stands for all. A page may
// be short or empty; next is nil only after the last.
func (db *DB) ListOverdueActors(ctx context.Context, kind string, after storedactor.Cursor, now presence.Millis, limit int) (page []storedactor.Actor, next *storedactor.Cursor, err error) {
	for part := after.Part; part <= storedactor.Rooms; part++ {
		rows, err := readRows(ctx, db, (*listedActor).fields, db.overduePage(part), int64(now), after.Wake, after.ID, limit)
		if err != nil {
			return nil, nil, err
		}
		for i := range rows {
			row := &rows[i]
			row.Room = part == storedactor.Rooms
			listedBefore := part == storedactor.Deadlines && row.Erasures > 0
			wanted := kind == "" || kind == row.Kind
			if wanted && !listedBefore {
				page = append(page, row.described())
			}
		}
		if len(rows) == limit {
			last := &rows[limit-1]
			return page, &storedactor.Cursor{Part: part, Wake: int64(last.Deadline), ID: last.id}, nil
		}
		after, limit = storedactor.Cursor{}, limit-len(rows)
	}
	return page, nil, nil
}

// selectOverdueKinds returns, for each kind, its oldest deadline or erasure, and whether an erasure
// has no time yet. The subquery keeps a planner from grouping by a scan of the index on kind.
const selectOverdueKinds = `SELECT kind, min(CASE WHEN since = 0 THEN ?1 ELSE since END), min(since) = 0 FROM (
		SELECT kind, wake AS since FROM durable_due WHERE wake <> 0 AND wake > 0 AND wake <= ?1
		UNION ALL SELECT (SELECT kind FROM durable_actor WHERE id = u.actor), noticed FROM durable_user u WHERE user IS NULL
		UNION ALL SELECT (SELECT kind FROM room WHERE id = w.room), wake FROM room_actor w WHERE ` + roomDeadlinePassed + `
		UNION ALL SELECT (SELECT kind FROM room WHERE id = e.room), noticed FROM room_erased e
	) waiting WHERE kind IS NOT NULL GROUP BY kind`

// maxNoticed bounds the rows of a table that one call of OverdueKinds writes. Only the oldest matters.
const maxNoticed = 2000

// OverdueKinds returns the time of the oldest waiting deadline or erasure of each kind that has
// one. An erasure has the time of the first call, on any node, that found it.
func (db *DB) OverdueKinds(ctx context.Context, now presence.Millis) (map[string]presence.Millis, error) {
	oldest, unnoticed := map[string]presence.Millis{}, false
	err := db.readBatch(ctx, Query{selectOverdueKinds, []any{int64(now)}, func(row Row) error {
		var kind string
		var since presence.Millis
		var fresh bool
		err := row.Scan(&kind, &since, &fresh)
		oldest[kind], unnoticed = since, unnoticed || fresh
		return err
	}})
	if err != nil || !unnoticed {
		return oldest, err
	}
	return oldest, db.noticeErasures(ctx, now)
}

// noticeErasures skips locked rows, so it cannot deadlock with a save or an erasure.
func (db *DB) noticeErasures(ctx context.Context, now presence.Millis) error {
	notice := func(table, key, condition string) string {
		rows := " FROM " + table + " WHERE " + condition + " LIMIT ?2" + db.dialect.SkipLocked
		if db.dialect.SkipLocked != "" { // unlike a join, this does not depend on the planner's estimates
			return "UPDATE " + table + " SET noticed = ?1 WHERE ctid = ANY (ARRAY(SELECT ctid" + rows + "))"
		}
		return "UPDATE " + table + " SET noticed = ?1 WHERE (" + key + ") IN (SELECT " + key + rows + ")"
	}
	return db.backend.Write(ctx, Write{Lock: Rows, Background: true, Unsynced: true}, func(ctx context.Context, tx Tx) error {
		return execAll(ctx, tx, []any{int64(now), maxNoticed},
			notice("room_erased", "room, public", "noticed = 0"),
			notice("durable_user", "actor, public", "user IS NULL AND noticed = 0"))
	})
}
