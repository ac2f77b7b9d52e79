package sqlstore

import (
	"context"
	"errors"
	"maps"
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
	counted, err := db.countFriendsAhead(ctx, user, friends)
	if err != nil {
		return store.Replacement{}, err
	}
	var r replacer
	caller := ctx
	owners := ofUsers(slices.Collect(maps.Keys(counted.of))...).searching(userNamed, string(user))
	err = db.submit(ctx, &member{scope: owners, kind: large, do: func(ctx context.Context, tx *loggedTx) error {
		u, err := byPublic(ctx, tx, user)
		if err != nil {
			return err
		}
		now := presence.Millis(job.Clock(caller)().UnixMilli())
		r = replacer{ctx: ctx, tx: tx, user: u.Ref(), now: now, counted: counted, restores: ending.Restores(caller)}
		return r.replace(caller, friends)
	}})
	if err != nil {
		return store.Replacement{}, err
	}
	return r.Replacement, nil
}

// replacer is the transaction of ReplaceFriends. It writes the table friendship in batches.
type replacer struct {
	store.Replacement
	ctx  context.Context
	tx   *loggedTx
	user store.UserRef
	now  presence.Millis

	counted  friendCounts
	restores bool // friendships that users have ended
}

func (r *replacer) replace(caller context.Context, friends []presence.PublicID) error {
	if err := need(r.tx, ofUsers(r.user.ID)); err != nil {
		return err
	}
	surplus, err := r.tx.db.friendsByName(r.ctx, r.tx, r.user.ID)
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
	var ended idBatch
	for _, f := range surplus {
		ended = append(ended, f.Friend)
	}
	slices.Sort(ended) // neighbors share the pages of an index
	others := slices.Clone(ended)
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
		if err := r.silenceMatches(ended); err != nil {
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

func (db *DB) friendsByName(ctx context.Context, q Queryer, user presence.UserID) (map[presence.PublicID]*model.Friendship, error) {
	expression, text := joinedFriendships, ""
	if db.dialect.FriendLists {
		expression = storedFriends
	}
	if err := q.QueryRowContext(ctx, "SELECT "+expression, int64(user)).Scan(&text); err != nil {
		return nil, err
	}
	list, err := parseFriendships(text, func(*friend) {})
	all := make(map[presence.PublicID]*model.Friendship, len(list))
	for i := range list {
		all[list[i].Public] = &list[i]
	}
	return all, err
}

// silenceMatches starts from the user's matches, who are usually far fewer than the friends. ended is sorted.
func (r *replacer) silenceMatches(ended idBatch) error {
	matches, err := ScanColumn[presence.UserID](r.ctx, r.tx, selectMatches("?1"), int64(r.user.ID))
	matches = slices.DeleteFunc(matches, func(id presence.UserID) bool {
		_, ends := slices.BinarySearch(ended, id)
		return !ends
	})
	if len(matches) > 0 {
		r.tx.silenceMatches(r.user.ID, matches, r.now, true)
	}
	return err
}

// remove is pair.end for many friends.
func (r *replacer) remove(friends map[presence.PublicID]*model.Friendship, ids idBatch) {
	r.Changes = slices.Grow(r.Changes, len(friends))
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
	list, listed := ids.json(), " "+r.tx.db.among("SELECT id FROM batch")
	for _, t := range unfriended {
		from := "DELETE FROM " + t.name + " WHERE "
		for _, q := range r.tx.db.deleteTogether(r.tx.db.withIDs(), from+t.a+" = ?2 AND "+t.b+listed, from+t.b+" = ?2 AND "+t.a+listed) {
			r.tx.later(q, list, int64(r.user.ID))
		}
	}
}

func (r *replacer) add(names []presence.PublicID, candidates map[presence.PublicID]*pair) error {
	var plain []store.ImportedPair
	var plainRows batch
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
		queued := r.tx.friendships
		out, err := p.apply(store.Befriend)
		switch {
		case errors.Is(err, store.ErrBlocked), errors.Is(err, store.ErrRemoved), errors.Is(err, store.ErrTooMany):
			r.Skipped = append(r.Skipped, name)
			continue
		case err != nil:
			return err
		case unrelated:
			// The shares are the default, so a short row replaces the two that apply has queued.
			r.tx.friendships = queued
			plainRows.add(int64(p.b.ID), out.A.Rev)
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
		r.insertPlain(plainRows)
		r.Changes = append(r.Changes, store.Change{Imported: plain})
	}
	return nil
}

// plainBatch is the number of friendships in one INSERT on SQLite. Until a statement ends, it keeps a copy
// of each page that it has changed, and each friend's row lies on another page.
const plainBatch = 100

// insertPlain queues new friendships with the default shares, given each friend and revision.
func (r *replacer) insertPlain(rows batch) {
	insert := r.tx.db.withBatch("other", "r") + "INSERT INTO friendship (user, friend, rev, since) SELECT a, b, r, " + sinceFriendship("?3") +
		" FROM (SELECT ?2 AS a, other AS b, r FROM batch UNION ALL SELECT other, ?2, r FROM batch) sides"
	size := plainBatch
	if r.tx.db.dialect.FriendLists { // each statement runs the triggers
		size = len(rows)
	}
	for some := range slices.Chunk(rows, size) {
		r.tx.later(insert, some.json(), int64(r.user.ID), int64(r.now))
	}
}

func (r *replacer) log(op store.Op, other store.UserRef, out store.Outcome) {
	r.Changes = append(r.Changes, store.Change{Pair: &store.PairChange{Op: op, A: r.user, B: other, Outcome: out}})
}
