package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestReplaceFriends_VerifiesTheListThatFriendsReturns(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u := c.chooser()
		require.NoError(t, errorOf(c.db.SetShare(t.Context(), u.me, u.friend, presence.Area, second(9), nil)))
		me, err := c.db.UserByID(t.Context(), u.me)
		require.NoError(t, err)
		read, err := c.db.Friends(t.Context(), u.me)
		require.NoError(t, err)
		var verified map[presence.PublicID]*model.Friendship
		ctx := fence.Require(t.Context(), func(friends map[presence.PublicID]*model.Friendship) bool {
			verified = friends
			return false
		})
		require.ErrorIs(t, errorOf(c.db.ReplaceFriends(ctx, me.Public, nil)), fence.ErrOutdated)
		require.Len(t, verified, 1)
		require.Equal(t, read.Friends[0].Mine, verified[read.Friends[0].Public].Mine)
		require.Equal(t, 2, c.count("friendship"))
	})
}
