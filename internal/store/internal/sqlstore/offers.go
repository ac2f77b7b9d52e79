package sqlstore

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The join with friendship covers friendships that a node of an earlier release ends.
const selectOffers = `SELECT o.id, u.public, g.name, g.lat, g.lng, g.radius
	FROM place_offer o JOIN geofence g ON g.user = o.sender AND g.id = o.place
	JOIN friendship f ON f.user = o.user AND f.friend = o.sender JOIN user u ON u.id = o.sender WHERE o.user = ?1 AND u.suspended = 0`

// offerSender finds the other owner of an offer; see scope.searching.
const offerSender = "SELECT sender, 0 FROM place_offer WHERE user = ? AND id = ?"

func offerFields(o *model.PlaceOffer) []any {
	return []any{&o.ID, &o.From, &o.Name, &o.At.Lat, &o.At.Lng, &o.Radius}
}

// Offers implements store.PlaceOffers. Senders take turns, so that one cannot hide the others' offers.
func (db *DB) Offers(ctx context.Context, user presence.UserID) ([]model.PlaceOffer, error) {
	return lookUp(ctx, db, offerFields, selectOffers+" ORDER BY row_number() OVER (PARTITION BY o.sender ORDER BY g.name, g.id), u.public LIMIT ?2",
		int64(user), model.MaxOffers)
}

// SetOffer implements store.PlaceOffers.
func (db *DB) SetOffer(ctx context.Context, sender presence.UserID, place model.PlaceID, to presence.PublicID, on bool) error {
	return db.change(ctx, ofUsers(sender).searching(userNamed, string(to)), func(ctx context.Context, tx Tx) error {
		var user presence.UserID
		if err := tx.QueryRowContext(ctx, `SELECT u.id FROM user u JOIN friendship f ON f.user = ?1 AND f.friend = u.id
			JOIN geofence g ON g.user = ?1 AND g.id = ?2 WHERE u.public = ?3`, int64(sender), string(place), string(to)).Scan(&user); err != nil {
			return found(err)
		}
		if err := need(tx, ofUsers(user)); err != nil {
			return err
		}
		write, args := "DELETE FROM place_offer WHERE user = ?1 AND sender = ?2 AND place = ?3", []any{int64(user), int64(sender), string(place)}
		if on {
			write, args = "INSERT INTO place_offer (user, sender, place, id) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING", append(args, strings.ToLower(rand.Text()))
		}
		err := tx.QueryRowContext(ctx, write+" RETURNING 1", args...).Scan(new(int))
		if errors.Is(err, sql.ErrNoRows) { // the sender must not learn whether the friend has answered
			return nil
		}
		logChange(tx, store.Change{Offers: user})
		return err
	})
}

// AcceptOffer implements store.PlaceOffers.
func (db *DB) AcceptOffer(ctx context.Context, user presence.UserID, id model.PlaceID, start func(model.Geofence) *model.Fence, now presence.Millis) (p model.OwnPlace, err error) {
	err = db.change(ctx, ofUsers(user).searching(offerSender, int64(user), string(id)), func(ctx context.Context, tx Tx) error {
		if err := needRows(ctx, tx, offerSender, int64(user), string(id)); err != nil {
			return err
		}
		var o model.PlaceOffer
		err := found(tx.QueryRowContext(ctx, selectOffers+" AND o.id = ?2", int64(user), string(id)).Scan(offerFields(&o)...))
		if err == nil {
			p, _, err = putGeofence(ctx, tx, user, o.Geofence, start(o.Geofence), now)
		}
		if err != nil {
			return err
		}
		return deleteOffer(ctx, tx, user, id)
	})
	return p, err
}

// DeclineOffer implements store.PlaceOffers.
func (db *DB) DeclineOffer(ctx context.Context, user presence.UserID, id model.PlaceID) error {
	return db.change(ctx, ofUsers(user).searching(offerSender, int64(user), string(id)), func(ctx context.Context, tx Tx) error {
		if err := needRows(ctx, tx, offerSender, int64(user), string(id)); err != nil {
			return err
		}
		return deleteOffer(ctx, tx, user, id)
	})
}

func deleteOffer(ctx context.Context, tx Tx, user presence.UserID, id model.PlaceID) error {
	err := found(tx.QueryRowContext(ctx, "DELETE FROM place_offer WHERE user = ? AND id = ? RETURNING 1", int64(user), string(id)).Scan(new(int)))
	if err == nil {
		logChange(tx, store.Change{Offers: user})
	}
	return err
}
