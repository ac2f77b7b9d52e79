package sqlite

import (
	"database/sql"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// subscription is a push subscription or an ntfy topic.
type subscription struct {
	id   string
	user presence.PublicID
}

// subscriptionSteps keep the subscriptions that the replaced database has too, and note those
// that their users expect to work. If that database is unsure, a subscription that it lacks
// may have been lost rather than ended.
func (r *reapplier) subscriptionSteps(unsure bool) []step {
	expect := func(d difference) error {
		r.expected[subscription{d.text(0), presence.PublicID(d.text(1))}] = true
		return nil
	}
	const same = "old_push_subscription o JOIN same_user v ON v.old_id = o.user"
	return []step{{
		"", "SELECT o.id, u.public FROM old_push_subscription o JOIN old_user u ON u.id = o.user", expect,
	}, {
		"push subscriptions and topics ended", `SELECT s.id, u.public FROM main.push_subscription s JOIN main.user u ON u.id = s.user
			WHERE NOT EXISTS (SELECT 1 FROM ` + same + " WHERE o.id = s.id AND v.id = s.user)",
		func(d difference) error {
			if unsure {
				_ = expect(d)
			}
			return r.exec("DELETE FROM push_subscription WHERE id = ?")(d[:1])
		},
	}, {
		// A browser's keys or a topic's token may have been replaced.
		"", "SELECT s.id, o.endpoint, o.p256dh, o.auth, o.created FROM " + same + ` JOIN main.push_subscription s ON s.id = o.id AND s.user = v.id
			WHERE o.created > s.created AND (o.endpoint, o.p256dh, o.auth) <> (s.endpoint, s.p256dh, s.auth)`,
		r.exec("UPDATE push_subscription SET endpoint = ?2, p256dh = ?3, auth = ?4, created = ?5 WHERE id = ?1"),
	}}
}

// unalerted returns the users of the expected subscriptions that the copy lacks.
func (r *reapplier) unalerted() (users []presence.PublicID, err error) {
	err = sqlstore.ScanAll(r.ctx, r.db.read, func(rows *sql.Rows) error {
		var s subscription
		err := rows.Scan(&s.id, &s.user)
		delete(r.expected, s)
		return err
	}, "SELECT s.id, u.public FROM push_subscription s JOIN user u ON u.id = s.user")
	for s := range r.expected {
		users = append(users, s.user)
	}
	return users, err
}
