package sqlstore

import "time"

// When a user ends a friendship, the table unfriending keeps the operator from restoring it by
// accident (S10). A trigger copies its rows from choice, where release 0.11 writes and reads them too.
// The row of choice expires after choiceRetention, and that of unfriending does not.

// RemovalSubject begins the subject of those rows of choice. The other user's number follows.
const RemovalSubject = "ended "

// IsRemoval is the condition that a row of choice records a removal, in a schema without
// unfriending. Release 0.7 leaves only the record of a client's command.
const IsRemoval = "protective = 1 AND subject IN ('" + RemovalSubject + "' || other, '" + string(friendTopic) + " ' || other || ' ')"

// recordRemoval queues the record that a has ended the friendship with b.
func (p *pair) recordRemoval() { p.recordRemovalIf("true") }

// recordRemovalInGap is recordRemoval for users who are not friends. A stale list may have dropped
// b a moment ago, and the next would restore the friendship. Any id can be removed, so it has a limit.
func (p *pair) recordRemovalInGap() {
	p.recordRemovalIf("(SELECT count(*) FROM unfriending WHERE user = ?1) < " + maxFriends)
}

func (p *pair) recordRemovalIf(condition string) {
	p.tx.later(`INSERT INTO choice (user, subject, key, protective, late, made, other)
		SELECT CAST(?1 AS BIGINT), '`+RemovalSubject+`' || CAST(?2 AS BIGINT), '', 1, 0, CAST(?3 AS BIGINT), CAST(?2 AS BIGINT) WHERE `+condition+`
		ON CONFLICT (user, subject, key, protective) DO UPDATE SET made = excluded.made`, p.ids(time.Now().UnixMicro())...)
}

// forgetRemovals queues the deletion of the records of pairs who are friends again.
func (l *loggedTx) forgetRemovals(pairs ...edge) {
	if len(pairs) == 0 {
		return
	}
	var ways batch
	for _, e := range pairs {
		ways.add(int64(e[0]), int64(e[1]))
		ways.add(int64(e[1]), int64(e[0]))
	}
	with, list := l.db.withBatch("a", "b"), ways.json()
	l.later(with+"DELETE FROM unfriending WHERE (user, other) IN (SELECT a, b FROM batch)", list)
	l.later(with+"DELETE FROM choice WHERE (user, subject) IN (SELECT a, '"+RemovalSubject+"' || b FROM batch)", list)
}

// removedEitherWay is the condition that one of two users has ended their friendship. Scalar
// subqueries are index lookups even while the planner's statistics lag behind.
func removedEitherWay(a, b string) string {
	by := func(user, other string) string {
		return "(SELECT 1 FROM unfriending WHERE user = " + user + " AND other = " + other + ")"
	}
	return "coalesce(" + by(a, b) + ", " + by(b, a) + ", 0) = 1"
}
