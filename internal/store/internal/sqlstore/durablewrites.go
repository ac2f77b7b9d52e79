package sqlstore

import (
	"context"
	"database/sql"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/presence"
)

// durableRows passes rows of durable_actor to one statement. JSON cannot hold the states, so they
// are concatenated in a second argument.
type durableRows struct {
	rows   batch
	states [][]byte
	size   int
}

func (r *durableRows) add(s *durableStep, tenure uint64, state []byte) {
	listed := s.listed
	if s.setsUsers() {
		listed = len(s.Users)
	}
	r.rows.add(s.id, s.Kind, s.Key, tenure, int64(s.Wake), listed, r.size+1, len(state))
	r.states, r.size = append(r.states, state), r.size+len(state)
}

// args appends a byte to the states, because SQLite's substr returns NULL for an empty blob.
func (r *durableRows) args() []any {
	return []any{r.rows.json(), slices.Concat(append(r.states, []byte{0})...)}
}

const (
	durableColumns = "kind, key, tenure, wake, listed, state"
	// SQLite needs a WHERE clause to tell ON CONFLICT from the condition of a join.
	durableValues = "kind, key, tenure, wake, listed, substr(?2, pos, size) FROM batch WHERE true"
)

func (db *DB) withDurableRows() string {
	return db.withBatch("id", "kind TEXT", "key TEXT", "tenure", "wake", "listed", "pos INTEGER", "size INTEGER")
}

// updateDurable returns a statement that changes durableRows, which must be locked. Unlike a join,
// an upsert finds them by index, regardless of the planner's estimates.
func (db *DB) updateDurable(set string) string {
	return db.withDurableRows() + "INSERT INTO durable_actor (id, " + durableColumns + ") SELECT id, " + durableValues + " ON CONFLICT (id) DO UPDATE SET " + set
}

// insertDurable creates the rows of first Writes, and fences those that another node has preceded.
func (db *DB) insertDurable(ctx context.Context, tx Tx, steps []*durableStep) error {
	var created durableRows
	byRow := map[durable.Row]*durableStep{}
	for _, s := range steps {
		if s.Action == durable.Write && !s.Exists {
			created.add(s, s.Tenure, s.State)
			byRow[s.Row], s.outcome = s, nil
		}
	}
	if len(byRow) == 0 {
		return nil
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var id int64
		var row durable.Row
		if err := rows.Scan(&id, &row.Kind, &row.Key); err != nil {
			return err
		}
		if s := byRow[row]; s != nil {
			s.id, s.outcome = id, &durable.Outcome{}
		}
		return nil
	}, db.withDurableRows()+"INSERT INTO durable_actor ("+durableColumns+") SELECT "+durableValues+
		" ON CONFLICT (kind, key) DO NOTHING RETURNING id, kind, key", created.args()...)
}

// queueDurable makes actors due at their deadline, or now if they list an erased user. None is due
// before now, so an actor that keeps saving a past deadline cannot stay ahead of the others.
const queueDurable = `, next AS MATERIALIZED (SELECT id, kind, wake, coalesce(
		(SELECT ?2 FROM durable_user WHERE user IS NULL AND actor = b.id LIMIT 1),
		CASE WHEN wake > ?2 THEN wake WHEN wake <> 0 THEN ?2 END) AS due FROM batch b)
	INSERT INTO durable_due (actor, kind, queue, due, wake) SELECT id, kind, 0, due, wake FROM next WHERE due IS NOT NULL`

// writeDurable carries out the Deletes, and what insertDurable has left of the Writes.
func (db *DB) writeDurable(ctx context.Context, tx Tx, steps []*durableStep, now presence.Millis) error {
	var saved durableRows
	var deleted, omitted, added, requeued batch
	for _, s := range steps {
		if s.id == 0 {
			continue
		}
		if s.Action == durable.Delete {
			deleted.add(s.id)
		}
		if s.Action != durable.Write {
			continue
		}
		if s.Exists {
			saved.add(s, s.Tenure, s.State)
		}
		// A user who stays listed keeps the entry, so an id that is created again still counts as erased.
		newUsers := s.setsUsers() && !slices.Equal(s.users, s.Users)
		if newUsers {
			addMissing(&omitted, s.id, s.users, s.Users)
			addMissing(&added, s.id, s.Users, s.users)
		}
		// Other saves leave a claim in place.
		if newUsers || s.Wake != s.wake {
			requeued.add(s.id, s.Kind, int64(s.Wake))
		}
	}
	writes := loggedTx{Tx: tx}
	if len(deleted) > 0 {
		writes.later(db.withBatch("id")+"DELETE FROM durable_actor WHERE id "+db.inBatch(), deleted.json())
	}
	if len(saved.rows) > 0 {
		writes.later(db.updateDurable("wake = excluded.wake, listed = excluded.listed, state = excluded.state"), saved.args()...)
	}
	withUsers := db.withBatch("id", "public TEXT")
	if len(omitted) > 0 {
		writes.later(withUsers+"DELETE FROM durable_user WHERE actor "+db.inBatch()+" AND (actor, public) IN (SELECT id, public FROM batch)", omitted.json())
	}
	if len(added) > 0 {
		writes.later(withUsers+"INSERT INTO durable_user (actor, public, user) SELECT id, public, (SELECT u.id FROM user u WHERE u.public = b.public) FROM batch b", added.json())
	}
	if len(requeued) > 0 {
		actors := requeued.json()
		writes.later(db.withBatch("id")+"DELETE FROM durable_due WHERE actor "+db.inBatch(), actors)
		writes.later(db.withBatch("id", "kind TEXT", "wake")+queueDurable, actors, int64(now))
	}
	return writes.flush(ctx)
}

// addMissing adds a row for each of users who is not in the sorted list others.
func addMissing(to *batch, actor int64, users, others []presence.PublicID) {
	for _, user := range users {
		if _, found := slices.BinarySearch(others, user); !found {
			to.add(actor, string(user))
		}
	}
}
