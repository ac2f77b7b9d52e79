package storetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testPeople(t *testing.T, s *fixture) {
	ctx := context.Background()
	me := s.user(t)
	make5 := func(do func(u store.User)) (people []model.Person) {
		for range 5 {
			u := s.user(t)
			do(u)
			people = append(people, model.Person{User: u.Public})
		}
		return people
	}
	requests := make5(func(u store.User) { s.do(t, store.Request, u.ID, me.ID) })
	asked := make5(func(u store.User) { s.do(t, store.Request, me.ID, u.ID) })
	blocked := make5(func(u store.User) { s.do(t, store.Block, me.ID, u.ID) })
	make5(func(u store.User) { s.do(t, store.Block, u.ID, me.ID) })
	friends := make5(func(u store.User) {
		s.do(t, store.Befriend, u.ID, me.ID)
		_, err := s.SetShare(ctx, u.ID, me.ID, presence.Area, now+5, nil)
		require.NoError(t, err)
		_, err = s.SetAll(ctx, u.ID, presence.None, 0, nil)
		require.NoError(t, err)
	})
	for after, i := presence.PublicID(""), 0; i < 6; i++ {
		p, err := s.People(ctx, me.ID, after, 1)
		require.NoError(t, err)
		require.Equal(t, me, p.User)
		require.Equal(t, requests, p.Requests)
		require.Equal(t, asked, p.Asked)
		require.Equal(t, blocked, p.Blocked)
		if i == len(friends) {
			require.Empty(t, p.Friends)
			break
		}
		after = friends[i].User // numbered, so in order
		require.Equal(t, []store.Person{{
			Friendship: s.friend(t, me.ID, p.Friends[0].Friend),
			All:        model.Share{Mode: presence.None},
			Since:      now - 1,
		}}, p.Friends)
		require.Equal(t, model.Share{Mode: presence.Area, Until: now + 5, Then: presence.None}, p.Friends[0].Theirs)
		require.Equal(t, after, p.Friends[0].Public)
	}
	p, err := s.People(ctx, me.ID, "", 0)
	require.NoError(t, err)
	require.Equal(t, store.People{User: me, Requests: requests, Asked: asked, Blocked: blocked}, p)
	_, err = s.People(ctx, me.ID+1000, "", 1)
	require.ErrorIs(t, err, store.ErrNotFound)
}
