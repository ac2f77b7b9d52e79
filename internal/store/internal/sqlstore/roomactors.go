package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// actorFence selects the actor of room ?1 for the tenure ?2 and the version ?3. A statement may
// not see a tenure that begins while it runs, but it waits for the row, whose version that
// tenure raises before it reads the state. Saves therefore need no lock.
const actorFence = "room = ?1 AND version <= ?3 AND EXISTS (SELECT 1 FROM room WHERE id = ?1 AND tenure = ?2)"

func actorVersion(tenure, seq uint64) int64 { return int64(tenure<<32 + seq) }

// ForgetErased implements store.RoomActors.
func (db *DB) ForgetErased(ctx context.Context, key model.RoomKey, user presence.PublicID) error {
	return db.backend.Write(ctx, Write{Lock: OneRow}, execOnly(
		"DELETE FROM room_erased WHERE room = ? AND public = ?", int64(key), string(user)))
}

const selectDueRooms = `SELECT r.id, r.public, r.kind, due.erased FROM (
		SELECT room, '' AS erased FROM room_actor WHERE wake <> 0 AND wake <= ?1
		UNION SELECT id, '' FROM room WHERE until > ?1 AND until <= ?2 AND kind <> ''
		UNION SELECT room, public FROM room_erased
	) due CROSS JOIN room r WHERE r.id = due.room AND r.until > ?1 AND r.id > ?3 ORDER BY r.id, due.erased LIMIT ?4`

// DueRooms implements store.RoomActors.
func (db *DB) DueRooms(ctx context.Context, now, endsBy presence.Millis, after model.RoomKey, limit int) (all []store.DueRoom, err error) {
	return readRows(ctx, db, func(r *store.DueRoom) []any {
		return []any{&r.Key, &r.ID, &r.Kind, &r.Erased}
	}, selectDueRooms, int64(now), int64(endsBy), int64(after), limit)
}

// addActor makes the actor of a new room due.
func (r *roomTx) addActor() error {
	if r.room.Kind == "" {
		return nil
	}
	return r.exec("INSERT INTO room_actor (room, wake, version) VALUES (?, -1, 0)", r.key())
}

// noteFormer records a departure, because the actor's state can outlast it.
func (r *roomTx) noteFormer(user presence.UserID) error {
	if r.room.Kind == "" {
		return nil
	}
	return r.exec("INSERT INTO room_former (user, room) VALUES (?, ?) ON CONFLICT DO NOTHING", int64(user), r.key())
}

// noteErased records an erasure for the actors of the rooms that the user has left.
func noteErased(ctx context.Context, tx Tx, user presence.UserID) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO room_erased (room, public) SELECT f.room, u.public FROM room_former f JOIN user u ON u.id = f.user
		WHERE f.user = ? ON CONFLICT DO NOTHING`, int64(user))
	return err
}
