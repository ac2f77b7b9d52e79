package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func (s *fixture) keptRoom(t *testing.T, owner presence.UserID) (store.KeptRooms, model.RoomKey) {
	db := s.Database
	r, stay, err := s.CreateRoom(t.Context(), store.NewRoom{ID: "r", Owner: owner, Open: true, Capacity: 9, Until: now + 1000, Keep: true}, now)
	require.NoError(t, err)
	require.True(t, r.Keep && stay.Keep)
	return db, r.Key
}

func testKeptMessages(t *testing.T, s *fixture) {
	ctx, owner, bob := t.Context(), s.user(t), s.user(t)
	db, key := s.keptRoom(t, owner.ID)
	all := []*presence.RoomMessage{
		{N: 1, User: owner.Public, Author: owner.ID, TS: now, Text: "first"},
		{N: 2, User: "guest~sam", Name: "Sam", TS: now, Text: "a\x00b", Key: "\x00"},
		{N: 1 << 33, User: bob.Public, Author: bob.ID, TS: now, Data: []byte(`{"a" : 1}`)},
	}
	save := func(tenure uint64, some []*presence.RoomMessage, oldest uint64) []*presence.RoomMessage {
		_, err := db.SaveRoomMessages(ctx, key, tenure, some, oldest)
		require.NoError(t, err)
		stored, err := db.RoomMessages(ctx, key)
		require.NoError(t, err)
		return stored
	}
	for range 2 {
		_, _, err := s.ServeRoom(ctx, key, now)
		require.NoError(t, err)
	}
	require.Equal(t, all[:2], save(2, all[:2], 1))
	require.Equal(t, all[:2], save(1, all[2:], 2), "an old tenure changes nothing")
	require.Equal(t, all[1:], save(2, all[1:], 2))

	_, err := s.Erase(ctx, bob.ID)
	require.NoError(t, err)
	require.Equal(t, all[1:2], save(2, all[1:], 2), "a late write does not undo an erasure")

	_, err = s.CloseRoom(ctx, "r", owner.ID, now)
	require.NoError(t, err)
	_, err = db.SaveRoomMessages(ctx, key, 2, all, 0)
	require.ErrorIs(t, err, store.ErrNotFound)
	stored, err := db.RoomMessages(ctx, key)
	require.NoError(t, err)
	require.Empty(t, stored)
}

// A position that was queued before a restriction is written during it, and again after it was lifted.
func testKeptPositions(t *testing.T, s *fixture) {
	ctx, ann, bob := t.Context(), s.user(t).ID, s.user(t).ID
	db, key := s.keptRoom(t, bob)
	admin := s.Database
	must := func(_ any, err error) { require.NoError(t, err) }
	join := func() uint64 {
		_, stay, err := s.Join(ctx, "r", ann, nil, now)
		require.NoError(t, err)
		return stay.Visit
	}
	shownAfter := func(p *model.KeptPosition) bool {
		require.NoError(t, db.SaveRoomPositions(ctx, []*model.KeptPosition{p}))
		all, err := db.RoomMembers(ctx, key, nil, now)
		require.NoError(t, err)
		last := all[len(all)-1]
		if last.User == ann {
			named, err := s.SomeRoomMembers(ctx, key, []presence.UserID{ann}, nil, now)
			require.NoError(t, err)
			require.Len(t, named, 1)
			require.Equal(t, []any{last.Stay, last.Curbs, last.Exact == nil}, []any{named[0].Stay, named[0].Curbs, named[0].Exact == nil})
			forBob, err := s.SomeRoomMembers(ctx, key, nil, []presence.UserID{bob}, now)
			require.NoError(t, err)
			if last.Curbs[bob] != presence.Exact {
				require.Len(t, forBob, 2, "the viewer, and the member who shows him less")
			}
			absent, err := s.Reseat(ctx, ann, 0, now)
			require.NoError(t, err)
			require.Empty(t, absent)
		}
		return last.User == ann && last.Exact != nil && last.Curbs[bob] == presence.Exact
	}
	either := func(on bool, a, b presence.Mode) presence.Mode { return map[bool]presence.Mode{true: a, false: b}[on] }
	block := func(a, b presence.UserID) func(bool) {
		return func(on bool) {
			must(s.Do(ctx, map[bool]store.Op{true: store.Block, false: store.Unblock}[on], a, b, now))
		}
	}
	must(s.Do(ctx, store.Befriend, ann, bob, now))
	for i, restrict := range []func(on bool){
		func(on bool) { must(s.HideIn(ctx, "r", ann, on, now)) },
		func(on bool) { must(s.SetAll(ctx, ann, either(on, presence.None, presence.Exact), 0, nil)) },
		func(on bool) { must(s.SetAll(ctx, ann, either(on, presence.Area, presence.Exact), 0, nil)) },
		func(on bool) { must(s.SetShare(ctx, ann, bob, either(on, presence.None, presence.Exact), 0, nil)) },
		block(ann, bob),
		block(bob, ann),
		func(on bool) {
			strangers := s.Database
			if on {
				must(strangers.BlockStranger(ctx, store.Encounter{User: ann, Other: bob, ID: "s~bob", Now: now}, "", nil))
				return
			}
			blocks, err := strangers.StrangerBlocks(ctx, ann)
			require.NoError(t, err)
			must(strangers.LiftBlock(ctx, ann, blocks[0].ID, now))
		},
		func(on bool) {
			if on {
				must(admin.Suspend(ctx, ann))
			} else {
				must(nil, admin.Unsuspend(ctx, ann))
			}
		},
		func(on bool) {
			if on {
				must(s.Leave(ctx, "r", ann, now))
			} else {
				join()
			}
		},
	} {
		p := &model.KeptPosition{Room: key, User: ann, Rev: join(), Taken: now, Exact: &presence.Position{At: geo.Point{Lat: 1, Lng: 2}}}
		require.True(t, shownAfter(p), "before restriction %d", i)
		restrict(true)
		require.False(t, shownAfter(p), "during restriction %d", i)
		restrict(false)
		require.False(t, shownAfter(p), "after restriction %d", i)
	}
}
