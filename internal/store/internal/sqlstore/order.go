package sqlstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// A user's choices can overtake each other in the lanes. Within a process, choiceQueues prevents
// that. Between processes, choice.admit compares their times, which are on the database's clock.

// choiceKey is the key of a command's *choice in its context.
type choiceKey struct{}

// choiceQueues holds the choices that are under way, one for each blocked call.
type choiceQueues struct {
	mu     sync.Mutex
	byUser map[presence.UserID][]*queuedChoice
}

type queuedChoice struct {
	owners []Owner
	done   chan struct{}
}

// awaitEarlier waits for the user's earlier choices, or until ctx ends. A protective choice passes those
// that need other locks, so that nobody else can delay it.
func (db *DB) awaitEarlier(ctx context.Context, c *choice, owners []Owner) (leave func()) {
	q, own := &db.choices, &queuedChoice{slices.Clone(owners), make(chan struct{})}
	q.mu.Lock()
	earlier := slices.Clone(q.byUser[c.user])
	q.byUser[c.user] = append(q.byUser[c.user], own)
	q.mu.Unlock()
	for _, e := range earlier {
		if db.dialect.Owners && c.protective && !c.mayReveal && slices.ContainsFunc(e.owners, func(o Owner) bool { return !slices.Contains(owners, o) }) {
			continue
		}
		select {
		case <-e.done:
		case <-ctx.Done():
		}
	}
	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		close(own.done)
		if q.byUser[c.user] = slices.DeleteFunc(q.byUser[c.user], func(e *queuedChoice) bool { return e == own }); len(q.byUser[c.user]) == 0 {
			delete(q.byUser, c.user)
		}
	}
}

// readClock returns a query that corrects db.skew if the database's clock contradicts it. A slow
// round trip contradicts nothing, so the error is at most that of the fastest.
func (db *DB) readClock() Query {
	sent := time.Now()
	return Query{Text: "SELECT " + db.dialect.NowMillis, Each: func(row Row) error {
		var millis int64
		if err := row.Scan(&millis); err != nil {
			return err
		}
		least, most := time.Until(time.UnixMilli(millis-1)), time.UnixMilli(millis+1).Sub(sent)
		db.skew.Store(min(max(db.skew.Load(), least.Microseconds()), most.Microseconds()))
		return nil
	}}
}
