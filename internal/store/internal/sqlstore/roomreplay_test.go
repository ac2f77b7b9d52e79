package sqlstore_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// refereed is a store with the users ann, bob and cyd in a kept room with a kind, which ends at 1000.
type refereed interface {
	store.RoomActors
	store.KeptRooms
	ResumeRoomActor(context.Context, roomactor.Load) (roomactor.Loaded, error)
	UpdateRoomActor(context.Context, roomactor.Save) error
	SaveRoomFault(context.Context, roomactor.Fault) error
	InspectRoomActor(context.Context, model.RoomKey) (int, presence.Millis, roomactor.Fault, error)
	ClaimEndedRoom(ctx context.Context, kind string, endedBy, now, until presence.Millis) (roomactor.Ended, error)
}

func (c *cleanup) refereed() (db refereed, serve func() roomactor.Load) {
	ctx := c.t.Context()
	for i, public := range []presence.PublicID{"ann", "bob", "cyd"} {
		_, _, err := c.db.Ensure(ctx, public, 1)
		require.NoError(c.t, err)
		if i == 0 {
			_, _, err = c.db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: 1, Open: true, Capacity: 9, Until: 1000, Keep: true, Kind: "game"}, 1)
		} else {
			_, _, err = c.db.Join(ctx, "r", presence.UserID(i+1), nil, 1)
		}
		require.NoError(c.t, err)
	}
	return c.db.(refereed), func() roomactor.Load {
		key, tenure, err := c.db.ServeRoom(ctx, 1, 1)
		require.NoError(c.t, err)
		return roomactor.Load{Room: key.Key, Tenure: tenure}
	}
}

func TestRoomReplay_SkipsAStateOfTheLastRelease(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx := t.Context()
		db, serve := c.refereed()
		resume := func(l roomactor.Load) roomactor.Loaded {
			loaded, err := db.ResumeRoomActor(ctx, l)
			require.NoError(t, err)
			return loaded
		}
		first := serve()
		require.False(t, resume(first).Unnumbered)
		saved := roomactor.Saved{State: []byte("a"), Wake: 5, Handled: 7, Acted: 8}
		require.NoError(t, db.UpdateRoomActor(ctx, roomactor.Save{Load: first, Seq: 1, Saved: saved}))
		require.Equal(t, roomactor.Loaded{Saved: saved}, resume(serve()))
		require.ErrorIs(t, db.UpdateRoomActor(ctx, roomactor.Save{Load: first, Seq: 2}), store.ErrNotFound)

		// This is how release 0.6 has saved a state.
		c.exec(fmt.Sprintf("UPDATE room_actor SET version = %d, state = 'b', wake = 0", serve().Tenure<<32+1))
		saved = roomactor.Saved{State: []byte("b"), Handled: 3 << 32, Acted: 8}
		require.Equal(t, roomactor.Loaded{Saved: saved, Unnumbered: true}, resume(serve()))
		require.Equal(t, roomactor.Loaded{Saved: saved}, resume(serve()), "the messages of the tenure in between are replayed")
	})
}

func TestRoomReplay_FencesKickAndClose(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		_, serve := c.refereed()
		serve()
		serve()
		for _, stale := range []fence.Tenure{{Room: 1, Number: 1}, {Room: 2, Number: 2}} {
			ctx := fence.WithTenure(t.Context(), stale)
			_, err := c.db.Kick(ctx, "r", store.Operator, "bob", 1)
			require.ErrorIs(t, err, fence.ErrOutdated)
			_, err = c.db.CloseRoom(ctx, "r", store.Operator, 1)
			require.ErrorIs(t, err, fence.ErrOutdated)
		}
		_, err := c.db.Kick(fence.WithTenure(t.Context(), fence.Tenure{Room: 1, Number: 2}), "r", store.Operator, "bob", 1)
		require.NoError(t, err)
	})
}

func TestRoomReplay_PrunesAndErasesMessages(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx := t.Context()
		db, serve := c.refereed()
		about := func(n uint64, users ...presence.PublicID) *presence.RoomMessage {
			return &presence.RoomMessage{N: n, User: "#game", About: users}
		}
		_, err := db.SaveRoomMessages(ctx, 1, serve().Tenure, []*presence.RoomMessage{
			{N: 1, User: "ann", Author: 1}, about(2, "ann"), about(3, "ann", "bob"), about(4, "ann", "gone"), about(5, "cyd", "guest~a"),
		}, 3)
		require.NoError(t, err)
		_, err = c.db.Erase(ctx, 2)
		require.NoError(t, err)
		left, err := db.RoomMessages(ctx, 1)
		require.NoError(t, err)
		require.Equal(t, []*presence.RoomMessage{about(5, "cyd")}, left)
		require.Equal(t, 1, c.count("room_mention"))
		loaded, err := db.ResumeRoomActor(ctx, serve())
		require.NoError(t, err)
		require.EqualValues(t, 1, loaded.Pruned)
	})
}

func TestRoomReplay_EndedRoomWaitsForItsDeadline(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx := t.Context()
		db, serve := c.refereed()
		require.NoError(t, db.UpdateRoomActor(ctx, roomactor.Save{Load: serve(), Seq: 1, Saved: roomactor.Saved{State: []byte("abc"), Wake: 1000}}))
		require.NoError(t, db.SaveRoomFault(ctx, roomactor.Fault{Key: 1, At: 9, Cause: "slow", Text: "a"}))
		size, wake, fault, err := db.InspectRoomActor(ctx, 1)
		require.NoError(t, err)
		require.Equal(t, []any{3, presence.Millis(1000), roomactor.Fault{At: 9, Cause: "slow", Text: "a"}}, []any{size, wake, fault})
		claims := func(now presence.Millis) bool {
			e, err := db.ClaimEndedRoom(ctx, "game", now, now, now+100)
			if err != nil {
				require.ErrorIs(t, err, store.ErrNotFound)
			}
			return err == nil && string(e.Loaded.State) == "abc"
		}
		require.Equal(t, []bool{false, true, false, true}, []bool{claims(999), claims(1000), claims(1099), claims(1100)})
		for i, now := range []presence.Millis{2000, 25 * 3600 * 1000} {
			n, err := c.db.EndRooms(ctx, now, 10)
			require.NoError(t, err)
			require.Equal(t, i, n)
		}
	})
}
