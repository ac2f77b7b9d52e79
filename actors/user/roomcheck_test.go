package user

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestPeersOfARoomRepeatEnterTogether(t *testing.T) {
	cfg := Default()
	cfg.RoomCheck = protocol.RoomCheck
	slots := map[presence.Millis]bool{}
	for room := range model.RoomKey(3) {
		for now := presence.Millis(1e12); now < 1e12+5000; now += 37 {
			peer := turn{State: New(&cfg, 1, 1), now: now}
			wait := peer.untilRoomCheck(room)
			require.LessOrEqual(t, wait, protocol.RoomCheck)
			require.Greater(t, wait, protocol.RoomCheck-time.Second)
			slots[(now+millis(wait))%1000] = true
		}
	}
	require.Len(t, slots, 3, "each room has its own time within the second")
}
