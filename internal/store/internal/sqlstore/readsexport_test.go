package sqlstore

import "context"

// HoldCalls keeps the next batch of "lookups", "logins" or "sessions" open until send.
func (db *DB) HoldCalls(queue string) (queued func() int, send func(context.Context) error) {
	q := map[string]*callQueue{"lookups": db.lookups, "logins": db.logins, "sessions": db.sessions}[queue]
	b := &callBatch{done: make(chan struct{})}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.next = b
	return func() int {
			q.mu.Lock()
			defer q.mu.Unlock()
			return len(b.calls)
		}, func(ctx context.Context) error {
			q.send(ctx, b)
			return b.err
		}
}
