package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The methods in this file implement app.RoomStore.

// overdueFor is how long after its end a room is kept for a deadline that has not been delivered.
const overdueFor = presence.Millis(24 * 3600 * 1000)

// overdue is true of a room r whose deadline lies before its end, and is pending.
const overdue = "EXISTS (SELECT 1 FROM room_actor WHERE room = r.id AND wake > 0 AND wake <= r.until)"

// ResumeRoomActor answers a Load with a state that no earlier tenure can change afterwards.
// ErrNotFound if the room is gone or has another tenure.
func (db *DB) ResumeRoomActor(ctx context.Context, l roomactor.Load) (a roomactor.Loaded, err error) {
	err = db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		a, err = resumeActor(ctx, tx, l)
		return err
	})
	return a, err
}

func resumeActor(ctx context.Context, tx Tx, l roomactor.Load) (a roomactor.Loaded, err error) {
	key, version := int64(l.Room), actorVersion(l.Tenure, 0)
	err = tx.QueryRowContext(ctx, "UPDATE room_actor SET version = version WHERE "+actorFence+
		" RETURNING state, wake, handled, acted, numbered <> version, (SELECT pruned FROM room WHERE id = ?1)",
		key, int64(l.Tenure), version).Scan(&a.State, &a.Wake, &a.Handled, &a.Acted, &a.Unnumbered, &a.Pruned)
	if err != nil {
		return a, found(err)
	}
	if a.Unnumbered { // the messages of a tenure are numbered from here
		a.Handled = (l.Tenure - 1) << 32
	}
	_, err = tx.ExecContext(ctx, "UPDATE room_actor SET version = ?2, numbered = ?2, handled = ?3 WHERE room = ?1", key, version, int64(a.Handled))
	return a, err
}

// UpdateRoomActor carries out a Save. ErrNotFound as for ResumeRoomActor, and if a greater Seq was saved.
func (db *DB) UpdateRoomActor(ctx context.Context, s roomactor.Save) error {
	set := "version = ?3, numbered = ?3, wake = ?4, handled = ?5, acted = ?6"
	args := []any{int64(s.Room), int64(s.Tenure), actorVersion(s.Tenure, s.Seq), int64(s.Wake), int64(s.Handled), int64(s.Acted)}
	if !s.SameState {
		set, args = set+", state = ?7", append(args, s.State)
	}
	return db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, "UPDATE room_actor SET "+set+" WHERE "+actorFence+" RETURNING room", args...).Scan(new(int64)))
	})
}

// SaveRoomFault records the last failure of a room's actor.
func (db *DB) SaveRoomFault(ctx context.Context, f roomactor.Fault) error {
	return db.backend.Write(ctx, Write{Lock: OneRow}, execOnly(
		"UPDATE room_actor SET failed = ?2, cause = ?3, failure = ?4 WHERE room = ?1 AND failed <= ?2",
		int64(f.Key), int64(f.At), f.Cause, f.Text))
}

// InspectRoomActor returns the size of the state, the deadline and the last failure. ErrNotFound.
func (db *DB) InspectRoomActor(ctx context.Context, key model.RoomKey) (size int, wake presence.Millis, f roomactor.Fault, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, "SELECT coalesce(length(state), 0), wake, failed, cause, failure FROM room_actor WHERE room = ?",
			int64(key)).Scan(&size, &wake, &f.At, &f.Cause, &f.Text))
	})
	return size, max(wake, 0), f, err
}

// ClaimEndedRoom begins a tenure of one room of a kind that ended by endedBy with a pending
// deadline. No other claim gets that room before until. It leaves Members and Messages empty,
// and returns ErrNotFound if there is no such room.
func (db *DB) ClaimEndedRoom(ctx context.Context, kind string, endedBy, now, until presence.Millis) (e roomactor.Ended, err error) {
	find := func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, "SELECT "+roomColumns+" FROM room r WHERE until <= ?1 AND kind = ?2 AND "+overdue+
			" AND (SELECT claimed FROM room_actor WHERE room = r.id) <= ?3 LIMIT 1", int64(endedBy), kind, int64(now)).Scan(roomFields(&e.Room)...))
	}
	if err := db.backend.Read(ctx, find); err != nil { // the usual case takes no lock
		return e, err
	}
	err = db.update(ctx, ofRoom(e.Room.Key), func(ctx context.Context, tx Tx) error {
		e = roomactor.Ended{}
		if err := find(ctx, tx); err != nil {
			return err
		}
		if err := need(tx, ofRoom(e.Room.Key)); err != nil {
			return err
		}
		key := int64(e.Room.Key)
		if _, err := tx.ExecContext(ctx, "UPDATE room_actor SET claimed = ? WHERE room = ?", int64(until), key); err != nil {
			return err
		}
		if err := tx.QueryRowContext(ctx, "UPDATE room SET tenure = tenure + 1 WHERE id = ? RETURNING tenure", key).Scan(&e.Tenure); err != nil {
			return err
		}
		if e.Loaded, err = resumeActor(ctx, tx, roomactor.Load{Room: e.Room.Key, Tenure: e.Tenure}); err != nil {
			return err
		}
		return readAll(ctx, tx, collect(&e.Erased, func(p *presence.PublicID) []any { return []any{p} }, "SELECT public FROM room_erased WHERE room = ?", key))
	})
	return e, err
}

// checkTenure refuses the command of a room's actor whose tenure is over.
func (r *roomTx) checkTenure(t fence.Tenure) error {
	if t == (fence.Tenure{}) {
		return nil
	}
	n, err := r.count("SELECT count(*) FROM room WHERE id = ? AND tenure = ?", r.key(), int64(t.Number))
	if err == nil && (n == 0 || t.Room != uint64(r.room.Key)) {
		return fence.ErrOutdated
	}
	return err
}

// noteMentions follows the insertion of m. It deletes m again if it is about a user who does not
// exist, since the erasure may have come first.
func noteMentions(writes *loggedTx, key model.RoomKey, m *presence.RoomMessage) {
	for _, user := range m.About {
		if user.Guest() { // guests are never erased
			continue
		}
		writes.later(`INSERT INTO room_mention (room, n, user) SELECT m.room, m.n, u.id FROM room_message m, user u
			WHERE m.room = ?1 AND m.n = ?2 AND u.public = ?3 ON CONFLICT DO NOTHING`, int64(key), int64(m.N), string(user))
		writes.later("DELETE FROM room_message WHERE room = ?1 AND n = ?2 AND NOT EXISTS (SELECT 1 FROM user WHERE public = ?3)",
			int64(key), int64(m.N), string(user))
	}
}

// notePruned precedes the deletion of the messages below oldest. Erasures and kicks leave gaps too,
// so the numbers alone do not show whether a replay is complete.
func notePruned(writes *loggedTx, key model.RoomKey, oldest uint64) {
	writes.later(`UPDATE room SET pruned = coalesce((SELECT max(n) FROM room_message WHERE room = ?1 AND n < ?2 AND public NOT LIKE '#%'), pruned)
		WHERE id = ?1 AND kind <> '' AND keep <> 0`, int64(key), int64(oldest))
}

// selectMentions fills in About of the messages that an earlier query of its batch has read.
func selectMentions(key model.RoomKey, all *[]*presence.RoomMessage) Query {
	return Query{"SELECT m.n, u.public FROM room_mention m JOIN user u ON u.id = m.user WHERE m.room = ?", []any{int64(key)}, func(row Row) error {
		var n uint64
		var user presence.PublicID
		err := row.Scan(&n, &user)
		if i := slices.IndexFunc(*all, func(m *presence.RoomMessage) bool { return m.N == n }); i >= 0 {
			(*all)[i].About = append((*all)[i].About, user)
		}
		return err
	}}
}
