package storetest

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// atNow gives the suite's time to the calls that have no argument for it.
func atNow(ctx context.Context) context.Context {
	return job.WithClock(ctx, func() time.Time { return time.UnixMilli(int64(now)) })
}

func (s talk) enter(u store.User, pool string, until, at presence.Millis) {
	change := model.MeetingChange{Until: until, Pool: &pool}
	succeeds(s.t)(s.OptIn(s.t.Context(), u.ID, store.OptIn{MeetingChange: change, Now: at}))
}

// greeter returns a user who has opted in to the pool "fair" for a day, and the user whom she has greeted.
func (s talk) greeter() (a, b store.User) {
	s.db.SetGreetingRules(greeting.Rules{TimedMatches: true})
	a, b = s.user(s.t), s.user(s.t)
	s.enter(a, "fair", now+oneDay, now)
	s.send(a, b, "id", "hi")
	return a, b
}

func testOptInIdentity(t *testing.T, s talk) {
	const end = now + 2*oneDay
	for name, c := range map[string]struct {
		before func(store.User)
		want   model.Share
	}{
		"renewal":        {func(store.User) {}, areaUntil(end)},
		"opt-out":        {func(a store.User) { s.optIn(a, 0, now) }, matchEnded},
		"expiry":         {func(a store.User) { s.optIn(a, now, now-1) }, matchEnded},
		"change of pool": {func(a store.User) { s.enter(a, "club", end, now) }, matchEnded},
	} {
		a, b := s.greeter()
		c.before(a)
		s.enter(a, "fair", end, now)
		require.Equal(t, c.want.Until, s.greetings(a)[0].OptInEnd, name)
		s.do(t, store.Accept, b.ID, a.ID)
		require.Equal(t, c.want, s.share(a, b), name)
	}
}

func testOptInShares(t *testing.T, s talk) {
	exactUntil := func(end presence.Millis) model.Share { return model.Share{Until: end, Then: presence.None} }
	for name, c := range map[string]struct{ set, renewed, ended model.Share }{
		"as long as the opt-in": {exactUntil(now + oneDay), exactUntil(now + 10), matchEnded},
		"shorter":               {areaUntil(now + 5), areaUntil(now + 5), matchEnded},
		"longer":                {exactUntil(now + 3*oneDay), exactUntil(now + 3*oneDay), exactUntil(now + 3*oneDay)},
		"followed by the area":  {model.Share{Until: now + 20, Then: presence.Area}, model.Share{Until: now + 20, Then: presence.Area}, model.Share{Until: now + 20, Then: presence.Area}},
	} {
		for _, former := range []bool{false, true} {
			a, b := s.greeter()
			s.do(t, store.Accept, b.ID, a.ID)
			succeeds(t)(s.SetShare(t.Context(), a.ID, b.ID, c.set.Mode, c.set.Until, &c.set.Then))
			shareAfter := func(ends ...presence.Millis) model.Share {
				if former {
					s.do(t, store.Remove, b.ID, a.ID)
				}
				for _, end := range ends {
					s.optIn(a, end, now)
				}
				s.do(t, store.Befriend, b.ID, a.ID)
				return s.share(a, b)
			}
			require.Equal(t, c.renewed, shareAfter(now+10, now+2*oneDay), name)
			require.Equal(t, c.ended, shareAfter(0), name)
		}
	}
}

func testPoolRemoval(t *testing.T, s talk) {
	ctx := atNow(t.Context())
	a, b := s.greeter()
	s.do(t, store.Accept, b.ID, a.ID)
	for _, pools := range []model.Pools{"club", "club\nfair", "fair"} {
		require.NoError(t, s.db.SetPools(ctx, a.ID, pools))
		require.Equal(t, areaUntil(now+oneDay), s.share(a, b), pools)
	}
	require.NoError(t, s.db.SetPools(ctx, a.ID, "club"))
	require.Equal(t, matchEnded, s.share(a, b))
	m, err := s.Meeting(ctx, a.ID)
	returns(t, presence.Millis(0))(m.Until, err)
}

func testUnnamedPool(t *testing.T, s talk) {
	optIn := func(u store.User, ofToken model.Pools, pool *string, at presence.Millis) (string, error) {
		change := model.MeetingChange{Until: at + 10, Pool: pool}
		m, err := s.OptIn(t.Context(), u.ID, store.OptIn{MeetingChange: change, Now: at, Pools: ofToken})
		return m.Pool, err
	}
	for _, c := range []struct {
		ofInvite, ofToken model.Pools
		listed            string
	}{{"fair", "", `"fair"`}, {"", "fair", `"fair"`}, {"fair", "fair\nclub", `"club", "fair"`}} {
		u := s.user(t)
		require.NoError(t, s.db.SetPools(atNow(t.Context()), u.ID, c.ofInvite))
		refusedAt := func(at presence.Millis) {
			_, err := optIn(u, c.ofToken, nil, at)
			var refusal *greeting.UnnamedPoolError
			require.ErrorAs(t, err, &refusal)
			require.Equal(t, c.listed, refusal.Quoted())
		}
		refusedAt(now)
		returns(t, "")(optIn(u, c.ofToken, new(""), now))
		returns(t, "")(optIn(u, c.ofToken, nil, now+1)) // a renewal
		refusedAt(now + 11)
		returns(t, "fair")(optIn(u, c.ofToken, new("fair"), now+20))
		returns(t, "fair")(optIn(u, c.ofToken, nil, now+40)) // the pool is remembered
		refusedAt(now + 50 + oneDay)
	}
	returns(t, "")(optIn(s.user(t), "", nil, now))
}

func testRequestID(t *testing.T, s talk) {
	ctx := t.Context()
	a, b := s.greeter()
	id := s.greetings(b)[0].ID
	require.Equal(t, []presence.PublicID{presence.PublicID(id)}, s.requests(t, b.ID))
	require.EqualValues(t, id, s.people(b).Requests[0].User)
	returns(t, a.ID)(s.db.FindRequest(ctx, b.ID, id))
	_, err := s.db.FindRequest(ctx, a.ID, id)
	require.ErrorIs(t, err, store.ErrNotFound, "only its recipient has the id")

	s.do(t, store.Request, a.ID, b.ID) // by name, which must not tie her account to her alias
	require.Equal(t, []presence.PublicID{presence.PublicID(id)}, s.requests(t, b.ID))
	erased, err := s.Erase(ctx, a.ID)
	returns(t, []store.Related{{User: b.ID, List: model.Asking, GreetingID: presence.PublicID(id)}})(erased.Others, err)

	c := s.user(t)
	s.do(t, store.Greet, c.ID, b.ID) // a request without a greeting
	returns(t, c.ID)(s.db.FindRequest(ctx, b.ID, string(s.requests(t, b.ID)[0])))
}

func testKnownMatches(t *testing.T, s talk) {
	ctx := t.Context()
	a, b := s.greeter()
	ordinary := s.user(t)
	require.False(t, s.do(t, store.Befriend, a.ID, ordinary.ID).Match)
	require.True(t, s.do(t, store.Accept, b.ID, a.ID).Match)
	require.NoError(t, s.db.CloseGreeting(ctx, a.ID, s.greetings(a)[0].ID, now))
	require.True(t, s.people(b).Friends[0].Match)
	for share, shared := range map[model.Share]bool{
		{Mode: presence.Exact}: true,
		{Mode: presence.None, Until: now + 5, Then: presence.Area}: true,
		{Mode: presence.None}: false,
	} {
		succeeds(t)(s.SetShare(ctx, a.ID, b.ID, share.Mode, share.Until, &share.Then))
		matches, err := s.db.SharedMatches(ctx, a.ID)
		require.NoError(t, err)
		require.Equal(t, shared, slices.Contains(matches, b.Public), share)
		require.NotContains(t, matches, ordinary.Public)
		for _, f := range s.people(a).Friends {
			require.Equal(t, f.Friend == b.ID, f.Match)
		}
	}
}

func testRemovedMatch(t *testing.T, s talk) {
	for _, op := range []store.Op{store.Remove, store.Separate} {
		a, b, _, _ := s.begin()
		s.do(t, store.Accept, b.ID, a.ID)
		s.do(t, op, a.ID, b.ID)
		require.False(t, s.greet(b, a, now+30*oneDay-1), op)
		require.Equal(t, op == store.Remove, s.greet(a, b, now), op)
	}
	a, b := s.user(t), s.user(t)
	s.do(t, store.Befriend, a.ID, b.ID)
	s.do(t, store.Remove, a.ID, b.ID)
	require.True(t, s.greet(b, a, now), "they were no match")
}
