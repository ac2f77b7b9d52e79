package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"math"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxAway is how many guests of one room are remembered who are not there. Of more, who
// has been away longest needs a new invite.
const maxAway = 1000

// invitedTo picks the room of an invite.
const invitedTo = "id = (SELECT room FROM invite WHERE secret = ?1)"

// usableInvite picks an invite by its room and secret, if it is valid at a time.
const usableInvite = "room = ? AND secret = ? AND until > ? AND (uses IS NULL OR uses > 0)"

// visitedBy picks the room of a guest's token.
const visitedBy = "id = (SELECT room FROM guest WHERE token = ?1)"

// Invite implements store.Invites.
func (db *DB) Invite(ctx context.Context, id presence.RoomID, by presence.UserID, i store.Invite, now presence.Millis) error {
	return db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.membersOnly(by); err != nil {
			return err
		}
		if _, err := r.chainFrom(by); err != nil { // nobody could use the invite
			return err
		}
		if err := r.exec("DELETE FROM invite WHERE room = ? AND (until <= ? OR uses <= 0)", r.key(), int64(now)); err != nil {
			return err
		}
		n, err := r.count("SELECT count(*) FROM invite WHERE room = ?", r.key())
		if err != nil {
			return err
		}
		if n >= model.MaxInvites {
			return store.ErrFull
		}
		until, uses := i.Until, max(i.Uses, 0)
		if until == 0 {
			until = presence.Millis(1)<<62 - 1 // the room ends before
		}
		return r.exec("INSERT INTO invite (room, secret, role, until, uses, creator, attributed) VALUES (?, ?, ?, ?, nullif(?, 0), nullif(CAST(? AS BIGINT), 0), 1)",
			r.key(), i.Secret[:], i.Role, int64(until), uses, int64(by))
	})
}

// endRoomInvites deletes the invites that a user has created, or may have created. The schema
// does the same at a suspension or a disconnect.
func endRoomInvites(ctx context.Context, tx Tx, user presence.UserID) error {
	return execAll(ctx, tx, []any{int64(user)},
		"DELETE FROM invite WHERE creator = ?1",
		"DELETE FROM invite WHERE attributed = 0 AND room IN (SELECT room FROM stay WHERE user = ?1 AND role = 1 UNION ALL SELECT id FROM room WHERE owner = ?1)",
	)
}

// RevokeInvites implements store.InviteRevoker.
func (db *DB) RevokeInvites(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) error {
	return db.inRoom(ctx, ofUsers(), "public = ?1", string(id), now, func(r *roomTx) error {
		if err := r.owned(by); err != nil {
			return err
		}
		if err := r.exec("DELETE FROM invite WHERE room = ?", r.key()); err != nil {
			return err
		}
		return r.exec("UPDATE room SET open = ? WHERE id = ?", false, r.key())
	})
}

// use takes one use of an invite to the room, or gives ErrInvite.
func (r *roomTx) use(secret store.Secret, now presence.Millis) (as presence.Role, inviters []inviter, err error) {
	var creator presence.UserID
	err = r.tx.QueryRowContext(r.ctx, "UPDATE invite SET uses = uses - 1 WHERE "+usableInvite+" RETURNING role, coalesce(creator, 0)",
		r.key(), secret[:], int64(now)).Scan(&as, &creator)
	if err == nil {
		inviters, err = r.chainFrom(creator)
	}
	if errors.Is(err, sql.ErrNoRows) || errors.Is(err, store.ErrForbidden) {
		return as, nil, store.ErrInvite
	}
	return as, inviters, err
}

// GuestComes implements store.Invites.
func (db *DB) GuestComes(ctx context.Context, g store.NewGuest, now presence.Millis) (s model.Stay, err error) {
	err = db.inRoom(ctx, ofUsers(), invitedTo, g.Invite[:], now, func(r *roomTx) error {
		_, inviters, err := r.use(g.Invite, now)
		if err != nil {
			return err
		}
		if s, err = r.addGuest(g); err != nil {
			return err
		}
		return r.addInviters(s.User, inviters)
	})
	if errors.Is(err, store.ErrNotFound) {
		err = store.ErrInvite
	}
	return s, err
}

// addGuest creates a guest, who is present.
func (r *roomTx) addGuest(g store.NewGuest) (s model.Stay, err error) {
	if err := r.forgetGuests(); err != nil {
		return s, err
	}
	var number int64
	if err := r.tx.QueryRowContext(r.ctx, "INSERT INTO guest (room, public, name, token) VALUES (?, ?, ?, ?) RETURNING id",
		r.key(), string(g.Public), g.Name, g.Token[:]).Scan(&number); err != nil {
		return s, err
	}
	user := presence.FirstGuest + presence.UserID(number)
	if err := r.enrol(user, presence.GuestRole); err != nil {
		return s, err
	}
	return r.come(user)
}

// readmitGuest begins a visit of the guest with a token.
func (r *roomTx) readmitGuest(token store.Secret) (model.Stay, error) {
	var number int64
	if err := r.tx.QueryRowContext(r.ctx, "SELECT id FROM guest WHERE token = ?", token[:]).Scan(&number); err != nil {
		return model.Stay{}, found(err)
	}
	return r.come(presence.FirstGuest + presence.UserID(number))
}

func (r *roomTx) forgetGuests() error {
	// The addition keeps PostgreSQL from reading the guests of all rooms.
	oldest, err := ScanColumn[int64](r.ctx, r.tx, "SELECT user FROM stay WHERE room = ? AND here = 0 AND user + 0 >= "+firstGuest+" ORDER BY visit DESC LIMIT ? OFFSET ?", r.key(), math.MaxInt32, maxAway-1)
	if err != nil {
		return err
	}
	for _, user := range oldest {
		if err := r.takeOut(presence.UserID(user), 0); err != nil {
			return err
		}
	}
	return nil
}

// GuestReturns implements store.Invites.
func (db *DB) GuestReturns(ctx context.Context, token store.Secret, now presence.Millis) (s model.Stay, err error) {
	err = db.inRoom(ctx, ofUsers(), visitedBy, token[:], now, func(r *roomTx) error {
		s, err = r.readmitGuest(token)
		return err
	})
	return s, err
}

// Guest implements store.Invites.
func (db *DB) Guest(ctx context.Context, id presence.UserID) (public presence.PublicID, err error) {
	return readValue[presence.PublicID](ctx, db, "SELECT public FROM guest WHERE id = ?", int64(id)-int64(presence.FirstGuest))
}

// FindGuest implements store.Invites.
func (db *DB) FindGuest(ctx context.Context, public presence.PublicID) (model.Stay, error) {
	fields := func(s *model.Stay) []any { return []any{&s.User, &s.Room, &s.ID} }
	return readRow(ctx, db, fields, "SELECT g.id + "+firstGuest+", g.room, r.public FROM guest g JOIN room r ON r.id = g.room WHERE g.public = ?", string(public))
}
