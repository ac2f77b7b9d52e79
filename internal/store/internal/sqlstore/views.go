package sqlstore

import (
	"context"
	"database/sql"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Views implements store.StoredViews.
func (db *DB) Views(ctx context.Context, users []presence.UserID) (all []store.View, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		all = nil
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var user, friend presence.UserID
			var session model.Session
			var home store.Home
			err := rows.Scan(&user, &friend, &session, &home)
			if len(all) == 0 || all[len(all)-1].User != user {
				all = append(all, store.View{Near: store.Near{User: user}})
			}
			v := &all[len(all)-1]
			v.Friends, v.Session = append(v.Friends, friend), max(v.Session, session)
			if !slices.Contains(v.Homes, home) {
				v.Homes = append(v.Homes, home)
			}
			return err
		}, db.withIDs()+"SELECT user, friend, session, home FROM told WHERE near = 1 AND user "+db.among("SELECT id FROM batch")+
			" ORDER BY user, friend", idBatch(users).json())
	})
	return all, err
}

// MoveViews implements store.StoredViews.
func (db *DB) MoveViews(ctx context.Context, home store.Home, users []presence.UserID) error {
	return writeByUser(ctx, db, Write{Lock: Owners, Background: true, Unsynced: true}, users, sameUser, func(ctx context.Context, tx Tx, users []presence.UserID) error {
		_, err := tx.ExecContext(ctx, db.withIDs()+"UPDATE told SET home = ?2 WHERE near = 1 AND home <> ?2 AND user "+
			db.among("SELECT id FROM batch"), idBatch(users).json(), int64(home))
		return err
	})
}

// ViewHomes implements store.StoredViews. Unlike DISTINCT, it reads one index entry per home.
func (db *DB) ViewHomes(ctx context.Context) ([]store.Home, error) {
	return readColumn[store.Home](ctx, db, `WITH RECURSIVE homes (home) AS (
			SELECT min(home) FROM told WHERE near = 1
			UNION ALL SELECT (SELECT min(home) FROM told WHERE near = 1 AND home > homes.home) FROM homes WHERE home IS NOT NULL
		) SELECT home FROM homes WHERE home IS NOT NULL ORDER BY home`)
}

// Viewers implements store.StoredViews. With home = ?, PostgreSQL may read the pairs of all
// homes in order of user.
func (db *DB) Viewers(ctx context.Context, home store.Home, after presence.UserID, limit int) ([]presence.UserID, error) {
	return readColumn[presence.UserID](ctx, db, `SELECT user FROM told WHERE near = 1 AND (home, user) > (?1, ?2) AND home <= ?1
		GROUP BY home, user ORDER BY home, user LIMIT ?3`, int64(home), int64(after), limit)
}
