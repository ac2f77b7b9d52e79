package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/presence"
)

// Other systems may have seen the tenures that were issued after a backup, and would reject lower
// ones. A restored database therefore skips them.

// skipRoomTenures cannot use the time, as firstTenure does: a room's message numbers are its tenure
// times 2³², and must fit the integers of JavaScript.
const skipRoomTenures = "UPDATE room SET tenure = tenure + 10000 WHERE id IN (SELECT room FROM room_actor)"

// firstTenure is the time in microseconds. Fewer than a million actors are loaded per second, so it
// exceeds all earlier tenures, also those that followed an earlier restore.
func firstTenure(now presence.Millis) int64 { return int64(now) * 1000 }

// SkipCountedTenures raises the tenures of durable actors in SQLite.
func SkipCountedTenures(ctx context.Context, tx Tx, now presence.Millis) error {
	_, err := tx.ExecContext(ctx, "INSERT INTO counter (name, value) VALUES ('tenure', ?) ON CONFLICT (name) DO UPDATE SET value = max(value, excluded.value)", firstTenure(now))
	return err
}

func (db *DB) skipTenures(ctx context.Context, tx Tx, now presence.Millis) error {
	if !db.dialect.Sequences {
		return SkipCountedTenures(ctx, tx, now)
	}
	if _, err := tx.ExecContext(ctx, "SELECT setval('durable_tenure', greatest(nextval('durable_tenure'), ?))", firstTenure(now)); err != nil {
		return fmt.Errorf("raise the sequence durable_tenure, which needs its owner or the privilege UPDATE: %w", err)
	}
	return nil
}
