package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// lookouts is from where a user has looked since yesterday.
type lookouts struct {
	last    geo.Point // the latest
	lastDay int       // of that; 0 = there is none
	ownDay  int       // of the cell that is asked for; 0 = there is none
	today   int       // how many there are of today
}

func readLookouts(ctx context.Context, q Queryer, l *store.Look) (o lookouts, err error) {
	return o, ScanAll(ctx, q, func(rows *sql.Rows) error {
		var at geo.Point
		var day int
		var last bool
		if err := rows.Scan(&at.Lat, &at.Lng, &day, &last); err != nil {
			return err
		}
		if last {
			o.last, o.lastDay = at, day
		}
		if at == l.From {
			o.ownDay = day
		}
		if day == l.Day {
			o.today++
		}
		return nil
	}, "SELECT lat, lng, day, last FROM lookout WHERE user = ? AND day >= ?", int64(l.User), l.Day-1)
}

// LookFrom implements store.Strangers. It writes only when something changes, which is
// when the user has come to another cell, or on another day.
func (db *DB) LookFrom(ctx context.Context, l store.Look) (from geo.Point, ok bool, err error) {
	var o lookouts
	if err := db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		o, err = readLookouts(ctx, tx, &l)
		return err
	}); err != nil {
		return from, false, err
	}
	if o.lastDay == l.Day && o.last == l.From {
		return l.From, true, nil
	}
	err = db.backend.Write(ctx, Write{Lock: OneUser, User: l.User}, func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, l.User); err != nil {
			return err
		}
		if o, err = readLookouts(ctx, tx, &l); err != nil {
			return err
		}
		switch {
		case o.lastDay != 0 && o.last != l.From && !l.Sure:
			return nil
		case o.ownDay != l.Day && o.today >= l.Most:
			from, ok = o.last, true
			return nil
		}
		from, ok = l.From, true
		return db.noteLookout(ctx, tx, &l)
	})
	return from, ok, err
}

func (db *DB) noteLookout(ctx context.Context, tx Tx, l *store.Look) error {
	if _, err := tx.ExecContext(ctx, "UPDATE lookout SET last = 0 WHERE user = ? AND last = 1", int64(l.User)); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO lookout (user, lat, lng, day, last) VALUES (?, ?, ?, ?, 1)
		ON CONFLICT (user, lat, lng) DO UPDATE SET day = ?4, last = 1`,
		int64(l.User), l.From.Lat, l.From.Lng, l.Day); err != nil {
		return err
	}
	// A look adds at most one row, so this keeps up. It comes last and skips locked rows, or two
	// users could wait for each other's.
	_, err := tx.ExecContext(ctx, "WITH expired AS MATERIALIZED (SELECT user, lat, lng FROM lookout WHERE day < ?1 ORDER BY day LIMIT ?2"+db.dialect.SkipLocked+
		") DELETE FROM lookout WHERE user "+db.among("SELECT user FROM expired")+" AND (user, lat + 0, lng + 0) IN (SELECT * FROM expired)", l.Day-1, cleanupBatch)
	return err
}

// Apart implements store.Strangers. A share that will end in None counts already, because
// actors keep the result, and nothing tells them of that end.
func (db *DB) Apart(ctx context.Context, id presence.UserID, before presence.Millis) (all []presence.UserID, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var other presence.UserID
			err := rows.Scan(&other)
			all = append(all, other)
			return err
		}, `SELECT friend FROM friendship WHERE user = ?1 UNION SELECT other FROM blocked WHERE user = ?1
			UNION SELECT user FROM blocked WHERE other = ?1 AND since < ?2
			UNION SELECT user FROM kept WHERE friend = ?1 AND (mode = ?3 AND (until = 0 OR until > ?2) OR until <> 0 AND then_mode = ?3)
			ORDER BY 1`, int64(id), int64(before), presence.None)
	})
	return all, err
}

// Secret implements store.Strangers.
func (db *DB) Secret(ctx context.Context, name string, fresh []byte) (secret []byte, err error) {
	err = db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		if _, err := tx.ExecContext(ctx, "INSERT INTO secret (name, value) VALUES (?, ?) ON CONFLICT DO NOTHING", name, fresh); err != nil {
			return err
		}
		return tx.QueryRowContext(ctx, "SELECT value FROM secret WHERE name = ?", name).Scan(&secret)
	})
	return secret, err
}

// SetMeeting implements store.Strangers.
func (db *DB) SetMeeting(ctx context.Context, id presence.UserID, until presence.Millis, name *string) (m presence.Meeting, err error) {
	var text string
	set(&text, name)
	c := choice{caller: ctx, user: id, topic: strangersTopic, protective: until == 0}
	err = db.change(c.context(), func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, id); err != nil {
			return err
		}
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		if until == 0 {
			logChange(tx, store.Change{StrangersOff: id})
		}
		return tx.QueryRowContext(ctx, `INSERT INTO meeting (user, until, name) VALUES (?1, ?2, ?3)
			ON CONFLICT (user) DO UPDATE SET until = ?2, name = CASE WHEN ?4 = 1 THEN ?3 ELSE meeting.name END
			RETURNING until, name`, int64(id), int64(until), text, name != nil).Scan(&m.Until, &m.Name)
	})
	return m, err
}

// Meeting implements store.Strangers.
func (db *DB) Meeting(ctx context.Context, id presence.UserID) (m presence.Meeting, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error { return rows.Scan(&m.Until, &m.Name, &m.Card, &m.Pool, &m.Linger) },
			"SELECT abs(until), name, card, pool, linger FROM meeting WHERE user = ?", int64(id))
	})
	return m, err
}
