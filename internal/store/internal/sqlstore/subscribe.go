package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// subscriber is a row of the table webhook.
type subscriber struct {
	store.Webhook
	id      int64
	waiting int
	listed  presence.Millis
}

func subscribers(ctx context.Context, q Queryer) (all []subscriber, err error) {
	return ScanRows(ctx, q, func(s *subscriber) []any {
		return []any{&s.id, &s.Name, &s.Near, &s.Gone, &s.Alerts, &s.waiting, &s.listed}
	}, "SELECT id, name, near, gone, alerts, waiting, listed FROM webhook ORDER BY id")
}

// Subscribe implements store.Events.
func (db *DB) Subscribe(ctx context.Context, all []store.Webhook, now presence.Millis) error {
	if err := db.RenewWebhooks(ctx, all, now); err != nil {
		return err
	}
	rows := queuesOf(all)
	db.queueSet.Store(queueSetOf(namesOf(rows))) // the others are about to be dropped
	return db.unsubscribe(ctx, func(s subscriber) bool {
		return !slices.ContainsFunc(rows, func(w store.Webhook) bool { return w.Name == s.Name })
	})
}

// ExpireWebhooks implements store.Subscriptions.
func (db *DB) ExpireWebhooks(ctx context.Context, before presence.Millis) error {
	return db.unsubscribe(ctx, func(s subscriber) bool { return s.listed < before })
}

// RenewWebhooks implements store.Subscriptions.
func (db *DB) RenewWebhooks(ctx context.Context, all []store.Webhook, now presence.Millis) error {
	all = queuesOf(all)
	ids := make([]int64, len(all))
	var names []string
	committed := func() {
		db.webhooks.Store(&ids)
		db.queueSet.Store(queueSetOf(names))
	}
	return db.backend.Write(ctx, Write{Lock: Accounts, Committed: committed}, func(ctx context.Context, tx Tx) error {
		before, err := endpoints(ctx, tx)
		if err != nil {
			return err
		}
		names = namesOf(all)
		for _, e := range before {
			names = append(names, e.name)
		}
		for i, w := range all {
			if i%queuesPerWebhook != mainQueue && w.Name == "" {
				continue
			}
			if err := tx.QueryRowContext(ctx, `INSERT INTO webhook (name, near, gone, listed, resync_at, alerts, secrets) VALUES (?1, ?2, ?3, ?4, ?4, ?5, ?6)
				ON CONFLICT (name) DO UPDATE SET near = ?2, gone = ?3, alerts = ?5, secrets = ?6, listed = `+greatest("webhook.listed", "?4")+` RETURNING id`,
				w.Name, w.Near, w.Gone, int64(now), int64(w.Alerts), strings.Join(w.Secrets, " ")).Scan(&ids[i]); err != nil {
				return err
			}
		}
		if err := recordHeirs(ctx, tx, before, all, ids); err != nil {
			return err
		}
		if db.dialect.Owners {
			return Statement{Query: addEventCounts}.run(ctx, tx)
		}
		return nil
	})
}

func namesOf(rows []store.Webhook) (names []string) {
	for _, w := range rows {
		names = append(names, w.Name)
	}
	return names
}

// addEventCounts brings webhook.waiting up to date.
const addEventCounts = `WITH taken AS (DELETE FROM event_count RETURNING webhook, n)
	UPDATE webhook SET waiting = waiting + c.n FROM (SELECT webhook AS id, sum(n) AS n FROM taken GROUP BY 1) c WHERE webhook.id = c.id`

// retireWebhook stops a webhook's events and frees its name. The row stays until its events are
// deleted, so that the next call of unsubscribe finishes an interrupted one.
const retireWebhook = "UPDATE webhook SET name = 'retired ' || id, listed = -1, near = 0, gone = 0, alerts = 0, resync_user = NULL WHERE id = ?"

// unsubscribe deletes the webhooks that drop selects, with the events that no heir takes.
func (db *DB) unsubscribe(ctx context.Context, drop func(subscriber) bool) error {
	var all, retired []subscriber
	err := db.backend.Read(ctx, func(ctx context.Context, tx Tx) (err error) {
		all, err = subscribers(ctx, tx)
		return err
	})
	if err != nil || len(all) > 0 && !slices.ContainsFunc(all, drop) { // the usual case takes no lock
		return err
	}
	// An heir has a higher id, so it can pass on what it has just been given.
	for _, s := range all {
		if !drop(s) {
			continue
		}
		if err := db.handOver(ctx, s.id); err != nil {
			return err
		}
	}
	err = db.backend.Write(ctx, Write{Lock: Accounts}, func(ctx context.Context, tx Tx) (err error) {
		all, err = subscribers(ctx, tx)
		for _, s := range all {
			if err == nil && drop(s) {
				retired = append(retired, s)
				_, err = tx.ExecContext(ctx, retireWebhook, s.id)
			}
		}
		return err
	})
	w := Write{Lock: Accounts, Background: true}
	if err == nil && len(retired) == len(all) { // from now on nobody keeps it up to date
		err = db.inBatches(ctx, w, "told WHERE near = 1", "user",
			"UPDATE told SET near = 0, n = n + 1 WHERE near = 1 AND NOT EXISTS (SELECT 1 FROM webhook WHERE listed >= 0)")
	}
	for _, s := range retired {
		if err == nil {
			err = db.inBatches(ctx, w, "event WHERE true", "id", "DELETE FROM event WHERE webhook + 0 = ?3", s.id)
		}
		if err == nil {
			err = db.backend.Write(ctx, w, execOnly("DELETE FROM webhook WHERE id = ?", s.id))
		}
	}
	return err
}

// Resync implements store.Events.
func (db *DB) Resync(ctx context.Context, now presence.Millis) error {
	return db.backend.Write(ctx, Write{Lock: Accounts}, execOnly(
		"UPDATE webhook SET resync_at = ?, resync_user = 0, resync_friend = 0", int64(now)))
}

// end is beyond every user.
const end int64 = math.MaxInt64

// Repeat implements store.Events. Of a pair of which something waits, that will tell the
// state.
func (db *DB) Repeat(ctx context.Context, limit int, now presence.Millis) (more bool, err error) {
	err = db.backend.Write(ctx, Write{Lock: Accounts}, func(ctx context.Context, tx Tx) error {
		var w subscriber
		var of, user, friend int64
		err := tx.QueryRowContext(ctx, "SELECT id, near, gone, resync_at, resync_user, resync_friend FROM webhook WHERE resync_user IS NOT NULL LIMIT 1").
			Scan(&w.id, &w.Near, &w.Gone, &of, &user, &friend)
		if more = err == nil; errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		lastUser, lastFriend := end, end
		if err := tx.QueryRowContext(ctx, `SELECT user, friend FROM told WHERE (user, friend) > (?, ?)
			ORDER BY user, friend LIMIT 1 OFFSET ?`, user, friend, limit-1).Scan(&lastUser, &lastFriend); err != nil && !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		if _, err := tx.ExecContext(ctx, `INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due)
			SELECT ?1, t.user, t.friend, u.public, f.public, `+db.dialect.RandomID+`, t.n, t.near, t.distance, t.at, ?2
			FROM told t JOIN user u ON u.id = t.user JOIN user f ON f.id = t.friend
			WHERE (t.user, t.friend) > (?3, ?4) AND (t.user, t.friend) <= (?5, ?6) AND t.at < ?7 AND CASE t.near WHEN 1 THEN ?8 ELSE ?9 END = 1
				AND NOT EXISTS (SELECT 1 FROM event e WHERE e.user = t.user AND e.friend = t.friend AND e.webhook = ?1)
			ORDER BY t.user, t.friend`,
			w.id, int64(now), user, friend, lastUser, lastFriend, of, w.Near, w.Gone); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, "UPDATE webhook SET resync_user = nullif(?, ?), resync_friend = ? WHERE id = ?", lastUser, end, lastFriend, w.id)
		return err
	})
	return more, err
}
