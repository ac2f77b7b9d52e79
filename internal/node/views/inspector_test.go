package views

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestFriendLooksAreSortedNamedAndFew(t *testing.T) {
	var online []user.FriendState
	var rows []model.Friendship
	for id := presence.UserID(1); id <= 300; id++ {
		standing := user.StandsFar
		if id%10 == 0 {
			standing = user.StandsNear
		}
		online = append(online, user.FriendState{User: id, Standing: standing})
		rows = append(rows, model.Friendship{Friend: id, Public: presence.PublicID(strings.Repeat("z", int(id%7)) + "u")})
	}
	online = append(online, user.FriendState{User: 999, Standing: user.StandsNear}) // no friend any more
	looks := friendLooks(online, rows)
	require.Len(t, looks, ports.MostFriendLooks)
	for i, l := range looks {
		require.NotEmpty(t, l.User)
		require.Equal(t, i < 30, l.Standing == "near")
		if i > 0 && looks[i-1].Standing == l.Standing {
			require.LessOrEqual(t, looks[i-1].User, l.User)
		}
	}
	require.Equal(t, user.StandsFar, online[0].Standing, "what was given is as it was")
}
