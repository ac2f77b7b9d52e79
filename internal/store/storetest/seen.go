package storetest

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// testSeen plays a day of ann, who hides now and then, and looks with the eyes of
// two friends.
func testSeen(t *testing.T, s *fixture) {
	ctx := context.Background()
	ann, bob, eve := s.user(t), s.user(t), s.user(t)
	report := func(at presence.Millis) {
		require.NoError(t, s.Seen(ctx, []store.Sighting{{User: ann.ID, At: now + at}}))
	}
	share := func(friend presence.UserID, mode presence.Mode) {
		var err error
		if friend == 0 {
			_, err = s.SetAll(ctx, ann.ID, mode, 0, nil)
		} else {
			_, err = s.SetShare(ctx, ann.ID, friend, mode, 0, nil)
		}
		require.NoError(t, err)
	}
	sees := func(viewer store.User, at presence.Millis, why string) {
		t.Helper()
		p, err := s.People(ctx, viewer.ID, "", 1)
		require.NoError(t, err)
		if at != 0 {
			at += now
		}
		require.Equal(t, at, p.Friends[0].Seen, why)
	}
	s.do(t, store.Befriend, ann.ID, bob.ID)
	report(-10)
	sees(bob, 0, "the report is from before the friendship, and was written after it")
	s.do(t, store.Remove, ann.ID, bob.ID)
	report(10)
	s.do(t, store.Befriend, ann.ID, bob.ID)
	s.do(t, store.Befriend, ann.ID, eve.ID)
	sees(bob, 0, "they were no friends then")
	report(20)
	report(15)
	sees(bob, 20, "it never falls")
	share(bob.ID, presence.None)
	report(30)
	sees(bob, 20, "hidden since")
	sees(eve, 30, "not from eve")
	share(0, presence.None)
	report(40)
	share(bob.ID, presence.Area)
	report(50)
	sees(bob, 20, "a ghost to all")
	sees(eve, 30, "a ghost to all")
	share(0, presence.Exact)
	sees(bob, 20, "what was before does not come to light")
	sees(eve, 30, "what was before does not come to light")
	report(60)
	sees(bob, 60, "shared again")
	share(eve.ID, presence.None)
	share(0, presence.None)
	report(70)
	share(0, presence.Exact)
	report(80)
	sees(bob, 80, "shared again")
	sees(eve, 60, "still hidden from eve")
	s.do(t, store.Remove, ann.ID, bob.ID)
	s.do(t, store.Befriend, ann.ID, bob.ID)
	sees(bob, 0, "a new friendship")
}

func testEnding(t *testing.T, s *fixture) {
	ctx := context.Background()
	ann, bob := s.user(t), s.user(t)
	s.do(t, store.Befriend, ann.ID, bob.ID)
	_, err := s.SetAll(ctx, ann.ID, presence.None, now+5, nil)
	require.NoError(t, err)
	_, err = s.SetShare(ctx, ann.ID, bob.ID, presence.Exact, now+7, nil)
	require.NoError(t, err)
	for at, want := range map[presence.Millis][]store.Ending{
		now + 4: nil, now + 5: {{User: ann.ID}}, now + 7: {{User: ann.ID}, {User: ann.ID, Friend: bob.ID, Public: bob.Public}},
	} {
		got, err := s.Ending(ctx, at, 10)
		require.NoError(t, err)
		require.ElementsMatch(t, want, got)
	}
	got, err := s.Ending(ctx, now+7, 1)
	require.NoError(t, err)
	require.Len(t, got, 1)
	_, err = s.SetAll(ctx, ann.ID, presence.Exact, 0, nil)
	require.NoError(t, err)
	got, err = s.Ending(ctx, now+7, 10)
	require.NoError(t, err)
	require.Len(t, got, 1, "it has been replaced")
}

// testSeenModel compares "last seen" with the last report that each friend was allowed to know of.
func testSeenModel(t *testing.T, s *fixture) {
	ctx, random := context.Background(), rand.New(rand.NewPCG(1, 2))
	ann, viewers := s.user(t), [...]store.User{s.user(t), s.user(t)}
	var want [len(viewers)]presence.Millis
	var modes [len(viewers)]presence.Mode
	var all presence.Mode
	for _, v := range viewers {
		s.do(t, store.Befriend, ann.ID, v.ID)
	}
	for at := now; at < now+150; at++ {
		var err error
		switch i, mode := random.IntN(len(viewers)), presence.Mode(2*random.IntN(2)); random.IntN(7) {
		case 0, 1:
			all = mode
			_, err = s.SetAll(ctx, ann.ID, mode, 0, nil)
		case 2, 3:
			modes[i] = mode
			_, err = s.SetShare(ctx, ann.ID, viewers[i].ID, mode, 0, nil)
		case 4:
			want[i] = 0
			s.do(t, store.Remove, ann.ID, viewers[i].ID)
			s.do(t, store.Befriend, ann.ID, viewers[i].ID)
		default:
			err = s.Seen(ctx, []store.Sighting{{User: ann.ID, At: at}})
			for i := range want {
				if model.Tighter(all, modes[i]) != presence.None {
					want[i] = at
				}
			}
		}
		require.NoError(t, err)
		for i, v := range viewers {
			p, err := s.People(ctx, v.ID, "", 1)
			require.NoError(t, err)
			require.Equal(t, want[i], p.Friends[0].Seen, "viewer %d at step %d", i, at)
		}
	}
}
