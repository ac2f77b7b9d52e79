package sqlstore

import (
	"context"
	"encoding/json/v2"

	"github.com/kith-nearby/kith/presence"
)

// forgetSOSViewers records that user and others, whose friendships end, no longer have each other's SOS.
// Clients drop the SOS of a former friend, so one who returns must be told again.
func (l *loggedTx) forgetSOSViewers(ctx context.Context, user presence.UserID, others idBatch) error {
	type call struct {
		sender presence.UserID
		sosRow
	}
	var calls []call
	query := l.db.withIDs() + "SELECT user, viewers FROM sos WHERE user " + l.db.among("SELECT id FROM batch UNION ALL SELECT ?2")
	if err := readAll(ctx, l, collect(&calls, func(c *call) []any { return []any{&c.sender, &c.viewers} }, query, others.json(), int64(user))); err != nil {
		return err
	}
	for _, c := range calls {
		told := c.told()
		forget := func(viewer presence.UserID) {
			if _, knew := told[viewer]; knew {
				told[viewer] = presence.None
			}
		}
		if forget(user); c.sender == user {
			for _, other := range others {
				forget(other)
			}
		}
		viewers, _ := json.Marshal(told, json.Deterministic(true)) // cannot fail on integers
		l.later("UPDATE sos SET viewers = ? WHERE user = ?", string(viewers), int64(c.sender))
	}
	return nil
}
