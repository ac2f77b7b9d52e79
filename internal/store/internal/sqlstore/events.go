package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Waiting implements store.Events.
func (db *DB) Waiting(ctx context.Context, webhook, limit int) (events []store.Event, all int, err error) {
	ids, err := db.queues(webhook)
	if err != nil {
		return nil, 0, err
	}
	var of [queuesPerWebhook][]store.Event
	var calls []store.Event // user.sos events that a backlog would hide
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) (err error) {
		all = 0
		for queue := 0; queue < len(ids) && err == nil; queue++ {
			var n int
			of[queue], n, err = db.waitingIn(ctx, tx, queue, ids[queue], limit)
			all += n
		}
		if calls = nil; err == nil && all > limit {
			calls, err = dueEvents(ctx, tx, mainQueue, "webhook + 0 = ? AND friend = user AND user "+db.among("SELECT user FROM sos"), ids[mainQueue], limit)
		}
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	events = slices.Concat(of[:sosQueue]...)
	slices.SortStableFunc(events, func(a, b store.Event) int { return cmp.Compare(a.Due, b.Due) })
	events = slices.DeleteFunc(events[:min(len(events), limit)], func(e store.Event) bool {
		return slices.ContainsFunc(calls, func(call store.Event) bool { return call.Number == e.Number })
	})
	return slices.Concat(of[sosQueue], calls, events), all, nil
}

func (db *DB) waitingIn(ctx context.Context, tx Tx, queue int, id int64, limit int) (events []store.Event, all int, err error) {
	if id == 0 {
		return nil, 0, nil
	}
	count := "coalesce(max(waiting), 0)"
	if db.dialect.Owners {
		count += " + (SELECT CAST(coalesce(sum(n), 0) AS BIGINT) FROM event_count WHERE webhook = ?1)"
	}
	if err := tx.QueryRowContext(ctx, "SELECT "+count+" FROM webhook WHERE id = ?1", id).Scan(&all); err != nil || all == 0 {
		return nil, 0, err
	}
	if queueKinds[queue].events == store.NotificationEvents {
		events, err = db.dueNotifications(ctx, tx, id, limit)
	} else {
		events, err = dueEvents(ctx, tx, queue, "webhook = ?", id, limit)
	}
	return events, all, err
}

// dueEvents returns the events of a queue that are due first. where has one parameter, the queue's id.
func dueEvents(ctx context.Context, tx Tx, queue int, where string, id int64, limit int) (events []store.Event, err error) {
	err = ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var e store.Event
		var message []byte
		var body string
		t := &e.Of
		err := rows.Scan(&e.Number, &message, &t.User, &t.Friend, &e.User, &e.Friend, &e.N, &t.Near, &t.Distance, &t.At, &e.Tries, &e.Due, &body)
		if err == nil && (queue == strangerQueue || queue == replyQueue) {
			err = json.Unmarshal([]byte(body), &e.Stranger)
		} else if err == nil && body != "" {
			if e.Friendship = friendshipEventOf(body); e.Friendship == 0 {
				e.Alert, err = decodeAlert(body)
			}
		}
		e.Message = "evt_" + hex.EncodeToString(message)
		events = append(events, e)
		return err
	}, `SELECT id, message, user, friend, user_name, friend_name, n, near, distance, at, tries, due, body
		FROM event WHERE `+where+" AND due IS NOT NULL ORDER BY due, id LIMIT ?", id, limit)
	return events, err
}

// Settle implements store.Events. It does not wait for the disk: after a loss of power
// a webhook may get again what it has taken.
func (db *DB) Settle(ctx context.Context, webhook int, over, refused []store.Event) error {
	ids, err := db.queues(webhook)
	if err != nil {
		return err
	}
	type result struct {
		*store.Event
		over bool
	}
	all := make([]result, 0, len(over)+len(refused))
	for i := range refused {
		all = append(all, result{&refused[i], false})
	}
	for i := range over {
		all = append(all, result{&over[i], true})
	}
	w := Write{Lock: Owners, Background: true, Unsynced: true}
	return writeByUser(ctx, db, w, all, func(r result) presence.UserID { return r.Of.User }, func(ctx context.Context, tx Tx, some []result) error {
		var later, done batch
		for _, r := range some {
			if r.over {
				done.add(r.Number, r.Of.User, r.Of.Friend)
			} else {
				later.add(r.Number, r.Tries, r.Due)
			}
		}
		writes := loggedTx{Tx: tx, pending: db.settle(ids, later, done)}
		return writes.flush(ctx)
	})
}

// settle returns the statements that postpone and delete events in the queues of one webhook.
func (db *DB) settle(ids []int64, later, done batch) (all []Statement) {
	listed := "event.id " + db.among("SELECT id FROM batch")
	if len(later) > 0 {
		all = append(all, Statement{Args: []any{later.json()}, Query: db.withBatch("id", "tries", "due") +
			"UPDATE event SET tries = batch.tries, due = batch.due FROM batch WHERE event.id = batch.id AND " + listed})
	}
	if len(done) > 0 {
		with, arg := db.withRows(done, "id", "user", "friend")
		next := " WHERE due IS NULL AND id " + db.among("SELECT "+firstEvent+" FROM batch")
		all = append(all, Statement{Args: []any{arg}, Query: with + "DELETE FROM event WHERE " + listed})
		for queue, id := range ids {
			if id != 0 {
				all = append(all, Statement{Args: []any{arg, id}, Query: with + "UPDATE event SET due = " + dueOfNext(queue) + next})
			}
		}
	}
	return all
}

// dueOfNext is the SQL for when an event is due that has become the first of its pair. An SOS is due at 0; see hasten.
func dueOfNext(queue int) string {
	switch queue {
	case sosQueue:
		return "0"
	case mainQueue:
		return "CASE WHEN user = friend THEN 0 ELSE at END"
	}
	return "at"
}

// Told implements store.Events.
func (db *DB) Told(ctx context.Context, after presence.UserID, limit int) (all []store.Near, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		all = nil
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var user, friend presence.UserID
			var session model.Session
			err := rows.Scan(&user, &friend, &session)
			if len(all) == 0 || all[len(all)-1].User != user {
				all = append(all, store.Near{User: user})
			}
			last := &all[len(all)-1]
			last.Friends = append(last.Friends, friend)
			last.Session = max(last.Session, session)
			return err
		}, `SELECT user, friend, session FROM told WHERE near = 1 AND user > ?1 AND user <=
			(SELECT max(user) FROM (SELECT DISTINCT user FROM told WHERE near = 1 AND user > ?1 ORDER BY user LIMIT ?2) page)
			ORDER BY user, friend`, int64(after), limit)
	})
	return all, err
}

// partForever has webhooks told that an erased user and the friends are near no more. It
// takes the place of all that waits of these pairs. The counter rises, since who comes
// back under the same public id must not begin with a lower n.
func (db *DB) partForever(ctx context.Context, tx Tx, id presence.UserID) error {
	const pairs = " FROM told t WHERE (t.user = ?1 OR t.friend = ?1)"
	last, err := lastEvent(ctx, tx)
	if err != nil {
		return err
	}
	to, err := subscribers(ctx, tx)
	if err != nil {
		return err
	}
	if err := eraseNotifications(ctx, tx, to, id); err != nil {
		return err
	}
	now := db.dialect.NowMillis
	for _, w := range to {
		if !w.Gone {
			continue
		}
		if _, err := tx.ExecContext(ctx, `INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due)
				SELECT ?2, t.user, t.friend, (SELECT public FROM user WHERE id = t.user), (SELECT public FROM user WHERE id = t.friend),
					`+db.dialect.RandomID+`, t.n + 1, 0, 0, `+now+", "+now+pairs+`
				AND (t.near = 1 OR EXISTS (SELECT 1 FROM event e WHERE e.user = t.user AND e.friend = t.friend AND e.webhook = ?2))`, int64(id), w.id); err != nil {
			return err
		}
	}
	return execAll(ctx, tx, []any{int64(id), last},
		"UPDATE counter SET value = erased.n FROM (SELECT max(t.n) + 1 AS n"+pairs+") erased WHERE name = 'told' AND value < erased.n",
		"DELETE FROM event WHERE id <= ?2 AND body = '' AND (user, friend) IN (SELECT t.user, t.friend"+pairs+")",
		"DELETE FROM event WHERE user = ?1 AND friend IN (0, ?1)", // alerts
		"DELETE FROM told WHERE (user, friend) IN (SELECT t.user, t.friend"+pairs+")",
	)
}

func lastEvent(ctx context.Context, q Queryer) (id int64, err error) {
	err = q.QueryRowContext(ctx, "SELECT coalesce(max(id), 0) FROM event").Scan(&id)
	return id, err
}
