package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/presence"
)

// A former friendship, friend request or suspension leaves no revision that checkDeliveries could
// compare. Its notifications are therefore marked as storedAlert.Ended. They stay in their queues,
// whose senders drop and count them.

// notificationQueues selects the ids of the webhooks' queues of notifications, in any schema.
var notificationQueues = "SELECT id FROM webhook WHERE name LIKE '%" + queueKinds[notificationQueue].suffix + "' OR name LIKE '%" + queueKinds[sosQueue].suffix + "'"

// markEnded adds the field to the end of a body, because queries read the kind from its beginning.
const markEnded = ` SET body = substr(body, 1, length(body) - 1) || ',"Ended":true}' WHERE body LIKE '{%}' AND body NOT LIKE '%,"Ended":true}' AND `

// endNotificationsAbout ends all queued notifications about a user. It needs the Accounts lock.
func endNotificationsAbout(ctx context.Context, tx Tx, user presence.UserID) error {
	return execAll(ctx, tx, []any{int64(user)},
		"UPDATE push_message"+markEnded+"about = ?",
		"UPDATE event"+markEnded+"user = ? AND webhook + 0 IN ("+notificationQueues+")",
	)
}

// endNotificationsBetween queues the end of the notifications about user for others, and about
// others for user. The transaction has locked all of them.
func (l *loggedTx) endNotificationsBetween(user presence.UserID, others idBatch) {
	with, listed := l.db.withIDs(), l.db.among("SELECT id FROM batch")
	// The additions keep the planner from reading all messages about a user, or all events of a webhook.
	subscriptions := "SELECT s.id FROM push_subscription s WHERE s.user " + l.db.among("SELECT id FROM batch UNION ALL SELECT ?2")
	l.later(with+"UPDATE push_message"+markEnded+"subscription "+l.db.among(subscriptions)+` AND
		CASE (SELECT s.user FROM push_subscription s WHERE s.id = push_message.subscription) WHEN ?2 THEN about + 0 `+listed+" ELSE about + 0 = ?2 END",
		others.json(), int64(user))
	l.later(with+"UPDATE event"+markEnded+"(user = ?2 AND friend "+listed+" OR friend = ?2 AND user "+listed+") AND webhook + 0 IN ("+notificationQueues+")",
		others.json(), int64(user))
}

// endRequestNotification queues the end of the notification of a friend request. The transaction has locked both users.
func (l *loggedTx) endRequestNotification(asker, asked presence.UserID) {
	isRequest := fmt.Sprintf(`body LIKE '{"Kind":%d,%%' AND `, notify.RequestAlert)
	l.later("UPDATE push_message"+markEnded+isRequest+"about + 0 = ?1 AND subscription "+l.db.among("SELECT s.id FROM push_subscription s WHERE s.user = ?2"),
		int64(asker), int64(asked))
	l.later("UPDATE event"+markEnded+isRequest+"user = ?1 AND friend = ?2 AND webhook + 0 IN ("+notificationQueues+")", int64(asker), int64(asked))
}
