package routing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/presence"
)

func TestH3_WhoHasMissedAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		applied := int64(10)
		c := NewChanges(func() int64 { return applied })
		apply := func(number int64, user presence.UserID, m actors.Message) {
			c.Note([]transit.Delivery{{To: protocol.User(user), Message: m}})
			applied = number
		}
		missed := func(user presence.UserID, position int64) (missed bool) {
			c.unlessMissed(user, position, func(m bool) { missed = m })
			return missed
		}
		require.True(t, missed(1, 9), "this node knows nothing of entry 10")
		require.False(t, missed(1, 10))

		apply(13, 1, &protocol.ShareChanged{})
		apply(14, 2, &protocol.Noticed{})
		require.True(t, missed(1, 10))
		require.False(t, missed(1, 13))
		require.False(t, missed(1, 20), "the later entries are still to come here")
		require.False(t, missed(2, 10), "a notice changes no permission")

		time.Sleep(changesFor + 1)
		apply(15, 3, &protocol.FriendChanged{})
		require.True(t, missed(1, 10))
		time.Sleep(changesFor + 1)
		apply(16, 4, &protocol.Erased{})
		require.True(t, missed(2, 13), "entry 14 is forgotten")
		require.False(t, missed(1, 14))
		require.True(t, missed(3, 14))

		c.Distrust(time.Minute)
		_, current := c.position()
		require.False(t, current)
		require.True(t, missed(5, 16))
		applied = 30
		time.Sleep(time.Minute + 1)
		require.True(t, missed(5, 16), "the entries up to 30 were skipped")
		require.False(t, missed(5, 30))
	})
}
