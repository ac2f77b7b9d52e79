package sqlstore

import (
	"context"
	"fmt"
	"math"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Raise implements store.Counters.
func (db *DB) Raise(ctx context.Context, counter store.Counter, n uint64) (uint64, error) {
	if n > math.MaxInt64 {
		return 0, fmt.Errorf("store: counter %s cannot be %d", counter, n)
	}
	var now int64
	// Counting the writes tells this release from 0.6; see the migration that adds the column.
	err := db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, `INSERT INTO counter (name, value) VALUES ('raised-' || ?1, ?2)
			ON CONFLICT (name) DO UPDATE SET writes = counter.writes + 1, value = `+greatest("counter.value", "?2")+` RETURNING value`, string(counter), int64(n)).Scan(&now)
	})
	return uint64(now), err
}

// NextSession implements store.SessionNumbers.
func (db *DB) NextSession(ctx context.Context, user presence.UserID, atLeast presence.Session) (next presence.Session, err error) {
	table := "user"
	if user.Guest() {
		table, user = "guest", user-presence.FirstGuest
	}
	err = db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		s := Statement{
			"UPDATE " + table + " SET session = " + greatest("session + ?1", "?2") + " WHERE id = ?3 RETURNING session",
			[]any{store.SessionStep, int64(atLeast), int64(user)},
			[]any{&next},
		}
		if p, ok := tx.(Pipeliner); ok { // cheaper than the rows of database/sql
			return p.Pipeline(ctx, []Statement{s})
		}
		return s.run(ctx, tx)
	})
	if err == nil && next == 0 {
		err = store.ErrNotFound
	}
	return next, err
}

// LastSessions implements store.SessionReader.
func (db *DB) LastSessions(ctx context.Context, users []presence.UserID) (all []store.LastSession, err error) {
	var wanted batch
	for _, id := range users {
		wanted.add(int64(id))
	}
	err = db.readBatch(ctx, collect(&all, func(s *store.LastSession) []any { return []any{&s.User, &s.Session} },
		db.withBatch("wanted")+"SELECT id, session FROM batch JOIN user ON id = wanted", wanted.json()))
	return all, err
}
