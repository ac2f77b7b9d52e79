package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// RecordPushResponses starts or ends the failures of subscriptions. It ignores a response from an
// endpoint that has been replaced since. Like FinishPush, it returns the subscriptions that
// another transaction was changing.
func (db *DB) RecordPushResponses(ctx context.Context, responses []notify.Response, now presence.Millis) (deferred []string, err error) {
	var rows batch
	for _, r := range responses {
		rows.add(r.Subscription, r.Endpoint, r.Status)
	}
	with, list := db.withBatch("subscription TEXT", "address TEXT", "status"), rows.json()
	// A subscription rarely changes its state, so most calls need no transaction.
	changed := "SELECT s.id FROM push_subscription s WHERE s.id " + db.among("SELECT subscription FROM batch") + ` AND EXISTS (
		SELECT 1 FROM batch WHERE subscription = s.id AND address = s.endpoint
			AND CASE WHEN status / 100 = 2 THEN s.failing_since <> 0 ELSE s.failing_since = 0 OR s.failing_status <> status END)`
	err = db.backend.Poll(ctx, func(ctx context.Context, tx Tx) error {
		deferred, err = ScanColumn[string](ctx, tx, with+changed, list)
		return err
	})
	if err != nil || len(deferred) == 0 {
		return nil, err
	}
	const status = "(SELECT status FROM batch WHERE subscription = push_subscription.id)"
	err = db.backend.Write(ctx, pushWrite, func(ctx context.Context, tx Tx) error {
		var recovered batch
		if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var id string
			var since int64
			err := rows.Scan(&id, &since)
			if since == 0 {
				recovered.add(id)
			}
			return err
		}, with+"UPDATE push_subscription SET failing_status = "+status+", failing_since = CASE WHEN "+status+` / 100 = 2 THEN 0
			WHEN failing_since = 0 THEN CAST(?2 AS BIGINT) ELSE failing_since END
			WHERE id `+db.among(changed+db.dialect.SkipLocked)+" RETURNING id, failing_since", list, int64(now)); err != nil {
			return err
		}
		if err := db.retryPushNow(ctx, tx, recovered); err != nil {
			return err
		}
		deferred, err = ScanColumn[string](ctx, tx, with+changed, list)
		return err
	})
	return deferred, err
}

// retryPushNow makes the postponed messages of some subscriptions due.
func (db *DB) retryPushNow(ctx context.Context, tx Tx, subscriptions batch) error {
	if len(subscriptions) == 0 {
		return nil
	}
	for _, sos := range [...]bool{true, false} {
		if _, err := tx.ExecContext(ctx, db.withBatch("subscription TEXT")+"UPDATE push_queue SET due = 0 WHERE sos + 0 = ?2 AND subscription "+
			db.among("SELECT subscription FROM push_queue WHERE sender = 0 AND "+db.listedQueues()+db.dialect.SkipLocked), subscriptions.json(), sos); err != nil {
			return err
		}
	}
	return nil
}

const allowanceColumns = "paused, refilled, last_retry, day, sent"

// keepAllowance is how long a row outlasts its pause and its burst, in milliseconds.
const keepAllowance = 48 * 3_600_000

func scanAllowance(row *sql.Row) (a notify.Allowance, err error) {
	err = row.Scan(&a.Paused, &a.Refilled, &a.LastRetry, &a.Day, &a.Sent)
	return a, found(err)
}

// PushAllowance returns the zero value for a service that has none.
func (db *DB) PushAllowance(ctx context.Context, service string) (a notify.Allowance, err error) {
	err = db.backend.Poll(ctx, func(ctx context.Context, tx Tx) error {
		if a, err = scanAllowance(tx.QueryRowContext(ctx, "SELECT "+allowanceColumns+" FROM push_allowance WHERE service = ?", service)); errors.Is(err, store.ErrNotFound) {
			return nil
		}
		return err
	})
	return a, err
}

// ChangePushAllowance calls change while it has the service's row locked. It waits only for
// that row, and before it holds another.
func (db *DB) ChangePushAllowance(ctx context.Context, service string, now presence.Millis, change func(*notify.Allowance)) error {
	return db.backend.Write(ctx, pushWrite, func(ctx context.Context, tx Tx) error {
		a, err := scanAllowance(tx.QueryRowContext(ctx, `INSERT INTO push_allowance (service) VALUES (?)
			ON CONFLICT (service) DO UPDATE SET day = push_allowance.day RETURNING `+allowanceColumns, service))
		if err != nil {
			return err
		}
		if a == (notify.Allowance{}) { // each new row removes the outdated ones
			if _, err := tx.ExecContext(ctx, "DELETE FROM push_allowance WHERE service "+
				db.among("SELECT service FROM push_allowance WHERE service <> ?1 AND paused < ?2 AND refilled < ?2"+db.dialect.SkipLocked),
				service, int64(now-keepAllowance)); err != nil {
				return err
			}
		}
		change(&a)
		_, err = tx.ExecContext(ctx, "UPDATE push_allowance SET paused = ?, refilled = ?, last_retry = ?, day = ?, sent = ? WHERE service = ?",
			int64(a.Paused), int64(a.Refilled), int64(a.LastRetry), a.Day, a.Sent, service)
		return err
	})
}
