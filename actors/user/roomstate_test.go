package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// The link drops a state that it cannot decode, and delivers the Seated that follows.
func TestAStateThatNeverArrivesIsRequestedOnceASecond(t *testing.T) {
	cfg := user.Default()
	cfg.RoomsShared, cfg.RoomCheck = true, protocol.RoomCheck
	now, core := time.UnixMilli(1e12), user.New(&cfg, 1, 1)
	requests, sent, decodable := 0, uint64(1), false
	var step func(m actors.Message)
	step = func(m actors.Message) {
		var out actors.Outbox
		core.Step(now, m, &out)
		for _, e := range out.Effects {
			enter, ok := e.Message.(*protocol.Enter)
			if !ok {
				continue
			}
			if enter.Behind {
				requests, sent = requests+1, sent+1
				require.Less(t, requests, 100, "the user and the room loop")
			}
			if enter.Behind && decodable {
				step(&protocol.News{Room: 1, Tenure: 1, Sent: sent, News: &model.RoomNews{Event: model.RoomState, State: &model.RoomView{}}})
			}
			step(&protocol.Seated{Room: 1, Node: 3, Tenure: 1, Seq: enter.Seq, Sent: sent})
		}
	}
	pass := func(d time.Duration) {
		for end := now.Add(d); now.Before(end); {
			now = now.Add(100 * time.Millisecond)
			step(&actors.Tick{})
		}
	}
	step(&protocol.Attach{Conn: 7, Device: "phone"})
	step(&protocol.Join{Conn: 7, Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1, Tenure: 1}})
	step(&protocol.RoomFound{Room: 1, Owner: 3})
	require.Equal(t, 2, requests, "one for the join, and one repair")
	pass(3 * time.Second)
	require.Equal(t, 5, requests)

	decodable = true
	pass(time.Second)
	require.Equal(t, 6, requests)
	sent++
	step(&actors.Down{Actor: actors.Address{Kind: protocol.RoomKind, ID: 1, Node: 3}, Reason: actors.NoConnection})
	require.Equal(t, 7, requests, "after a repair, the next loss is repaired at once")
	pass(2 * protocol.RoomCheck)
	require.Equal(t, 7, requests)
}
