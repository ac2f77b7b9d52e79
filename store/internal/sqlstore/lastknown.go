package sqlstore

import (
	"context"
	"database/sql"
	"encoding/json"
	"math"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// storedFix is the column last_known.fix. Measurements are stored as bits, since JSON has no NaN.
type storedFix struct {
	Lat, Lng   int32
	TS         presence.Millis
	Bits       [4]uint32 // accuracy, speed, heading, battery
	Idle, Area bool      `json:",omitempty"`
}

func encodeFix(p *presence.Position) string {
	if p == nil {
		return ""
	}
	bits := math.Float32bits
	text, _ := json.Marshal(storedFix{ // cannot fail on integers
		Lat: p.At.Lat, Lng: p.At.Lng, TS: p.TS, Bits: [4]uint32{bits(p.Accuracy), bits(p.Speed), bits(p.Heading), bits(p.Battery)},
		Idle: p.State == presence.Idle, Area: p.Precision == presence.Area,
	})
	return string(text)
}

// decodeFix returns nil for an empty or damaged column.
func decodeFix(text string, user presence.PublicID) *presence.Position {
	var f storedFix
	if json.Unmarshal([]byte(text), &f) != nil {
		return nil
	}
	float := math.Float32frombits
	p := &presence.Position{
		User: user, At: geo.Point{Lat: f.Lat, Lng: f.Lng}, TS: f.TS,
		Accuracy: float(f.Bits[0]), Speed: float(f.Bits[1]), Heading: float(f.Bits[2]), Battery: float(f.Bits[3]),
	}
	if f.Idle {
		p.State = presence.Idle
	}
	if f.Area {
		p.Precision = presence.Area
	}
	return p
}

// SaveLastKnown implements store.LastKnown.
func (db *DB) SaveLastKnown(ctx context.Context, updates []*presence.LastKnown) error {
	var ids batch
	for _, u := range updates {
		ids.add(int64(u.User))
	}
	with, ofBatch := db.withBatch("id"), " FROM last_known WHERE user "+db.among("SELECT id FROM batch")
	return db.backend.Write(ctx, Write{Lock: Activity}, func(ctx context.Context, tx Tx) error {
		records := make(map[presence.UserID]*presence.LastKnown, len(updates))
		for _, u := range updates {
			records[u.User] = &presence.LastKnown{User: u.User}
		}
		if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var user presence.UserID
			var s presence.Sighting
			var taken presence.Millis
			var fix string
			if err := rows.Scan(&user, &s.Friend, &taken, &s.Rev, &s.AllRev, &s.Heard, &s.Lingers, &fix); err != nil {
				return err
			}
			s.Position = decodeFix(fix, "")
			records[user].Taken, records[user].Sightings = taken, append(records[user].Sightings, s)
			return nil
		}, with+"SELECT user, viewer, taken, rev, all_rev, heard, lingers, fix"+ofBatch+" ORDER BY user, viewer", ids.json()); err != nil {
			return err
		}
		for _, u := range updates {
			records[u.User].Merge(u)
		}
		var rows batch
		for _, r := range records {
			for _, s := range r.Sightings {
				rows.add(int64(r.User), int64(s.Friend), int64(r.Taken), s.Rev, s.AllRev, int64(s.Heard), int64(s.Lingers), encodeFix(s.Position))
			}
		}
		if _, err := tx.ExecContext(ctx, with+"DELETE"+ofBatch, ids.json()); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, db.withBatch("id", "v", "t", "r", "a", "h", "l", "f TEXT")+`
			INSERT INTO last_known (user, viewer, taken, rev, all_rev, heard, lingers, fix)
			SELECT * FROM batch WHERE (SELECT true FROM user WHERE id = batch.id)`, rows.json())
		return err
	})
}

// selectLastKnown takes the viewer's own row if there is one, and otherwise that for everyone.
const selectLastKnown = `SELECT f.user, u.public, u.mode, u.until, u.then_mode, f.mode, f.until, f.then_mode,
		k.all_rev < u.area_rev OR k.rev < f.area_rev, k.heard, k.lingers, k.fix
	FROM friendship mine JOIN friendship f ON f.user = mine.friend AND f.friend = mine.user JOIN user u ON u.id = f.user
	JOIN last_known k ON k.user = f.user AND k.viewer = coalesce((SELECT viewer FROM last_known WHERE user = f.user AND viewer = ?1), 0)
	WHERE mine.user = ?1 AND k.heard > ?2 AND coalesce(f.began, f.rev) <= k.rev`

// LastKnown implements store.LastKnown.
func (db *DB) LastKnown(ctx context.Context, viewer presence.UserID, since, now presence.Millis) (all []presence.Sighting, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		all, err = readLastKnown(ctx, tx, now, " ORDER BY mine.friend", int64(viewer), int64(since))
		return err
	})
	return all, err
}

// readLastKnown runs selectLastKnown with a suffix.
func readLastKnown(ctx context.Context, q Queryer, now presence.Millis, suffix string, args ...any) (all []presence.Sighting, err error) {
	err = ScanAll(ctx, q, func(rows *sql.Rows) error {
		var s presence.Sighting
		var public presence.PublicID
		var everyone, one presence.Share
		var wasArea bool
		var fix string
		if err := rows.Scan(&s.Friend, &public, &everyone.Mode, &everyone.Until, &everyone.Then, &one.Mode, &one.Until, &one.Then,
			&wasArea, &s.Heard, &s.Lingers, &fix); err != nil {
			return err
		}
		if s.Position = decodeFix(fix, public); s.Position == nil {
			return nil
		}
		// Each share counts by itself, so that the result does not depend on whether the other is none.
		if s.Position.Precision == presence.Exact && (wasArea || everyone.At(now) == presence.Area || one.At(now) == presence.Area) {
			s.Position = s.Position.AsArea()
		}
		all = append(all, s)
		return nil
	}, selectLastKnown+suffix, args...)
	return all, err
}

// ExpireLastKnown implements store.LastKnown. A friend's own row is only emptied while there
// is a row for everyone, which that friend must not see.
func (db *DB) ExpireLastKnown(ctx context.Context, since presence.Millis) error {
	var due bool
	if err := db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM last_known WHERE heard <= ?)", int64(since)).Scan(&due)
	}); err != nil || !due {
		return err
	}
	return db.backend.Write(ctx, Write{Lock: Activity, Background: true}, func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, `DELETE FROM last_known WHERE heard <= ?1 AND NOT EXISTS (
			SELECT 1 FROM last_known k WHERE k.user = last_known.user AND k.viewer = 0 AND k.heard > ?1)`, int64(since))
		if err == nil {
			_, err = tx.ExecContext(ctx, "UPDATE last_known SET fix = '' WHERE heard <= ? AND fix <> ''", int64(since))
		}
		return err
	})
}
