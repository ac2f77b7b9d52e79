package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Friends implements store.Friendships.
func (db *DB) Friends(ctx context.Context, id presence.UserID) (store.Reading, error) {
	l, err := db.Login(ctx, id)
	return l.Reading, err
}

// selectLogin is one statement, so the user, the revision and the friends (%s) are of one state
// without a transaction.
const selectLogin = `SELECT ` + userColumns + `, (SELECT value FROM counter WHERE counter.name = 'rev'),
	coalesce((SELECT state FROM lead_device WHERE user = ?1), ''), coalesce(meets_until, 0), coalesce(meets_as, ''), alerts_rev <> 0, %s
	FROM user LEFT JOIN (SELECT until AS meets_until, name AS meets_as FROM meeting WHERE user = ?1) m ON true WHERE id = ?1`

var selectStoredLogin, selectJoinedLogin = fmt.Sprintf(selectLogin, storedFriends), fmt.Sprintf(selectLogin, joinedFriendships)

// Login implements store.Logins.
func (db *DB) Login(ctx context.Context, id presence.UserID) (l store.Login, err error) {
	query, list := selectJoinedLogin, ""
	if db.dialect.FriendLists {
		query = selectStoredLogin
	}
	fields := append(userFields(&l.User), &l.AsOf, &l.Lead, &l.Meeting.Until, &l.Meeting.Name, &l.HasWatchlist, &list)
	err = db.readBatch(ctx,
		Query{query, []any{int64(id)}, func(row Row) error { return row.Scan(fields...) }},
		collect(&l.Places, placeFields, selectPlaces, int64(id)))
	if err == nil && l.User.ID == 0 {
		err = store.ErrNotFound
	}
	if err == nil {
		l.Friends, err = parseFriendships(list)
	}
	if err != nil {
		return store.Login{}, err
	}
	return l, nil
}

// Arrival implements store.Arrivals.
func (db *DB) Arrival(ctx context.Context, id presence.UserID) (store.Arrival, error) {
	return lookUpOne(ctx, db, func(a *store.Arrival) []any { return append(userFields(&a.User), &a.Asked, &a.InRooms, &a.SOS) },
		`SELECT `+userColumns+`, EXISTS (SELECT 1 FROM request WHERE asked = ?1), EXISTS (SELECT 1 FROM stay WHERE user = ?1 AND here = 1),
			EXISTS (SELECT 1 FROM sos WHERE user = ?1) OR EXISTS (SELECT 1 FROM sos_friend WHERE user = ?1)
		FROM user WHERE id = ?1`, int64(id))
}
