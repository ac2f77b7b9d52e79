package database

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// readAheadRows is about a page of an export. Rows beyond the page are read in vain.
const readAheadRows = 5000

// orderedReader reads the histories of a list of users.
type orderedReader struct {
	db    DB
	users []presence.PublicID
	ids   []presence.UserID // of users; 0 = erased; nil until the first read
	ahead map[presence.UserID]store.ShortHistory
}

// InOrder implements ports.Histories.
func (h *Histories) InOrder(ctx context.Context, users []presence.PublicID) ports.HistoryReader {
	within, cancel := context.WithTimeout(ctx, queryWait)
	defer cancel()
	_ = h.awaitEverywhere(within, 0) // as in awaitHome
	return &orderedReader{db: h.DB, users: users}
}

// History implements ports.HistoryReader.
func (r *orderedReader) History(ctx context.Context, user presence.PublicID, q ports.HistoryQuery) (rows []ports.HistoryRow, next string, err error) {
	if r.ids == nil {
		if r.ids, err = r.db.UserIDs(ctx, r.users); err != nil {
			return nil, "", account.GatewayError(err)
		}
	}
	i := slices.Index(r.users, user)
	if i < 0 || r.ids[i] == 0 {
		return nil, "", ports.ErrNotFound
	}
	if q.Cursor == "" {
		short, err := r.readAhead(ctx, r.ids[i:], q)
		if err != nil {
			return nil, "", account.GatewayError(err)
		}
		// A page that ends within a history needs a cursor, which only a query gives.
		if short.Whole && len(short.Rows) <= q.Limit {
			return gatewayRows(short.Rows), "", nil
		}
	}
	return queryPage(ctx, r.db, r.ids[i], q)
}

// readAhead returns the history of the first user. Unless it has that already, it reads those of the next users too.
func (r *orderedReader) readAhead(ctx context.Context, users []presence.UserID, q ports.HistoryQuery) (store.ShortHistory, error) {
	db, canReadAhead := r.db.(store.ShortHistories) // only PostgreSQL has round trips to save
	if short, found := r.ahead[users[0]]; found || !canReadAhead {
		return short, nil
	}
	users = slices.DeleteFunc(slices.Clone(users), func(id presence.UserID) bool { return id == 0 })
	histories, err := db.QueryShort(ctx, store.ShortQuery{Users: users, From: q.From, To: q.To, Limit: readAheadRows})
	if err != nil {
		return store.ShortHistory{}, err
	}
	r.ahead = make(map[presence.UserID]store.ShortHistory, len(histories))
	for i, short := range histories {
		r.ahead[users[i]] = short
	}
	return histories[0], nil
}
