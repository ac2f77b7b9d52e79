package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// loginLimiter is a Backend that keeps some of its connections from the reads of all of a user's
// friends. Those come in waves and can be slow, and a hide or an SOS must not wait behind them.
type loginLimiter interface {
	AdmitLogin(context.Context) (done func(), err error)
}

// admitLogin waits for the turn of such a read.
func (db *DB) admitLogin(ctx context.Context) (done func(), err error) {
	if l, ok := db.backend.(loginLimiter); ok {
		return l.AdmitLogin(ctx)
	}
	return func() {}, nil
}

// Friends implements store.Friendships.
func (db *DB) Friends(ctx context.Context, id presence.UserID) (store.Reading, error) {
	l, err := db.Login(ctx, id)
	return l.Reading, err
}

// selectLogin is one statement, so the user, the revision and the friends (%s) are of one state
// without a transaction.
const selectLogin = `SELECT ` + userColumns + `, (` + selectRev + `),
	coalesce((SELECT state FROM lead_device WHERE user = ?1), ''), seen, alerts_rev <> 0, ` + selectMeeting + `, %s
	FROM user LEFT JOIN (SELECT ` + meetingColumns + ` FROM meeting WHERE user = ?1) m ON true WHERE id = ?1`

var (
	selectStoredLogin    = fmt.Sprintf(selectLogin, storedFriends)
	selectJoinedLogin    = fmt.Sprintf(selectLogin, joinedFriendships)
	selectWatchlistLogin = fmt.Sprintf(selectLogin, storedFriends+", "+watchColumns)
	selectNamelessLogin  = fmt.Sprintf(selectLogin, ownFriendships+", "+watchColumns)
)

// Login implements store.Logins.
func (db *DB) Login(ctx context.Context, id presence.UserID) (store.Login, error) {
	query := selectJoinedLogin
	if db.dialect.FriendLists {
		query = selectStoredLogin
	}
	l, _, err := db.login(ctx, id, query, false)
	return l, err
}

// LoginWithWatchlist implements store.Logins.
func (db *DB) LoginWithWatchlist(ctx context.Context, id presence.UserID) (store.Login, *model.Watchlist, error) {
	if !db.dialect.FriendLists { // a watchlist needs a wider join, which most logins can do without
		l, err := db.Login(ctx, id)
		if !l.HasWatchlist {
			return l, nil, err
		}
		w, err := db.Watchlist(ctx, id)
		return l, w, err
	}
	return db.login(ctx, id, selectWatchlistLogin, true)
}

// LoginWithoutNames is LoginWithWatchlist, but may leave the friends' public ids empty.
// On SQLite, each of them costs the read of a page.
func (db *DB) LoginWithoutNames(ctx context.Context, id presence.UserID) (store.Login, *model.Watchlist, error) {
	if db.dialect.FriendLists {
		return db.LoginWithWatchlist(ctx, id)
	}
	return db.login(ctx, id, selectNamelessLogin, true)
}

// login also reads the watchlist if watched is set. The query must then end with watchColumns.
func (db *DB) login(ctx context.Context, id presence.UserID, query string, watched bool) (store.Login, *model.Watchlist, error) {
	type read struct {
		store.Login
		list  string
		watch watchlistRead
	}
	l, err := share(ctx, db.logins, func(l *read) []Query {
		fields := slices.Concat(userFields(&l.User), []any{&l.AsOf, &l.Lead, &l.Seen, &l.HasWatchlist}, meetingFields(&l.Meeting), []any{&l.list})
		queries := []Query{
			{query, []any{int64(id)}, func(row Row) error { return row.Scan(fields...) }},
			collect(&l.Places, placeFields, selectPlaces, int64(id)),
			readLifts(id, &l.Lifts),
		}
		if watched {
			fields, queries = append(fields, l.watch.fields()...), append(queries, l.watch.rest(id)...)
		}
		return queries
	})
	if err == nil && l.User.ID == 0 {
		err = store.ErrNotFound
	}
	if err == nil {
		l.watch.AsOf = l.AsOf
		l.Friends, err = parseFriendships(l.list, l.watch.addFriend)
	}
	switch {
	case err != nil:
		return store.Login{}, nil, err
	case watched && l.HasWatchlist:
		return l.Login, new(*l.watch.result()), nil // a pointer into l would keep the friends in memory
	}
	return l.Login, nil, nil
}

// Arrival implements store.Arrivals.
func (db *DB) Arrival(ctx context.Context, id presence.UserID) (store.Arrival, error) {
	return db.arrival(ctx, "id", int64(id))
}

// ArrivalOf is Arrival by public id.
func (db *DB) ArrivalOf(ctx context.Context, public presence.PublicID) (store.Arrival, error) {
	return db.arrival(ctx, "public", string(public))
}

func (db *DB) arrival(ctx context.Context, column string, key any) (store.Arrival, error) {
	return lookUpOne(ctx, db, func(a *store.Arrival) []any { return append(userFields(&a.User), &a.Asked, &a.InRooms, &a.SOS) },
		`SELECT `+userColumns+`, EXISTS (SELECT 1 FROM request WHERE asked = me.id), EXISTS (SELECT 1 FROM stay WHERE user = me.id),
			EXISTS (SELECT 1 FROM sos WHERE user = me.id) OR EXISTS (`+strings.ReplaceAll(db.friendsInSOS(), "?1", "me.id")+`)
		FROM user me WHERE `+column+` = ?1`, key)
}
