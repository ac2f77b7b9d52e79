package loader

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

func TestLoader(t *testing.T) {
	db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{})
	require.NoError(t, err)
	defer db.Close()
	ids := map[presence.PublicID]presence.UserID{}
	for _, name := range []presence.PublicID{"alice", "bob"} {
		u, _, err := db.Ensure(t.Context(), name, 1)
		require.NoError(t, err)
		ids[name] = u.ID
	}
	do := func(op store.Op) {
		_, err := db.Do(t.Context(), op, ids["alice"], ids["bob"], 1)
		require.NoError(t, err)
	}
	l := Loader{Store: db}
	do(store.Befriend)
	friends := l.LoadFriends(t.Context(), ids["alice"])
	require.False(t, friends.Gone)
	require.Len(t, friends.Friends, 1)
	require.Equal(t, friends.AsOf, friends.Friends[0].Rev)
	was := l.LoadFriend(t.Context(), ids["alice"], ids["bob"])
	require.True(t, was.Friends)
	do(store.Remove)
	is := l.LoadFriend(t.Context(), ids["alice"], ids["bob"])
	require.Greater(t, is.Friendship.Rev, was.Friendship.Rev, "the end is later than what it ended")
	require.Equal(t, &protocol.FriendLoaded{Friendship: model.Friendship{Friend: ids["bob"], Rev: is.Friendship.Rev}}, is)
	require.Equal(t, &protocol.FriendsLoaded{Gone: true}, l.LoadFriends(t.Context(), 12345))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	require.Error(t, l.LoadFriends(ended, ids["alice"]).Err)
	require.Error(t, l.LoadFriend(ended, ids["alice"], ids["bob"]).Err)
}
