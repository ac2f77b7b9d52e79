package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
)

// The methods in the files actor*.go implement actoradmin.Store.

// listedColumns describes the row a of durable_actor. Neither database reads a state for its length.
const listedColumns = "a.id, a.kind, a.key, length(a.state), a.wake, (SELECT count(*) FROM durable_user WHERE user IS NULL AND actor = a.id)"

type listedActor struct {
	id int64
	storedactor.Actor
}

func (a *listedActor) fields() []any {
	return []any{&a.id, &a.Kind, &a.Key, &a.Size, &a.Deadline, &a.Erasures}
}

func (a *listedActor) described() storedactor.Actor {
	if !a.Room {
		a.Number = durable.Number(a.Key)
	}
	return a.Actor
}

// pageOfActors selects columns of the ?3 rows that follow the kind ?1 and the key ?2. The subqueries
// hide the values from PostgreSQL, which would sort all rows of a kind that its statistics lack.
func pageOfActors(columns string) string {
	return "SELECT " + columns + " FROM durable_actor a WHERE (a.kind, a.key) > ((SELECT ?1), (SELECT ?2)) ORDER BY a.kind, a.key LIMIT ?3"
}

// pageOfKind is pageOfActors without the rows of later kinds. columns must include kind and key.
func pageOfKind(columns string) string {
	return "SELECT * FROM (" + pageOfActors(columns) + ") page WHERE kind = ?1 ORDER BY key"
}

// ListDurable returns at most limit actors, ordered by kind and key. The kind "" stands for all.
// next is nil after the last page.
func (db *DB) ListDurable(ctx context.Context, kind string, after storedactor.Cursor, limit int) (page []storedactor.Actor, next *storedactor.Cursor, err error) {
	query := pageOfKind(listedColumns)
	if kind == "" {
		query, kind = pageOfActors(listedColumns), after.Kind
	}
	rows, err := readRows(ctx, db, (*listedActor).fields, query, kind, after.Key, limit)
	if err != nil {
		return nil, nil, err
	}
	for i := range rows {
		page = append(page, rows[i].described())
	}
	if len(page) == limit {
		next = &storedactor.Cursor{Kind: page[limit-1].Kind, Key: page[limit-1].Key}
	}
	return page, next, nil
}

// DurableKeys returns the first keys of a kind that are greater than after, in the order of their bytes.
func (db *DB) DurableKeys(ctx context.Context, kind, after string, limit int) ([]string, error) {
	return readColumn[string](ctx, db, "SELECT key FROM ("+pageOfActors("kind, key")+") page WHERE kind = ?1 ORDER BY key", kind, after, limit)
}

// ReadDurable returns one actor with its state. Unlike a load, it fences no copy. ErrNotFound.
func (db *DB) ReadDurable(ctx context.Context, kind, key string) (storedactor.Actor, error) {
	row, err := readRow(ctx, db, func(a *listedActor) []any { return append(a.fields(), &a.State) },
		"SELECT "+listedColumns+", a.state FROM durable_actor a WHERE a.kind = ? AND a.key = ?", kind, key)
	return row.described(), err
}
