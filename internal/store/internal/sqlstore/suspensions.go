package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// What a suspended user has sent stays stored, and each read omits it.

// notSuspended is that condition for the user with an id, which is an SQL expression.
func notSuspended(id string) string {
	return "(SELECT s.suspended FROM user s WHERE s.id = " + id + ") = 0"
}

// logOffers tells the devices of other users that the requests, greetings, introductions and places
// which id has offered them are withheld, or are offered again.
func logOffers(ctx context.Context, tx Tx, id presence.UserID, withheld bool) error {
	type request struct {
		store.PairChange
		shown shownRequest
		first model.Greeting
	}
	var requests []request
	var introduced, offered []presence.UserID
	if err := readAll(ctx, tx,
		collect(&requests, func(r *request) []any {
			return []any{&r.A.Public, &r.B.ID, &r.B.Public, &r.shown, &r.first.Name, &r.first.Text, &r.Via}
		}, `SELECT (SELECT public FROM user WHERE id = ?1), r.asked, (SELECT public FROM user WHERE id = r.asked), `+requestRef+`,
			coalesce(g.name, ''), coalesce(g.text, ''), `+requestVia+` FROM request r
			LEFT JOIN greeting g ON g.asker = ?1 AND g.asked = r.asked AND g.state = 1 WHERE r.asker = ?1`, int64(id)),
		collect(&introduced, idField, "SELECT user FROM introduction WHERE via = ?1 UNION SELECT user FROM introduction WHERE other = ?1", int64(id)),
		collect(&offered, idField, "SELECT DISTINCT user FROM place_offer WHERE sender = ?", int64(id)),
	); err != nil {
		return err
	}
	for _, r := range requests {
		r.A.ID, r.Op, r.Outcome = id, store.Request, store.Outcome{BackIs: model.Asking}
		r.GreetingIDs.OfA = r.shown.id()
		if withheld {
			r.Op, r.Outcome = store.Remove, store.Outcome{BackWas: model.Asking}
		} else if greeted := r.shown != ""; greeted {
			r.Op, r.Greeting = store.Greet, &r.first
		}
		logChange(tx, store.Change{Pair: &r.PairChange})
	}
	for _, user := range introduced {
		logChange(tx, store.Change{Introduced: user})
	}
	for _, user := range offered {
		logChange(tx, store.Change{Offers: user})
	}
	return logPartners(ctx, tx, id)
}

// logLastKnown makes the friends' open maps drop id's last known position, and read what the
// store now allows. The end of a match's share needs the same, so both use one kind of change.
func logLastKnown(ctx context.Context, tx Tx, id presence.UserID, withheld bool) error {
	friends, err := ScanColumn[presence.UserID](ctx, tx, "SELECT friend FROM friendship WHERE user = ?", int64(id))
	for _, friend := range friends {
		logChange(tx, store.Change{MatchEnded: &store.MatchEnd{User: id, Friend: friend, Resumed: !withheld}})
	}
	return err
}
