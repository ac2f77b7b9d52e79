package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
)

const (
	// listBatch bounds the lists of one transaction, each of which takes an advisory lock.
	listBatch = 32
	listEvery = time.Second
)

// rewriteLists folds the pending changes of the users $1 into their lists. It is one statement,
// so it deletes exactly the changes that the new lists include.
const rewriteLists = `WITH taken AS (DELETE FROM friend_pending WHERE "user" = ANY ($1) RETURNING "user", version),
	newest AS (SELECT "user", max(version) AS version FROM taken GROUP BY 1)
	INSERT INTO friend_list SELECT id, coalesce((SELECT version FROM newest WHERE "user" = id), 0), friend_entries(id) FROM "user" WHERE id = ANY ($1)
	ON CONFLICT ("user") DO UPDATE SET version = greatest(friend_list.version, excluded.version), entries = excluded.entries`

// listLoop keeps the friend lists current (G11). Every process runs it, and they share the work.
func (db *DB) listLoop() {
	var after int64
	j := job.Job{Name: "friend-lists", Failure: "store: cannot update friend lists; retrying", Every: listEvery, First: job.AtOnce}
	j.Run(db.life, db.o.Logger, func(ctx context.Context) (time.Duration, error) {
		users, building, err := db.pendingLists(ctx, after)
		if after = 0; err == nil && len(users) > 0 {
			err = db.foldLists(ctx, users)
		}
		switch {
		case err != nil:
		case len(users) == listBatch:
			after = users[listBatch-1]
		case building:
			building, err = db.queueUnlisted(ctx)
		}
		return job.AtOnceIf(after != 0 || building), err
	})
}

// pendingLists returns the first users after the given one who have pending changes.
func (db *DB) pendingLists(ctx context.Context, after int64) (users []int64, building bool, err error) {
	err = db.read(ctx, db.pool, func(ctx context.Context, tx sqlstore.Tx) error {
		return tx.(*session).native(func(c *pgx.Conn) error {
			return c.QueryRow(ctx, `SELECT ARRAY(SELECT DISTINCT "user" FROM friend_pending WHERE "user" > $1 ORDER BY 1 LIMIT $2),
				EXISTS (SELECT FROM counter WHERE name = 'unlisted')`, after, listBatch).Scan(&users, &building)
		})
	})
	return users, building, err
}

// foldLists rewrites the lists of the users whose lock is free. The changes of others stay pending.
func (db *DB) foldLists(ctx context.Context, users []int64) error {
	lock := fmt.Sprintf("pg_try_advisory_xact_lock(%d, (%d + id %% %d)::integer)", db.schema, sqlstore.FirstUser, sqlstore.UserKeys)
	return db.changeLists(ctx, func(ctx context.Context, c *pgx.Conn) error {
		var locked []int64
		if err := c.QueryRow(ctx, "SELECT ARRAY(SELECT id FROM unnest($1::bigint[]) id WHERE "+lock+")", users).Scan(&locked); err != nil {
			return err
		}
		_, err := c.Exec(ctx, rewriteLists, locked)
		return err
	})
}

// queueUnlisted queues some of the users who predate the lists, and reports whether there were any.
// Their version is 0, because this process does not hold the accounts lock.
func (db *DB) queueUnlisted(ctx context.Context) (some bool, err error) {
	err = db.changeLists(ctx, func(ctx context.Context, c *pgx.Conn) error {
		var next *int64
		if err := c.QueryRow(ctx, `WITH batch AS (
				SELECT id FROM "user" WHERE id <= (SELECT value FROM counter WHERE name = 'unlisted' FOR UPDATE) ORDER BY id DESC LIMIT $1
			), queued AS (
				INSERT INTO friend_pending OVERRIDING SYSTEM VALUE SELECT id, 0, 0 FROM batch ON CONFLICT DO NOTHING
			) SELECT min(id) - 1 FROM batch`, 4*listBatch).Scan(&next); err != nil {
			return err
		}
		if some = next != nil; some {
			_, err := c.Exec(ctx, "UPDATE counter SET value = $1 WHERE name = 'unlisted'", *next)
			return err
		}
		done, err := c.Exec(ctx, "DELETE FROM counter WHERE name = 'unlisted'")
		if done.RowsAffected() > 0 {
			db.o.Logger.Info("store: the friend lists are built")
		}
		return err
	})
	return some, err
}

// changeLists runs a transaction that no erasure overlaps. A power failure may undo it, but only as a whole.
func (db *DB) changeLists(ctx context.Context, do func(context.Context, *pgx.Conn) error) error {
	return backend{db}.Write(ctx, sqlstore.Write{Lock: sqlstore.Activity, Unsynced: true}, func(ctx context.Context, tx sqlstore.Tx) error {
		return tx.(*session).native(func(c *pgx.Conn) error { return do(ctx, c) })
	})
}
