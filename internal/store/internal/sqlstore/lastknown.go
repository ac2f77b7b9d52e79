package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// storedFix is the column last_known.fix. Measurements are stored as bits, since JSON has no NaN.
type storedFix struct {
	Lat, Lng   int32
	TS         presence.Millis
	Bits       [4]uint32 // accuracy, speed, heading, battery
	Idle, Area bool      `json:",omitempty"`
	Offline    bool      `json:",omitempty"` // only in the table sos; see soslifts.go
}

func encodeFix(p *presence.Position) string {
	if p == nil {
		return ""
	}
	bits := math.Float32bits
	text, _ := json.Marshal(storedFix{ // cannot fail on integers
		Lat: p.At.Lat, Lng: p.At.Lng, TS: p.TS, Bits: [4]uint32{bits(p.Accuracy), bits(p.Speed), bits(p.Heading), bits(p.Battery)},
		Idle: p.State == presence.Idle, Area: p.Precision == presence.Area, Offline: p.State == presence.Offline,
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
	if f.Offline {
		p.State = presence.Offline
	}
	if f.Area {
		p.Precision = presence.Area
	}
	return p
}

const knownBatch = 64 // users per transaction

// SaveLastKnown implements store.LastKnown.
func (db *DB) SaveLastKnown(ctx context.Context, updates []*model.LastKnown) error {
	for some := range slices.Chunk(updates, knownBatch) {
		if err := db.saveLastKnown(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

func (db *DB) saveLastKnown(ctx context.Context, updates []*model.LastKnown) error {
	var ids batch
	w := Write{Lock: Activity}
	for _, u := range updates {
		ids.add(int64(u.User))
		w.Owners = append(w.Owners, ofUsers(u.User).owners...)
	}
	with, ofBatch := db.withBatch("id"), " FROM last_known WHERE user "+db.among("SELECT id FROM batch")
	return db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		records := make(map[presence.UserID]*model.LastKnown, len(updates))
		for _, u := range updates {
			records[u.User] = &model.LastKnown{User: u.User}
		}
		if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var user presence.UserID
			var s model.Sighting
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

// knownRow is a row of last_known, with its user's share with everyone.
type knownRow struct {
	user, viewer   presence.UserID
	rev            uint64
	heard, lingers presence.Millis
	fix            string
	all            model.Share
	wasArea        bool // with everyone, since the row was written
	suspended      bool
}

const selectKnown = `SELECT k.user, k.viewer, k.rev, k.heard, k.lingers, k.fix, u.mode, u.until, u.then_mode, k.all_rev < u.area_rev, u.suspended <> 0
	FROM last_known k JOIN user u ON u.id = k.user WHERE `

func (k *knownRow) fields() []any {
	return []any{&k.user, &k.viewer, &k.rev, &k.heard, &k.lingers, &k.fix, &k.all.Mode, &k.all.Until, &k.all.Then, &k.wasArea, &k.suspended}
}

// rowFor picks from one user's rows, in order of viewer, the viewer's own or else that for everyone.
// Without either it returns an empty row.
func rowFor(rows []knownRow, viewer presence.UserID) *knownRow {
	if i, ok := slices.BinarySearchFunc(rows, viewer, func(k knownRow, id presence.UserID) int { return cmp.Compare(k.viewer, id) }); ok {
		return &rows[i]
	}
	if len(rows) > 0 && rows[0].viewer == 0 {
		return &rows[0]
	}
	return &knownRow{}
}

// pair describes the row's user and a friend. share is the user's share with that friend.
func (k *knownRow) pair(share model.Share) visibility.Pair {
	return visibility.Pair{User: visibility.Shares{All: k.all, One: share}, Suspended: k.suspended}
}

// position returns what the row shows to a friend, or nil. share and areaRev are those of its user with that friend.
// A hide applies at once.
func (k *knownRow) position(user presence.PublicID, began uint64, share model.Share, areaRev uint64, now presence.Millis) *presence.Position {
	return k.positionAs(k.pair(share).Mode(now), user, began, areaRev)
}

func (k *knownRow) positionAs(mode presence.Mode, user presence.PublicID, began, areaRev uint64) *presence.Position {
	p := decodeFix(k.fix, user)
	if p == nil || began > k.rev || mode == presence.None {
		return nil
	}
	if p.Precision == presence.Exact && (k.wasArea || k.rev < areaRev || mode == presence.Area) {
		return p.AsArea()
	}
	return p
}

// LastKnown implements store.LastKnown.
func (db *DB) LastKnown(ctx context.Context, viewer presence.UserID, since, now presence.Millis) ([]model.Sighting, error) {
	all, err := db.LastKnownOrWithheld(ctx, viewer, since, now)
	return slices.DeleteFunc(all, isWithheldSighting), err
}

func isWithheldSighting(s model.Sighting) bool { return s.Position == nil }

// LastKnownOrWithheld is LastKnown for a view that may already show positions. It adds a Sighting
// without a Position for each friend whose position is withheld.
func (db *DB) LastKnownOrWithheld(ctx context.Context, viewer presence.UserID, since, now presence.Millis) ([]model.Sighting, error) {
	done, err := db.admitLogin(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	return db.lastKnown(ctx, viewer, since, now, 0)
}

// lastKnown is LastKnownOrWithheld for one friend, or with 0 for all. Only the list of all has a grace period.
func (db *DB) lastKnown(ctx context.Context, viewer presence.UserID, since, now presence.Millis, only presence.UserID) (all []model.Sighting, err error) {
	var friends []friend
	var rows []knownRow
	if err := db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		if err := readAll(ctx, tx, db.readFriends(viewer, &friends)); err != nil {
			return err
		}
		if only != 0 {
			friends = slices.DeleteFunc(friends, func(f friend) bool { return f.Friend != only })
		}
		// The addition keeps the planner from searching the index twice for each friend.
		among, ids := db.amongFriends(friends)
		return readAll(ctx, tx, collect(&rows, (*knownRow).fields, selectKnown+"k.viewer + 0 IN (0, ?1) AND k.user "+among+" ORDER BY k.user, k.viewer", int64(viewer), ids))
	}); err != nil {
		return nil, err
	}
	for i := range friends {
		f, n := &friends[i], 0
		for n < len(rows) && rows[n].user == f.Friend {
			n++
		}
		k := rowFor(rows[:n], viewer)
		rows = rows[n:]
		mode := k.pair(f.Theirs).Mode(now)
		denied := mode == presence.None
		if inGrace := denied && only == 0 && now < k.lingers; inGrace {
			mode = k.pair(f.Theirs).DuringGrace(now)
		}
		switch p := k.positionAs(mode, f.Public, f.began, f.theirs.area); {
		case p != nil && k.heard > since:
			all = append(all, model.Sighting{Friend: f.Friend, Position: p, Heard: k.heard, Lingers: k.lingers, Hides: denied})
		case denied:
			all = append(all, model.Sighting{Friend: f.Friend})
		}
	}
	return all, nil
}

// ExpireLastKnown implements store.LastKnown. A friend's own row is only emptied while there
// is a row for everyone, which that friend must not see.
func (db *DB) ExpireLastKnown(ctx context.Context, since presence.Millis) error {
	const covered = "EXISTS (SELECT 1 FROM last_known k WHERE k.user = last_known.user AND k.viewer = 0 AND k.heard > ?2)"
	for from := int64(math.MinInt64); ; {
		var users []presence.UserID
		if err := db.readBatch(ctx, collect(&users, func(id *presence.UserID) []any { return []any{id, &from} },
			"SELECT user, heard FROM last_known WHERE heard >= ?1 AND heard <= ?2 AND (fix <> '' OR NOT "+covered+") ORDER BY heard LIMIT ?3",
			from, int64(since), knownBatch)); err != nil || len(users) == 0 {
			return err
		}
		var ids batch
		for _, id := range users {
			ids.add(int64(id))
		}
		with, expired := db.withBatch("id"), " WHERE heard + 0 <= ?2 AND user "+db.among("SELECT id FROM batch")
		if err := db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(users...).owners, Background: true}, func(ctx context.Context, tx Tx) error {
			_, err := tx.ExecContext(ctx, with+"DELETE FROM last_known"+expired+" AND NOT "+covered, ids.json(), int64(since))
			if err == nil {
				_, err = tx.ExecContext(ctx, with+"UPDATE last_known SET fix = ''"+expired+" AND fix <> ''", ids.json(), int64(since))
			}
			return err
		}); err != nil {
			return err
		}
	}
}
