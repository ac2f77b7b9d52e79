package sqlstore

import (
	"encoding/json"

	"github.com/kith-nearby/kith/store"
)

// publishStranger queues a's greeting or report of b for the webhooks that want it. In the event,
// user is b and friend is a. In a full queue, it replaces the waiting events of its pair.
func (p *pair) publishStranger(e *store.StrangerEvent) {
	body, _ := json.Marshal(e) // cannot fail: text and numbers
	p.tx.later(`DELETE FROM event WHERE user = ?2 AND friend = ?1 AND webhook IN (SELECT id FROM webhook WHERE alerts & ?3 <> 0 AND waiting >= ?4)`,
		p.ids(int64(e.Kind), int64(store.MaxFriendshipEvents))...)
	p.tx.later(`INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due, body)
		SELECT w.id, CAST(?2 AS BIGINT), CAST(?1 AS BIGINT), ?4, ?5, `+p.tx.db.dialect.RandomID+`, 0, 0, 0, CAST(?6 AS BIGINT),
			CASE WHEN (SELECT min(e.id + 0) FROM event e WHERE e.user = ?2 AND e.friend = ?1 AND e.webhook = w.id) IS NULL THEN CAST(?6 AS BIGINT) END, ?7
		FROM webhook w WHERE w.alerts & ?3 <> 0`, p.ids(int64(e.Kind), string(p.b.Public), string(p.a.Public), int64(p.now), string(body))...)
}
