package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// ReplaceFriends implements store.FriendSync. It passes the current friendships, by public id, to fence.Verify.
func (db *DB) ReplaceFriends(ctx context.Context, user presence.PublicID, friends []presence.PublicID) (store.Replacement, error) {
	if len(friends) > store.MaxFriends {
		return store.Replacement{}, store.ErrTooMany
	}
	if slices.Contains(friends, user) {
		return store.Replacement{}, store.ErrSelf
	}
	var r replacer
	caller := ctx
	err := db.submit(ctx, &member{scope: ofUsers().searching(userNamed, string(user)), kind: large, do: func(ctx context.Context, tx *loggedTx) error {
		u, err := byPublic(ctx, tx, user)
		if err != nil {
			return err
		}
		r = replacer{ctx: ctx, tx: tx, user: u.Ref(), now: presence.Millis(job.Clock(caller)().UnixMilli()), restores: ending.Restores(caller)}
		return r.replace(caller, friends)
	}})
	if err != nil {
		return store.Replacement{}, err
	}
	return r.Replacement, nil
}

// replacer is the transaction of ReplaceFriends. It writes the table friendship with at most
// three statements, however long the list is.
type replacer struct {
	store.Replacement
	ctx  context.Context
	tx   *loggedTx
	user store.UserRef
	now  presence.Millis

	restores bool // friendships that users have ended
}

func (r *replacer) replace(caller context.Context, friends []presence.PublicID) error {
	if err := need(r.tx, ofUsers(r.user.ID)); err != nil {
		return err
	}
	surplus, err := r.current()
	if err != nil {
		return err
	}
	if err := fence.Verify(caller, surplus); err != nil {
		return err
	}
	var missing []presence.PublicID
	seen := make(map[presence.PublicID]bool, len(friends))
	for _, name := range friends {
		if surplus[name] == nil && !seen[name] {
			missing = append(missing, name)
		}
		seen[name] = true
		delete(surplus, name)
	}
	candidates, err := r.candidates(missing)
	if err != nil {
		return err
	}
	var others []presence.UserID
	var ended batch
	for _, f := range surplus {
		others = append(others, f.Friend)
		ended.add(int64(f.Friend))
	}
	for _, p := range candidates {
		others = append(others, p.b.ID)
	}
	if err := need(r.tx, ofUsers(others...)); err != nil {
		return err
	}
	if err := r.tx.withdrawIntroduced(r.ctx, r.user.ID, ended); err != nil {
		return err
	}
	if len(ended) > 0 {
		if err := r.tx.forgetSOSViewers(r.ctx, r.user.ID, ended); err != nil {
			return err
		}
	}
	r.tx.loadRev()
	if err := r.tx.flush(r.ctx); err != nil {
		return err
	}
	r.remove(surplus, ended)
	if err := r.add(missing, candidates); err != nil || r.Added+r.Removed == 0 {
		return err
	}
	r.tx.queueRows()
	r.tx.storeRev()
	r.tx.changes = append(r.tx.changes, r.Changes...)
	return nil
}

func (r *replacer) current() (map[presence.PublicID]*model.Friendship, error) {
	var list []friend
	err := readAll(r.ctx, r.tx.Tx, r.tx.db.readFriends(r.user.ID, &list))
	all := make(map[presence.PublicID]*model.Friendship, len(list))
	for i := range list {
		all[list[i].Public] = &list[i].Friendship
	}
	return all, err
}

// remove is pair.end for many friends.
func (r *replacer) remove(friends map[presence.PublicID]*model.Friendship, ids batch) {
	for _, f := range friends {
		r.tx.keep(r.user.ID, f.Friend, f.Mine)
		r.tx.keep(f.Friend, r.user.ID, f.Theirs)
		other, rev := store.UserRef{ID: f.Friend, Public: f.Public}, r.tx.nextRev()
		r.log(store.Separate, other, store.Outcome{
			Ended: true, Was: model.Friends, Is: model.Unrelated, BackWas: model.Friends, BackIs: model.Unrelated,
			A: endedWith(other, rev), B: endedWith(r.user, rev),
		})
	}
	if r.Removed = len(ids); r.Removed == 0 {
		return
	}
	r.tx.endNotificationsBetween(r.user.ID, ids)
	r.tx.silenceMatches(r.user.ID, ids, r.now, true)
	list, listed := ids.json(), " "+r.tx.db.among("SELECT id FROM batch")
	for _, t := range unfriended {
		from := r.tx.db.withBatch("id") + "DELETE FROM " + t.name + " WHERE "
		r.tx.later(from+t.a+" = ?2 AND "+t.b+listed, list, int64(r.user.ID))
		r.tx.later(from+t.b+" = ?2 AND "+t.a+listed, list, int64(r.user.ID))
	}
}

func (r *replacer) add(names []presence.PublicID, candidates map[presence.PublicID]*pair) error {
	var plain []store.ImportedPair
	var restored []edge
	for _, name := range names {
		p := candidates[name]
		if p == nil {
			r.Skipped = append(r.Skipped, name)
			continue
		}
		unrelated := p.asked+p.wasAsked == 0 && p.prospect.kept == [2]model.Share{} && !p.prospect.greeted
		restoring := r.restores && p.prospect.removed
		if restoring {
			p.prospect.removed = false // the records of the whole list are deleted at once
		}
		out, err := p.apply(store.Befriend)
		switch {
		case errors.Is(err, store.ErrBlocked), errors.Is(err, store.ErrRemoved), errors.Is(err, store.ErrTooMany):
			r.Skipped = append(r.Skipped, name)
			continue
		case err != nil:
			return err
		case unrelated:
			plain = append(plain, store.ImportedPair{p.a, p.b})
		default:
			r.Changes = append(r.Changes, store.Change{Pair: &store.PairChange{Op: store.Befriend, A: r.user, B: p.b, Outcome: out, GreetingIDs: p.greetingIDs}})
		}
		if restoring {
			restored = append(restored, edge{p.a.ID, p.b.ID})
		}
		r.Added++
	}
	r.tx.forgetRemovals(restored...)
	if plain != nil {
		r.Changes = append(r.Changes, store.Change{Imported: plain})
	}
	return nil
}

// candidates is pair.read and pair.readProspect for many users, none of whom is a friend.
// It does not count the user's own friends, which the length of the list bounds.
func (r *replacer) candidates(names []presence.PublicID) (map[presence.PublicID]*pair, error) {
	var list batch
	for _, name := range names {
		list.add(string(name))
	}
	kept := func(where string) (columns string) {
		for _, c := range [...]string{"mode", "until", "then_mode"} {
			columns += ", coalesce((SELECT " + c + " FROM kept WHERE " + where + "), 0)"
		}
		return columns
	}
	all := make(map[presence.PublicID]*pair, len(names))
	return all, ScanAll(r.ctx, r.tx, func(rows *sql.Rows) error {
		p := &pair{ctx: r.ctx, tx: r.tx, now: r.now, a: r.user, prospect: new(prospect)}
		a, b := &p.prospect.kept[0], &p.prospect.kept[1]
		err := rows.Scan(&p.b.ID, &p.b.Public, &p.prospect.friends[1], &p.asked, &p.wasAsked, &p.blocks, &p.blocked,
			&a.Mode, &a.Until, &a.Then, &b.Mode, &b.Until, &b.Then, &p.prospect.greeted, &p.prospect.removed)
		all[p.b.Public] = p
		return err
	}, r.tx.db.withBatch("name TEXT")+`, known AS MATERIALIZED (SELECT name, (SELECT id FROM user WHERE public = batch.name) AS b FROM batch)
		SELECT b, name, `+r.tx.db.friendLoad("b", "0")+`,
		coalesce((SELECT 1 + stranger FROM request WHERE asker = ?2 AND asked = b), 0),
		coalesce((SELECT 1 + stranger FROM request WHERE asker = b AND asked = ?2), 0),
		coalesce((SELECT 1 + stranger FROM blocked WHERE user = ?2 AND other = b), 0),
		coalesce((SELECT 1 + stranger FROM blocked WHERE user = b AND other = ?2), 0)`+
		kept("user = ?2 AND friend = b")+kept("user = b AND friend = ?2")+", "+greetedEitherWay("?2", "b")+", "+removedEitherWay("?2", "b")+
		" FROM known WHERE b IS NOT NULL", list.json(), int64(r.user.ID))
}

func (r *replacer) log(op store.Op, other store.UserRef, out store.Outcome) {
	r.Changes = append(r.Changes, store.Change{Pair: &store.PairChange{Op: op, A: r.user, B: other, Outcome: out}})
}
