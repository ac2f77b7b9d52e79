package sqlstore

import (
	"cmp"
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/roompos"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Reads apply the current shares, blocks and suspension to a stored position, also those that a
// node of an earlier release has written. A withdrawal keeps the position from returning when they
// are lifted, or by a late write.

// withdrawal is a change of who may see a user's stored positions.
type withdrawal struct {
	user, viewer presence.UserID // viewer 0 = everybody
	room         model.RoomKey   // 0 = all
	rev          uint64
	forGood      bool // the viewer never sees a position from before rev
}

// apply logs w for the user's actor and rooms. It writes at once, so a member must not refuse afterwards.
func (w withdrawal) apply(ctx context.Context, tx Tx) error {
	var rooms []model.RoomKey
	if err := readAll(ctx, tx, collect(&rooms, func(key *model.RoomKey) []any { return []any{key} },
		"SELECT s.room FROM stay s JOIN room r ON r.id = s.room WHERE s.user = ? AND r.keep = 1", int64(w.user))); err != nil {
		return err
	}
	rooms = slices.DeleteFunc(rooms, func(key model.RoomKey) bool { return w.room != 0 && key != w.room })
	if len(rooms) == 0 || w.user.Guest() {
		return nil
	}
	logChange(tx, store.Change{Withdrawal: &store.Withdrawal{User: w.user, Rooms: rooms, Rev: w.rev}})
	if !w.forGood {
		return nil
	}
	for _, key := range rooms {
		if _, err := tx.ExecContext(ctx, `INSERT INTO room_position (room, user, viewer, rev, taken, fix, cell) VALUES (?, ?, ?, ?, 0, '', '')
			ON CONFLICT (user, room, viewer) DO UPDATE SET rev = excluded.rev, taken = 0, fix = '', cell = ''`,
			int64(key), int64(w.user), int64(w.viewer), int64(w.rev)); err != nil {
			return err
		}
	}
	return nil
}

// lifts reports whether is shows more than was did at some time.
func (is newShare) lifts(was model.Share) bool {
	return is.interrupted || is.Mode < sharing(was, model.Share{}).ModeOf(visibility.Earliest, was.Until)
}

// hidden reports whether blocks hide a from b in rooms, and b from a; see selectCurbs.
func (p *pair) hidden() [2]bool {
	a := visibility.Pair{Blocks: p.blocks != 0, BlockedBy: p.blocked == knowing}
	b := visibility.Pair{Blocks: p.blocked != 0, BlockedBy: p.blocks == knowing}
	return [2]bool{a.Mode(p.now) == presence.None, b.Mode(p.now) == presence.None}
}

// withdraw follows an operation on the pair. before is what hidden returned before it.
func (p *pair) withdraw(before [2]bool, out *store.Outcome) error {
	users, shares := [2]presence.UserID{p.a.ID, p.b.ID}, [2]model.Share{out.A.Mine, out.B.Mine}
	// A friend is exempt from the restrictions of their inviters.
	exemption := p.invited && (out.Became || out.Ended)
	for i, hidden := range p.hidden() {
		restrictedFriend := out.Became && shares[i] != model.Share{}
		// Even if b's block already hides a, the block by a is new to those whom b has invited.
		ownBlock := i == 0 && p.blocks != 0
		if hidden == before[i] && !restrictedFriend && !ownBlock && !exemption {
			continue
		}
		w := withdrawal{user: users[i], viewer: users[1-i], rev: out.A.Rev, forGood: before[i] && !hidden}
		if w.rev == 0 {
			w.rev = p.tx.nextRev()
		}
		if err := w.apply(p.ctx, p.tx); err != nil {
			return err
		}
	}
	return nil
}

// SaveRoomPositions implements store.KeptRooms.
func (db *DB) SaveRoomPositions(ctx context.Context, all []*model.KeptPosition) error {
	user := func(p *model.KeptPosition) presence.UserID { return p.User }
	return writeByUser(ctx, db, Write{Lock: Owners, Background: true}, all, user, func(ctx context.Context, tx Tx, some []*model.KeptPosition) error {
		rows, err := db.newestPositions(ctx, tx, some)
		if err != nil || len(rows) == 0 {
			return err
		}
		_, err = tx.ExecContext(ctx, db.withBatch("r", "u", "v", "t", "f TEXT", "c TEXT")+`
			INSERT INTO room_position (room, user, viewer, rev, taken, fix, cell) SELECT r, u, 0, v, t, f, c FROM batch
			WHERE (SELECT since <= v AND hidden = 0 FROM stay WHERE room = r AND user = u) AND (SELECT suspended = 0 FROM user WHERE id = u)
			ON CONFLICT (user, room, viewer) DO UPDATE SET rev = excluded.rev, taken = excluded.taken, fix = excluded.fix, cell = excluded.cell
			WHERE (excluded.rev, excluded.taken) >= (room_position.rev, room_position.taken)`, rows.json())
		return err
	})
}

// newestPositions returns the rows for those of all that are not older than the stored ones. A
// later session can have an older fix, which another device has taken.
func (db *DB) newestPositions(ctx context.Context, tx Tx, all []*model.KeptPosition) (rows batch, err error) {
	var keys batch
	for _, p := range all {
		keys.add(int64(p.Room), int64(p.User))
	}
	stored := map[[2]uint64]roompos.Pair{}
	err = readAll(ctx, tx, Query{db.withBatch("r", "u") + `SELECT r, u, fix, cell FROM batch CROSS JOIN room_position
		WHERE user = u AND room = r AND viewer = 0`, []any{keys.json()}, func(row Row) error {
		var key [2]uint64
		var fix, cell string
		err := row.Scan(&key[0], &key[1], &fix, &cell)
		stored[key] = roompos.Pair{Exact: decodeFix(fix, ""), Area: decodeFix(cell, "")}
		return err
	}})
	for _, p := range all {
		is := roompos.Pair{Exact: p.Exact, Area: p.Area}
		if is == (roompos.Pair{}) || !stored[[2]uint64{uint64(p.Room), uint64(p.User)}].NewerThan(is) {
			rows.add(int64(p.Room), int64(p.User), p.Rev, int64(p.Taken), encodeFix(p.Exact), encodeFix(p.Area))
		}
	}
	return rows, err
}

// memberRow is a stay with its stored position, and its user's share with everyone.
type memberRow struct {
	model.RoomMember
	since     uint64
	taken     presence.Millis
	fix, cell string
	color     string
	all       model.Share
}

func (m *memberRow) fields() []any {
	return append(stayFields(&m.Stay), &m.Here, &m.since, &m.taken, &m.fix, &m.cell, &m.all.Mode, &m.all.Until, &m.all.Then, &m.color)
}

// In selectMembers, the addition keeps the planner from searching the positions of all rooms for this one.
const selectMembers = "SELECT " + stayColumns + `, s.here <> 0, s.since, coalesce(p.taken, 0), coalesce(p.fix, ''), coalesce(p.cell, ''),
	coalesce(u.mode, 0), coalesce(u.until, 0), coalesce(u.then_mode, 0), coalesce(u.color, '')` + fromStays + `
	LEFT JOIN room_position p ON p.user = s.user AND p.room = s.room + 0 AND p.viewer = 0 AND s.hidden = 0 AND u.suspended = 0
	WHERE `

// allowed returns the most that a share allows of the stored position, and notes when the share ends.
func (m *memberRow) allowed(share model.Share, now presence.Millis) presence.Mode {
	if share.Until > now {
		m.Until = min(cmp.Or(m.Until, share.Until), share.Until)
	}
	return visibility.Pair{Limits: []model.Share{share}}.ModeOf(m.taken, now)
}

// decode fills in what everybody may see, and reports whether there is anything.
func (m *memberRow) decode(now presence.Millis) bool {
	if m.fix == "" && m.cell == "" {
		return false
	}
	mode := m.allowed(m.all, now)
	if mode == presence.None {
		return false
	}
	exact := decodeFix(m.fix, m.Public)
	if m.Area = decodeFix(m.cell, m.Public); m.Area == nil && exact != nil {
		m.Area = exact.AsArea()
	}
	if mode == presence.Exact {
		m.Exact = exact
	}
	m.Curbs = map[presence.UserID]presence.Mode{}
	return true
}

// selectKeptCurbs is selectCurbs from the users in batch to everybody in the room ?2, with withdrawals.
func (db *DB) selectKeptCurbs() string {
	listed := db.among("SELECT id FROM batch")
	return db.withBatch("id") + `SELECT * FROM (
		SELECT user, friend, mode, until, then_mode FROM friendship WHERE user ` + listed + ` AND (mode <> 0 OR until <> 0)
		UNION ALL SELECT user, friend, mode, until, then_mode FROM kept WHERE user ` + listed + `
		UNION ALL SELECT user, other, ?3, 0, 0 FROM blocked WHERE user ` + listed + `
		UNION ALL SELECT other, user, ?3, 0, 0 FROM blocked WHERE other ` + listed + ` AND stranger = 0
		UNION ALL SELECT user, viewer, ?3, 0, 0 FROM room_position w WHERE user ` + listed + ` AND room = ?2
			AND rev > (SELECT rev FROM room_position WHERE user = w.user AND room = ?2 AND viewer = 0)
		) c WHERE ` + belongs("c.friend", "?2")
}

// RoomMembers implements store.KeptRooms.
func (db *DB) RoomMembers(ctx context.Context, key model.RoomKey, peers map[presence.UserID]uint64, now presence.Millis) ([]model.RoomMember, error) {
	return db.readMembers(ctx, key, peers, now, func(ctx context.Context, tx Tx, rows *[]memberRow) error {
		return readAll(ctx, tx, collect(rows, (*memberRow).fields,
			selectMembers+"s.room = ? ORDER BY s.here DESC, s.role DESC, s.visit DESC, s.user LIMIT ?", int64(key), store.MaxListed))
	})
}

// readMembers completes the rows that find selects with what each viewer may see.
func (db *DB) readMembers(ctx context.Context, key model.RoomKey, peers map[presence.UserID]uint64, now presence.Millis,
	find func(context.Context, Tx, *[]memberRow) error,
) ([]model.RoomMember, error) {
	var rows []memberRow
	err := db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		if err := find(ctx, tx, &rows); err != nil {
			return err
		}
		slices.SortFunc(rows, func(a, b memberRow) int { return cmp.Compare(a.since, b.since) })
		var ids batch
		shown := map[presence.UserID]*memberRow{}
		for i := range rows {
			if m := &rows[i]; peers[m.User] == 0 && m.decode(now) {
				shown[m.User] = m
				ids.add(int64(m.User))
			}
		}
		if len(ids) == 0 {
			return nil
		}
		var direct, inherited []model.Curb
		list := ids.json()
		if err := readAll(ctx, tx,
			collect(&direct, curbFields, db.selectKeptCurbs(), list, int64(key), int64(presence.None)),
			collect(&inherited, curbFields, db.withBatch("id")+db.inheritedKept().from(db.among("SELECT id FROM batch")), list, int64(key)),
		); err != nil {
			return err
		}
		for _, c := range direct {
			m := shown[c.From]
			m.Curbs[c.To] = visibility.Tightest(m.Curbs[c.To], m.allowed(c.Share, now))
		}
		for pair, shares := range sharesByPair(inherited) {
			shown[pair[0]].inherit(pair[1], shares, now)
		}
		return nil
	})
	all := make([]model.RoomMember, len(rows))
	for i := range rows {
		all[i] = rows[i].RoomMember
		all[i].Card = &presence.Card{Name: rows[i].Name, Color: rows[i].color}
	}
	return all, err
}
