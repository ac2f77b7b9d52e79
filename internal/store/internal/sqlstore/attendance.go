package sqlstore

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func (r *roomTx) present(user presence.UserID) (bool, error) {
	n, err := r.count("SELECT count(*) FROM stay WHERE room = ? AND user = ? AND here = 1", r.key(), int64(user))
	return n > 0, err
}

// seat fails unless the room has a place for user. The owner's seat is kept while the owner
// is offline.
func (r *roomTx) seat(user presence.UserID) error {
	if present, err := r.present(user); err != nil || present || user == r.room.Owner {
		return err
	}
	taken, err := r.count(`SELECT (SELECT count(*) FROM stay WHERE room = ?1 AND here = 1)
		+ (SELECT count(*) FROM stay WHERE room = ?1 AND user = ?2 AND here = 0)`, r.key(), int64(r.room.Owner))
	if err == nil && taken >= r.room.Capacity {
		return store.ErrNoSeat
	}
	return err
}

// readRoom is inRoom without the lock, for reading.
func (db *DB) readRoom(ctx context.Context, key model.RoomKey, now presence.Millis, do func(r *roomTx) error) error {
	return db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		if err := r.load("id = ?1", int64(key), now); err != nil {
			return err
		}
		return do(&r)
	})
}

// Resume implements store.Attendance.
func (db *DB) Resume(ctx context.Context, user presence.UserID, now presence.Millis) (all []model.Stay, err error) {
	var keys []model.RoomKey
	read := func(ctx context.Context, tx Tx) (err error) {
		keys, err = ScanColumn[model.RoomKey](ctx, tx,
			"SELECT s.room FROM stay s JOIN room r ON r.id = s.room WHERE s.user = ? AND r.until > ? ORDER BY s.since", int64(user), int64(now))
		return err
	}
	if err := db.backend.Read(ctx, read); err != nil || len(keys) == 0 { // the usual case takes no lock
		return nil, err
	}
	s := ofUsers(user)
	for _, key := range keys {
		s = s.andRoom(key)
	}
	err = db.change(ctx, s, func(ctx context.Context, tx Tx) error {
		if err := read(ctx, tx); err != nil {
			return err
		}
		all = nil
		for _, key := range keys {
			r := roomTx{ctx: ctx, tx: tx}
			if err := r.lock(byKey, int64(key), now); err != nil {
				return err
			}
			if s, err := r.come(user); err == nil {
				all = append(all, s)
			} else if !errors.Is(err, store.ErrNoSeat) {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// Reseat begins a visit in the rooms from which a user is absent, or only in room unless that is 0.
// It returns their stays, with Visit 0 for a room that has no seat. Such a room takes no lock.
func (db *DB) Reseat(ctx context.Context, user presence.UserID, room model.RoomKey, now presence.Millis) (all []model.Stay, err error) {
	absent, err := lookUp(ctx, db, stayFields, selectStay+"s.user = ? AND s.here = 0 AND r.until > ?", int64(user), int64(now))
	if err != nil {
		return nil, err
	}
	for _, s := range absent {
		if room != 0 && s.Room != room {
			continue
		}
		var seated model.Stay
		err := db.readRoom(ctx, s.Room, now, func(r *roomTx) error { return r.seat(user) })
		if err == nil {
			err = db.inRoom(ctx, ofRoom(s.Room), byKey, int64(s.Room), now, func(r *roomTx) (err error) {
				seated, err = r.come(user)
				return err
			})
		}
		switch {
		case err == nil:
			all = append(all, seated)
		case errors.Is(err, store.ErrNoSeat):
			s.Visit = 0
			all = append(all, s)
		case !errors.Is(err, store.ErrNotFound): // the user has left, or the room has ended
			return all, err
		}
	}
	return all, nil
}

// Admit implements store.Attendance.
func (db *DB) Admit(ctx context.Context, key model.RoomKey, user presence.UserID, now presence.Millis) (s model.Stay, err error) {
	var present bool
	read := func(r *roomTx) (err error) {
		if s, err = r.stay(user); errors.Is(err, store.ErrNotFound) {
			return store.ErrForbidden
		} else if err == nil {
			present, err = r.present(user)
		}
		return err
	}
	if err := db.readRoom(ctx, key, now, read); err != nil || present { // the usual case takes no lock
		return s, err
	}
	err = db.inRoom(ctx, ofRoom(key), byKey, int64(key), now, func(r *roomTx) error {
		if err := read(r); err != nil {
			return err
		}
		if err := r.seat(user); err != nil {
			return err
		}
		return r.exec("UPDATE stay SET here = 1 WHERE room = ? AND user = ?", r.key(), int64(user))
	})
	return s, err
}

// Roster implements store.Attendance. It takes one round trip, since every peer causes one when a room
// changes nodes. The room is read first: spots that are newer than its Rev arrive again with that change.
func (db *DB) Roster(ctx context.Context, key model.RoomKey, now presence.Millis) (roster store.Roster, err error) {
	roster.Present = map[presence.UserID]uint64{}
	err = db.readBatch(ctx,
		Query{"SELECT " + roomColumns + ", tenure FROM room WHERE id = ? AND until > ?", []any{int64(key), int64(now)}, func(row Row) error {
			return row.Scan(append(roomFields(&roster.Room), &roster.Tenure)...)
		}},
		collect(&roster.Room.Spots, spotFields, selectSpots, int64(key)),
		Query{"SELECT user, visit FROM stay WHERE room = ? AND here = 1", []any{int64(key)}, func(row Row) error {
			var user presence.UserID
			var visit uint64
			err := row.Scan(&user, &visit)
			roster.Present[user] = visit
			return err
		}})
	if err == nil && roster.Room.ID == "" {
		return store.Roster{}, store.ErrNotFound
	}
	return roster, err
}

// OccupiedRooms implements store.Attendance.
func (db *DB) OccupiedRooms(ctx context.Context) (map[model.RoomKey]presence.RoomID, error) {
	all := map[model.RoomKey]presence.RoomID{}
	return all, db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanMap(ctx, tx, all, "SELECT id, public FROM room r WHERE EXISTS (SELECT 1 FROM stay WHERE room = r.id AND here = 1)")
	})
}

// RenameGuest implements store.Attendance.
func (db *DB) RenameGuest(ctx context.Context, guest presence.UserID, name string) error {
	const room = "SELECT 0, room FROM guest WHERE id = ?" // it never changes
	number := int64(guest) - int64(presence.FirstGuest)
	return db.update(ctx, ofUsers().searching(room, number), execOnly("UPDATE guest SET name = ? WHERE id = ?", name, number))
}
