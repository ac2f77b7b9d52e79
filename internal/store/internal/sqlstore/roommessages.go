package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// RoomMessages implements store.KeptRooms. It omits the messages of banned authors, which a restore
// does not delete.
func (db *DB) RoomMessages(ctx context.Context, key model.RoomKey) (all []*presence.RoomMessage, err error) {
	banned := map[string]bool{}
	err = db.readBatch(ctx, Query{
		"SELECT n, coalesce(user, 0), public, name, ts, key, text, data FROM room_message WHERE room = ? ORDER BY n",
		[]any{int64(key)},
		func(row Row) error {
			var m presence.RoomMessage
			var key, text []byte
			err := row.Scan(&m.N, &m.Author, &m.User, &m.Name, &m.TS, &key, &text, &m.Data)
			if m.Key, m.Text = string(key), string(text); len(m.Data) == 0 {
				m.Data = nil
			}
			all = append(all, &m)
			return err
		},
	}, Query{"SELECT former FROM kicked WHERE room = ?", []any{int64(key)}, func(row Row) error {
		var hash []byte
		err := row.Scan(&hash)
		banned[string(hash)] = true
		return err
	}}, selectMentions(key, &all))
	return slices.DeleteFunc(all, func(m *presence.RoomMessage) bool { return banned[string(former(m.User))] }), err
}

// SaveRoomMessages implements store.KeptRooms. The lock on the room's row orders it with ServeRoom,
// so a new tenure reads all that an earlier one has confirmed. Activity only excludes erasures.
func (db *DB) SaveRoomMessages(ctx context.Context, key model.RoomKey, tenure uint64, all []*presence.RoomMessage, oldest uint64) (latest uint64, err error) {
	err = db.backend.Write(ctx, Write{Lock: Activity}, func(ctx context.Context, tx Tx) error {
		if err := tx.QueryRowContext(ctx, "UPDATE room SET tenure = tenure WHERE id = ? RETURNING tenure", int64(key)).Scan(&latest); err != nil || latest != tenure {
			return found(err)
		}
		writes := loggedTx{Tx: tx}
		for _, m := range all {
			writes.later(`INSERT INTO room_message (room, n, user, public, name, ts, key, text, data)
				SELECT ?1, ?2, (SELECT id FROM user WHERE id = ?3), ?4, ?5, ?6, ?7, ?8, ?9
				WHERE (?3 = 0 OR EXISTS (SELECT 1 FROM user WHERE id = ?3))
				AND NOT EXISTS (SELECT 1 FROM kicked WHERE room = ?1 AND former = ?10) ON CONFLICT DO NOTHING`,
				int64(key), int64(m.N), int64(m.Author), string(m.User), m.Name, int64(m.TS), []byte(m.Key), []byte(m.Text), m.Data, former(m.User))
			noteMentions(&writes, key, m)
		}
		notePruned(&writes, key, oldest)
		writes.later("DELETE FROM room_message WHERE room = ? AND n < ?", int64(key), int64(oldest))
		return writes.flush(ctx)
	})
	return latest, err
}
