package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/presence"
)

// DueDurable returns those of kinds that have an actor to claim in a queue. Queue 0 has the actors
// that no node has claimed since their save. Queue 1 has the others, and those that an erasure has made due.
func (db *DB) DueDurable(ctx context.Context, kinds []string, now presence.Millis) (byQueue [2][]string, err error) {
	var queues batch
	for _, kind := range kinds {
		queues.add(kind, 0)
		queues.add(kind, 1)
	}
	err = db.readBatch(ctx, Query{
		db.withBatch("kind TEXT", "queue") + `SELECT kind, queue FROM batch b
			WHERE (SELECT due FROM durable_due d WHERE d.kind = b.kind AND d.queue = b.queue ORDER BY due LIMIT 1) <= ?2`,
		[]any{queues.json(), int64(now)},
		func(row Row) error {
			var kind string
			var queue int
			err := row.Scan(&kind, &queue)
			byQueue[queue] = append(byQueue[queue], kind)
			return err
		},
	})
	return byQueue, err
}

// ClaimDurable returns at most limit actors of a queue, those that have been due longest. No other
// claim gets them before until, unless a save, an erasure or their deadline makes them due again.
func (db *DB) ClaimDurable(ctx context.Context, kind string, queue int, now, until presence.Millis, limit int) (rows []durable.Row, err error) {
	// The actor was claimed for an erasure, and the claim must not delay its deadline.
	const wakesSoon = "wake > ?3 AND wake < ?4"
	claimed := fmt.Sprintf(db.dialect.Among, "SELECT actor FROM durable_due WHERE kind = ?1 AND queue = ?2 AND due <= ?3 ORDER BY due LIMIT ?5"+db.dialect.SkipLocked)
	// A single statement holds no lock while it waits for this node.
	err = db.backend.Write(ctx, Write{Lock: OneRow, Unsynced: true}, func(ctx context.Context, tx Tx) (err error) {
		rows, err = ScanRows(ctx, tx, func(r *durable.Row) []any { return []any{&r.Kind, &r.Key} },
			"UPDATE durable_due SET queue = CASE WHEN "+wakesSoon+" THEN 0 ELSE 1 END, due = CASE WHEN "+wakesSoon+" THEN wake ELSE ?4 END"+
				" WHERE actor "+claimed+" RETURNING kind, (SELECT key FROM durable_actor WHERE id = actor)",
			kind, queue, int64(now), int64(until), limit)
		return err
	})
	return rows, err
}
