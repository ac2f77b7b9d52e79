package sqlstore

import (
	"time"

	"github.com/kith-nearby/kith/presence"
)

// The end of a friendship is recorded in the table choice, so that an import can skip the pair.
// There is at most one such row in each direction. Like other choices, it lasts for choiceRetention
// and is erased with either user, also by release 0.7.

// RemovalSubject begins the subject of those rows. The other user's number follows.
const RemovalSubject = "ended "

// IsRemoval is the condition that a row of choice records a removal. Release 0.7 leaves only
// the record of a client's command.
const IsRemoval = "protective = 1 AND subject IN ('" + RemovalSubject + "' || other, '" + string(friendTopic) + " ' || other || ' ')"

// recordRemovals queues the records that user's friendships with others have ended, and the
// end of their notifications.
func (l *loggedTx) recordRemovals(user presence.UserID, others batch) {
	l.later(l.db.withBatch("id")+`INSERT INTO choice (user, subject, key, protective, late, made, other)
		SELECT ?2, '`+RemovalSubject+`' || id, '', 1, 0, ?3, id FROM batch WHERE true
		ON CONFLICT (user, subject, key, protective) DO UPDATE SET made = excluded.made`, others.json(), int64(user), time.Now().UnixMicro())
	l.endNotificationsBetween(user, others)
}

// removedBy is IsRemoval for one direction of a pair, in a form that uses the primary key. It is
// a scalar subquery that gives state if the removal was after a time in microseconds, or else NULL.
func removedBy(user, other, after, state string) string {
	return "(SELECT " + state + " FROM choice WHERE user = " + user + " AND subject IN ('" + RemovalSubject + "' || " + other +
		", '" + string(friendTopic) + " ' || " + other + " || ' ') AND protective = 1 AND made > " + after + " LIMIT 1)"
}
