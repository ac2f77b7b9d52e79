package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The table crossing has the last arrival and departure at each place, for tracking apps to fetch.
// In an earlier one that is kept, a space and the time follow the id of the place. No id contains
// a space, so release 0.9 ignores such a row.

// crossingPolledFor is how long a tracking app can still fetch a crossing.
const crossingPolledFor = presence.Millis(60 * 60_000)

// replaceCrossing stores o as the last crossing of its place and direction. It keeps the previous one
// for the friends who are not told of o, because its disappearance would reveal o.
func (tx *alertTx) replaceCrossing(o *model.Observation, a *audience, told []presence.UserID) {
	user, place, viewers, expired := int64(o.User), string(o.Place), idList(told...), int64(tx.Now-crossingPolledFor)
	if len(told) < len(a.friends) {
		tx.later("DELETE FROM crossing WHERE user = ? AND place LIKE '% %' AND ts <= ?", user, expired)
		tx.later(`INSERT INTO crossing (user, place, arrived, rev, ts, viewers)
			SELECT user, place || ' ' || ts, arrived, rev, ts, viewers FROM crossing
			WHERE user = ? AND place = ? AND arrived = ? AND ts > ? AND viewers <> ? ON CONFLICT DO NOTHING`,
			user, place, bit(o.On), expired, viewers)
	}
	tx.later(`INSERT INTO crossing (user, place, arrived, rev, ts, viewers) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (user, place, arrived) DO UPDATE SET rev = excluded.rev, ts = excluded.ts, viewers = excluded.viewers`,
		user, place, bit(o.On), int64(a.rev), int64(o.TS), viewers)
}

// polledCrossing is a crossing with what decides whether a viewer may still fetch it.
type polledCrossing struct {
	model.PlaceTransition
	rev  uint64
	view visibility.Pair
}

func (c *polledCrossing) fields() []any {
	c.Kind = model.PlaceAlert
	return []any{&c.User, &c.Place, &c.Name, &c.Created, &c.On, &c.TS, &c.rev, &c.view.User.All.Mode, &c.view.User.One.Mode, &c.view.Suspended}
}

// TakeCrossings implements store.Geofences. A crossing waits for the app like a queued notification,
// and so needs a share that has been exact since, and the history of its time.
func (db *DB) TakeCrossings(ctx context.Context, viewer presence.UserID, device model.DeviceID, since presence.Millis) ([]model.PlaceTransition, error) {
	id := int64(viewer)
	rows, err := lookUp(ctx, db, (*polledCrossing).fields,
		`SELECT u.public, g.id, g.name, g.created, c.arrived = 1, c.ts, c.rev, u.mode, f.their_mode, u.suspended <> 0
		FROM friendship f JOIN crossing c ON c.user = f.friend JOIN user u ON u.id = c.user
			JOIN geofence g ON g.user = c.user AND (c.place = g.id OR c.place = g.id || ' ' || c.ts)
		WHERE f.user = ?1 AND c.ts > ?3 AND c.viewers LIKE ?4 AND c.rev >= coalesce(f.began, f.rev)
			AND c.rev >= u.exact_rev AND c.rev >= (SELECT exact_rev FROM friendship WHERE user = f.friend AND friend = ?1)
			AND c.ts >= coalesce((SELECT cleared FROM arrival_setting WHERE user = c.user), 0)
			AND c.rev > coalesce((SELECT rev FROM crossing_cursor WHERE user = ?1 AND device = ?2), 0)
		ORDER BY c.rev, c.ts`, id, string(device), int64(since), "%"+idList(viewer)+"%")
	var all []model.PlaceTransition
	var last int64
	for _, c := range rows {
		// The stored modes are current, because a job replaces each timed share at its end.
		if exact(c.view, visibility.Earliest) {
			all, last = append(all, c.PlaceTransition), int64(c.rev)
		}
	}
	if err != nil || len(all) == 0 {
		return nil, err
	}
	err = db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(viewer).owners, Unsynced: true}, func(ctx context.Context, tx Tx) error {
		if _, err := tx.ExecContext(ctx, `DELETE FROM crossing_cursor WHERE user = ?1 AND device NOT IN (
			SELECT device FROM crossing_cursor WHERE user = ?1 ORDER BY rev DESC LIMIT ?2)`, id, maxCursors); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO crossing_cursor (user, device, rev) SELECT id, ?2, ?3 FROM user WHERE id = ?1
			ON CONFLICT (user, device) DO UPDATE SET rev = `+greatest("crossing_cursor.rev", "?3"), id, string(device), last)
		return err
	})
	if err != nil {
		return nil, err
	}
	return lastOfEachKind(all), nil
}

// lastOfEachKind keeps the last transition of each place and direction. An earlier one is stored only
// for the sake of other friends, and must not reveal their shares.
func lastOfEachKind(all []model.PlaceTransition) (last []model.PlaceTransition) {
	type kind struct {
		user    presence.PublicID
		place   model.PlaceID
		arrived bool
	}
	seen := map[kind]bool{}
	for _, t := range slices.Backward(all) {
		if k := (kind{t.User, t.Place, t.On}); !seen[k] {
			seen[k], last = true, append(last, t)
		}
	}
	slices.Reverse(last)
	return last
}
