package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/consent"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	stayColumns = `s.room, r.public, s.user, s.role, s.hidden <> 0, s.visit, r.tenure, r.keep <> 0, coalesce(u.public, g.public, ''), coalesce(u.name, g.name, '')`
	fromStays   = " FROM stay s JOIN room r ON r.id = s.room LEFT JOIN user u ON u.id = s.user LEFT JOIN guest g ON g.id = s.user - " + firstGuest
	selectStay  = "SELECT " + stayColumns + fromStays + " WHERE "
)

// firstGuest is presence.FirstGuest, which is added to a row's number in guest.
const firstGuest = "1099511627776"

var _ = [1]struct{}{}[presence.FirstGuest-1099511627776]

func stayFields(s *model.Stay) []any {
	return []any{&s.Room, &s.ID, &s.User, &s.Role, &s.Hidden, &s.Visit, &s.Tenure, &s.Keep, &s.Public, &s.Name}
}

// stay returns somebody's place in the room, or ErrNotFound.
func (r *roomTx) stay(user presence.UserID) (s model.Stay, err error) {
	err = r.tx.QueryRowContext(r.ctx, selectStay+"s.room = ? AND s.user = ?", r.key(), int64(user)).Scan(stayFields(&s)...)
	return s, found(err)
}

// mayStay fails if the user is in as many rooms as anybody can be.
func (r *roomTx) mayStay(user presence.UserID, now presence.Millis) error {
	in, err := r.count("SELECT count(*) FROM stay s JOIN room r ON r.id = s.room WHERE s.user = ? AND r.until > ? AND "+notLink, int64(user), int64(now))
	if err == nil && in >= model.MaxRooms {
		return store.ErrTooMany
	}
	return err
}

// come makes somebody who is in the room present, as a new visit.
func (r *roomTx) come(user presence.UserID) (model.Stay, error) {
	if err := r.seat(user); err != nil {
		return model.Stay{}, err
	}
	visit, err := nextRev(r.ctx, r.tx)
	if err != nil {
		return model.Stay{}, err
	}
	if err := r.exec("UPDATE stay SET here = 1, visit = ? WHERE room = ? AND user = ?", int64(visit), r.key(), int64(user)); err != nil {
		return model.Stay{}, err
	}
	return r.stay(user)
}

// enrol makes somebody belong to the room.
func (r *roomTx) enrol(user presence.UserID, role presence.Role) error {
	rev, err := nextRev(r.ctx, r.tx)
	if err != nil {
		return err
	}
	return r.exec("INSERT INTO stay (room, user, role, here, visit, since) VALUES (?, ?, ?, 0, ?4, ?4)", r.key(), int64(user), role, int64(rev))
}

// Join implements store.Stays.
func (db *DB) Join(ctx context.Context, id presence.RoomID, user presence.UserID, invite *store.Secret, now presence.Millis) (room model.Room, s model.Stay, err error) {
	where, arg, missing := "public = ?1", any(string(id)), store.ErrNotFound
	if id == "" && invite != nil {
		where, arg, missing = invitedTo, invite[:], store.ErrInvite
	}
	c := choice{caller: ctx, user: user, topic: stayTopic}
	err = db.inRoom(c.context(), ofUsers(user), where, arg, now, func(r *roomTx) error {
		was, err := r.stay(user)
		switch outside, unasked := errors.Is(err, store.ErrNotFound), consent.Missing(ctx); {
		case outside && unasked: // the user has left, or the room is a new one with the same id
			err = store.ErrForbidden
		case outside: // a member's join is no choice: clients send it by themselves
			c.room = r.room.ID
			if err = c.decide(r.ctx, r.tx); err == nil {
				err = r.letIn(user, invite, now)
			}
		case err == nil && was.Hidden && !unasked:
			err = r.endPresetHide(ctx, user)
		}
		if err != nil {
			return err
		}
		if wasInside := was.Visit != 0; wasInside && invite != nil {
			if err := r.noteFurtherInvite(user, *invite, now); err != nil {
				return err
			}
		}
		if s, err = r.come(user); err != nil {
			return err
		}
		err = r.whole(now)
		room = r.room
		return err
	})
	if errors.Is(err, store.ErrNotFound) {
		err = missing
	}
	return room, s, err
}

// letIn makes a user belong to the room, if they may.
func (r *roomTx) letIn(user presence.UserID, secret *store.Secret, now presence.Millis) error {
	u, err := byID(r.ctx, r.tx, user)
	if err != nil {
		return err
	}
	kicked, err := r.count("SELECT count(*) FROM kicked WHERE room = ? AND former = ?", r.key(), former(u.Public))
	if err != nil {
		return err
	}
	role := presence.MemberRole
	var inviters []inviter
	switch {
	case user == r.room.Owner: // who had left it when nobody else could own it
	case secret != nil:
		var as presence.Role
		if as, inviters, err = r.use(*secret, now); err != nil {
			return err
		}
		if !r.room.Open {
			role = as
		}
	case kicked != 0 || !r.room.Open:
		return store.ErrForbidden
	}
	if err := r.mayStay(user, now); err != nil {
		return err
	}
	if kicked != 0 {
		if err := r.liftBan(u.Public); err != nil {
			return err
		}
	}
	if err := r.enrol(user, role); err != nil {
		return err
	}
	if user != r.room.Owner {
		if err := r.setInviters(u, inviters); err != nil {
			return err
		}
	}
	logChange(r.tx, store.Change{Joined: user})
	return r.inherit(now)
}

// inherit gives a room whose owner has left to the member who has been there longest and
// owns fewer than MaxRooms. Without such a member the owner keeps it, and can close it.
func (r *roomTx) inherit(now presence.Millis) error {
	if _, err := r.stay(r.room.Owner); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	var heir int64
	err := r.tx.QueryRowContext(r.ctx, `SELECT user FROM stay s WHERE room = ?1 AND role = 1
		AND (SELECT count(*) FROM room r WHERE owner = s.user AND until > ?2 AND `+notLink+`) < ?3
		ORDER BY since LIMIT 1`, r.key(), int64(now), model.MaxRooms).Scan(&heir)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return nil
	case err != nil:
		return err
	}
	if err := need(r.tx, ofUsers(presence.UserID(heir))); err != nil {
		return err
	}
	if err := r.exec("UPDATE room SET owner = ? WHERE id = ?", heir, r.key()); err != nil {
		return err
	}
	return r.changed(now)
}

// Leave implements store.Stays.
func (db *DB) Leave(ctx context.Context, id presence.RoomID, user presence.UserID, now presence.Millis) (room model.Room, err error) {
	c := choice{caller: ctx, user: user, topic: stayTopic, room: id, protective: true}
	err = db.inRoom(c.context(), ofUsers(user), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := c.decide(r.ctx, r.tx); err != nil {
			return err
		}
		was, err := r.stay(user)
		if err != nil {
			return err
		}
		r.liftPosition(&was, now)
		logChange(r.tx, store.Change{Departure: &store.Departure{Room: was.Room, User: user, Visit: was.Visit}})
		if err := r.takeOut(user, now); err != nil {
			return err
		}
		err = r.whole(now)
		room = r.room
		return err
	})
	return room, err
}

// takeOut makes somebody belong to the room no more.
func (r *roomTx) takeOut(user presence.UserID, now presence.Millis) error {
	if err := need(r.tx, ofUsers(user)); err != nil {
		return err
	}
	if err := r.exec("DELETE FROM stay WHERE room = ? AND user = ?", r.key(), int64(user)); err != nil {
		return err
	}
	if err := r.forgetInviters(user); err != nil {
		return err
	}
	if user.Guest() {
		return r.exec("DELETE FROM guest WHERE id = ?", int64(user-presence.FirstGuest))
	}
	if err := r.noteFormer(user); err != nil || user != r.room.Owner {
		return err
	}
	return r.inherit(now)
}

// leaveRooms takes a user who is being erased out of all rooms. One in which nobody else
// may own it goes with them.
func leaveRooms(ctx context.Context, tx Tx, user presence.UserID) (rooms []model.Room, err error) {
	keys, err := ScanColumn[int64](ctx, tx, "SELECT room FROM stay WHERE user = ?1 UNION SELECT id FROM room WHERE owner = ?1", int64(user))
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		r := roomTx{ctx: ctx, tx: tx}
		if err := r.load("id = ?1", key, 0); err != nil {
			return nil, err
		}
		if err := r.takeOut(user, 0); err != nil {
			return nil, err
		}
		if r.room.Owner == user {
			r.room.Owner = 0
			err = r.remove(key)
		} else {
			err = r.whole(0)
		}
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, r.room)
	}
	return rooms, noteErased(ctx, tx, user)
}

// HideIn implements store.Stays.
func (db *DB) HideIn(ctx context.Context, id presence.RoomID, user presence.UserID, hidden bool, now presence.Millis) (key model.RoomKey, err error) {
	c := choice{caller: ctx, user: user, topic: positionTopic, room: id, protective: hidden}
	err = db.inRoom(c.context(), ofUsers(user), "public = ?1", string(id), now, func(r *roomTx) error {
		was, err := r.stay(user)
		if err != nil {
			return err
		}
		if err := c.decide(r.ctx, r.tx); err != nil {
			return err
		}
		if err := r.forgetPresetHide(user); err != nil {
			return err
		}
		if key = r.room.Key; !hidden {
			r.liftPosition(&was, now)
		}
		logChange(r.tx, store.Change{Hiding: &store.Hiding{Room: key, User: user, Hidden: hidden}})
		if err := r.exec("UPDATE stay SET hidden = ? WHERE room = ? AND user = ?", hidden, r.key(), int64(user)); err != nil || !r.room.Keep || hidden == was.Hidden {
			return err
		}
		rev, err := nextRev(r.ctx, r.tx)
		if err != nil {
			return err
		}
		return withdrawal{user: user, room: key, rev: rev, forGood: true}.apply(r.ctx, r.tx)
	})
	return key, err
}

// Back implements store.Stays. A user always returns to follow links, which no client can join.
func (db *DB) Back(ctx context.Context, user presence.UserID, now presence.Millis) (all []model.Stay, err error) {
	const present = "s.user = ? AND (s.here = 1 OR " + isLink + ") AND r.until > ?"
	rooms, err := lookUp(ctx, db, func(room *int64) []any { return []any{room} },
		"SELECT s.room FROM stay s JOIN room r ON r.id = s.room WHERE "+present, int64(user), int64(now))
	if len(rooms) == 0 { // nearly everybody is in no room
		return nil, err
	}
	err = db.change(ctx, ofUsers(user).searching(roomsOfUser, int64(user)), func(ctx context.Context, tx Tx) error {
		if err := needRows(ctx, tx, roomsOfUser, int64(user)); err != nil {
			return err
		}
		visit, err := nextRev(ctx, tx)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "UPDATE stay SET visit = ?, here = 1 WHERE user = ? AND (here = 1 OR (SELECT "+isLink+" FROM room r WHERE r.id = stay.room))",
			int64(visit), int64(user)); err != nil {
			return err
		}
		all, err = ScanRows(ctx, tx, stayFields, selectStay+present+" ORDER BY s.since", int64(user), int64(now))
		return err
	})
	return all, err
}

// Absent implements store.Served.
func (db *DB) Absent(ctx context.Context, key model.RoomKey, visits map[presence.UserID]uint64) error {
	return db.update(ctx, ofRoom(key), func(ctx context.Context, tx Tx) error {
		for user, visit := range visits {
			loggedOf(tx).later("UPDATE stay SET here = 0 WHERE room = ? AND user = ? AND visit <= ?", int64(key), int64(user), int64(visit))
		}
		return nil
	})
}

// LastVisit implements store.Served.
func (db *DB) LastVisit(ctx context.Context) (uint64, error) {
	return readValue[uint64](ctx, db, "SELECT coalesce(max(visit), 0) FROM stay WHERE here = 1")
}

// EndVisits implements store.Served.
func (db *DB) EndVisits(ctx context.Context, last uint64) error {
	return db.change(ctx, allAccounts, execOnly("UPDATE stay SET here = 0 WHERE here = 1 AND visit <= ?", int64(last)))
}

// selectCurbs selects what lies between the user ?2 and the others in the room ?1. How two
// friends shared still counts after the friendship. A block of a stranger hides the blocker
// only: if it hid the stranger too, the blocker would learn who that is.
var selectCurbs = `WITH shares (other, giver, taker, mode, until, then_mode) AS (
		SELECT friend, user, friend, mode, until, then_mode FROM friendship WHERE user = ?2
		UNION ALL SELECT friend, friend, user, their_mode, their_until, their_then FROM friendship WHERE user = ?2
		UNION ALL SELECT friend, user, friend, mode, until, then_mode FROM kept WHERE user = ?2
		UNION ALL SELECT user, user, friend, mode, until, then_mode FROM kept WHERE friend = ?2
		UNION ALL SELECT other, user, other, ?3, 0, 0 FROM blocked WHERE user = ?2
		UNION ALL SELECT user, user, other, ?3, 0, 0 FROM blocked WHERE other = ?2
		UNION ALL SELECT other, other, user, ?3, 0, 0 FROM blocked WHERE user = ?2 AND stranger = 0
		UNION ALL SELECT user, other, user, ?3, 0, 0 FROM blocked WHERE other = ?2 AND stranger = 0)
	SELECT giver, taker, mode, until, then_mode FROM shares c
	WHERE (mode <> 0 OR until <> 0) AND ` + belongs("c.other", "?1")

// Curbs implements store.Served.
func (db *DB) Curbs(ctx context.Context, key model.RoomKey, user presence.UserID) ([]model.Curb, error) {
	return readRows(ctx, db, curbFields, selectCurbs+selectLiftCurbs+db.selectInheritedCurbs(), int64(key), int64(user), presence.None)
}

func curbFields(c *model.Curb) []any {
	return []any{&c.From, &c.To, &c.Share.Mode, &c.Share.Until, &c.Share.Then}
}
