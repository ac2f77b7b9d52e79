package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxCursors bounds the devices of one user for which TakeCrossings and SetTrackerRegions keep a row.
const maxCursors = 16

const selectGeofences = "SELECT id, name, lat, lng, radius, CASE WHEN side = 2 THEN ts ELSE 0 END FROM geofence WHERE user = ?1"

// storedShares is the complete revision at which the user was last known to be on a place's side.
const storedShares = "shares + shares_high * 4294967296"

// sharesColumns returns the columns shares and shares_high of an observation.
func sharesColumns(o *model.Observation) (low, high int64) {
	return splitRev(revision.Full(uint32(o.Shares), cmp.Or(o.AsOf, uint64(o.Shares))))
}

func splitRev(rev uint64) (low, high int64) { return int64(uint32(rev)), int64(rev >> 32) }

func geofenceFields(p *model.OwnPlace) []any {
	return []any{&p.ID, &p.Name, &p.At.Lat, &p.At.Lng, &p.Radius, &p.Since}
}

// Geofences implements store.Geofences.
func (db *DB) Geofences(ctx context.Context, user presence.UserID) ([]model.OwnPlace, error) {
	return lookUp(ctx, db, geofenceFields, selectGeofences+" ORDER BY id", int64(user))
}

// PutGeofence implements store.Geofences.
func (db *DB) PutGeofence(ctx context.Context, user presence.UserID, g model.Geofence, start *model.Fence, now presence.Millis) (p model.OwnPlace, created bool, err error) {
	err = db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) (err error) {
		p, created, err = putGeofence(ctx, tx, user, g, start, now)
		return err
	})
	return p, created, err
}

func putGeofence(ctx context.Context, tx Tx, user presence.UserID, g model.Geofence, start *model.Fence, now presence.Millis) (p model.OwnPlace, created bool, err error) {
	id, others := int64(user), 0
	if err := tx.QueryRowContext(ctx, "SELECT (SELECT count(*) FROM geofence WHERE user = ?1) FROM user WHERE id = ?1", id).Scan(&others); err != nil {
		return p, false, found(err)
	}
	err = found(tx.QueryRowContext(ctx, selectGeofences+" AND id = ?2", id, string(g.ID)).Scan(geofenceFields(&p)...))
	switch created = errors.Is(err, store.ErrNotFound); {
	case created && others >= model.MaxGeofences:
		return p, false, store.ErrTooMany
	case created:
	case err != nil:
		return p, false, err
	case p.At == g.At && p.Radius == g.Radius:
		p.Name = g.Name
		_, err := tx.ExecContext(ctx, "UPDATE geofence SET name = ?3 WHERE user = ?1 AND id = ?2", id, string(g.ID), g.Name)
		return p, false, err
	case p.At == g.At: // the row stays, and with it the arrivals
		if err := forgetCircle(ctx, tx, user, g.ID); err != nil {
			return p, false, err
		}
	default:
		if err := deleteGeofence(ctx, tx, user, g.ID); err != nil {
			return p, false, err
		}
	}
	if p = (model.OwnPlace{Geofence: g}); start.Side == model.Inside {
		p.Since = start.TS
	}
	rev, err := changeWatchlist(ctx, tx, user)
	if err != nil {
		return p, false, err
	}
	var low, high int64
	if start.Shares != 0 { // an actor's current value, so the latest revision with these bits has the same witnesses
		low, high = splitRev(revision.Latest(uint32(start.Shares), rev))
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO geofence (user, id, name, lat, lng, radius, created, rev, side, ts, shares, shares_high)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)
		ON CONFLICT (user, id) DO UPDATE SET name = ?3, radius = ?6, created = ?7, rev = ?8, side = ?9, ts = ?10, shares = ?11, shares_high = ?12,
			seen = 0, doubts = 0, pending = 0, due = 0, witnesses = ''`,
		id, string(g.ID), g.Name, int64(g.At.Lat), int64(g.At.Lng), float64(g.Radius), int64(now), int64(rev),
		int64(start.Side), int64(start.TS), low, high)
	return p, created, err
}

func deleteGeofence(ctx context.Context, tx Tx, user presence.UserID, id model.PlaceID) error {
	if err := tx.QueryRowContext(ctx, "DELETE FROM geofence WHERE user = ? AND id = ? RETURNING 1", int64(user), string(id)).Scan(new(int)); err != nil {
		return found(err)
	}
	return forgetCircle(ctx, tx, user, id)
}

// forgetCircle deletes what holds for only one circle of a place: its last crossings, and its offers.
func forgetCircle(ctx context.Context, tx Tx, user presence.UserID, id model.PlaceID) error {
	_, err := tx.ExecContext(ctx, "DELETE FROM crossing WHERE user = ?1 AND (place = ?2 OR place = ?2 || ' ' || ts)", int64(user), string(id))
	if err != nil {
		return err
	}
	offered, err := ScanRows(ctx, tx, idField, "DELETE FROM place_offer WHERE sender = ? AND place = ? RETURNING user", int64(user), string(id))
	for _, friend := range offered {
		logChange(tx, store.Change{Offers: friend})
	}
	return err
}

// DeleteGeofence implements store.Geofences.
func (db *DB) DeleteGeofence(ctx context.Context, user presence.UserID, id model.PlaceID) error {
	return db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		err := deleteGeofence(ctx, tx, user, id)
		if err == nil {
			_, err = changeWatchlist(ctx, tx, user)
		}
		return err
	})
}

// crossing is the result of an observation of a place.
type crossing struct {
	happened bool
	name     string // of the place
	audience
}

// moveSides stores on which side of their places users are, in one round trip, and returns a
// crossing for each observation. One to the stored side is a repeat, unless the user has been
// on the other side since: then the crossing between them was lost with its node.
func (tx *alertTx) moveSides(all []*model.Observation) ([]crossing, error) {
	crossings := make([]crossing, len(all))
	for i, o := range all {
		if o.Kind != model.PlaceAlert {
			continue
		}
		c, side, user, place := &crossings[i], model.Outside, int64(o.User), string(o.Place)
		if o.On {
			side = model.Inside
		}
		low, high := sharesColumns(o)
		if withdraws := o.Stays && o.Quiet; withdraws {
			tx.later("UPDATE geofence SET shares = ?4, shares_high = ?6, seen = ?5 WHERE user = ?1 AND id = ?2 AND rev = ?3 AND ts <= ?5",
				user, place, int64(o.Rev), low, int64(o.TS), high)
			continue
		}
		if o.Stays {
			tx.later("UPDATE geofence SET shares = ?4, shares_high = ?10, seen = ?5, doubts = 0, pending = ?7, due = ?8, witnesses = ?9 "+
				"WHERE user = ?1 AND id = ?2 AND rev = ?3 AND side = ?6 AND ts <= ?5 AND seen <= ?5",
				user, place, int64(o.Rev), low, int64(o.TS), int64(side), int64(o.Pending), int64(o.Due), pendingWitnesses(o), high)
			continue
		}
		tx.pending = append(tx.pending, Statement{
			`UPDATE geofence SET side = ?4, ts = ?5, shares = ?7, shares_high = ?8, doubts = 0, pending = 0, due = 0, witnesses = ''
			WHERE user = ?1 AND id = ?2 AND rev = ?3 AND ts <= ?5 AND (side <> ?4 OR ts < ?6 AND ts < ?5) RETURNING name, true`,
			[]any{user, place, int64(o.Rev), int64(side), int64(o.TS), int64(o.Before), low, high},
			[]any{&c.name, &c.happened},
		})
		if !o.Quiet {
			tx.queueAudience(&c.audience, o)
		}
	}
	return crossings, tx.flush(tx.ctx)
}

// announce records an arrival or a departure for the user's friends, and tells them.
func (tx *alertTx) announce(o *model.Observation, c *crossing) error {
	if !c.happened || o.Quiet {
		return nil
	}
	a := &c.audience
	if err := tx.completeAudience(a, o); err != nil {
		return err
	}
	alert := &model.Alert{Kind: model.PlaceAlert, User: a.public, On: o.On, TS: o.TS, Place: o.Place, Name: c.name}
	to := tx.witnesses(a, o)
	tx.replaceCrossing(o, a, to)
	if tx.KeepArrivals {
		tx.keepEvent(o, a, to)
	}
	tx.tell(alert, append(to, o.User))
	if a.shown(o, tx.Now) {
		if err := tx.publish(alert, o.User, a.rev); err != nil {
			return err
		}
	}
	return tx.notifyShared(alert, a.rev, o.User, slices.DeleteFunc(slices.Clone(a.subscribers), func(id presence.UserID) bool {
		_, witness := slices.BinarySearch(to, id)
		return !witness
	}))
}
