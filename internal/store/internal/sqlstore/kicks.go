package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Kick implements store.Stays.
func (db *DB) Kick(ctx context.Context, id presence.RoomID, by presence.UserID, who presence.PublicID, now presence.Millis) (was model.Stay, err error) {
	err = db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.owned(by); err != nil {
			return err
		}
		was, err = r.kick(who, now)
		return err
	})
	return was, err
}

// kick bans somebody who belongs to the room or has left it, and removes their invitees.
func (r *roomTx) kick(who presence.PublicID, now presence.Millis) (model.Stay, error) {
	var was model.Stay
	err := r.tx.QueryRowContext(r.ctx, selectStay+"s.room = ?1 AND (u.public = ?2 OR g.public = ?2)", r.key(), string(who)).Scan(stayFields(&was)...)
	if errors.Is(err, sql.ErrNoRows) {
		was, err = r.formerStay(who)
	}
	switch {
	case err != nil:
		return was, err
	case was.User == r.room.Owner:
		return was, store.ErrSelf
	}
	// They may know other invites, and could come back as a guest.
	if err := r.exec("DELETE FROM invite WHERE room = ?", r.key()); err != nil {
		return was, err
	}
	if err := r.removeInvitees(who, now); err != nil {
		return was, err
	}
	removed, err := r.removeMessages(who)
	if err == nil && (was.User != 0 || removed) { // any other guest's id may be made up
		err = r.exec("INSERT INTO kicked (room, former) VALUES (?, ?) ON CONFLICT DO NOTHING", r.key(), former(who))
	}
	if err == nil && was.Visit != 0 {
		err = r.expel(&was, now)
	}
	logChange(r.tx, store.Change{Banned: &store.Ban{Room: was.Room, User: who}})
	return was, err
}

// removeInvitees neither bans them nor deletes their messages, because they may have done nothing wrong.
func (r *roomTx) removeInvitees(who presence.PublicID, now presence.Millis) error {
	all, err := r.invitees(who)
	if err != nil || len(all) == 0 {
		return err
	}
	users := make([]presence.UserID, len(all))
	for i := range all {
		users[i] = all[i].User
	}
	if err := need(r.tx, ofUsers(users...)); err != nil { // at once, or the change would be repeated for each
		return err
	}
	for i := range all {
		if err := r.expel(&all[i], now); err != nil {
			return err
		}
	}
	return nil
}

// expel ends a stay against the peer's will.
func (r *roomTx) expel(was *model.Stay, now presence.Millis) error {
	r.liftPosition(was, now)
	logChange(r.tx, store.Change{Departure: &store.Departure{Room: was.Room, User: was.User, Visit: was.Visit, Kicked: true}})
	return r.takeOut(was.User, now)
}

// formerStay returns a Stay without a visit for somebody who has left the room, or ErrNotFound.
// Joining and leaving are recorded as choices for as long as a room can last. Guests leave no
// record, so every guest's id counts.
func (r *roomTx) formerStay(who presence.PublicID) (model.Stay, error) {
	s, c := model.Stay{Room: r.room.Key, ID: r.room.ID, Public: who}, choice{topic: stayTopic, room: r.room.ID}
	err := r.tx.QueryRowContext(r.ctx, `SELECT id FROM user u WHERE public = ?2 AND (
		EXISTS (SELECT 1 FROM room_message WHERE room = ?1 AND public = ?2)
		OR EXISTS (SELECT 1 FROM choice WHERE user = u.id AND subject = ?3 AND made >= ?4)
			AND NOT EXISTS (SELECT 1 FROM kicked WHERE room = ?1 AND former = ?5))`,
		r.key(), string(who), c.subject(), int64(r.room.Created)*1000, former(who)).Scan(&s.User)
	if errors.Is(err, sql.ErrNoRows) && who.Guest() {
		return s, nil
	}
	return s, found(err)
}

// removeMessages deletes an author's kept messages, and reports whether there were any. The lock on
// the room's row makes a concurrent SaveRoomMessages either commit first or see the ban.
func (r *roomTx) removeMessages(author presence.PublicID) (bool, error) {
	if err := r.exec("UPDATE room SET tenure = tenure WHERE id = ?", r.key()); err != nil {
		return false, err
	}
	n, err := Affected(r.ctx, r.tx, "DELETE FROM room_message WHERE room = ? AND public = ?", r.key(), string(author))
	return n > 0, err
}

// liftBan also deletes the messages that a restore has left, and the ban has hidden.
func (r *roomTx) liftBan(who presence.PublicID) error {
	if _, err := r.removeMessages(who); err != nil {
		return err
	}
	return r.exec("DELETE FROM kicked WHERE room = ? AND former = ?", r.key(), former(who))
}
