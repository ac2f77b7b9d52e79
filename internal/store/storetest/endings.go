package storetest

import (
	"context"
	"errors"
	"iter"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

func onePair(a, b presence.PublicID) iter.Seq2[store.Pair, error] {
	return func(yield func(store.Pair, error) bool) { yield(store.Pair{A: a, B: b}, nil) }
}

// operatorPaths are the ways in which the operator makes a friendship. Each reports whether it was
// refused because a user had ended it.
func operatorPaths(t *testing.T, db store.Database) map[string]func(ctx context.Context, a, b store.User) (refused bool) {
	return map[string]func(context.Context, store.User, store.User) bool{
		"one pair": func(ctx context.Context, a, b store.User) bool {
			_, err := db.Do(ctx, store.Befriend, a.ID, b.ID, now)
			if errors.Is(err, store.ErrRemoved) {
				return true
			}
			require.NoError(t, err)
			return false
		},
		"list": func(ctx context.Context, a, b store.User) bool {
			r, err := db.ReplaceFriends(ctx, a.Public, publicIDs(b))
			require.NoError(t, err)
			return len(r.Skipped) == 1
		},
		"import": func(ctx context.Context, a, b store.User) bool {
			stats, err := db.ImportFriends(ctx, onePair(a.Public, b.Public), now, nil)
			require.NoError(t, err)
			return stats.Removed == 1
		},
	}
}

func testSOSAfterAGap(t *testing.T, s *fixture, db store.Database) {
	ctx, rules := t.Context(), store.AlertRules{Now: now}
	for name, end := range map[string]func(sender, friend store.User){
		"the pair":          func(sender, friend store.User) { s.do(t, store.Separate, friend.ID, sender.ID) },
		"the sender's list": func(sender, _ store.User) { succeeds(t)(db.ReplaceFriends(ctx, sender.Public, nil)) },
		"the friend's list": func(_, friend store.User) { succeeds(t)(db.ReplaceFriends(ctx, friend.Public, nil)) },
	} {
		sender, friend := s.user(t), s.user(t)
		s.do(t, store.Befriend, sender.ID, friend.ID)
		succeeds(t)(db.SetSOS(ctx, &model.Observation{User: sender.ID, On: true}, rules))
		end(sender, friend)
		s.do(t, store.Befriend, sender.ID, friend.ID)
		for _, wantTold := range []bool{true, false} {
			before, err := db.LastChange(ctx)
			require.NoError(t, err)
			require.NoError(t, db.Observe(ctx, []*model.Observation{{Kind: model.SOSAlert, User: sender.ID}}, rules))
			after, err := db.LastChange(ctx)
			require.NoError(t, err)
			require.Equal(t, wantTold, after.Number > before.Number, name)
		}
	}
}

func testHideInAGap(t *testing.T, s *fixture, db store.Database) {
	for path, befriend := range operatorPaths(t, db) {
		for _, want := range []model.Share{
			{Mode: presence.Area},
			{Mode: presence.None},
			{Mode: presence.None, Until: now + 1000, Then: presence.Exact},
			{Mode: presence.Area, Until: now + 1000, Then: presence.None},
			{Mode: presence.Exact, Until: now + 1000, Then: presence.None},
		} {
			a, b := s.user(t), s.user(t)
			s.do(t, store.Befriend, a.ID, b.ID)
			s.do(t, store.Separate, a.ID, b.ID)
			_, err := db.SetShare(t.Context(), a.ID, b.ID, want.Mode, want.Until, nil)
			require.ErrorIs(t, err, store.ErrNotFound)
			require.False(t, befriend(t.Context(), a, b))
			_, all := s.friends(t, a.ID)
			require.Equal(t, want, all[0].Mine, path)
		}
	}
}

func testAShareInAGapOnlyRestricts(t *testing.T, s *fixture, db store.Database) {
	const (
		exact, area, none = presence.Exact, presence.Area, presence.None
		soon, late        = now + 1000, now + 2000
	)
	lasting := func(mode presence.Mode) model.Share { return model.Share{Mode: mode} }
	timed := func(mode presence.Mode, until presence.Millis, then presence.Mode) model.Share {
		return model.Share{Mode: mode, Until: until, Then: then}
	}
	for _, c := range []struct {
		kept  model.Share
		mode  presence.Mode
		until presence.Millis
		want  model.Share
	}{
		{timed(exact, soon, none), area, 0, timed(area, soon, none)},
		{timed(none, soon, exact), area, 0, timed(none, soon, area)},
		{lasting(none), area, 0, lasting(none)},
		{lasting(none), exact, 0, lasting(none)},
		{lasting(none), exact, soon, lasting(none)},
		{lasting(area), none, soon, timed(none, soon, area)},
		{lasting(area), none, 0, model.Share{Mode: none, Then: area}},
		{lasting(area), exact, soon, timed(area, soon, none)},
		{timed(none, soon, exact), none, late, timed(none, late, exact)},
		{timed(none, late, exact), none, soon, timed(none, late, exact)},
		{timed(exact, late, none), none, soon, timed(none, soon, none)},
	} {
		a, b := s.user(t), s.user(t)
		s.do(t, store.Befriend, a.ID, b.ID)
		succeeds(t)(db.SetShare(t.Context(), a.ID, b.ID, c.kept.Mode, c.kept.Until, &c.kept.Then))
		s.do(t, store.Separate, a.ID, b.ID)
		_, err := db.SetShare(t.Context(), a.ID, b.ID, c.mode, c.until, nil)
		require.ErrorIs(t, err, store.ErrNotFound)
		require.Equal(t, c.want, s.do(t, store.Befriend, a.ID, b.ID).A.Mine, "%+v", c)
	}
}

// A position from the time of a hide stays withheld, so the end of that hide must stay known.
func testAShareInAGapKeepsTheEndOfAHide(t *testing.T, s *fixture, db store.Database) {
	const ended = now - 1000
	ctx := fence.WithChoice(t.Context(), fence.Choice{Read: time.UnixMilli(int64(now))})
	a, b := s.user(t), s.user(t)
	s.do(t, store.Befriend, a.ID, b.ID)
	succeeds(t)(db.SetShare(t.Context(), a.ID, b.ID, presence.None, ended, nil))
	s.do(t, store.Separate, a.ID, b.ID)
	_, err := db.SetShare(ctx, a.ID, b.ID, presence.Exact, now+1000, nil)
	require.ErrorIs(t, err, store.ErrNotFound)
	require.Equal(t, model.Share{Until: now + 1000, Then: presence.None}, s.do(t, store.Befriend, a.ID, b.ID).A.Mine)
	ends := db.(interface {
		LastRestrictionEnd(context.Context, presence.UserID, presence.Millis) (presence.Millis, error)
	})
	returns(t, ended)(ends.LastRestrictionEnd(ctx, a.ID, now))
}

func testRemovalsOfUsersLast(t *testing.T, s *fixture, db store.Database) {
	ctx := t.Context()
	histories := map[string]struct {
		steps []step
		lasts bool
	}{
		"a removes":                 {[]step{{store.Remove, false}}, true},
		"b removes":                 {[]step{{store.Remove, true}}, true},
		"b blocks and unblocks":     {[]step{{store.Block, true}, {store.Unblock, true}}, true},
		"a asks again":              {[]step{{store.Remove, true}, {store.Request, false}}, true},
		"the operator follows":      {[]step{{store.Remove, true}, {store.Separate, false}}, true},
		"b removes a second time":   {[]step{{store.Remove, true}, {store.Request, false}, {store.Accept, true}, {store.Remove, true}}, true},
		"b removes during a gap":    {[]step{{store.Separate, false}, {store.Remove, true}}, true},
		"a withdraws a request":     {[]step{{store.Separate, false}, {store.Request, false}, {store.Remove, false}}, false},
		"only the operator removes": {[]step{{store.Separate, false}}, false},
		"they made up in between":   {[]step{{store.Remove, true}, {store.Request, false}, {store.Request, true}, {store.Separate, true}}, false},
	}
	for path, befriend := range operatorPaths(t, db) {
		for name, history := range histories {
			a, b := s.user(t), s.user(t)
			friends := func() bool {
				_, all := s.friends(t, a.ID)
				return len(all) == 1
			}
			s.do(t, store.Befriend, a.ID, b.ID)
			s.play(t, history.steps, a, b)
			require.Equal(t, history.lasts, befriend(ctx, a, b), "%s, %s", name, path)
			require.Equal(t, !history.lasts, friends(), "%s, %s", name, path)

			require.False(t, befriend(ending.Restore(ctx), a, b), "%s, %s", name, path)
			require.True(t, friends(), "%s, %s", name, path)
			succeeds(t)(db.ReplaceFriends(ctx, b.Public, nil))
			require.False(t, befriend(ctx, a, b), "restoring clears the record: %s, %s", name, path)

			s.do(t, store.Remove, b.ID, a.ID)
			require.True(t, befriend(ctx, a, b), "%s, %s", name, path)
			succeeds(t)(db.Erase(ctx, a.ID))
			require.False(t, befriend(ctx, s.create(t, a.Public, now), b), "an erasure clears the record: %s, %s", name, path)
		}
	}
}

func testErasedIDs(t *testing.T, s *fixture, db store.Database) {
	ctx, kim, newcomer := t.Context(), s.user(t), s.name()
	erasure := time.UnixMilli(int64(now)).Truncate(time.Second).Add(time.Millisecond)
	succeeds(t)(db.Erase(job.WithClock(ctx, func() time.Time { return erasure }), kim.ID))

	returns(t, store.ImportStats{Pairs: 1, Users: 1, Erased: 1})(db.ImportFriends(ctx, onePair(kim.Public, newcomer), now, nil))
	returns(t, store.ImportStats{Pairs: 1, Erased: 1})(db.ImportFriends(ending.Restore(ctx), onePair(newcomer, kim.Public), now, nil))
	for _, refused := range []context.Context{ending.SkipErased(ctx), ending.OnBehalfOfToken(ctx, erasure.Truncate(time.Second))} {
		_, _, err := db.Ensure(refused, kim.Public, now)
		require.ErrorIs(t, err, store.ErrErased)
		_, created, err := db.Ensure(refused, s.name(), now)
		returns(t, true)(created, err)
	}

	later := erasure.Truncate(time.Second).Add(time.Second)
	again, _, err := db.Ensure(ending.OnBehalfOfToken(ctx, later), kim.Public, now)
	returns(t, model.Access{NotBefore: presence.Millis(later.UnixMilli())})(again.Access, err)
	returns(t, again)(db.User(ctx, kim.Public))
	returns(t, store.ImportStats{Pairs: 1, Friends: 1})(db.ImportFriends(ctx, onePair(kim.Public, newcomer), now, nil))
}

func testReplaceSignIns(t *testing.T, s *fixture, db store.Database) {
	ctx, u, other := t.Context(), s.user(t), s.user(t)
	expired, unused, others, latest := *secret("expired link"), *secret("unused link"), *secret("another's link"), *secret("latest link")
	require.NoError(t, db.AddSignIn(ctx, u.ID, expired, now))
	require.NoError(t, db.AddSignIn(ctx, u.ID, unused, now+1))
	require.NoError(t, db.AddSignIn(ctx, other.ID, others, now+1))
	returns(t, 1)(db.ReplaceSignIns(ctx, u.ID, latest, now+1, now))
	failsWith(t, store.ErrNotFound)(db.SignIn(ctx, unused, now))
	succeeds(t)(db.SignIn(ctx, others, now))
	succeeds(t)(db.SignIn(ctx, latest, now))
}
