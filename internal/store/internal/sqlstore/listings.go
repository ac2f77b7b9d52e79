package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// hiddenAt is true if the user u hides from everyone at the time that a parameter holds.
func hiddenAt(parameter string) string {
	return fmt.Sprintf("CASE WHEN u.until <> 0 AND u.until <= %s THEN u.then_mode ELSE u.mode END = %d", parameter, presence.None)
}

// atTick is the value that a column of the meeting m had at the tick ?2.
func atTick(column string) string {
	return "CASE WHEN m.chosen <= ?2 THEN m." + column + " ELSE m.was_" + column + " END"
}

// poolFrom is the pool that a meeting has at all ticks from a time on, or NULL if it still changes.
func poolFrom(parameter string) string {
	return "CASE WHEN meeting.chosen <= " + parameter + " OR meeting.was_pool = meeting.pool THEN meeting.pool END"
}

// lookedUp joins the rows of a table that a condition selects, by one search per preceding row. The
// planner cannot choose to scan the table instead, as it would with a plan that it has made for a large pool.
func (db *DB) lookedUp(table, alias, condition string) string {
	if db.dialect.Lateral {
		return fmt.Sprintf(" CROSS JOIN LATERAL (SELECT * FROM %s %s WHERE %s OFFSET 0) %[2]s", table, alias, condition)
	}
	return fmt.Sprintf(" CROSS JOIN %s %s ON %s", table, alias, condition)
}

// selectListed selects the people of the cell ?1 at the tick ?2 who meet a condition.
func (db *DB) selectListed(condition string) string {
	return "SELECT l.user, l.lat, l.lng, l.heard, " + atTick("name") + ", " + atTick("card") + ", " + atTick("pool") + ", m.linger <> 0 FROM listing l" +
		db.lookedUp("meeting", "m", "m.user = l.user") + db.lookedUp("user", "u", "u.id = l.user") + `
		WHERE l.cell = ?1 AND l.since = (SELECT max(since) FROM listing WHERE user = l.user AND since <= ?2)
		AND (m.linger <> 0 OR ?3 <> 0 AND l.since >= ?3)
		AND l.heard > ?4
		AND abs(m.until) > ?2
		AND u.suspended = 0
		AND m.unhidden <= ?2
		AND NOT ` + hiddenAt("?2") + condition
}

// Listed implements store.Listings.
func (db *DB) Listed(ctx context.Context, cell geo.Cell, tick, online presence.Millis) ([]store.Listed, error) {
	return db.listed(ctx, db.selectListed(""), cell, tick, online)
}

// ListedInPool is Listed for one pool. It does not read the rows of other pools.
func (db *DB) ListedInPool(ctx context.Context, cell geo.Cell, pool string, tick, online presence.Millis) ([]store.Listed, error) {
	query := db.selectListed(" AND l.pool = ?5 AND "+atTick("pool")+" = ?5") + " UNION ALL " + db.selectListed(" AND l.pool IS NULL AND "+atTick("pool")+" = ?5")
	return db.listed(ctx, query, cell, tick, online, pool)
}

func (db *DB) listed(ctx context.Context, query string, cell geo.Cell, tick, online presence.Millis, more ...any) (all []store.Listed, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return readAll(ctx, tx, collect(&all, func(l *store.Listed) []any {
			return []any{&l.User, &l.At.Lat, &l.At.Lng, &l.Heard, &l.Name, &l.Card, &l.Pool, &l.Linger}
		}, query, append([]any{int64(cell), int64(tick), int64(online), int64(tick - model.ListingLifetime)}, more...)...))
	})
	return all, err
}

// LingersAt returns the privacy cell that is stored last for a user, unless it has expired by a tick.
func (db *DB) LingersAt(ctx context.Context, id presence.UserID, tick presence.Millis) (at geo.Point, ok bool, err error) {
	cells, err := lookUp(ctx, db, func(p *geo.Point) []any { return []any{&p.Lat, &p.Lng} },
		"SELECT lat, lng FROM listing WHERE user = ?1 AND since = (SELECT max(since) FROM listing WHERE user = ?1) AND cell <> 0 AND heard > ?2",
		int64(id), int64(tick-model.ListingLifetime))
	if err != nil || len(cells) == 0 {
		return at, false, err
	}
	return cells[0], true, nil
}

// SaveListings implements store.Listings.
func (db *DB) SaveListings(ctx context.Context, listings []model.Listing, looks []model.Looking) error {
	w := Write{Lock: Activity, Background: true, Unsynced: true}
	for i := range listings {
		w.Owners = append(w.Owners, ofUsers(listings[i].User).owners...)
	}
	for i := range looks {
		w.Owners = append(w.Owners, ofUsers(looks[i].User).owners...)
	}
	return db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		for _, l := range looks { // first, because an opt-in also locks its meeting before its listings
			if err := saveLook(ctx, tx, l); err != nil {
				return err
			}
		}
		for i := range listings {
			if err := saveListing(ctx, tx, &listings[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func saveListing(ctx context.Context, tx Tx, l *model.Listing) error {
	if l.Hidden {
		_, err := tx.ExecContext(ctx, "DELETE FROM listing WHERE user = ? AND (lat <> ? OR lng <> ?)", int64(l.User), l.At.Lat, l.At.Lng)
		return err
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO listing (user, since, cell, lat, lng, heard, pool)
		SELECT user, ?2, ?3, ?4, ?5, ?6, `+poolFrom("?2")+` FROM meeting WHERE user = ?1 AND until <> 0
		ON CONFLICT (user, since) DO UPDATE SET cell = excluded.cell, lat = excluded.lat, lng = excluded.lng, heard = excluded.heard, pool = excluded.pool`,
		int64(l.User), int64(l.Since), int64(l.Cell), l.At.Lat, l.At.Lng, int64(l.Heard)); err != nil {
		return err
	}
	// The row before the new one stays, for the rest of the current tick.
	_, err := tx.ExecContext(ctx, "DELETE FROM listing WHERE user = ?1 AND since < (SELECT max(since) FROM listing WHERE user = ?1 AND since < ?2)",
		int64(l.User), int64(l.Since))
	return err
}

func saveLook(ctx context.Context, tx Tx, l model.Looking) error {
	_, err := tx.ExecContext(ctx, "UPDATE meeting SET looked = ?2, looked_pool = ?3 WHERE user = ?1 AND looked < ?2", int64(l.User), int64(l.Tick), l.Pool)
	return err
}

// LookAt implements store.Listings.
func (db *DB) LookAt(ctx context.Context, l store.Look, tick presence.Millis) (v store.Vantage, err error) {
	var m meetingRow
	var o lookouts
	if err := db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		if m, err = readMeeting(ctx, tx, l.User); err == nil {
			o, err = readLookouts(ctx, tx, &l)
		}
		return err
	}); err != nil {
		return v, err
	}
	v.Pool, v.Limit = m.at(tick).Pool, o.exhausted(&l)
	if again := m.looked >= tick && o.lastDay != 0; again {
		v.From, v.OK = o.last, m.lookedPool == v.Pool && (l.Sure || l.From == o.last)
		return v, nil
	}
	if v.From, v.OK, err = db.LookFrom(ctx, l); err != nil || !v.OK {
		return v, err
	}
	return v, db.backend.Write(ctx, Write{Lock: OneRow, Unsynced: true}, func(ctx context.Context, tx Tx) error {
		return saveLook(ctx, tx, model.Looking{User: l.User, Tick: tick, Pool: v.Pool})
	})
}

// Unhide implements store.Listings.
func (db *DB) Unhide(ctx context.Context, id presence.UserID, now presence.Millis) error {
	hidden, err := lookUp(ctx, db, func(n *int) []any { return []any{n} },
		"SELECT 1 FROM listing l JOIN user u ON u.id = l.user WHERE l.user = ?1 AND "+hiddenAt("?2"), int64(id), int64(now))
	if err != nil || len(hidden) == 0 {
		return err
	}
	return db.backend.Write(ctx, Write{Lock: OneRow}, execOnly("UPDATE meeting SET unhidden = ?2 WHERE user = ?1", int64(id), int64(now)))
}
