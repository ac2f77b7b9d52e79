package storetest

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testStoredViews(t *testing.T, s *fixture, db store.Database) {
	views := db
	ctx, a, b, c := t.Context(), s.user(t).ID, s.user(t).ID, s.user(t).ID
	type ids = []presence.UserID
	require.NoError(t, db.Subscribe(ctx, []store.Webhook{both}, now))
	publish := func(home store.Home, user, friend presence.UserID, near bool, session model.Session) (int, error) {
		return views.PublishFrom(ctx, home, []*model.Transition{{User: user, Friend: friend, Near: near, At: now, Session: session}}, 100)
	}
	const first, second, third = store.Home(-1 << 63), store.Home(7), store.Home(1<<63 - 1)
	returns(t, 1)(publish(first, a, b, true, 1))
	returns(t, 1)(publish(first, a, c, true, 1))
	returns(t, 1)(publish(first, b, a, true, 1))
	returns(t, 0)(publish(second, a, b, true, 2))
	returns(t, 0)(publish(first, a, b, true, 1)) // the former home
	returns(t, []store.View{{Near: store.Near{User: a, Friends: ids{b, c}, Session: 2}, Homes: []store.Home{second, first}}})(views.Views(ctx, ids{c, a}))
	returns(t, []store.Home{first, second})(views.ViewHomes(ctx))
	returns(t, ids{a})(views.Viewers(ctx, first, 0, 1))
	returns(t, ids{b})(views.Viewers(ctx, first, a, 10))

	require.NoError(t, views.MoveViews(ctx, third, ids{a, c}))
	returns(t, []store.Home{first, third})(views.ViewHomes(ctx))
	returns(t, ids{a})(views.Viewers(ctx, third, 0, 10))
	returns(t, 1)(publish(first, b, a, false, 1))
	returns(t, []store.Home{third})(views.ViewHomes(ctx))
	require.NoError(t, db.Subscribe(ctx, nil, now))
	returns(t, []store.Home(nil))(views.ViewHomes(ctx))
}

func testEventNames(t *testing.T, s *fixture, db store.Database) {
	require.NoError(t, db.Subscribe(t.Context(), []store.Webhook{both}, now))
	people := []store.User{s.create(t, "NULL", now), s.create(t, "a'b|c:d=e", now)}
	s.publish(t, people, 100, "0+1")
	require.Equal(t, []string{"0+1 1"}, s.settle(t, 0, people))
	require.NoError(t, db.Subscribe(t.Context(), nil, now))
}

// testGroupedTransitions requires the same events from one call as from a call per transition.
func testGroupedTransitions(t *testing.T, s *fixture, db store.Database) {
	ctx := t.Context()
	hooks := []store.Webhook{both, {Name: "gone", Gone: true}}
	type event struct {
		n        uint64
		near     bool
		distance float32
		at       presence.Millis
	}
	play := func(group int) map[[3]int][]event {
		require.NoError(t, db.Subscribe(ctx, hooks, now))
		people, random := s.people(t, 3), rand.New(rand.NewPCG(1, 2))
		index := map[presence.UserID]int{people[1].ID: 1, people[2].ID: 2}
		var pending []*model.Transition
		for i := range 60 {
			user := random.IntN(3)
			pending = append(pending, &model.Transition{
				User: people[user].ID, Friend: people[(user+1)%3].ID, Near: random.IntN(2) == 0, Distance: random.Float32() * 8000,
				At: now + presence.Millis(i+random.IntN(10)), Session: model.Session(random.IntN(2) * (i/15 + random.IntN(3))),
			})
			if len(pending) == group {
				succeeds(t)(db.Publish(ctx, pending, 1000))
				pending = nil
			}
		}
		got := map[[3]int][]event{}
		for hook := range hooks {
			for _, events := s.waiting(t, hook, people); len(events) > 0; _, events = s.waiting(t, hook, people) {
				require.LessOrEqual(t, len(events), 3, "one event per pair is due")
				for _, e := range events {
					key := [3]int{hook, index[e.Of.User], index[e.Of.Friend]}
					got[key] = append(got[key], event{e.N, e.Of.Near, e.Of.Distance, e.Of.At})
				}
				require.NoError(t, db.Settle(ctx, hook, events, nil))
			}
		}
		require.NoError(t, db.Subscribe(ctx, nil, now))
		return got
	}
	want := play(1)
	require.Len(t, want, 6)
	require.Equal(t, want, play(20))
}
