package sqlstore

import (
	"context"
	"encoding/json"

	"github.com/kith-nearby/kith/presence"
)

// enqueuePush queues an alert about a user for all browsers of the viewers. tx holds the Accounts lock.
func (db *DB) enqueuePush(ctx context.Context, tx Tx, viewers []presence.UserID, about presence.UserID, a *presence.Alert, now presence.Millis) error {
	if len(viewers) == 0 {
		return nil
	}
	var ids batch
	for _, id := range viewers {
		ids.add(int64(id))
	}
	_, err := tx.ExecContext(ctx, db.withBatch("id")+`INSERT INTO push_message (subscription, about, body, at, due)
		SELECT s.id, ?2, ?3, ?4, ?4 FROM push_subscription s WHERE s.user `+db.among("SELECT id FROM batch"),
		ids.json(), int64(about), encodeAlert(a), int64(now))
	return err
}

// encodeAlert returns an alert as queues store it: without a position.
func encodeAlert(a *presence.Alert) string {
	text, _ := json.Marshal(storedAlert{a.Kind, a.User, a.On, a.TS, a.Place, a.Name}) // cannot fail on integers and strings
	return string(text)
}

func decodeAlert(text string) (*presence.Alert, error) {
	var a storedAlert
	err := json.Unmarshal([]byte(text), &a)
	return &presence.Alert{Kind: a.Kind, User: a.User, On: a.On, TS: a.TS, Place: a.Place, Name: a.Name}, err
}

type storedAlert struct {
	Kind  presence.AlertKind
	User  presence.PublicID
	On    bool
	TS    presence.Millis
	Place presence.PlaceID `json:",omitempty"`
	Name  string           `json:",omitempty"`
}

// erasePush deletes a user's subscriptions, and the notifications for and about the user.
func erasePush(ctx context.Context, tx Tx, id presence.UserID) error {
	for _, q := range [...]string{
		"DELETE FROM push_message WHERE about = ?1",
		"DELETE FROM push_message WHERE subscription IN (SELECT id FROM push_subscription WHERE user = ?1)",
		"DELETE FROM push_subscription WHERE user = ?1",
	} {
		if _, err := tx.ExecContext(ctx, q, int64(id)); err != nil {
			return err
		}
	}
	return nil
}
