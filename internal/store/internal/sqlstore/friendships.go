package sqlstore

import (
	"cmp"
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const selectFriendship = selectFriendships + "f.user = ? AND f.friend = ?"

const selectFriendships = `SELECT f.friend, u.public, f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then, f.rev
	FROM friendship f JOIN user u ON u.id = f.friend WHERE `

// friendshipFields returns the destinations for selectFriendship.
func friendshipFields(f *model.Friendship) []any {
	return []any{&f.Friend, &f.Public, &f.Mine.Mode, &f.Mine.Until, &f.Mine.Then, &f.Theirs.Mode, &f.Theirs.Until, &f.Theirs.Then, &f.Rev}
}

func oneFriendship(ctx context.Context, q Queryer, id, friend presence.UserID) (f model.Friendship, err error) {
	err = q.QueryRowContext(ctx, selectFriendship, int64(id), int64(friend)).Scan(friendshipFields(&f)...)
	return f, found(err)
}

// Friend implements store.Friendships.
func (db *DB) Friend(ctx context.Context, id, friend presence.UserID) (f model.Friendship, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		f, err = oneFriendship(ctx, tx, id, friend)
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		f = model.Friendship{Friend: friend}
		if f.Rev, err = lastRev(ctx, tx); err != nil {
			return err
		}
		return store.ErrNotFound
	})
	return f, err
}

// SetShare implements store.Friendships.
func (db *DB) SetShare(ctx context.Context, id, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (model.Friendship, error) {
	inGap := restrictKept(choiceTime(ctx), mode, until, then)
	ctx, update := chooseShare(ctx, id, friend, mode, until, then)
	f, _, err := db.updateShare(ctx, id, friend, update, inGap)
	return f, err
}

// ExpireShare implements store.ShareExpiry.
func (db *DB) ExpireShare(ctx context.Context, id, friend presence.UserID, now presence.Millis) (model.Friendship, bool, error) {
	return db.updateShare(ctx, id, friend, expireAt(now), nil)
}

// updateShare fails with store.ErrNotFound if the two are not friends. It then applies inGap, unless that is nil.
func (db *DB) updateShare(ctx context.Context, id, friend presence.UserID, update shareUpdate, inGap keptUpdate) (f model.Friendship, changed bool, err error) {
	read := Statement{selectFriendship, []any{int64(id), int64(friend)}, friendshipFields(&f)}
	var is newShare
	err = db.submit(ctx, &member{scope: ofUsers(id, friend), reads: []Statement{read}, do: func(ctx context.Context, tx *loggedTx) (err error) {
		if f.Friend == 0 {
			is.refusal = store.ErrNotFound
			return tx.updateKept(ctx, id, friend, inGap)
		}
		is, err = update(ctx, tx, f.Mine)
		is.record(tx, id, friend)
		if changed = is.Share != f.Mine; err != nil || !changed && !is.interrupted {
			return err
		}
		was := f.Mine
		tx.putShare(id, &f, is)
		if err := tx.leaveMatch(ctx, id, &f, was, is.expired); err != nil {
			return err
		}
		return withdrawal{user: id, viewer: friend, rev: f.Rev, forGood: is.lifts(was)}.apply(ctx, tx)
	}})
	if err = cmp.Or(err, is.refusal); err != nil {
		return model.Friendship{}, false, err
	}
	return f, changed, nil
}

// putShare stores how id shares in the friendship f, and updates f.
func (l *loggedTx) putShare(id presence.UserID, f *model.Friendship, is newShare) {
	turn(l, id, f.Friend, f.Mine.Mode, is.Mode)
	f.Mine, f.Rev = is.Share, l.nextRev()
	if is.interrupted {
		l.later("UPDATE friendship SET exact_rev = ? WHERE user = ? AND friend = ?", int64(f.Rev), int64(id), int64(f.Friend))
	}
	l.putFriendship(id, f, 0)
	logChange(l, store.Change{Share: &store.ShareChange{User: id, Friend: store.UserRef{ID: f.Friend, Public: f.Public}, Share: f.Mine, Rev: f.Rev}})
}

// putFriendship creates or updates both directions of a friendship of id. began is when a new one begins.
func (l *loggedTx) putFriendship(id presence.UserID, f *model.Friendship, began presence.Millis) {
	put := func(user, friend presence.UserID, mine, theirs model.Share) {
		l.friendships.add(int64(user), int64(friend), int(mine.Mode), int64(mine.Until), int(mine.Then), int(theirs.Mode), int64(theirs.Until), int(theirs.Then), f.Rev, int64(began))
	}
	put(id, f.Friend, f.Mine, f.Theirs)
	put(f.Friend, id, f.Theirs, f.Mine)
}

// keep stores how user shared with a former friend, unless that was the default (S7).
func (l *loggedTx) keep(user, friend presence.UserID, s model.Share) {
	if s.Mode != presence.Exact || s.Until != 0 {
		l.kept.add(int64(user), int64(friend), int(s.Mode), int64(s.Until), int(s.Then))
	}
}

// keptUpdate returns what becomes of the share with which the next friendship of two users begins.
type keptUpdate func(kept model.Share) newShare

// restrictKept is a user's choice of a share with somebody who is not a friend. A stale list may have
// dropped the friend a moment ago, and the next would restore the friendship with the kept share.
// The choice is answered as a failure, so it only ever restricts.
func restrictKept(now presence.Millis, mode presence.Mode, until presence.Millis, then *presence.Mode) keptUpdate {
	return func(kept model.Share) newShare {
		is := newShare{Share: intersect(kept, model.NewShare(mode, until, then, kept), now)}
		is.ends(kept, now)
		return is
	}
}

// updateKept can be called for any id, so the kept shares of a user have a limit. Whether other exists,
// or blocks the user, is decided within one statement, so that the two cases take the same time (S5).
func (l *loggedTx) updateKept(ctx context.Context, user, other presence.UserID, update keptUpdate) error {
	if update == nil || user == other {
		return nil
	}
	var kept model.Share
	read := Statement{"SELECT mode, until, then_mode FROM kept WHERE user = ? AND friend = ?", []any{int64(user), int64(other)}, []any{&kept.Mode, &kept.Until, &kept.Then}}
	if err := read.run(ctx, l); err != nil {
		return err
	}
	is := update(kept)
	if is.Share == kept || is.Share == (model.Share{}) {
		return nil
	}
	is.record(l, user, other)
	l.later(`INSERT INTO kept (user, friend, mode, until, then_mode)
		SELECT a.id, b.id, CAST(?3 AS BIGINT), CAST(?4 AS BIGINT), CAST(?5 AS BIGINT) FROM user a CROSS JOIN user b WHERE a.id = ?1 AND b.id = ?2
			AND NOT EXISTS (SELECT 1 FROM blocked WHERE user = ?2 AND other = ?1) AND (SELECT count(*) FROM kept WHERE user = ?1 AND friend <> ?2) < `+maxFriends+`
		ON CONFLICT (user, friend) DO UPDATE SET mode = excluded.mode, until = excluded.until, then_mode = excluded.then_mode`,
		int64(user), int64(other), int(is.Mode), int64(is.Until), int(is.Then))
	return nil
}

// queueRows writes the rows of a wave. PostgreSQL prepares the tables' constraints anew for each
// statement, which costs more than a row. An upsert uses the index regardless of statistics,
// and SQLite needs WHERE to parse it.
func (l *loggedTx) queueRows() {
	const shares = "mode = excluded.mode, until = excluded.until, then_mode = excluded.then_mode"
	if l.friendships != nil {
		l.later(l.db.withBatch("a", "b", "m", "u", "t", "their_m", "their_u", "their_t", "r", "at")+`
			INSERT INTO friendship (user, friend, mode, until, then_mode, their_mode, their_until, their_then, rev, since)
			SELECT a, b, m, u, t, their_m, their_u, their_t, r, `+sinceFriendship("at")+` FROM batch WHERE true ON CONFLICT (user, friend) DO UPDATE SET `+shares+`,
				their_mode = excluded.their_mode, their_until = excluded.their_until, their_then = excluded.their_then, rev = excluded.rev,
				began = coalesce(friendship.began, friendship.rev),
				area_rev = CASE WHEN friendship.mode = 1 THEN excluded.rev ELSE friendship.area_rev END,
				exact_rev = CASE WHEN (friendship.mode, friendship.until) <> (0, 0) AND (friendship.mode, friendship.until) <> (excluded.mode, excluded.until)
					THEN excluded.rev ELSE friendship.exact_rev END`, l.friendships.json())
	}
	if l.kept != nil {
		l.later(l.db.withBatch("a", "b", "m", "u", "t")+"INSERT INTO kept SELECT * FROM batch WHERE true ON CONFLICT (user, friend) DO UPDATE SET "+shares, l.kept.json())
	}
	l.friendships, l.kept = nil, nil
}

// Requests implements store.Friendships.
func (db *DB) Requests(ctx context.Context, id presence.UserID, limit int) ([]store.Asker, error) {
	all, err := lookUp(ctx, db, func(a *store.Asker) []any {
		return []any{&a.User, &a.Stranger, &a.Greeting.Name, &a.Greeting.Text, &a.Via}
	},
		`SELECT `+requestSender+`, r.stranger <> 0, coalesce(g.name, ''), coalesce(g.text, ''), `+requestVia+` FROM request r JOIN user u ON u.id = r.asker
		LEFT JOIN greeting g ON g.asker = r.asker AND g.asked = r.asked AND g.state = 1 AND r.stranger <> 0
		WHERE r.asked = ? AND u.suspended = 0 ORDER BY r.id LIMIT ?`, int64(id), max(limit, 0))
	for i := range all {
		if all[i].Stranger {
			all[i].User = shownRequest(all[i].User).id()
		}
	}
	return all, err
}
