package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/presence"
)

// The methods in the files durable*.go implement durablestore.Store.

// A transaction's weight estimates how long it keeps SQLite's writer from hides and SOS calls. It
// is in bytes of state.
const (
	maxDurableWeight  = 1 << 20
	opWeight          = 2 << 10
	userReadWeight    = 64
	userWrittenWeight = 512
)

// durableStep is an Op, and its row as the transaction has found it.
type durableStep struct {
	*durable.Op
	outcome *durable.Outcome // nil = fenced
	vacancy uint64           // the latest tenure of a Load that found no row; see durablevacancies.go

	id     int64 // 0 = there is no row
	tenure uint64
	wake   presence.Millis
	size   int // of the state
	listed int // the number of users

	users []presence.PublicID // only if readsUsers
}

// isFenced reports whether another copy has loaded later, or the row differs from what the copy last knew.
func (s *durableStep) isFenced() bool {
	switch {
	case s.Action == durable.Load:
		return false
	case s.vacancy > s.Tenure:
		return true
	case s.Exists:
		return s.id == 0 || s.tenure != s.Tenure
	}
	return s.id != 0 || s.precedesRemoval()
}

// setsUsers reports whether the Op replaces the list of users.
func (s *durableStep) setsUsers() bool {
	return s.Action == durable.Write && (!s.SameUsers || !s.Exists)
}

func (s *durableStep) readsUsers() bool {
	return s.Action == durable.Load || s.Action == durable.Confirm || s.setsUsers()
}

// weight counts the stored state too, which a Load reads and SQLite overwrites when it is removed.
func (s *durableStep) weight() int {
	if s.Action == durable.Confirm {
		return opWeight + s.listed*userReadWeight
	}
	weight := opWeight + max(s.size, len(s.State))
	switch {
	case s.Action == durable.Load:
		weight += s.listed * userReadWeight
	case s.Action == durable.Delete, s.setsUsers():
		weight += (s.listed + len(s.Users)) * userWrittenWeight
	}
	return weight
}

// oneTransaction returns the first steps, at least one, that are light enough together and have
// different rows.
func oneTransaction(steps []*durableStep) []*durableStep {
	weight, seen := 0, map[durable.Row]bool{}
	for i, s := range steps {
		weight += s.weight()
		if i > 0 && (weight > maxDurableWeight || seen[s.Row]) {
			return steps[:i]
		}
		seen[s.Row] = true
	}
	return steps
}

// ApplyDurable carries out the first ops, at least one, in one transaction. It returns an outcome
// for each of those, which is nil if the op was fenced. The caller submits the others again.
//
// The lock Activity excludes erasures. Two of these transactions cannot
// deadlock: each locks its rows in the order of their names, then inserts the missing ones in that
// order, then its vacancies, and afterwards waits only for claims, which never wait.
func (db *DB) ApplyDurable(ctx context.Context, ops []durable.Op, now presence.Millis) ([]*durable.Outcome, error) {
	steps := make([]*durableStep, len(ops))
	for i := range ops {
		steps[i] = &durableStep{Op: &ops[i]}
	}
	steps = oneTransaction(steps)
	err := db.backend.Write(ctx, Write{Lock: Activity, Bulk: true}, func(ctx context.Context, tx Tx) error {
		if err := db.lockDurable(ctx, tx, byName(steps)); err != nil {
			return err
		}
		steps = oneTransaction(steps) // the stored sizes are known now
		if err := db.readRemovals(ctx, tx, steps); err != nil {
			return err
		}
		admitted := slices.DeleteFunc(byName(steps), (*durableStep).isFenced)
		for _, s := range admitted {
			s.outcome = &durable.Outcome{}
		}
		if err := db.readDurableUsers(ctx, tx, admitted); err != nil {
			return err
		}
		if err := db.insertDurable(ctx, tx, admitted); err != nil {
			return err
		}
		if err := db.loadDurable(ctx, tx, admitted); err != nil {
			return err
		}
		if err := db.noteVacancies(ctx, tx, admitted, now); err != nil {
			return err
		}
		return db.writeDurable(ctx, tx, admitted, now)
	})
	if err != nil {
		return nil, err
	}
	outcomes := make([]*durable.Outcome, len(steps))
	for i, s := range steps {
		outcomes[i] = s.outcome
	}
	return outcomes, nil
}

func byName(steps []*durableStep) []*durableStep {
	return slices.SortedFunc(slices.Values(steps), func(a, b *durableStep) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
	})
}

// inBatch continues a condition on a column: its value is in the column id of the table batch.
func (db *DB) inBatch() string { return fmt.Sprintf(db.dialect.Among, "SELECT id FROM batch") }

// lockDurable locks the rows that exist, in the order of steps, and reads all but their states and users.
func (db *DB) lockDurable(ctx context.Context, tx Tx, steps []*durableStep) error {
	var names batch
	for i, s := range steps {
		names.add(i, s.Kind, s.Key, vacancyName(s.Row))
	}
	const (
		columns = `n, coalesce((SELECT v.tenure FROM durable_vacancy v WHERE v.name = b.name), 0),
			coalesce(a.id, 0), coalesce(a.tenure, 0), coalesce(a.wake, 0), coalesce(length(a.state), 0), coalesce(a.listed, 0)`
		named = "a.kind = b.kind AND a.key = b.key"
	)
	query := "SELECT " + columns + " FROM batch b LEFT JOIN durable_actor a ON " + named
	if db.dialect.Lateral {
		query = "SELECT " + columns + " FROM batch b LEFT JOIN LATERAL (SELECT * FROM durable_actor a WHERE " + named + " FOR UPDATE) a ON true"
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var n int
		var row durableStep
		if err := rows.Scan(&n, &row.vacancy, &row.id, &row.tenure, &row.wake, &row.size, &row.listed); err != nil {
			return err
		}
		row.Op = steps[n].Op
		*steps[n] = row
		return nil
	}, db.withBatch("n", "kind TEXT", "key TEXT", "name TEXT")+query, names.json())
}

func (db *DB) readDurableUsers(ctx context.Context, tx Tx, steps []*durableStep) error {
	var ids batch
	byID := map[int64]*durableStep{}
	for _, s := range steps {
		if s.listed > 0 && s.readsUsers() {
			ids.add(s.id)
			byID[s.id] = s
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var id, user int64
		var public presence.PublicID
		if err := rows.Scan(&id, &public, &user); err != nil {
			return err
		}
		s := byID[id]
		s.users = append(s.users, public)
		if user == 0 && s.Action != durable.Write {
			s.outcome.Erased = append(s.outcome.Erased, public)
		}
		return nil
	}, db.withBatch("id")+"SELECT actor, public, coalesce(user, 0) FROM durable_user WHERE actor "+db.inBatch()+" ORDER BY actor, public", ids.json())
}

// loadDurable carries out the Loads. It takes the tenures while the rows are locked, so that those
// of one row rise in the order of their commits.
func (db *DB) loadDurable(ctx context.Context, tx Tx, steps []*durableStep) error {
	loads := slices.DeleteFunc(slices.Clone(steps), func(s *durableStep) bool { return s.Action != durable.Load })
	if len(loads) == 0 {
		return nil
	}
	tenures, err := db.nextTenures(ctx, tx, len(loads))
	if err != nil {
		return err
	}
	var taken durableRows
	byID := map[int64]*durable.Outcome{}
	for i, s := range loads {
		// The fence must also hold if the sequence was copied without its value.
		s.outcome.Tenure = max(tenures[i], s.tenure+1, s.vacancy+1)
		if s.id != 0 {
			s.outcome.Exists, s.outcome.Wake, s.outcome.Users = true, s.wake, s.users
			taken.add(s, s.outcome.Tenure, nil)
			byID[s.id] = s.outcome
		}
	}
	if len(byID) == 0 {
		return nil
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var id int64
		var state []byte
		if err := rows.Scan(&id, &state); err != nil {
			return err
		}
		if len(state) > 0 { // the drivers differ in how they return an empty value
			byID[id].State = state
		}
		return nil
	}, db.updateDurable("tenure = excluded.tenure RETURNING id, state"), taken.args()...)
}

// nextTenures uses a sequence on PostgreSQL, where a counter's row would make all nodes commit in turn.
func (db *DB) nextTenures(ctx context.Context, tx Tx, n int) ([]uint64, error) {
	if db.dialect.Sequences {
		return ScanColumn[uint64](ctx, tx, "SELECT nextval('durable_tenure') FROM generate_series(1, ?)", n)
	}
	var last uint64
	err := tx.QueryRowContext(ctx, `INSERT INTO counter (name, value) VALUES ('tenure', ?1)
		ON CONFLICT (name) DO UPDATE SET value = counter.value + ?1 RETURNING value`, n).Scan(&last)
	tenures := make([]uint64, n)
	for i := range tenures {
		tenures[i] = last - uint64(n-1-i)
	}
	return tenures, err
}
