package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// In a friendship event, user and friend are the pair's ids in ascending order, so that the pair has one
// sequence whoever acts. user_name made the change, n is its Rev, and body is one of these names.
var friendshipBodies = map[store.AlertEvents]string{store.FriendshipStarts: "started", store.FriendshipEnds: "ended"}

// friendshipEventOf returns the kind of an event's body, or 0 for an alert or a transition.
func friendshipEventOf(body string) store.AlertEvents {
	for kind, name := range friendshipBodies {
		if name == body {
			return kind
		}
	}
	return 0
}

// publishFriendships queues an event about user and each of others for the webhooks that want
// kind. In a full queue, it replaces the waiting events of its pair.
func (l *loggedTx) publishFriendships(kind store.AlertEvents, rev uint64, now presence.Millis, user store.UserRef, others ...store.UserRef) {
	var rows batch
	for _, other := range others {
		rows.add(int64(min(user.ID, other.ID)), int64(max(user.ID, other.ID)), string(other.Public))
	}
	with, list := l.db.withBatch("a", "b", "other TEXT"), rows.json()
	l.later(with+`DELETE FROM event WHERE (user, friend, webhook) IN
		(SELECT a, b, w.id FROM webhook w CROSS JOIN batch WHERE w.alerts & ?2 <> 0 AND w.waiting >= ?3)`, list, int64(kind), int64(store.MaxFriendshipEvents))
	l.later(with+`INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due, body)
		SELECT w.id, a, b, ?3, other, `+l.db.dialect.RandomID+`, ?4, 0, 0, CAST(?6 AS BIGINT),
			CASE WHEN (SELECT min(e.id + 0) FROM event e WHERE e.user = a AND e.friend = b AND e.webhook = w.id) IS NULL THEN CAST(?6 AS BIGINT) END, ?5
		FROM webhook w CROSS JOIN batch WHERE w.alerts & ?2 <> 0`, list, int64(kind), string(user.Public), int64(rev), friendshipBodies[kind], int64(now))
}

// publish queues the event of an operation, if it started or ended the friendship.
func (p *pair) publish(out *store.Outcome) {
	switch {
	case out.Became:
		p.tx.publishFriendships(store.FriendshipStarts, out.A.Rev, p.now, p.a, p.b)
	case out.Ended:
		p.tx.publishFriendships(store.FriendshipEnds, out.A.Rev, p.now, p.a, p.b)
	}
}

// EraseSelf implements store.FriendSync.
func (db *DB) EraseSelf(ctx context.Context, id presence.UserID, now presence.Millis) (store.Erased, error) {
	return db.erase(ctx, id, func(ctx context.Context, tx *loggedTx) error { return tx.publishErasure(ctx, now) })
}

// publishErasure queues the end of the friendships of a user whom the transaction has just erased.
func (l *loggedTx) publishErasure(ctx context.Context, now presence.Millis) error {
	if !l.db.hasQueue(friendshipQueue) {
		return nil
	}
	e := l.changes[len(l.changes)-1].Erasure
	var ids batch
	for _, id := range e.Erased.Friends {
		ids.add(int64(id))
	}
	friends, err := ScanRows(ctx, l, func(u *store.UserRef) []any {
		return []any{&u.ID, &u.Public}
	}, l.db.withBatch("id")+"SELECT id, public FROM user WHERE id "+l.db.among("SELECT id FROM batch"), ids.json())
	l.publishFriendships(store.FriendshipEnds, e.Erased.Rev, now, e.User, friends...)
	return err
}
