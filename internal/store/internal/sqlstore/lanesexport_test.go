package sqlstore

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// HoldCommands keeps commands in their first lane until release, so that they form one group.
func (db *DB) HoldCommands() (queued func() int, release func()) {
	l := db.lanes[commands][lockAccounts]
	if db.dialect.Owners {
		l = db.lanes[commands][tryOwners]
	}
	l.leader <- struct{}{}
	return func() int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.queue)
	}, func() { <-l.leader }
}

// RenameAndFail submits a change that queues or sends a write, and then returns failure.
func (db *DB) RenameAndFail(ctx context.Context, id presence.UserID, inWave, sent bool, failure error) error {
	const rename = "UPDATE user SET name = 'renamed' WHERE id = ?"
	m := &member{scope: ofUsers(id), do: func(ctx context.Context, tx *loggedTx) (err error) {
		tx.keep(id, id, model.Share{Mode: presence.None})
		if tx.later(rename, int64(id)); sent {
			_, err = tx.ExecContext(ctx, rename, int64(id))
		}
		return errors.Join(err, failure)
	}}
	if inWave {
		m.reads = []Statement{}
	}
	return db.submit(ctx, m)
}
