package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/consent"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// roomTx is a transaction about one room.
type roomTx struct {
	ctx  context.Context
	tx   Tx
	room model.Room
}

const (
	roomColumns = "id, public, name, owner, open <> 0, capacity, created, until, rev, keep <> 0, kind"
	selectRoom  = "SELECT " + roomColumns + " FROM room WHERE "
	selectSpots = "SELECT key, name, lat, lng FROM spot WHERE room = ? ORDER BY key"
)

func roomFields(m *model.Room) []any {
	return []any{&m.Key, &m.ID, &m.Name, &m.Owner, &m.Open, &m.Capacity, &m.Created, &m.Until, &m.Rev, &m.Keep, &m.Kind}
}

func spotFields(s *model.Spot) []any { return []any{&s.Key, &s.Name, &s.At.Lat, &s.At.Lng} }

const (
	byKey = "id = ?1"
	// roomsOfUser and usersInRoom find owners; see scope.searching.
	roomsOfUser = "SELECT 0, room FROM stay WHERE user = ?"
	usersInRoom = "SELECT user, 0 FROM stay WHERE room = ?"
)

// inRoom changes what belongs to the room that where picks and whose time is not over. It adds
// that room to s, unless where is byKey. A change of who belongs to the room, or of who hides in
// it, must lock those users too.
func (db *DB) inRoom(ctx context.Context, s scope, where string, arg any, now presence.Millis, do func(r *roomTx) error) error {
	tenure := fence.TenureOf(ctx)
	if where != byKey {
		s = s.searching("SELECT 0, id FROM room WHERE "+where, arg)
	}
	return db.change(ctx, s, func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		if err := r.lock(where, arg, now); err != nil {
			return err
		}
		if err := r.checkTenure(tenure); err != nil {
			return err
		}
		return do(&r)
	})
}

func (r *roomTx) load(where string, arg any, now presence.Millis) error {
	return found(r.tx.QueryRowContext(r.ctx, selectRoom+where+" AND until > ?2", arg, int64(now)).Scan(roomFields(&r.room)...))
}

// lock is load for a change.
func (r *roomTx) lock(where string, arg any, now presence.Millis) error {
	if err := r.load(where, arg, now); err != nil {
		return err
	}
	return need(r.tx, ofRoom(r.room.Key))
}

func (r *roomTx) exec(query string, args ...any) error {
	_, err := r.tx.ExecContext(r.ctx, query, args...)
	return err
}

// count counts with a query.
func (r *roomTx) count(query string, args ...any) (n int, err error) {
	err = r.tx.QueryRowContext(r.ctx, query, args...).Scan(&n)
	return n, err
}

func (r *roomTx) key() int64 { return int64(r.room.Key) }

// changed gives the room a later Rev, and reads what it is now.
func (r *roomTx) changed(now presence.Millis) error {
	rev, err := nextRev(r.ctx, r.tx)
	if err != nil {
		return err
	}
	if err := r.exec("UPDATE room SET rev = ? WHERE id = ?", int64(rev), r.key()); err != nil {
		return err
	}
	err = r.whole(now)
	room := r.room
	logChange(r.tx, store.Change{Room: &room})
	return err
}

// whole reads the room with its spots.
func (r *roomTx) whole(now presence.Millis) error {
	if err := r.load("id = ?1", r.key(), now); err != nil {
		return err
	}
	return r.readSpots()
}

func (r *roomTx) readSpots() (err error) {
	r.room.Spots, err = ScanRows(r.ctx, r.tx, spotFields, selectSpots, r.key())
	return err
}

// owned lets the owner and the operator go on. To those who are not in the room there is
// none.
func (r *roomTx) owned(by presence.UserID) error {
	if by == store.Operator || by == r.room.Owner {
		return nil
	}
	if _, err := r.stay(by); err != nil {
		return err
	}
	return store.ErrForbidden
}

// membersOnly lets the owner, members and the operator go on.
func (r *roomTx) membersOnly(by presence.UserID) error {
	if by == store.Operator || by == r.room.Owner {
		return nil
	}
	s, err := r.stay(by)
	if err == nil && s.Role == presence.GuestRole {
		return store.ErrForbidden
	}
	return err
}

// CreateRoom implements store.Rooms.
func (db *DB) CreateRoom(ctx context.Context, n store.NewRoom, now presence.Millis) (room model.Room, stay model.Stay, err error) {
	unasked := consent.Missing(ctx)
	err = db.change(ctx, ofUsers(n.Owner).andName(string(n.ID)), func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		if _, err := byID(ctx, tx, n.Owner); err != nil {
			return err
		}
		if err := r.free(n.ID, now); err != nil {
			return err
		}
		owned, err := r.count("SELECT count(*) FROM room r WHERE owner = ? AND until > ? AND "+notLink, int64(n.Owner), int64(now))
		if err != nil {
			return err
		}
		if owned >= model.MaxRooms {
			return store.ErrTooMany
		}
		if err := r.mayStay(n.Owner, now); err != nil {
			return err
		}
		if err := r.insert(n, now); err != nil {
			return err
		}
		if unasked {
			if err := r.hideOwner(); err != nil {
				return err
			}
		}
		if err := r.addActor(); err != nil {
			return err
		}
		if !n.Here {
			logChange(tx, store.Change{Enrolled: n.Owner})
		} else {
			logChange(tx, store.Change{Joined: n.Owner})
		}
		room = r.room
		stay, err = r.stay(n.Owner)
		return err
	})
	return room, stay, err
}

// insert stores a room and its owner's stay, and loads the room.
func (r *roomTx) insert(n store.NewRoom, now presence.Millis) error {
	rev, err := nextRev(r.ctx, r.tx)
	if err != nil {
		return err
	}
	if err := r.exec("INSERT INTO room (public, name, owner, open, capacity, created, until, rev, keep, kind) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
		string(n.ID), n.Name, int64(n.Owner), n.Open, n.Capacity, int64(now), int64(n.Until), int64(rev), n.Keep, n.Kind); err != nil {
		return err
	}
	if err := r.load("public = ?1", string(n.ID), now); err != nil {
		return err
	}
	return r.exec("INSERT INTO stay (room, user, role, here, visit, since) VALUES (?, ?, ?, ?, ?5, ?5)",
		r.key(), int64(n.Owner), presence.MemberRole, n.Here, int64(rev))
}

// free deletes a room of this id whose time is over, and fails if there is another.
func (r *roomTx) free(id presence.RoomID, now presence.Millis) error {
	var key, until int64
	err := r.tx.QueryRowContext(r.ctx, "SELECT id, until FROM room WHERE public = ?", string(id)).Scan(&key, &until)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return nil
	case err != nil:
		return err
	case until > int64(now):
		return store.ErrTaken
	}
	return r.remove(key)
}

// remove deletes all that belongs to a room. Foreign keys delete its messages and positions.
func (r *roomTx) remove(key int64) error {
	if err := needRows(r.ctx, r.tx, usersInRoom+" UNION ALL SELECT 0, ?1", key); err != nil {
		return err
	}
	return runEach(r.ctx, r.tx, key,
		"DELETE FROM room_actor WHERE room = ?", "DELETE FROM room_former WHERE room = ?", "DELETE FROM room_erased WHERE room = ?",
		"DELETE FROM stay WHERE room = ?", "DELETE FROM invite WHERE room = ?", "DELETE FROM guest WHERE room = ?",
		"DELETE FROM kicked WHERE room = ?", "DELETE FROM spot WHERE room = ?", "DELETE FROM room WHERE id = ?")
}

// ChangeRoom implements store.Rooms.
func (db *DB) ChangeRoom(ctx context.Context, id presence.RoomID, by presence.UserID, c store.RoomChange, now presence.Millis) (room model.Room, err error) {
	err = db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.owned(by); err != nil {
			return err
		}
		m := r.room
		set(&m.Name, c.Name)
		set(&m.Open, c.Open)
		set(&m.Capacity, c.Capacity)
		set(&m.Until, c.Until)
		if err := r.exec("UPDATE room SET name = ?, open = ?, capacity = ?, until = ? WHERE id = ?",
			m.Name, m.Open, m.Capacity, int64(m.Until), r.key()); err != nil {
			return err
		}
		err := r.changed(now)
		room = r.room
		return err
	})
	return room, err
}

func set[T any](v *T, to *T) {
	if to != nil {
		*v = *to
	}
}

// SetSpot implements store.Rooms.
func (db *DB) SetSpot(ctx context.Context, id presence.RoomID, by presence.UserID, s model.Spot, remove bool, now presence.Millis) (room model.Room, err error) {
	err = db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.membersOnly(by); err != nil {
			return err
		}
		if remove {
			err = r.exec("DELETE FROM spot WHERE room = ? AND key = ?", r.key(), s.Key)
		} else {
			err = r.putSpot(s)
		}
		if err != nil {
			return err
		}
		err := r.changed(now)
		room = r.room
		return err
	})
	return room, err
}

func (r *roomTx) putSpot(s model.Spot) error {
	others, err := r.count("SELECT count(*) FROM spot WHERE room = ? AND key <> ?", r.key(), s.Key)
	if err != nil {
		return err
	}
	if others >= model.MaxSpots {
		return store.ErrFull
	}
	return r.exec(`INSERT INTO spot (room, key, lat, lng, name) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (room, key) DO UPDATE SET lat = ?3, lng = ?4, name = ?5`, r.key(), s.Key, s.At.Lat, s.At.Lng, s.Name)
}

// CloseRoom implements store.Rooms.
func (db *DB) CloseRoom(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) (key model.RoomKey, err error) {
	err = db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.owned(by); err != nil {
			return err
		}
		key = r.room.Key
		logChange(r.tx, store.Change{RoomClosed: key})
		return r.remove(r.key())
	})
	return key, err
}

// EndRooms implements store.Rooms.
func (db *DB) EndRooms(ctx context.Context, now presence.Millis, limit int) (n int, err error) {
	const ended = "SELECT id FROM room r WHERE until <= ?1 AND (until <= ?2 OR NOT " + overdue + ")"
	keys, err := readColumn[int64](ctx, db, ended+" LIMIT ?3", int64(now), int64(now-overdueFor), limit)
	if err != nil {
		return 0, err
	}
	return len(keys), task.Each(keys, fanOut, func(key int64) error {
		return db.update(ctx, ofRoom(model.RoomKey(key)).searching(usersInRoom, key), func(ctx context.Context, tx Tx) error {
			r := roomTx{ctx: ctx, tx: tx}
			if still, err := r.count("SELECT count(*) FROM ("+ended+" AND id = ?3) r", int64(now), int64(now-overdueFor), key); still == 0 {
				return err
			}
			return r.remove(key)
		})
	})
}

// ServeRoom implements store.Served.
func (db *DB) ServeRoom(ctx context.Context, key model.RoomKey, now presence.Millis) (room model.Room, tenure uint64, err error) {
	err = db.update(ctx, ofRoom(key), func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		if err := tx.QueryRowContext(ctx, "UPDATE room SET tenure = tenure + 1 WHERE id = ? AND until > ? RETURNING "+roomColumns+", tenure", int64(key), int64(now)).
			Scan(append(roomFields(&r.room), &tenure)...); err != nil {
			return found(err)
		}
		err := r.readSpots()
		room = r.room
		return err
	})
	return room, tenure, err
}

const selectLooks = `SELECT r.id, r.public, r.name, r.owner, r.open, r.capacity, r.created, r.until, r.rev, r.keep <> 0, r.kind,
	coalesce((SELECT public FROM user WHERE id = r.owner), ''),
	CASE WHEN r.owner = ?1 THEN 2 ELSE coalesce((SELECT role FROM stay WHERE room = r.id AND user = ?1), 1) END,
	(SELECT count(*) FROM stay WHERE room = r.id AND here = 1),
	r.owner = ?1 AND (SELECT role FROM stay WHERE room = r.id AND user = ?1) IS NULL
	FROM `

// selectLook selects the rooms that somebody may see: the operator all, others those in which
// they are or which they own. These come first, and not the rooms of the whole node (CROSS).
func selectLook(by presence.UserID) string {
	from := "room r WHERE"
	if by != store.Operator {
		from = "(SELECT room FROM stay WHERE user = ?1 UNION SELECT id FROM room WHERE owner = ?1) o CROSS JOIN room r WHERE r.id = o.room AND"
	}
	return selectLooks + from + " r.until > ?2 AND " + notLink + " AND "
}

func lookFields(l *store.RoomLook) []any {
	return append(roomFields(&l.Room), &l.Owner, &l.Role, &l.Peers, &l.Left)
}

// LookAtRoom implements store.RoomLooks.
func (db *DB) LookAtRoom(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) (l store.RoomLook, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		err = tx.QueryRowContext(ctx, selectLook(by)+"r.public = ?3", int64(by), int64(now), string(id)).Scan(lookFields(&l)...)
		if err != nil {
			return found(err)
		}
		r := roomTx{ctx: ctx, tx: tx, room: l.Room}
		err = r.whole(now)
		l.Spots = r.room.Spots
		return err
	})
	return l, err
}

// ListRooms implements store.RoomLooks.
func (db *DB) ListRooms(ctx context.Context, by presence.UserID, after presence.RoomID, limit int, now presence.Millis) ([]store.RoomLook, error) {
	return readRows(ctx, db, lookFields, selectLook(by)+"r.public > ?3 ORDER BY r.public LIMIT ?4", int64(by), int64(now), string(after), limit)
}
