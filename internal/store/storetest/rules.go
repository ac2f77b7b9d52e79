package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testRules(t *testing.T, s *fixture, db store.Database) {
	ctx, me, restricted, ordinary := t.Context(), s.user(t), s.user(t), s.user(t)
	returns(t, &model.Rules{})(db.Rules(ctx, me.ID))
	s.do(t, store.Befriend, me.ID, restricted.ID)
	s.do(t, store.Befriend, me.ID, ordinary.ID)
	succeeds(t)(db.SetShare(ctx, ordinary.ID, me.ID, presence.None, 0, nil))
	succeeds(t)(db.SetShare(ctx, me.ID, restricted.ID, presence.Exact, now+5, new(presence.Area)))
	succeeds(t)(db.SetAll(ctx, me.ID, presence.Area, 0, nil))
	room, _, err := db.CreateRoom(ctx, store.NewRoom{ID: "rules", Owner: me.ID, Capacity: 2, Until: now + 9}, now)
	require.NoError(t, err)
	succeeds(t)(db.HideIn(ctx, room.ID, me.ID, true, now))
	returns(t, &model.Rules{
		All:     model.Share{Mode: presence.Area},
		Friends: []model.FriendRule{{Friend: restricted.ID, Public: restricted.Public, Share: model.Share{Until: now + 5, Then: presence.Area}}},
		Rooms:   []model.RoomRule{{Key: room.Key, ID: room.ID, Until: now + 9, Hidden: true}},
	})(db.Rules(ctx, me.ID))
}
