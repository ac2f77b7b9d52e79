package sqlstore

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A person's invitees are the peers who are in a room only through that person's invites, directly
// or through those of other invitees. A kick removes them too. The owner is nobody's invitee.

// Invitees returns the invitees of a peer, in the order of their entry.
// Errors: store.ErrNotFound, and store.ErrForbidden unless by is the owner or the operator.
func (db *DB) Invitees(ctx context.Context, id presence.RoomID, by presence.UserID, who presence.PublicID, now presence.Millis) (all []model.Stay, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		if err := r.load("public = ?1", string(id), now); err != nil {
			return err
		}
		if err := r.owned(by); err != nil {
			return err
		}
		all, err = r.invitees(who)
		return err
	})
	return all, err
}

// throughInviter selects the rows, m, of the peers of room ?1 who depend on the inviter ?2.
const throughInviter = "m.former = ?2 AND m.room + 0 = ?1 AND m.bypassed = 0"

func (r *roomTx) invitees(who presence.PublicID) ([]model.Stay, error) {
	all, err := ScanRows(r.ctx, r.tx, stayFields,
		selectStay+"s.room = ?1 AND s.user <> ?3 AND s.user IN (SELECT m.peer FROM stay_inviter m WHERE "+throughInviter+") ORDER BY s.since",
		r.key(), former(who), int64(r.room.Owner))
	if err != nil || len(all) == 0 {
		return nil, err
	}
	links, err := ScanRows(r.ctx, r.tx, func(l *inviteLink) []any { return []any{&l.peer, &l.inviter} },
		`SELECT m.peer, n.inviter FROM stay_inviter m JOIN stay_inviter n ON n.peer = m.peer AND n.room + 0 = ?1 AND n.depth < m.depth
		WHERE `+throughInviter+" AND (n.inviter = ?3 OR (SELECT 1 FROM stay WHERE room = ?1 AND user = n.inviter) IS NOT NULL)",
		r.key(), former(who), int64(r.room.Owner))
	return withoutSpared(all, links), err
}

// inviteLink names a person of the room who is in a peer's chain, between the peer and the kicked person.
type inviteLink struct{ peer, inviter presence.UserID }

// withoutSpared drops the candidates whose chain leads through somebody who stays. Candidates who
// have only invited each other remain.
func withoutSpared(candidates []model.Stay, links []inviteLink) []model.Stay {
	leaves := make(map[presence.UserID]bool, len(candidates))
	for i := range candidates {
		leaves[candidates[i].User] = true
	}
	for changed := true; changed; {
		changed = false
		for _, l := range links {
			if leaves[l.peer] && !leaves[l.inviter] {
				leaves[l.peer], changed = false, true
			}
		}
	}
	return slices.DeleteFunc(candidates, func(s model.Stay) bool { return !leaves[s.User] })
}

// noteFurtherInvite follows a join with an invite by somebody who is in the room already. If the
// invite is valid, the peer no longer depends on inviters outside its chain.
// It takes no use of the invite, because clients repeat joins.
func (r *roomTx) noteFurtherInvite(peer presence.UserID, secret store.Secret, now presence.Millis) error {
	var creator presence.UserID
	err := r.tx.QueryRowContext(r.ctx, "SELECT coalesce(creator, 0) FROM invite WHERE "+usableInvite, r.key(), secret[:], int64(now)).Scan(&creator)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	further, err := r.chainFrom(creator)
	if errors.Is(err, store.ErrForbidden) { // the invite admits nobody
		return nil
	} else if err != nil {
		return err
	}
	if i := slices.IndexFunc(further, func(i inviter) bool { return i.id == r.room.Owner }); i >= 0 {
		further = further[:i+1]
	}
	own, err := r.invitersOf(peer)
	if err != nil {
		return err
	}
	for _, o := range own {
		stillNeeded := slices.ContainsFunc(further, func(f inviter) bool { return !f.bypassed && bytes.Equal(f.former, o.former) })
		if stillNeeded || o.bypassed {
			continue
		}
		if err := r.exec("UPDATE stay_inviter SET bypassed = 1 WHERE peer = ? AND room + 0 = ? AND former = ?", int64(peer), r.key(), o.former); err != nil {
			return err
		}
	}
	return nil
}
