package sqlstore

import (
	"context"
	"database/sql"
	"math"
	"slices"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The transactions in this file skip every row that another has locked. Since they never wait,
// they cannot deadlock with those that queue messages, unsubscribe or erase. They lock a queue
// before they delete from it, because the trigger would wait for it.
//
// "sos + 0" keeps the planner from reading the index of due queues for a lookup by subscription.

// pushWrite is Unsynced because a lost claim or outcome only repeats a message.
var pushWrite = Write{Lock: Rows, Unsynced: true}

// maxPushWakeups bounds the queues that one claim makes ready.
const maxPushWakeups = 1000

// ClaimPush implements store.PushClaims.
func (db *DB) ClaimPush(ctx context.Context, c store.PushClaim) (claimed []store.PushMessage, err error) {
	if due, err := db.polled(ctx, "SELECT 1 FROM push_queue WHERE sos = ? AND due <= ? ORDER BY due", c.SOS, int64(c.Now)); !due {
		return nil, err
	}
	err = db.backend.Write(ctx, pushWrite, func(ctx context.Context, tx Tx) error {
		if _, err := tx.ExecContext(ctx, "UPDATE push_queue SET due = 0 WHERE sos + 0 = ?1 AND subscription "+
			db.among("SELECT subscription FROM push_queue WHERE sos = ?1 AND due BETWEEN 1 AND ?2 ORDER BY due LIMIT ?3"+db.dialect.SkipLocked),
			c.SOS, int64(c.Now), maxPushWakeups); err != nil {
			return err
		}
		queues, err := db.lockReadyQueues(ctx, tx, &c)
		if err != nil || len(queues) == 0 {
			return err
		}
		with := db.withBatch("subscription TEXT", "head")
		if _, err := tx.ExecContext(ctx, with+"UPDATE push_queue SET sender = ?3, due = ?4 WHERE "+db.listedQueues(),
			queues.json(), c.SOS, c.Sender, int64(c.Until)); err != nil {
			return err
		}
		claimed, err = db.scanPush(ctx, tx, c.Now, with+"SELECT "+pushColumns+" FROM push_message m, push_subscription s WHERE m.id "+
			db.among("SELECT head FROM batch")+" AND s.id "+db.among("SELECT m.subscription")+" ORDER BY m.tries, m.id", queues.json())
		return err
	})
	if err != nil {
		return nil, err
	}
	return claimed, nil
}

// polled reports whether a query for the constant 1 has a row. It spares an idle node a transaction.
func (db *DB) polled(ctx context.Context, query string, args ...any) (found bool, err error) {
	err = db.backend.Poll(ctx, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, "SELECT coalesce(("+query+" LIMIT 1), 0)", args...).Scan(&found)
	})
	return found && err == nil, err
}

// listedQueues selects the queues of kind ?2 of the subscriptions in the table batch.
func (db *DB) listedQueues() string {
	return "sos + 0 = ?2 AND subscription " + db.among("SELECT subscription FROM batch")
}

const readyQueues = " FROM push_queue WHERE sos = ?1 AND due = 0"

// selectReadyServices jumps through the index from one service to the next, and orders
// them by their first queue. It omits those that are paused at the time ?3.
const selectReadyServices = `WITH RECURSIVE ready (name) AS (
		SELECT (SELECT service` + readyQueues + ` ORDER BY service LIMIT 1)
		UNION ALL SELECT (SELECT service` + readyQueues + ` AND service > name ORDER BY service LIMIT 1) FROM ready WHERE name IS NOT NULL)
	SELECT name FROM ready WHERE name IS NOT NULL AND coalesce((SELECT paused FROM push_allowance WHERE service = name), 0) <= ?3
	ORDER BY (SELECT tries` + readyQueues + ` AND service = name ORDER BY tries, head LIMIT 1),
		(SELECT head` + readyQueues + ` AND service = name ORDER BY tries, head LIMIT 1) LIMIT ?2`

// lockReadyQueues divides the claim's limit among the services, and returns rows of subscription and head.
func (db *DB) lockReadyQueues(ctx context.Context, tx Tx, c *store.PushClaim) (queues batch, err error) {
	at := int64(c.Now)
	if c.SOS { // no pause applies
		at = math.MaxInt64
	}
	services, err := ScanColumn[string](ctx, tx, selectReadyServices, c.SOS, c.Limit+len(c.Running), at)
	services = slices.DeleteFunc(services, func(name string) bool { return c.Running[name] >= c.PerService })
	for i := 0; err == nil && i < len(services) && len(queues) < c.Limit; i++ {
		share := min(max(1, (c.Limit-len(queues))/(len(services)-i)), c.PerService-c.Running[services[i]])
		take := func(order string) error {
			return ScanAll(ctx, tx, func(rows *sql.Rows) error {
				var subscription string
				var head, tries int64
				err := rows.Scan(&subscription, &head, &tries)
				if tries == 0 || len(queues) < c.RetryLimit {
					queues.add(subscription, head)
				}
				return err
			}, "SELECT subscription, head, tries"+readyQueues+" AND service = ?2"+order+" LIMIT ?3"+db.dialect.SkipLocked, c.SOS, services[i], share)
		}
		before := len(queues)
		if c.Newest {
			err = take(" AND tries = 0 ORDER BY head DESC")
		}
		if err == nil && len(queues) == before {
			err = take(" ORDER BY tries, head")
		}
	}
	return queues, err
}

// selectClaims selects those of listedQueues that sender ?3 has claimed.
func (db *DB) selectClaims() string {
	return "SELECT subscription FROM push_queue WHERE sender = ?3 AND " + db.listedQueues()
}

// ExtendPush implements store.PushClaims.
func (db *DB) ExtendPush(ctx context.Context, by store.PushSender, subscriptions []string, until presence.Millis) error {
	var rows batch
	for _, id := range subscriptions {
		rows.add(id)
	}
	return db.backend.Write(ctx, pushWrite, execOnly(
		db.withBatch("subscription TEXT")+"UPDATE push_queue SET due = ?4 WHERE sos + 0 = ?2 AND subscription "+
			db.among(db.selectClaims()+db.dialect.SkipLocked), rows.json(), by.SOS, by.Sender, int64(until)))
}

// FinishPush implements store.PushClaims.
func (db *DB) FinishPush(ctx context.Context, by store.PushSender, outcomes map[string]store.PushOutcome) (deferred []string, err error) {
	var all, gone batch
	for id, o := range outcomes {
		if all.add(id); o.Gone {
			gone.add(o.Message)
		}
	}
	if len(gone) > 0 {
		if err := db.endSubscriptions(ctx, gone); err != nil {
			return nil, err
		}
	}
	claims := db.withBatch("subscription TEXT") + db.selectClaims()
	err = db.backend.Write(ctx, pushWrite, func(ctx context.Context, tx Tx) error {
		locked, err := ScanColumn[string](ctx, tx, claims+db.dialect.SkipLocked, all.json(), by.SOS, by.Sender)
		if err != nil {
			return err
		}
		var done, retried batch
		for _, id := range locked {
			if o := outcomes[id]; o.RetryAt == 0 {
				done.add(id, o.Message, 0)
			} else {
				retried.add(id, o.Message, int64(o.RetryAt))
			}
		}
		if err := db.releaseQueues(ctx, tx, by.SOS, done, retried); err != nil || len(locked) == len(all) {
			return err
		}
		deferred, err = ScanColumn[string](ctx, tx, claims, all.json(), by.SOS, by.Sender)
		return err
	})
	return deferred, err
}

// releaseQueues deletes or postpones the messages of locked queues, and ends their claims.
// A message that it skips is being deleted by another transaction.
func (db *DB) releaseQueues(ctx context.Context, tx Tx, sos bool, done, retried batch) error {
	messages := "id " + db.among("SELECT id FROM push_message WHERE id "+db.among("SELECT message FROM batch")+db.dialect.SkipLocked)
	for _, step := range [...]struct {
		rows  batch
		query string
	}{
		{done, "DELETE FROM push_message WHERE " + messages},
		{done, "UPDATE push_queue SET sender = 0, due = 0 WHERE " + db.listedQueues()},
		{retried, postponePush + messages},
		{retried, `UPDATE push_queue SET sender = 0, tries = tries + 1,
			due = (SELECT retry FROM batch WHERE subscription = push_queue.subscription) WHERE ` + db.listedQueues()},
	} {
		if len(step.rows) == 0 {
			continue
		}
		if _, err := tx.ExecContext(ctx, db.withBatch("subscription TEXT", "message", "retry")+step.query, step.rows.json(), sos); err != nil {
			return err
		}
	}
	return nil
}

// ExpirePush implements store.PushClaims.
func (db *DB) ExpirePush(ctx context.Context, sos bool, queued presence.Millis, limit int) (expired int, err error) {
	const old = " FROM push_message m WHERE sos = ?1 AND at <= ?2"
	if found, err := db.polled(ctx, "SELECT 1"+old+" ORDER BY at", sos, int64(queued)); !found {
		return 0, err
	}
	const unclaimed = "SELECT 1 FROM push_queue WHERE subscription = m.subscription AND sos + 0 = ?1 AND (sender = 0 OR due = 0)"
	err = db.backend.Write(ctx, pushWrite, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(*sql.Rows) error {
			expired++
			return nil
		}, "DELETE FROM push_message WHERE id "+db.among("SELECT id"+old+" AND EXISTS ("+unclaimed+db.dialect.SkipLocked+
			") ORDER BY at LIMIT ?3"+db.dialect.SkipLocked)+" RETURNING 1", sos, int64(queued), limit)
	})
	if err != nil {
		return 0, err
	}
	return expired, nil
}
