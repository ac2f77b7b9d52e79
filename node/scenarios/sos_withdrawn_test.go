package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// hasPosition reports whether the last frame of the SOS that a friend got has a position.
func (e *emergency) hasPosition(friend *rawClient) bool {
	calls := e.calls(friend)
	return calls[len(calls)-1].Lat != 0
}

func TestSOS_AHideFromOneFriendWithdrawsItsPositionAfterTheGracePeriod(t *testing.T) {
	const grace = 30 * time.Second
	begin := func(e *emergency) (phone *rawClient) {
		phone = e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(100))
		e.press(phone)
		e.shows(100)
		return phone
	}
	t.Run("a hide", func(t *testing.T) {
		onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
			e := newEmergency(tw)
			phone := begin(e)
			e.share("ben", "none")
			e.send(phone, e.fix(200))
			e.wait(grace - 10*time.Second)
			require.True(t, e.hasPosition(e.ben), "he cannot tell the hide from a closed app yet")
			e.wait(10 * time.Second)
			require.False(t, e.hasPosition(e.ben))
			require.True(t, e.hasPosition(e.cy))

			told := len(e.calls(e.ben))
			e.share("ben", "none")
			e.send(phone, e.fix(300))
			e.wait(2 * grace)
			require.Len(t, e.calls(e.ben), told, "he hears no more of it")
			e.share("ben", "exact")
			require.True(t, e.hasPosition(e.ben))
		})
	})
	inEmergency(t, "an area, and a sender who has gone offline", func(e *emergency) {
		begin(e).hangUp()
		e.wait(2 * grace)
		e.share("cy", "none")
		e.wait(grace)
		require.False(e.t, e.hasPosition(e.cy))
	})
	inEmergency(t, "the end of a timed share", func(e *emergency) {
		until := e.now.now().Add(time.Minute).UnixMilli()
		require.Equal(e.t, "ok", begin(e).request(msg{"type": "share", "user": "ben", "mode": "exact", "until": until, "then": "none"})["type"])
		e.wait(time.Minute + grace + 5*time.Second)
		require.False(e.t, e.hasPosition(e.ben))
	})
	inEmergency(t, "a hide that ends within the grace period", func(e *emergency) {
		begin(e)
		e.share("ben", "none")
		e.share("ben", "exact")
		e.wait(2 * grace)
		e.showsOnly(100)
	})
}
