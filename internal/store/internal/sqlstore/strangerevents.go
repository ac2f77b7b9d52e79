package sqlstore

import (
	"encoding/json"
	"fmt"

	"github.com/kith-nearby/kith/internal/store"
)

// publishStranger queues a's greeting, reply or report for the webhooks that want it. In the event,
// user is b and friend is a. In a full queue, it replaces the waiting events of its pair.
func (p *pair) publishStranger(e *store.StrangerEvent) {
	body, _ := json.Marshal(e) // cannot fail: text and numbers
	wanted := fmt.Sprintf("w.alerts & %d <> 0", e.Kind)
	if e.Reply {
		wanted = "w.name LIKE '%" + queueKinds[replyQueue].suffix + "'"
	}
	p.tx.later("DELETE FROM event WHERE user = ?2 AND friend = ?1 AND webhook IN (SELECT w.id FROM webhook w WHERE "+wanted+" AND w.waiting >= ?3)",
		p.ids(int64(store.MaxFriendshipEvents))...)
	p.tx.later(`INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due, body)
		SELECT w.id, CAST(?2 AS BIGINT), CAST(?1 AS BIGINT), ?3, ?4, `+p.tx.db.dialect.RandomID+`, 0, 0, 0, CAST(?5 AS BIGINT),
			CASE WHEN (SELECT min(e.id + 0) FROM event e WHERE e.user = ?2 AND e.friend = ?1 AND e.webhook = w.id) IS NULL THEN CAST(?5 AS BIGINT) END, ?6
		FROM webhook w WHERE `+wanted, p.ids(string(p.b.Public), string(p.a.Public), int64(p.now), string(body))...)
}
