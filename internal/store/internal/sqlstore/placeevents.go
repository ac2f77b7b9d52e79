package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// keepEvent queues the record of a crossing of which the friends in told, which is in order, were told.
func (tx *alertTx) keepEvent(o *model.Observation, a *audience, told []presence.UserID) {
	others := o.Everywhere && 2*len(told) > len(a.friends)
	if others { // the list of exceptions is shorter, and usually empty
		witnesses := told
		told = a.ids(func(f *friend) bool {
			_, witness := slices.BinarySearch(witnesses, f.Friend)
			return !witness
		})
	}
	tx.later(`INSERT INTO arrival (user, ts, arrived, place, rev, others, viewers) SELECT id, ?2, ?3, ?4, ?5, ?6, ?7 FROM user
		WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM arrival_setting WHERE user = ?1 AND cleared > ?2) ON CONFLICT DO NOTHING`,
		int64(o.User), int64(o.TS), bit(o.On), string(o.Place), int64(a.rev), bit(others), idList(told...))
}

// eventAccess bounds the events of a user that a viewer may see.
type eventAccess struct {
	user     presence.UserID
	allowed  bool
	afterRev uint64
	since    presence.Millis
}

// readEventAccess returns ErrNotFound unless user is the viewer or a friend.
func readEventAccess(ctx context.Context, tx Tx, viewer presence.UserID, user presence.PublicID, rules store.AlertRules) (eventAccess, error) {
	u, err := byPublic(ctx, tx, user)
	if err != nil || u.ID == viewer {
		return eventAccess{user: u.ID, allowed: true}, err
	}
	access := eventAccess{user: u.ID}
	var one, back, viewersAll model.Share
	var revs [4]uint64
	var shared bool
	err = tx.QueryRowContext(ctx, `SELECT f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then, v.mode, v.until, v.then_mode,
			coalesce(f.began, f.rev), f.exact_rev, u.exact_rev, coalesce(s.rev, 0), coalesce(s.since, 0), coalesce(s.shared, 0) = 1
		FROM friendship f JOIN user u ON u.id = f.user JOIN user v ON v.id = f.friend LEFT JOIN arrival_setting s ON s.user = f.user
		WHERE f.user = ? AND f.friend = ?`, int64(u.ID), int64(viewer)).Scan(
		&one.Mode, &one.Until, &one.Then, &back.Mode, &back.Until, &back.Then, &viewersAll.Mode, &viewersAll.Until, &viewersAll.Then,
		&revs[0], &revs[1], &revs[2], &revs[3], &access.since, &shared)
	access.allowed = shared && exact(visibility.Pair{
		User: visibility.Shares{All: u.All, One: one}, Viewer: visibility.Shares{All: viewersAll, One: back},
		Mutual: rules.Mutual, Suspended: u.Access.Suspended, NotFriends: err != nil,
	}, rules.Now)
	access.afterRev = slices.Max(revs[:])
	return access, found(err)
}

// PlaceEvents returns a user's arrivals and departures with from <= TS < to that the viewer may see,
// newest first: limit of them, and any others of the last one's time. It returns ErrNotFound unless
// the user is the viewer or a friend.
func (db *DB) PlaceEvents(ctx context.Context, viewer presence.UserID, user presence.PublicID, from, to presence.Millis, limit int, rules store.AlertRules) (all []model.Alert, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		all = nil
		access, err := readEventAccess(ctx, tx, viewer, user, rules)
		if err != nil || !access.allowed {
			return err
		}
		const visible = " FROM arrival a WHERE user = ?1 AND ts >= ?2 AND ts < ?3 AND rev > ?4 AND (user = ?5 OR (viewers LIKE ?6) <> (others = 1))"
		return readAll(ctx, tx, collect(&all, func(e *model.Alert) []any {
			e.Kind, e.User = model.PlaceAlert, user
			return []any{&e.TS, &e.On, &e.Place, &e.Name}
		}, "SELECT ts, arrived = 1, place, (SELECT name FROM geofence g WHERE g.user = a.user AND g.id = a.place)"+visible+
			" AND ts >= coalesce((SELECT ts"+visible+" ORDER BY ts DESC LIMIT 1 OFFSET ?7), ?2) ORDER BY ts DESC, arrived DESC, rev DESC",
			int64(access.user), int64(max(from, access.since)), int64(to), int64(access.afterRev), int64(viewer), "%"+idList(viewer)+"%", limit-1))
	})
	return all, err
}

// DeletePlaceEvents deletes a user's events with from <= TS < to, except those at the spared times.
// Events before to that are still pending are never stored.
func (db *DB) DeletePlaceEvents(ctx context.Context, user presence.UserID, from, to presence.Millis, spared []presence.Millis, now presence.Millis) error {
	var times batch
	for _, ts := range spared {
		times.add(int64(ts))
	}
	return db.update(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, db.withBatch("spared")+"DELETE FROM arrival WHERE user = ?2 AND ts >= ?3 AND ts < ?4 AND ts NOT IN (SELECT spared FROM batch)",
			times.json(), int64(user), int64(from), int64(to))
		if err != nil || from >= to || from > now {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO arrival_setting (user, cleared) SELECT id, ?2 FROM user WHERE id = ?1
			ON CONFLICT (user) DO UPDATE SET cleared = `+greatest("arrival_setting.cleared", "excluded.cleared"), int64(user), int64(min(to, now)))
		return err
	})
}

// ExpirePlaceEvents deletes the arrivals and departures before a time.
func (db *DB) ExpirePlaceEvents(ctx context.Context, before presence.Millis) error {
	return db.trimExpired(ctx, expiry{table: "arrival", key: "ts", before: int64(before)})
}

// SharePlaceEvents sets whether friends may see the user's events from now on. Repeating it changes nothing.
func (db *DB) SharePlaceEvents(ctx context.Context, user presence.UserID, on bool, now presence.Millis) error {
	return db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		rev, err := nextRev(ctx, tx)
		if err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO arrival_setting (user, shared, rev, since) SELECT id, ?2, ?3, ?4 FROM user WHERE id = ?1
			ON CONFLICT (user) DO UPDATE SET shared = excluded.shared, rev = excluded.rev, since = excluded.since
			WHERE coalesce(arrival_setting.shared, -1) <> excluded.shared`, int64(user), bit(on), int64(rev), int64(now))
		return err
	})
}

// SharesPlaceEvents returns the user's last choice for SharePlaceEvents, or ErrNotFound.
func (db *DB) SharesPlaceEvents(ctx context.Context, user presence.UserID) (bool, error) {
	return lookUpOne(ctx, db, func(on *bool) []any { return []any{on} },
		"SELECT shared = 1 FROM arrival_setting WHERE user = ? AND shared IS NOT NULL", int64(user))
}
