package sqlstore

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Raise implements store.Counters.
func (db *DB) Raise(ctx context.Context, counter store.Counter, n uint64) (uint64, error) {
	if n > math.MaxInt64 {
		return 0, fmt.Errorf("store: counter %s cannot be %d", counter, n)
	}
	var now int64
	// The trigger outdated_node_runs, which release 0.12 requires, takes an update that leaves writes
	// unchanged for that of an old node.
	err := db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, `INSERT INTO counter (name, value) VALUES ('raised-' || ?1, ?2)
			ON CONFLICT (name) DO UPDATE SET writes = counter.writes + 1, value = `+greatest("counter.value", "?2")+` RETURNING value`, string(counter), int64(n)).Scan(&now)
	})
	return uint64(now), err
}

// These statements skip locked rows, so a batch waits for nobody. Of several calls for one user, the second statement answers one.
const (
	raiseSession = `UPDATE user SET session = greatest(session + ?3, ?2)
		WHERE id = (SELECT id FROM user WHERE id = ?1 FOR NO KEY UPDATE SKIP LOCKED) RETURNING session`
	raiseSessions = `WITH free AS MATERIALIZED (
			SELECT w.* FROM unnest((SELECT CAST(?1 AS bigint[])), (SELECT CAST(?2 AS bigint[]))) WITH ORDINALITY w (wanted, at_least, n),
				LATERAL (SELECT FROM user WHERE id = wanted FOR NO KEY UPDATE SKIP LOCKED) locked)
		UPDATE user SET session = greatest(session + ?3, at_least) FROM free
		WHERE id = ANY (ARRAY(SELECT wanted FROM free)) AND id + 0 = wanted RETURNING session, CAST(n AS text)`
)

// numberSessions serves calls of NextSession with one commit. A call that gets no row then writes alone.
func (db *DB) numberSessions(ctx context.Context, calls [][]Query) error {
	q := calls[0][0]
	if len(calls) > 1 {
		q = forAll(slices.Concat(calls...), raiseSessions)
	}
	q.Args = append(q.Args, store.SessionStep)
	return db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error { return readAll(ctx, tx, q) })
}

// NextSession implements store.SessionNumbers.
func (db *DB) NextSession(ctx context.Context, user presence.UserID, atLeast model.Session) (next model.Session, err error) {
	table := "user"
	if user.Guest() {
		table, user = "guest", user-presence.FirstGuest
	} else if db.dialect.Lateral {
		next, err = share(ctx, db.sessions, func(n *model.Session) []Query {
			return []Query{{raiseSession, []any{int64(user), int64(atLeast)}, func(row Row) error { return row.Scan(n) }}}
		})
		if next != 0 || err != nil {
			return next, err
		}
	}
	err = db.backend.Write(ctx, Write{Lock: OneRow}, func(ctx context.Context, tx Tx) error {
		s := Statement{
			"UPDATE " + table + " SET session = " + greatest("session + ?1", "?2") + " WHERE id = ?3 RETURNING session",
			[]any{store.SessionStep, int64(atLeast), int64(user)},
			[]any{&next},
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
