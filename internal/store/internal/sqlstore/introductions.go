package sqlstore

import (
	"context"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Introduce stores an introduction even if one user blocks the other. The introducer therefore cannot
// detect a block. Each read checks whether the introduction still applies. That check also covers
// changes made by release 0.7.
//
// A row whose via is its user records a refusal. No release lists it, since users are not their own friends.

const (
	introductionsPerFriend = 20  // for one user; a further one replaces the oldest
	introductionsListed    = 100 // the newest

	refusalRetention = 365 * 24 * time.Hour
)

// introducerKnowsBoth is a condition on the introduction i.
const introducerKnowsBoth = `EXISTS (SELECT 1 FROM friendship f WHERE f.user = i.via AND f.friend = i.user)
	AND EXISTS (SELECT 1 FROM friendship f WHERE f.user = i.via AND f.friend = i.other)`

// selectIntroductions reads those that can be answered at the time ?2. A request would lift the
// user's own block, and a name would reveal who has sent a greeting.
var selectIntroductions = `SELECT u.public, u.name, u.color, (SELECT public FROM user WHERE id = i.via)
	FROM introduction i JOIN user u ON u.id = i.other WHERE i.expires > ?2 AND u.suspended = 0 AND ` + notSuspended("i.via") + ` AND ` + introducerKnowsBoth + `
	AND NOT EXISTS (SELECT 1 FROM friendship f WHERE f.user = i.user AND f.friend = i.other)
	AND NOT EXISTS (SELECT 1 FROM request r WHERE r.asker = i.user AND r.asked = i.other AND r.stranger <> 1)
	AND NOT EXISTS (SELECT 1 FROM request r WHERE r.asker = i.other AND r.asked = i.user)
	AND NOT EXISTS (SELECT 1 FROM blocked b WHERE b.user = i.user AND b.other = i.other)
	AND NOT EXISTS (SELECT 1 FROM blocked b WHERE b.user = i.other AND b.other = i.user)
	AND NOT EXISTS (SELECT 1 FROM greeting g WHERE g.asker = i.other AND g.asked = i.user AND g.state = 1)`

// requestVia is the public id of the introducer of the request r, or the empty string. The recipient
// is told of it only while they are friends, since the introducer may have blocked the recipient.
const requestVia = `coalesce((SELECT v.public FROM friendship f JOIN user v ON v.id = f.friend WHERE r.via <> 0 AND f.user = r.asked AND f.friend = r.via), '')`

func introducedFields(p *model.Person) []any {
	return []any{&p.User, &p.Card.Name, &p.Card.Color, &p.Via}
}

// Introduce offers user a friend request to each of at most 20 others. It skips those who are not friends
// of via, and refused offers. invited means that the offers belong to the invite with which via has created user.
func (db *DB) Introduce(ctx context.Context, via, user presence.UserID, others []presence.UserID, invited bool, expires presence.Millis) error {
	var rows batch
	for _, other := range others {
		rows.add(int64(other))
	}
	return db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		if _, err := tx.ExecContext(ctx, `DELETE FROM introduction WHERE user = ?1 AND via = ?2 AND other NOT IN
			(SELECT other FROM introduction WHERE user = ?1 AND via = ?2 ORDER BY expires DESC LIMIT ?3)`,
			int64(user), int64(via), max(introductionsPerFriend-len(others), 0)); err != nil {
			return err
		}
		logChange(tx, store.Change{Introduced: user})
		_, err := tx.ExecContext(ctx, db.withBatch("other")+`INSERT INTO introduction (user, other, via, invited, expires)
			SELECT i.user, i.other, i.via, CAST(?4 AS BIGINT), CAST(?5 AS BIGINT)
			FROM (SELECT DISTINCT CAST(?2 AS BIGINT) AS user, other, CAST(?3 AS BIGINT) AS via FROM batch) i WHERE `+introducerKnowsBoth+`
			ON CONFLICT (user, other) DO UPDATE SET via = excluded.via, expires = excluded.expires WHERE introduction.via <> introduction.user`,
			rows.json(), int64(user), int64(via), bit(invited), int64(expires))
		return err
	})
}

// Introductions lists the friend requests that user is offered, newest first.
func (db *DB) Introductions(ctx context.Context, user presence.UserID, now presence.Millis) ([]model.Person, error) {
	return lookUp(ctx, db, introducedFields, selectIntroductions+" AND i.user = ?1 ORDER BY i.expires DESC, u.public LIMIT ?3",
		int64(user), int64(now), introductionsListed)
}

// InviteIntroductions is Introductions for those that belong to an unused invite.
func (db *DB) InviteIntroductions(ctx context.Context, invite store.Secret, now presence.Millis) ([]model.Person, error) {
	return lookUp(ctx, db, introducedFields, selectIntroductions+` AND i.invited = 1
		AND i.user = (SELECT user FROM sign_in WHERE hash = ?1) AND i.via = (SELECT inviter FROM sign_in WHERE hash = ?1) ORDER BY u.name, u.public`,
		hexHash(invite), int64(now))
}

// InviterName returns the name of the user who created an invite for a new user, or "".
func (db *DB) InviterName(ctx context.Context, invite store.Secret) (string, error) {
	return readValue[string](ctx, db, "SELECT coalesce((SELECT name FROM user WHERE id = (SELECT inviter FROM sign_in WHERE hash = ?)), '')", hexHash(invite))
}

// DismissIntroduction refuses the offer of a request from user to other, if there is one.
func (db *DB) DismissIntroduction(ctx context.Context, user presence.UserID, other presence.PublicID) error {
	return db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		logChange(tx, store.Change{Introduced: user}) // in any case, since other may block user
		_, err := tx.ExecContext(ctx, "UPDATE introduction SET via = user, expires = ? WHERE user = ? AND other = (SELECT id FROM user WHERE public = ?)",
			time.Now().Add(refusalRetention).UnixMilli(), int64(user), string(other))
		return err
	})
}

// refuseIntroductions keeps both users from being offered a request to the other.
func (p *pair) refuseIntroductions() {
	p.tx.later(`INSERT INTO introduction (user, other, via, invited, expires) VALUES (?1, ?2, ?1, 0, ?3), (?2, ?1, ?2, 0, ?3)
		ON CONFLICT (user, other) DO UPDATE SET via = excluded.via, expires = excluded.expires`, p.ids(time.Now().Add(refusalRetention).UnixMilli())...)
}

// readIntroducer fills in the friend who has offered p.a a request to p.b, if any.
func (p *pair) readIntroducer() Statement {
	return Statement{
		`SELECT i.via, (SELECT public FROM user WHERE id = i.via) FROM introduction i
		WHERE i.user = ?1 AND i.other = ?2 AND i.expires > ?3 AND ` + notSuspended("i.via") + " AND " + introducerKnowsBoth,
		p.ids(int64(p.now)),
		[]any{&p.via.ID, &p.via.Public},
	}
}

// introducedRequests selects the requests that depend on a friendship of user ?2, because one of the two
// friends has introduced the other. friend is the condition on the friend's id.
func introducedRequests(friend string) string {
	return fmt.Sprintf(" FROM request WHERE asker = ?2 AND via %[1]s OR asked = ?2 AND via %[1]s OR asker %[1]s AND via = ?2 OR asked %[1]s AND via = ?2", friend)
}

// withdrawIntroduced withdraws the requests that depend on friendships of user that are about to end.
func (l *loggedTx) withdrawIntroduced(ctx context.Context, user presence.UserID, friends idBatch) error {
	var all []store.PairChange
	if err := readAll(ctx, l, collect(&all, func(c *store.PairChange) []any { return []any{&c.A.ID, &c.B.ID, &c.A.Public, &c.B.Public} },
		l.db.withIDs()+"SELECT asker, asked, (SELECT public FROM user WHERE id = asker), (SELECT public FROM user WHERE id = asked)"+
			introducedRequests(l.db.among("SELECT id FROM batch")), friends.json(), int64(user))); err != nil {
		return err
	}
	var users []presence.UserID
	for _, c := range all {
		users = append(users, c.A.ID, c.B.ID)
		c.Op, c.Outcome = store.Remove, store.Outcome{Was: model.Asked, Is: model.Unrelated, BackWas: model.Asking, BackIs: model.Unrelated}
		l.later("DELETE FROM request WHERE asker = ? AND asked = ?", int64(c.A.ID), int64(c.B.ID))
		logChange(l, store.Change{Pair: &c})
	}
	return need(l, ofUsers(users...))
}
