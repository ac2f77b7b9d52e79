package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// belongs is true if a user belongs to a room. With EXISTS, PostgreSQL may read the whole room.
func belongs(user, room string) string {
	return "(SELECT 1 FROM stay WHERE room = " + room + " AND user = " + user + ") IS NOT NULL"
}

// selectRestricting selects the members of the room ?2 who show less to one of the users in batch.
// It finds the rows of selectKeptCurbs from the viewer's side.
func (db *DB) selectRestricting() string {
	viewers := db.among("SELECT id FROM batch")
	return db.withIDs() + `SELECT member FROM (
		SELECT friend AS member FROM friendship WHERE user ` + viewers + ` AND (their_mode <> 0 OR their_until <> 0)
		UNION SELECT user FROM kept WHERE friend ` + viewers + `
		UNION SELECT user FROM blocked WHERE other ` + viewers + `
		UNION SELECT other FROM blocked WHERE user ` + viewers + ` AND stranger = 0
		UNION SELECT user FROM room_position WHERE room = ?2 AND viewer <> 0 AND viewer ` + viewers + `
		UNION SELECT giver FROM (` + db.inheritedKept().toward(viewers) + `) inherited
		) c WHERE ` + belongs("c.member", "?2")
}

// SomeRoomMembers is RoomMembers for the given members and viewers, and for the members who show
// less to one of the viewers than to everybody. Its cost does not depend on the size of the room.
func (db *DB) SomeRoomMembers(ctx context.Context, key model.RoomKey, members, viewers []presence.UserID, now presence.Millis) ([]model.RoomMember, error) {
	return db.readMembers(ctx, key, nil, now, func(ctx context.Context, tx Tx, rows *[]memberRow) error {
		users := slices.Concat(members, viewers)
		if len(viewers) > 0 {
			if err := readAll(ctx, tx, collect(&users, func(id *presence.UserID) []any { return []any{id} }, db.selectRestricting(), idBatch(viewers).json(), int64(key))); err != nil {
				return err
			}
		}
		if len(users) == 0 {
			return nil
		}
		// The addition makes the planner start from the users, and not from the room.
		return readAll(ctx, tx, collect(rows, (*memberRow).fields,
			db.withIDs()+selectMembers+"s.room + 0 = ?2 AND s.user "+db.among("SELECT id FROM batch"), idBatch(users).json(), int64(key)))
	})
}

// noteRenamed has the rooms from which a user is absent read that user's entry again.
func noteRenamed(ctx context.Context, tx Tx, user presence.UserID) error {
	var rooms []model.RoomKey
	err := readAll(ctx, tx, collect(&rooms, func(key *model.RoomKey) []any { return []any{key} },
		"SELECT room FROM stay WHERE user = ? AND here = 0", int64(user)))
	if len(rooms) > 0 {
		logChange(tx, store.Change{Withdrawal: &store.Withdrawal{User: user, Rooms: rooms}})
	}
	return err
}
