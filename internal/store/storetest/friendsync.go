package storetest

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// RunFriendSync tests store.FriendSync and friendship events, on one empty database.
func RunFriendSync(t *testing.T, db store.Database) {
	s := &fixture{Database: db}
	for name, run := range map[string]func(*testing.T, *fixture, store.Database){
		"Replace": testReplaceFriends, "Skips": testReplaceFriendsSkips, "FullList": testReplaceFullFriendList,
		"AnSOSAfterAGap": testSOSAfterAGap, "S7_AHideInAGap": testHideInAGap, "S7_AShareInAGapOnlyRestricts": testAShareInAGapOnlyRestricts,
		"S7_AShareInAGapKeepsTheEndOfAHide": testAShareInAGapKeepsTheEndOfAHide,
		"S10_RemovalsOfUsersLast":           testRemovalsOfUsersLast, "S11_ErasedIDs": testErasedIDs,
		"Events": testFriendshipEvents, "ConcurrentEvents": testConcurrentFriendshipEvents, "ChooseForAll": testChooseForAll,
	} {
		t.Run(name, func(t *testing.T) { run(t, s.aged(t), db) })
	}
}

func publicIDs(users ...store.User) (all []presence.PublicID) {
	for _, u := range users {
		all = append(all, u.Public)
	}
	return all
}

// testReplaceFriends compares ReplaceFriends with Befriend and Separate, for each state of a pair.
func testReplaceFriends(t *testing.T, s *fixture, db store.Database) {
	ctx, lists := ending.Restore(t.Context()), db
	for name, prepare := range map[string]func(a, b presence.UserID){
		"asked":   func(a, b presence.UserID) { s.do(t, store.Request, a, b) },
		"greeted": func(a, b presence.UserID) { s.do(t, store.Greet, b, a) },
		"former friends": func(a, b presence.UserID) {
			s.do(t, store.Befriend, a, b)
			succeeds(t)(db.SetShare(ctx, a, b, presence.Area, now, new(presence.None)))
			succeeds(t)(db.SetShare(ctx, b, a, presence.None, 0, nil))
			s.do(t, store.Remove, b, a)
		},
	} {
		p := s.people(t, 4)
		prepare(p[0].ID, p[1].ID)
		prepare(p[2].ID, p[3].ID)
		for _, op := range []store.Op{store.Befriend, store.Separate, store.Befriend} {
			want, list := s.do(t, op, p[0].ID, p[1].ID), publicIDs(p[3])
			if op == store.Separate {
				list = nil
			}
			log := readLog(t, db)
			r, err := lists.ReplaceFriends(ctx, p[2].Public, list)
			require.NoError(t, err)
			require.Equal(t, r.Changes, log.next(), name)
			if r.Changes[0].Pair == nil {
				require.Equal(t, []store.ImportedPair{{p[2].Ref(), p[3].Ref()}}, r.Changes[0].Imported)
				require.Equal(t, [2]model.Share{}, [2]model.Share{want.A.Mine, want.B.Mine}, name)
				continue
			}
			want.A.Friend, want.A.Public, want.B.Friend, want.B.Public = p[3].ID, p[3].Public, p[2].ID, p[2].Public
			got := r.Changes[0].Pair.Outcome.A.Rev
			require.Greater(t, got, want.A.Rev, name)
			want.A.Rev, want.B.Rev = got, got
			ids := r.Changes[0].Pair.GreetingIDs // they differ between the pairs
			require.Equal(t, []store.Change{{Pair: &store.PairChange{Op: op, A: p[2].Ref(), B: p[3].Ref(), Outcome: want, GreetingIDs: ids}}}, r.Changes, name)
			if want.Became {
				require.Equal(t, want.B, s.friend(t, p[3].ID, p[2].ID), name)
			}
		}
		require.Empty(t, append(s.requests(t, p[2].ID), s.requests(t, p[3].ID)...), name)
	}
}

func testReplaceFriendsSkips(t *testing.T, s *fixture, db store.Database) {
	ctx, lists, choices, p := t.Context(), db, db, s.people(t, 6)
	me, stays, leaves, comes, blocker, blocked := p[0], p[1], p[2], p[3], p[4], p[5]
	s.do(t, store.Befriend, me.ID, stays.ID)
	s.do(t, store.Befriend, me.ID, leaves.ID)
	s.do(t, store.Befriend, stays.ID, leaves.ID)
	s.do(t, store.Block, blocker.ID, me.ID)
	s.do(t, store.Block, me.ID, blocked.ID)
	require.NoError(t, choices.Choose(ctx, leaves.ID, model.AlertChoice{Friend: me.Public, Near: true}))
	before := s.friend(t, me.ID, stays.ID)

	list := append(publicIDs(blocked, stays, comes, comes, stays, blocker), "nobody", "nobody")
	r, err := lists.ReplaceFriends(ctx, me.Public, list)
	require.NoError(t, err)
	skipped := []presence.PublicID{blocked.Public, blocker.Public, "nobody"}
	require.Equal(t, store.Replacement{Added: 1, Removed: 1, Skipped: skipped, Changes: r.Changes}, r)
	_, friends := s.friends(t, me.ID)
	require.Equal(t, []model.Friendship{before, s.friend(t, me.ID, comes.ID)}, friends)
	_, theirs := s.friends(t, leaves.ID)
	require.Equal(t, []model.Friendship{s.friend(t, leaves.ID, stays.ID)}, theirs)

	log := readLog(t, db)
	returns(t, store.Replacement{Skipped: skipped})(lists.ReplaceFriends(ctx, me.Public, list))
	_, err = lists.ReplaceFriends(ctx, "nobody", nil)
	require.ErrorIs(t, err, store.ErrNotFound)
	_, err = lists.ReplaceFriends(ctx, me.Public, publicIDs(leaves, me))
	require.ErrorIs(t, err, store.ErrSelf)
	require.Empty(t, log.next())

	s.do(t, store.Befriend, me.ID, leaves.ID)
	chosen, err := choices.Choices(ctx, leaves.ID)
	require.NoError(t, err)
	require.NotContains(t, chosen, model.AlertChoice{Friend: me.Public, Near: true}, "a choice ends with the friendship")
}

func testReplaceFullFriendList(t *testing.T, s *fixture, db store.Database) {
	ctx, lists, me := t.Context(), db, s.user(t)
	var old, fresh []presence.PublicID
	for range store.MaxFriends {
		old, fresh = append(old, s.name()), append(fresh, s.name())
	}
	succeeds(t)(db.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
		for i := 0; i < len(old) && yield(store.Pair{A: old[i], B: fresh[i]}, nil); i++ {
		}
	}, now, nil))
	for _, step := range []struct {
		list           []presence.PublicID
		added, removed int
		entries        int
	}{{old, 5000, 0, 1}, {old, 0, 0, 0}, {fresh, 5000, 5000, 1}} {
		log, began := readLog(t, db), time.Now()
		r, err := lists.ReplaceFriends(ctx, me.Public, step.list)
		require.NoError(t, err)
		t.Logf("%d added and %d removed in %v", r.Added, r.Removed, time.Since(began))
		require.Equal(t, [2]int{step.added, step.removed}, [2]int{r.Added, r.Removed})
		entries, _, err := log.Changes(ctx, log.position)
		require.NoError(t, err)
		require.Len(t, entries, step.entries, "each transaction writes one entry")
	}
	_, friends := s.friends(t, me.ID)
	require.Len(t, friends, store.MaxFriends)
	_, err := lists.ReplaceFriends(ctx, me.Public, append(fresh, old[0]))
	require.ErrorIs(t, err, store.ErrTooMany)
	returns(t, store.Replacement{Skipped: publicIDs(me)})(lists.ReplaceFriends(ctx, s.user(t).Public, publicIDs(me)))
}

// friendshipEvents settles the events of a webhook, and returns them as "0+1" (user 0 started
// a friendship with user 1), "0-1" or "other". It checks that n rises for each pair.
func (s *fixture) friendshipEvents(t *testing.T, webhook int, people []store.User) (all []string) {
	last, ids := map[[2]int]uint64{}, publicIDs(people...)
	for {
		events, waiting, err := s.Waiting(t.Context(), webhook, 1000)
		require.NoError(t, err)
		if len(events) == 0 {
			require.Zero(t, waiting, "events wait, but none is due")
			return all
		}
		for _, e := range events {
			if e.Friendship == 0 {
				all = append(all, "other")
				continue
			}
			a, b := slices.Index(ids, e.User), slices.Index(ids, e.Friend)
			pair := [2]int{min(a, b), max(a, b)}
			require.Greater(t, e.N, last[pair])
			last[pair] = e.N
			all = append(all, fmt.Sprint(a, map[store.AlertEvents]string{store.FriendshipStarts: "+", store.FriendshipEnds: "-"}[e.Friendship], b))
		}
		require.NoError(t, s.Settle(t.Context(), webhook, events, nil))
	}
}

func testFriendshipEvents(t *testing.T, s *fixture, db store.Database) {
	ctx, lists, p := t.Context(), db, s.people(t, 4)
	hooks := []store.Webhook{
		{Name: "all", Near: true, Alerts: store.FriendshipStarts | store.FriendshipEnds},
		{Name: "ends", Alerts: store.FriendshipEnds},
		{Name: "alerts", Alerts: store.SOSEvents},
	}
	require.NoError(t, db.Subscribe(ctx, hooks, now))
	s.do(t, store.Request, p[0].ID, p[1].ID)
	s.do(t, store.Accept, p[1].ID, p[0].ID)
	s.do(t, store.Remove, p[0].ID, p[1].ID)
	s.do(t, store.Greet, p[1].ID, p[0].ID)
	s.do(t, store.Greet, p[0].ID, p[1].ID)
	s.do(t, store.Block, p[1].ID, p[0].ID)
	s.do(t, store.Unblock, p[1].ID, p[0].ID)
	s.do(t, store.Block, p[2].ID, p[3].ID) // not friends
	s.do(t, store.Befriend, p[0].ID, p[1].ID)
	s.do(t, store.Separate, p[0].ID, p[1].ID)
	succeeds(t)(lists.ReplaceFriends(ctx, p[0].Public, publicIDs(p[1:]...)))
	s.publish(t, p, 100, "0+1")

	// A node that lists the same webhook without these types neither gets nor discards them.
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{{Name: "all", Near: true}}, now))
	require.Equal(t, []string{"other"}, s.friendshipEvents(t, 0, p))
	require.NoError(t, db.RenewWebhooks(ctx, hooks, now))

	succeeds(t)(db.Erase(ctx, p[1].ID))
	require.Equal(t, []string{"1+0", "0-1", "0+1", "1-0"}, s.friendshipEvents(t, 0, p), "the operator's changes cause no event")
	require.Equal(t, []string{"0-1", "1-0"}, s.friendshipEvents(t, 1, p))
	succeeds(t)(lists.EraseSelf(ctx, p[0].ID, now))
	require.ElementsMatch(t, []string{"0-2", "0-3"}, s.friendshipEvents(t, 0, p))
	require.Empty(t, s.friendshipEvents(t, 2, p))
}

// An event that is queued while its predecessor is being settled must become due.
func testConcurrentFriendshipEvents(t *testing.T, s *fixture, db store.Database) {
	const rounds, pairs = 10, 4
	ctx, p := t.Context(), s.people(t, 2*pairs)
	require.NoError(t, db.Subscribe(ctx, []store.Webhook{{Name: "concurrent", Alerts: store.FriendshipEnds}}, now))
	var writers sync.WaitGroup
	defer writers.Wait()
	var finished atomic.Int32
	for two := range slices.Chunk(p, 2) {
		writers.Go(func() {
			defer finished.Add(1)
			for _, op := range slices.Repeat([]store.Op{store.Befriend, store.Remove}, rounds) {
				_, err := db.Do(ending.Restore(ctx), op, two[0].ID, two[1].ID, now)
				assert.NoError(t, err)
			}
		})
	}
	taken := 0
	for finished.Load() < pairs {
		taken += len(s.friendshipEvents(t, 0, p))
	}
	require.Equal(t, rounds*pairs, taken+len(s.friendshipEvents(t, 0, p)))
}
