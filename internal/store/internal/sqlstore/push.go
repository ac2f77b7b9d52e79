package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// enqueuePush queues an alert about a user for the viewers' ntfy topics, and optionally their
// browsers. tx has locked the viewers, who own their queues.
func (db *DB) enqueuePush(ctx context.Context, tx Tx, viewers []presence.UserID, about presence.UserID, a storedAlert, now presence.Millis, browsers bool) error {
	var ids batch
	for _, id := range viewers {
		ids.add(int64(id))
	}
	sos := a.Kind == model.SOSAlert
	subscriptions := "FROM push_subscription s WHERE s.user " + db.among("SELECT id FROM batch")
	if !browsers {
		subscriptions += " AND " + isNtfyTopic
	}
	// due stays 0, so that a sender whose clock is behind does not wait.
	if _, err := tx.ExecContext(ctx, db.withBatch("id")+"INSERT INTO push_message (subscription, about, body, at, sos) SELECT s.id, ?2, ?3, ?4, ?5 "+subscriptions,
		ids.json(), int64(about), a.encode(), int64(now), sos); err != nil {
		return err
	}
	// Ranking by age within each friend keeps one friend's messages from displacing another's.
	return ScanAll(ctx, tx, func(*sql.Rows) error {
		db.pushOverflows.Add(1)
		return nil
	}, db.withBatch("id")+`, aged AS (
			SELECT id, subscription, row_number() OVER (PARTITION BY subscription, about ORDER BY id DESC) AS age
			FROM push_message WHERE sos = ?2 AND subscription `+db.among("SELECT s.id "+subscriptions)+`
		), ranked AS (SELECT id, row_number() OVER (PARTITION BY subscription ORDER BY age, id DESC) AS n FROM aged)
		DELETE FROM push_message WHERE id `+db.among("SELECT id FROM ranked WHERE n > ?3")+" RETURNING 1",
		ids.json(), sos, store.MaxPushQueue)
}

// QueuePushTest implements store.PushTests.
func (db *DB) QueuePushTest(ctx context.Context, user presence.UserID, now presence.Millis) error {
	return db.notifying(ctx, ofUsers(user), now, func(tx *alertTx) error {
		u, err := byID(tx.ctx, tx, user)
		if err != nil {
			return err
		}
		return tx.notify(&model.Alert{Kind: model.TestAlert, User: u.Public, TS: now}, user, []presence.UserID{user})
	})
}

// PushOverflows implements store.Push.
func (db *DB) PushOverflows() int64 { return db.pushOverflows.Load() }

// pushColumns describes the message m for the subscription s.
const pushColumns = "m.id, m.about, m.body, m.at, m.tries, s.id, s.user, s.service, s.endpoint, s.p256dh, s.auth"

// scanPush runs a query for pushColumns, and checks the messages.
func (db *DB) scanPush(ctx context.Context, tx Tx, now presence.Millis, query string, args ...any) (all []store.PushMessage, err error) {
	var checks []delivery
	if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var m store.PushMessage
		var d delivery
		err := rows.Scan(&m.ID, &d.about, &d.body, &m.Queued, &m.Tries, &m.To.ID, &m.To.User, &m.To.Service, &m.To.Endpoint, &m.To.P256DH, &m.To.Auth)
		d.recipient, d.queued = m.To.User, m.Queued
		all, checks = append(all, m), append(checks, d)
		return err
	}, query, args...); err != nil {
		return nil, err
	}
	for i := range checks {
		checks[i].message = &all[i]
	}
	return all, db.checkDeliveries(ctx, tx, checks, now)
}

// postponePush applies the table batch to the messages that a following condition selects.
const postponePush = "UPDATE push_message SET tries = tries + 1, due = (SELECT retry FROM batch WHERE message = push_message.id) WHERE "

// endSubscriptions deletes the subscriptions of some messages, and ignores messages that do not exist.
// It locks the subscribers, since deleting a subscription during enqueuePush would violate a foreign key there.
func (db *DB) endSubscriptions(ctx context.Context, messages batch) error {
	with := db.withBatch("message")
	selected := "FROM push_subscription WHERE id " + db.among("SELECT subscription FROM push_message WHERE id "+db.among("SELECT message FROM batch"))
	subscribers := with + "SELECT user, 0 " + selected
	return db.update(ctx, ofUsers().searching(subscribers, messages.json()), func(ctx context.Context, tx Tx) error {
		if err := needRows(ctx, tx, subscribers, messages.json()); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, with+"DELETE "+selected, messages.json())
		return err
	})
}
