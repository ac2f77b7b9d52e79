package sqlstore

import (
	"bytes"
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The table stay_inviter has each peer's whole chain of inviters, so the chain does not depend on
// their stays or accounts. invitercurbs.go applies it. Queries compare room + 0, so that no plan
// reads the rows of a whole room.

// maxInviters bounds a chain. A longer one is refused, because dropping an inviter would free the
// peer from the restrictions of that user.
const maxInviters = 16

type inviter struct {
	id       presence.UserID
	former   []byte
	bypassed bool // see noteFurtherInvite
}

// chainFrom returns the inviters of a person who uses an invite of creator, the nearest first.
func (r *roomTx) chainFrom(creator presence.UserID) ([]inviter, error) {
	if creator == store.Operator {
		return nil, nil
	}
	u, err := byID(r.ctx, r.tx, creator)
	if err != nil {
		return nil, err
	}
	earlier, err := r.invitersOf(creator)
	if err != nil {
		return nil, err
	}
	if len(earlier) >= maxInviters {
		return nil, store.ErrForbidden
	}
	return append([]inviter{{id: creator, former: former(u.Public)}}, earlier...), nil
}

// invitersOf returns a peer's chain, the nearest first.
func (r *roomTx) invitersOf(peer presence.UserID) ([]inviter, error) {
	return ScanRows(r.ctx, r.tx, func(i *inviter) []any { return []any{&i.id, &i.former, &i.bypassed} },
		"SELECT inviter, former, bypassed <> 0 FROM stay_inviter WHERE room + 0 = ? AND peer = ? ORDER BY depth", r.key(), int64(peer))
}

// setInviters replaces the inviters of an earlier stay. A user who returns with their own invite
// thereby keeps them.
func (r *roomTx) setInviters(user store.User, chain []inviter) error {
	if err := r.exec("DELETE FROM stay_inviter WHERE room + 0 = ? AND peer = ?", r.key(), int64(user.ID)); err != nil {
		return err
	}
	self := former(user.Public)
	return r.addInviters(user.ID, slices.DeleteFunc(chain, func(i inviter) bool { return bytes.Equal(i.former, self) }))
}

func (r *roomTx) addInviters(peer presence.UserID, chain []inviter) error {
	for n, i := range chain {
		if err := r.exec("INSERT INTO stay_inviter (room, peer, depth, inviter, former, bypassed) VALUES (?, ?, ?, ?, ?, ?)",
			r.key(), int64(peer), n+1, int64(i.id), i.former, bit(i.bypassed)); err != nil {
			return err
		}
	}
	return nil
}

// forgetInviters follows the end of a stay. The chain is still needed if the peer's invites remain,
// or if the peer owns the room, and so can invite and return without an invite.
func (r *roomTx) forgetInviters(peer presence.UserID) error {
	if peer == r.room.Owner {
		return nil
	}
	return r.exec("DELETE FROM stay_inviter WHERE room + 0 = ?1 AND peer = ?2 AND NOT EXISTS (SELECT 1 FROM invite WHERE room = ?1 AND creator = ?2)",
		r.key(), int64(peer))
}

// barLifts keeps the ended restrictions of u, who is about to be erased, for the peers whom u has
// invited. It must follow bar.
func barLifts(ctx context.Context, tx Tx, u store.User) error {
	lifts, err := ScanRows(ctx, tx, func(c *model.Curb) []any { return []any{&c.From, &c.Share.Mode, &c.Share.Until, &c.Share.Then} },
		"SELECT user, "+liftShare+" FROM choice WHERE other = ?1 AND "+isOwnLift+" AND EXISTS (SELECT 1 FROM stay_inviter WHERE inviter = ?1)", int64(u.ID))
	if err != nil {
		return err
	}
	for _, c := range lifts {
		if err := execAll(ctx, tx, barredLiftArgs(c.From, former(u.Public), c.Share), barredLift...); err != nil {
			return err
		}
	}
	return nil
}

// barLiftedBlock keeps the end of user's block of an erased stranger, if that stranger has invited anybody.
func (l *loggedTx) barLiftedBlock(user presence.UserID, erased []byte, now presence.Millis) {
	for _, statement := range barredLift {
		l.later(statement, barredLiftArgs(user, erased, model.Share{Mode: presence.None, Until: now})...)
	}
	logChange(l, store.Change{Blockers: []presence.UserID{user}}) // the user's rooms read their curbs again
}

// barredLift stores a lift in barred, as a timed share that has ended. Only one share per pair
// fits, so an existing one is tightened until the later of the two ends.
var barredLift = []string{
	"UPDATE barred SET then_mode = CASE WHEN until = 0 THEN mode ELSE then_mode END, mode = " + greatest("mode", "?3") + ", until = " + greatest("until", "?4") +
		" WHERE user = ?1 AND former = ?2 AND mode IS NOT NULL AND (mode <> 2 OR until <> 0) AND " + hasInvited,
	"INSERT INTO barred (user, former, mode, until) SELECT ?1, ?2, ?3, ?4 WHERE " + hasInvited +
		" AND NOT EXISTS (SELECT 1 FROM barred WHERE user = ?1 AND former = ?2 AND mode IS NOT NULL)",
}

const hasInvited = "EXISTS (SELECT 1 FROM stay_inviter WHERE former = ?2)"

func barredLiftArgs(user presence.UserID, erased []byte, ended model.Share) []any {
	return []any{int64(user), erased, int64(ended.Mode), int64(ended.Until)}
}
