package sqlstore

import (
	"context"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The schema deletes a subscription's messages with it, and a browser key's subscriptions with the key.
const deletePushSubscriptions = "DELETE FROM push_subscription WHERE user = ?1"

// isNtfyTopic selects the subscriptions that are not a browser's. internal/push explains the suffix.
const (
	ntfySuffix  = ".ntfy.invalid"
	isNtfyTopic = "service LIKE '%" + ntfySuffix + "'"
)

// HasNtfyTopics reports whether any user has subscribed an ntfy topic.
func (db *DB) HasNtfyTopics(ctx context.Context) (bool, error) {
	return db.polled(ctx, "SELECT 1 FROM push_subscription WHERE "+isNtfyTopic)
}

// AddPushSubscription implements store.Push.
func (db *DB) AddPushSubscription(ctx context.Context, s store.PushSubscription, now presence.Millis) error {
	return db.update(ctx, ofUsers(s.User).andName(s.ID), func(ctx context.Context, tx Tx) error {
		if _, err := activeUser(ctx, tx, s.User); err != nil {
			return err
		}
		if s.Device != "" {
			row := tx.QueryRowContext(ctx, "SELECT 1 FROM device_key WHERE user = ? AND device = ?", int64(s.User), string(s.Device))
			if err := found(row.Scan(new(int))); err != nil {
				return err
			}
		}
		if err := needRows(ctx, tx, "SELECT user, 0 FROM push_subscription WHERE id = ?", s.ID); err != nil {
			return err
		}
		// An update would pass the previous user's messages on to this one.
		if _, err := tx.ExecContext(ctx, "DELETE FROM push_subscription WHERE id = ? AND user <> ?", s.ID, int64(s.User)); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, deletePushSubscriptions+` AND id <> ?2 AND id NOT IN
			(SELECT id FROM push_subscription WHERE user = ?1 AND id <> ?2 ORDER BY created DESC, id LIMIT ?3)`,
			int64(s.User), s.ID, model.MaxPushSubscriptions-1); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `INSERT INTO push_subscription (id, user, device, endpoint, p256dh, auth, created, service) VALUES (?, ?, ?, ?, ?, ?, ?, ?)
			ON CONFLICT (id) DO UPDATE SET device = excluded.device, endpoint = excluded.endpoint, p256dh = excluded.p256dh, auth = excluded.auth, created = excluded.created,
				began = coalesce(nullif(push_subscription.began, 0), push_subscription.created), failing_since = 0`,
			s.ID, int64(s.User), string(s.Device), s.Endpoint, s.P256DH, s.Auth, int64(now), s.Service); err != nil {
			return err
		}
		return db.retryPushNow(ctx, tx, batch{{s.ID}})
	})
}

// PushSubscriptions lists a user's subscriptions, oldest first.
func (db *DB) PushSubscriptions(ctx context.Context, user presence.UserID) ([]notify.ListedSubscription, error) {
	type row struct {
		notify.ListedSubscription
		failure notify.SubscriptionFailure
	}
	rows, err := lookUp(ctx, db, func(r *row) []any { return []any{&r.ID, &r.Host, &r.Created, &r.failure.Since, &r.failure.Status} },
		"SELECT id, service, coalesce(nullif(began, 0), created), failing_since, failing_status FROM push_subscription WHERE user = ? ORDER BY 3, 1", int64(user))
	all := make([]notify.ListedSubscription, len(rows))
	for i, r := range rows {
		r.Kind = "web"
		if host, topic := strings.CutSuffix(r.Host, ntfySuffix); topic {
			r.Kind, r.Host = "ntfy", host
		}
		if r.failure.Since != 0 {
			r.Failing = &r.failure
		}
		all[i] = r.ListedSubscription
	}
	return all, err
}

// DeletePushSubscription implements store.Push.
func (db *DB) DeletePushSubscription(ctx context.Context, user presence.UserID, id string) error {
	return db.update(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, deletePushSubscriptions+" AND id = ?2 RETURNING 1", int64(user), id).Scan(new(int)))
	})
}
