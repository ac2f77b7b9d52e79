package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const selectFriendship = `SELECT f.friend, u.public, f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then, f.rev
	FROM friendship f JOIN user u ON u.id = f.friend WHERE f.user = ?`

type scanner interface{ Scan(dest ...any) error }

func scanFriendship(s scanner) (f presence.Friendship, err error) {
	err = s.Scan(&f.Friend, &f.Public, &f.Mine.Mode, &f.Mine.Until, &f.Mine.Then, &f.Theirs.Mode, &f.Theirs.Until, &f.Theirs.Then, &f.Rev)
	return f, err
}

func oneFriendship(ctx context.Context, q Queryer, id, friend presence.UserID) (presence.Friendship, error) {
	f, err := scanFriendship(q.QueryRowContext(ctx, selectFriendship+" AND f.friend = ?", int64(id), int64(friend)))
	return f, found(err)
}

// Friend implements store.Friendships.
func (db *DB) Friend(ctx context.Context, id, friend presence.UserID) (f presence.Friendship, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		f, err = oneFriendship(ctx, tx, id, friend)
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		f = presence.Friendship{Friend: friend}
		if f.Rev, err = lastRev(ctx, tx); err != nil {
			return err
		}
		return store.ErrNotFound
	})
	return f, err
}

// SetShare implements store.Friendships.
func (db *DB) SetShare(ctx context.Context, id, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (presence.Friendship, error) {
	f, _, err := db.updateShare(ctx, id, friend, func(was presence.Share) presence.Share { return presence.NewShare(mode, until, then, was) })
	return f, err
}

// ExpireShare implements store.ShareExpiry.
func (db *DB) ExpireShare(ctx context.Context, id, friend presence.UserID, now presence.Millis) (presence.Friendship, bool, error) {
	return db.updateShare(ctx, id, friend, expireAt(now))
}

func (db *DB) updateShare(ctx context.Context, id, friend presence.UserID, update func(presence.Share) presence.Share) (f presence.Friendship, changed bool, err error) {
	err = db.change(ctx, func(ctx context.Context, tx Tx) error {
		if f, err = oneFriendship(ctx, tx, id, friend); err != nil {
			return err
		}
		mine := update(f.Mine)
		if changed = mine != f.Mine; !changed {
			return nil
		}
		if err := turn(ctx, tx, id, friend, f.Mine.Mode, mine.Mode); err != nil {
			return err
		}
		f.Mine = mine
		if f.Rev, err = nextRev(ctx, tx); err != nil {
			return err
		}
		if _, err = tx.ExecContext(ctx, "UPDATE friendship SET mode = ?, until = ?, then_mode = ?, rev = ? WHERE user = ? AND friend = ?",
			mine.Mode, int64(mine.Until), mine.Then, int64(f.Rev), int64(id), int64(friend)); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, "UPDATE friendship SET their_mode = ?, their_until = ?, their_then = ?, rev = ? WHERE user = ? AND friend = ?",
			mine.Mode, int64(mine.Until), mine.Then, int64(f.Rev), int64(friend), int64(id))
		return err
	})
	if err != nil {
		return presence.Friendship{}, false, err
	}
	return f, changed, nil
}

// Requests implements store.Friendships.
func (db *DB) Requests(ctx context.Context, id presence.UserID, limit int) (all []store.Asker, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var a store.Asker
			err := rows.Scan(&a.User, &a.Stranger)
			all = append(all, a)
			return err
		}, `SELECT u.public, r.stranger <> 0 FROM request r JOIN user u ON u.id = r.asker
			WHERE r.asked = ? ORDER BY r.id LIMIT ?`, int64(id), max(limit, 0))
	})
	return all, err
}

// Relation implements store.RelationReader.
func (db *DB) Relation(ctx context.Context, id presence.UserID, other presence.PublicID) (r presence.Relation, mine presence.Share, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		p := pair{ctx: ctx, tx: tx, a: store.User{ID: id}}
		if p.b, err = byPublic(ctx, tx, other); err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
		if err := p.load(); err != nil {
			return err
		}
		if r, _ = p.relations(); !p.friends {
			return nil
		}
		f, err := oneFriendship(ctx, tx, id, p.b.ID)
		mine = f.Mine
		return err
	})
	return r, mine, err
}
