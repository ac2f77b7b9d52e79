package sqlstore

import (
	"context"
	"database/sql"
	"encoding/hex"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// In a webhook's notification event, user is the alert's subject and friend is the recipient, so
// each pair has one sequence in each of the two queues. Names are read when the event is sent.

// maxNotifications is how many events a queue holds before each pair keeps only its first and its newest.
const maxNotifications = 1_000_000

// notify queues an alert about a user for the recipients' browsers, and for the webhooks that want
// notifications. It is for the kinds that do not end with a share.
func (tx *alertTx) notify(a *model.Alert, about presence.UserID, to []presence.UserID) error {
	return tx.enqueue(storedAlertOf(a, basis{}), about, to)
}

// notifyShared is notify for an alert that the user's shares allow, as of a revision.
func (tx *alertTx) notifyShared(a *model.Alert, rev uint64, about presence.UserID, to []presence.UserID) error {
	return tx.enqueue(storedAlertOf(a, basis{Rev: rev, Mutual: tx.Mutual}), about, to)
}

// enqueue is the way of every notification into the queues.
func (tx *alertTx) enqueue(a storedAlert, about presence.UserID, to []presence.UserID) error {
	if len(to) == 0 {
		return nil
	}
	if err := need(tx, ofUsers(to...)); err != nil {
		return err
	}
	if err := tx.db.enqueuePush(tx.ctx, tx, to, about, a, tx.Now, tx.Push); err != nil {
		return err
	}
	for i := range tx.webhooks {
		w := &tx.webhooks[i]
		if w.Alerts&store.NotificationEvents == 0 || !strings.HasSuffix(w.Name, queueKinds[notificationQueueOf(a.Kind)].suffix) {
			continue
		}
		if err := tx.enqueueNotification(w, a, about, to); err != nil {
			return err
		}
	}
	return nil
}

func notificationQueueOf(kind model.AlertKind) int {
	if kind == model.SOSAlert {
		return sosQueue
	}
	return notificationQueue
}

func (tx *alertTx) enqueueNotification(w *subscriber, a storedAlert, about presence.UserID, to []presence.UserID) error {
	var pairs batch
	for _, id := range to {
		pairs.add(int64(about), int64(id))
	}
	with, list := tx.db.withBatch("user", "friend"), pairs.json()
	if _, err := tx.ExecContext(tx.ctx, with+`INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due, body)
		SELECT ?2, user, friend, '', '', `+tx.db.dialect.RandomID+`, 0, 0, 0, CAST(?3 AS BIGINT),
			CASE WHEN `+firstEvent+` IS NULL THEN CAST(?3 AS BIGINT) END, ?4
		FROM batch`, list, w.id, int64(tx.Now), a.encode()); err != nil {
		return err
	}
	if a.Kind == model.SOSAlert {
		if err := tx.hasten(w.id, about, to); err != nil {
			return err
		}
	}
	if w.waiting < store.MaxPushQueue {
		return nil
	}
	// The first event of a pair stays, since it may be under way.
	keep := store.MaxPushQueue - 1
	if w.waiting >= maxNotifications {
		keep = 1
	}
	_, err := tx.ExecContext(tx.ctx, with+`, aged AS (
			SELECT id, due, row_number() OVER (PARTITION BY friend ORDER BY id DESC) AS age
			FROM event WHERE user = ?3 AND friend `+tx.db.among("SELECT friend FROM batch")+` AND webhook + 0 = ?2)
		DELETE FROM event WHERE id `+tx.db.among("SELECT id FROM aged WHERE age > ?4 AND due IS NULL"), list, w.id, int64(about), keep)
	return err
}

// hasten makes the first event of some pairs due at 0, which puts it at the head of its queue and
// has it sent during a pause. It is the SOS that was just queued, or an earlier one that holds it up.
func (tx *alertTx) hasten(webhook int64, user presence.UserID, friends []presence.UserID) error {
	var pairs batch
	for _, id := range friends {
		pairs.add(int64(user), int64(id))
	}
	_, err := tx.ExecContext(tx.ctx, tx.db.withBatch("user", "friend")+"UPDATE event SET due = 0 WHERE id "+
		tx.db.among("SELECT "+firstEvent+" FROM batch"), pairs.json(), webhook)
	return err
}

// notifying runs do in a transaction that may call notify.
func (db *DB) notifying(ctx context.Context, s scope, now presence.Millis, do func(*alertTx) error) error {
	return db.submit(ctx, alerting(s, store.AlertRules{Now: now, Push: true}, nil, nil, do))
}

// dueNotifications returns the events of a queue that are due first.
func (db *DB) dueNotifications(ctx context.Context, tx Tx, queue int64, limit int) (events []store.Event, err error) {
	var checks []delivery
	if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var message []byte
		d := delivery{message: new(store.PushMessage)}
		e := store.Event{Notification: d.message}
		err := rows.Scan(&e.Number, &message, &e.Of.User, &e.Of.Friend, &e.Of.At, &e.Tries, &e.Due, &d.body, &e.User)
		e.Message = "evt_" + hex.EncodeToString(message)
		d.about, d.recipient, d.queued = e.Of.User, e.Of.Friend, e.Of.At
		events, checks = append(events, e), append(checks, d)
		return err
	}, `SELECT e.id, e.message, e.user, e.friend, e.at, e.tries, e.due, e.body, coalesce((SELECT public FROM user WHERE id = e.friend), '')
		FROM event e WHERE e.webhook = ? AND e.due IS NOT NULL ORDER BY e.due, e.id LIMIT ?`, queue, limit); err != nil {
		return nil, err
	}
	// store.Events passes no time to Waiting.
	return events, db.checkDeliveries(ctx, tx, checks, presence.Millis(time.Now().UnixMilli()))
}

// eraseNotifications deletes the webhooks' notifications, greetings, replies and reports that involve a user.
func eraseNotifications(ctx context.Context, tx Tx, webhooks []subscriber, id presence.UserID) error {
	for _, w := range webhooks {
		replies := strings.HasSuffix(w.Name, queueKinds[replyQueue].suffix)
		if w.Alerts&(store.NotificationEvents|queueKinds[strangerQueue].events) == 0 && !replies {
			continue
		}
		for _, pairs := range [...]string{"user = ?1", "friend = ?1 AND body <> ''"} { // the index event_recipient has only events with a body
			if _, err := tx.ExecContext(ctx, "DELETE FROM event WHERE "+pairs+" AND webhook + 0 = ?2", int64(id), w.id); err != nil {
				return err
			}
		}
	}
	return nil
}
