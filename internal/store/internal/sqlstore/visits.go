package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// fromNamedPlaces joins the users u whose public ids are in the JSON array ?1 with their geofences g.
// CROSS JOIN fixes SQLite's join order.
func (db *DB) fromNamedPlaces() string {
	return " FROM user u CROSS JOIN geofence g WHERE g.user = u.id AND u.public " + db.among("SELECT value ->> 0 FROM "+db.dialect.JSONArray)
}

func publicIDs(users []presence.PublicID) string {
	var ids batch
	for _, public := range users {
		ids.add(string(public))
	}
	return ids.json()
}

func visitFields(v *store.Visit) []any {
	return []any{&v.User, &v.ID, &v.Name, &v.At.Lat, &v.At.Lng, &v.Radius, &v.Since}
}

// PlacesOf implements store.FriendPlaces.
func (db *DB) PlacesOf(ctx context.Context, users []presence.PublicID) ([]store.Visit, error) {
	return lookUp(ctx, db, visitFields,
		"SELECT u.public, g.id, g.name, g.lat, g.lng, g.radius, g.created"+db.fromNamedPlaces()+" ORDER BY u.public, g.radius, g.id", publicIDs(users))
}

// SidesOf is PlacesOf, except that Since is the time of the last fix that is stored as deciding the user's side.
func (db *DB) SidesOf(ctx context.Context, users []presence.PublicID) ([]store.Visit, error) {
	return lookUp(ctx, db, visitFields, "SELECT u.public, g.id, g.name, g.lat, g.lng, g.radius, CASE WHEN g.seen > g.ts THEN g.seen ELSE g.ts END"+
		db.fromNamedPlaces()+" ORDER BY u.public, g.radius, g.id", publicIDs(users))
}

// VisitsOf implements store.FriendPlaces.
func (db *DB) VisitsOf(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) (visits []store.Visit, err error) {
	type row struct {
		store.Visit
		all, one model.Share
	}
	rows, err := lookUp(ctx, db, func(r *row) []any {
		return append(visitFields(&r.Visit), &r.all.Mode, &r.all.Until, &r.all.Then, &r.one.Mode, &r.one.Until, &r.one.Then)
	}, `SELECT v.public, v.id, v.name, v.lat, v.lng, v.radius,
			coalesce((SELECT c.ts FROM crossing c WHERE c.user = v.user AND c.place = v.id AND c.arrived = 1 AND c.ts = v.ts AND c.viewers LIKE ?3
				AND c.rev >= v.exact_rev AND c.rev >= t.exact_rev), 0),
			v.mode, v.until, v.then_mode, t.mode, t.until, t.then_mode
		FROM (SELECT g.*, u.public, u.exact_rev, u.mode, u.until, u.then_mode`+db.fromNamedPlaces()+` AND g.side = 2) v
		CROSS JOIN friendship t WHERE t.user = v.user AND t.friend = ?2 ORDER BY v.public, v.radius, v.id`,
		publicIDs(friends), int64(viewer), "%"+idList(viewer)+"%")
	for i := range rows {
		if r := &rows[i]; sharing(r.all, r.one).Mode(now) == presence.Exact {
			visits = append(visits, r.Visit)
		}
	}
	return visits, err
}
