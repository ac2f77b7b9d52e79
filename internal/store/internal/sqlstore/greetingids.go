package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The recipient of a greeting knows its friend request by the greeting's id, and not by the sender's.

// requestRef selects a shownRequest for the request r.
const requestRef = `CASE WHEN r.stranger = 0 THEN '' ELSE coalesce((SELECT c.id FROM conversation c
	WHERE c.user = r.asked AND c.other = r.asker AND c.sent = 0 AND c.accepted = 0 ORDER BY c.ordinal + 0 DESC LIMIT 1), CAST(r.id AS TEXT)) END`

// requestSender selects the id of u, who has sent r. For a greeting it selects a shownRequest instead.
const requestSender = "coalesce(nullif(" + requestRef + ", ''), u.public)"

// shownRequest is the id of a request's greeting, or the request's number if that greeting has
// expired. It is "" for a request by name.
type shownRequest string

// id returns what the recipient gets instead of the sender's id, or "".
func (s shownRequest) id() presence.PublicID {
	if s == "" || greeting.IsID(string(s)) {
		return presence.PublicID(s)
	}
	return presence.PublicID(greeting.DerivedID(string(s)))
}

// readRequestIDs must precede a change, since the lists of the two must then drop the ids that they had.
func (p *pair) readRequestIDs() error {
	if max(p.asked, p.wasAsked) < blindly {
		return nil
	}
	var mine, theirs shownRequest
	read := Statement{
		"SELECT coalesce((SELECT " + requestRef + " FROM request r WHERE r.asker = ?1 AND r.asked = ?2), ''), " +
			"coalesce((SELECT " + requestRef + " FROM request r WHERE r.asker = ?2 AND r.asked = ?1), '')",
		p.ids(),
		[]any{&mine, &theirs},
	}
	err := read.run(p.ctx, p.tx)
	p.greetingIDs = store.GreetingIDs{OfA: mine.id(), OfB: theirs.id()}
	return err
}

// FindRequest returns the sender of the open request that a user knows by a greeting's id, or store.ErrNotFound.
func (db *DB) FindRequest(ctx context.Context, user presence.UserID, id string) (presence.UserID, error) {
	type request struct {
		sender presence.UserID
		shown  shownRequest
	}
	all, err := lookUp(ctx, db, func(r *request) []any { return []any{&r.sender, &r.shown} },
		"SELECT r.asker, "+requestRef+" FROM request r WHERE r.asked = ? AND r.stranger <> 0", int64(user))
	if err != nil {
		return 0, err
	}
	i := slices.IndexFunc(all, func(r request) bool { return string(r.shown.id()) == id })
	if i < 0 {
		return 0, store.ErrNotFound
	}
	return all[i].sender, nil
}
