package sqlstore

import (
	"context"
	"database/sql"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// lookouts is from where a user has looked since yesterday.
type lookouts struct {
	last    geo.Point // the latest
	lastDay int       // of that; 0 = there is none
	ownDay  int       // of the cell that is asked for; 0 = there is none
	today   int       // how many there are of today
}

// exhausted reports whether the cell that is asked for would be one too many today.
func (o *lookouts) exhausted(l *store.Look) bool { return o.ownDay != l.Day && o.today >= l.Most }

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
	err = db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(l.User).owners}, func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, l.User); err != nil {
			return err
		}
		if o, err = readLookouts(ctx, tx, &l); err != nil {
			return err
		}
		switch {
		case o.lastDay != 0 && o.last != l.From && !l.Sure:
			return nil
		case o.exhausted(&l):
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
	return db.expireLookouts(ctx, tx, l.Day)
}

// expireLookouts deletes one batch of the cells from before yesterday.
func (db *DB) expireLookouts(ctx context.Context, tx Tx, today int) error {
	_, err := tx.ExecContext(ctx, "WITH expired AS MATERIALIZED (SELECT user, lat, lng FROM lookout WHERE day < ?1 ORDER BY day LIMIT ?2"+db.dialect.SkipLocked+
		") DELETE FROM lookout WHERE user "+db.among("SELECT user FROM expired")+" AND (user, lat + 0, lng + 0) IN (SELECT * FROM expired)", today-1, cleanupBatch)
	return err
}

// trimLookouts deletes the expired cells that remain when nobody looks at strangers any more.
func (db *DB) trimLookouts(ctx context.Context) error {
	today := int(job.Clock(ctx)().Unix() / 86_400)
	expired, err := lookUpOne(ctx, db, func(n *int) []any { return []any{n} }, "SELECT count(*) FROM lookout WHERE day < ?", today-1)
	for ; err == nil && expired > 0; expired -= cleanupBatch {
		err = db.backend.Write(ctx, Write{Lock: Rows, Background: true, Unsynced: true}, func(ctx context.Context, tx Tx) error {
			return db.expireLookouts(ctx, tx, today)
		})
	}
	return err
}

// Apart implements store.Strangers. A share that will end in None counts already, because
// actors keep the result, and nothing tells them of that end.
func (db *DB) Apart(ctx context.Context, id presence.UserID, before presence.Millis) ([]presence.UserID, error) {
	// The ids come as one text, because a row for each friend costs several times as much.
	text, err := readValue[string](ctx, db, `SELECT (SELECT coalesce(string_agg(CAST(friend AS TEXT), ' '), '') FROM friendship WHERE user = ?1)
		|| ' ' || coalesce(string_agg(CAST(other AS TEXT), ' '), '') FROM (SELECT other FROM blocked WHERE user = ?1
			UNION SELECT user FROM blocked WHERE other = ?1 AND since < ?2
			UNION SELECT other FROM stranger_block WHERE user = ?1 UNION SELECT user FROM stranger_block WHERE other = ?1 AND created < ?2
			UNION SELECT user FROM kept WHERE friend = ?1 AND (mode = ?3 AND (until = 0 OR until > ?2) OR until <> 0 AND then_mode = ?3)
			`+selectUnblockers+") others", int64(id), int64(before), presence.None)
	if err != nil {
		return nil, err
	}
	var all []presence.UserID
	for field := range strings.FieldsSeq(text) {
		other, _ := strconv.ParseInt(field, 10, 64) // the columns are integers
		all = append(all, presence.UserID(other))
	}
	slices.Sort(all)
	return slices.Compact(all), nil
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

// meetingColumns are read from the table meeting into meetingFields.
const meetingColumns = `abs(until) AS meets_until, name AS meets_as, card AS meets_card, pool AS meets_pool, linger <> 0 AS lingers,
	(SELECT lat FROM lookout WHERE user = ?1 AND last = 1) AS lookout_lat, (SELECT lng FROM lookout WHERE user = ?1 AND last = 1) AS lookout_lng`

// selectMeeting returns one row, with zeros if the user has never opted in.
const selectMeeting = `coalesce(meets_until, 0), coalesce(meets_as, ''), coalesce(meets_card, ''), coalesce(meets_pool, ''), coalesce(lingers, false),
	coalesce(lookout_lat, 0), coalesce(lookout_lng, 0)`

func meetingFields(m *model.Meeting) []any {
	return []any{&m.Until, &m.Name, &m.Card, &m.Pool, &m.Linger, &m.Lookout.Lat, &m.Lookout.Lng}
}

// meetingRow is a row of the table meeting.
type meetingRow struct {
	model.Meeting
	was            model.Meeting // the name, card and pool before chosen
	chosen, looked presence.Millis
	lookedPool     string
	lastPool       string // of the latest opt-in, which ends or ended at lastEnd
	lastEnd        presence.Millis
}

// at returns the name, card and pool that a tick shows.
func (m *meetingRow) at(tick presence.Millis) model.Meeting {
	if m.chosen > tick {
		return m.was
	}
	return m.Meeting
}

func readMeeting(ctx context.Context, q Queryer, id presence.UserID) (m meetingRow, err error) {
	err = ScanAll(ctx, q, func(rows *sql.Rows) error {
		return rows.Scan(append(meetingFields(&m.Meeting), &m.was.Name, &m.was.Card, &m.was.Pool, &m.chosen, &m.looked, &m.lookedPool, &m.lastPool, &m.lastEnd)...)
	}, "SELECT "+selectMeeting+", was_name, was_card, was_pool, chosen, looked, looked_pool, last_pool, last_end FROM (SELECT "+meetingColumns+
		", was_name, was_card, was_pool, chosen, looked, looked_pool, last_pool, last_end FROM meeting WHERE user = ?1) m", int64(id))
	return m, err
}

// Meeting implements store.Strangers.
func (db *DB) Meeting(ctx context.Context, id presence.UserID) (m model.Meeting, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		row, err := readMeeting(ctx, tx, id)
		m = row.Meeting
		return err
	})
	return m, err
}

// OptIn implements store.Listings.
func (db *DB) OptIn(ctx context.Context, id presence.UserID, o store.OptIn) (m model.Meeting, err error) {
	c := choice{caller: ctx, user: id, topic: strangersTopic, protective: o.Until == 0}
	caller := credential.Of(ctx)
	err = db.change(c.context(), ofUsers(id), func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, id); err != nil {
			return err
		}
		before, err := readMeeting(ctx, tx, id)
		if err != nil {
			return err
		}
		if m, err = before.next(o); err != nil {
			return err
		}
		if err := requireAdmission(ctx, tx, caller, m.Pool); err != nil {
			return err
		}
		if before.turnsPublicUnasked(&o, m) {
			if err := requireNoPools(ctx, tx, id, caller, o.Pools); err != nil {
				return err
			}
		}
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		if o.Until == 0 {
			if _, err := tx.ExecContext(ctx, "UPDATE conversation SET muted = 1 WHERE user = ? AND accepted = 0 AND muted = 0", int64(id)); err != nil {
				return err
			}
		}
		return replaceMeeting(ctx, tx, id, &before, m, &o)
	})
	return m, err
}

// replaceMeeting begins, renews or ends an opt-in, and changes the shares that belong to it.
func replaceMeeting(ctx context.Context, tx Tx, id presence.UserID, before *meetingRow, m model.Meeting, o *store.OptIn) error {
	var sharesEnd presence.Millis
	// Only a renewal continues the shares. The trigger meeting_begun has the same condition.
	if renewed := before.Until > o.Now && m.Pool == before.Pool; renewed {
		sharesEnd = m.Until
	}
	if err := loggedOf(tx).followOptIn(ctx, id, before.Until, sharesEnd, o.Now); err != nil {
		return err
	}
	if o.Until == 0 || before.Until > o.Now && (m.Pool != before.Pool || m.Linger != before.Linger) {
		logChange(tx, store.Change{StrangersOff: id}) // an actor on another node reads the opt-in again
	}
	if err := keepProfile(ctx, tx, id, before, m, o.Tick); err != nil {
		return err
	}
	return saveMeeting(ctx, tx, id, before, m, o)
}

func saveMeeting(ctx context.Context, tx Tx, id presence.UserID, before *meetingRow, m model.Meeting, o *store.OptIn) error {
	shown, keepFrom := before.at(o.Tick), presence.Millis(0)
	switch renewed := before.Until > o.Now && m.Until != 0; {
	case !renewed:
		if before.Until > o.Tick && before.looked < o.Tick { // the record of this tick's look may still be queued
			before.looked, before.lookedPool = o.Tick, shown.Pool
		}
		shown, keepFrom = m, math.MaxInt64
	case before.Linger && !m.Linger:
		keepFrom = o.Tick
	}
	until := m.Until
	if m.Pool != "" {
		until = -until // release 0.5 would list the user in public
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO meeting (user, until, name, card, pool, linger, chosen, was_name, was_card, was_pool, looked, looked_pool)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)
		ON CONFLICT (user) DO UPDATE SET until = ?2, name = ?3, card = ?4, pool = ?5, linger = ?6, chosen = ?7, was_name = ?8, was_card = ?9, was_pool = ?10,
			renamed = CASE WHEN meeting.name <> ?3 THEN ?7 ELSE meeting.renamed END,
			looked_pool = CASE WHEN meeting.looked < ?11 THEN ?12 ELSE meeting.looked_pool END, looked = `+greatest("meeting.looked", "?11"),
		int64(id), int64(until), m.Name, m.Card, m.Pool, bit(m.Linger), int64(o.Now), shown.Name, shown.Card, shown.Pool, int64(before.looked), before.lookedPool)
	if err == nil && keepFrom != 0 {
		_, err = tx.ExecContext(ctx, "DELETE FROM listing WHERE user = ? AND since < ?", int64(id), int64(keepFrom))
	}
	return err
}
