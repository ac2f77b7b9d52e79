package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRoomActors_FenceSavesAndEndWithTheRoom(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, db := t.Context(), c.db.(refereed)
		for i, public := range []presence.PublicID{"ann", "bob", "cyd", "dan"} {
			_, _, err := c.db.Ensure(ctx, public, 1)
			require.NoError(t, err)
			if i == 0 {
				_, _, err = c.db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: 1, Open: true, Capacity: 9, Until: 1000, Kind: "trip"}, 1)
			} else {
				_, _, err = c.db.Join(ctx, "r", presence.UserID(i+1), nil, 1)
			}
			require.NoError(t, err)
		}
		due := func(now, endsBy presence.Millis) (erased []presence.PublicID) {
			all, err := db.DueRooms(ctx, now, endsBy, 0, 10)
			require.NoError(t, err)
			for _, r := range all {
				require.Equal(t, store.DueRoom{Key: 1, ID: "r", Kind: "trip", Erased: r.Erased}, r)
				erased = append(erased, r.Erased)
			}
			return erased
		}
		serve := func() {
			_, _, err := c.db.ServeRoom(ctx, 1, 1)
			require.NoError(t, err)
		}
		require.Len(t, due(1, 1), 1, "a new room is due")
		serve()
		save := func(tenure, seq uint64, s roomactor.Saved) error {
			return db.UpdateRoomActor(ctx, roomactor.Save{Room: 1, Tenure: tenure, Seq: seq, Saved: s})
		}
		saved := roomactor.Saved{State: []byte{0, 255}, Wake: 50}
		require.NoError(t, save(1, 1, roomactor.Saved{}))
		require.NoError(t, save(1, 3, saved))
		require.ErrorIs(t, save(1, 2, roomactor.Saved{}), store.ErrNotFound, "an overtaken save")
		serve()
		require.ErrorIs(t, save(1, 4, roomactor.Saved{}), store.ErrNotFound, "a former tenure")
		_, err := db.ResumeRoomActor(ctx, roomactor.Load{Room: 1, Tenure: 1})
		require.ErrorIs(t, err, store.ErrNotFound)
		loaded, err := db.ResumeRoomActor(ctx, roomactor.Load{Room: 1, Tenure: 2})
		require.NoError(t, err)
		require.Equal(t, saved, loaded.Saved)
		require.Empty(t, due(49, 999))
		require.Len(t, due(50, 50), 1)
		require.Len(t, due(49, 1000), 1)
		require.Empty(t, due(1000, 1000))

		for _, user := range []presence.UserID{2, 4} {
			_, err = c.db.Leave(ctx, "r", user, 1)
			require.NoError(t, err)
		}
		for _, user := range []presence.UserID{2, 3} {
			_, err = c.db.Erase(ctx, user)
			require.NoError(t, err)
		}
		require.Equal(t, []presence.PublicID{"bob", "cyd"}, due(1, 1))
		require.NoError(t, db.ForgetErased(ctx, 1, "bob"))
		require.Equal(t, []presence.PublicID{"cyd"}, due(1, 1))

		_, err = c.db.CloseRoom(ctx, "r", store.Operator, 1)
		require.NoError(t, err)
		require.ErrorIs(t, save(2, 1, saved), store.ErrNotFound)
		require.Zero(t, c.count("room_actor")+c.count("room_former")+c.count("room_erased"))
	})
}
