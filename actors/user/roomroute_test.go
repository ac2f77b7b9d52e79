package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

func TestRoomNewsOfAFormerOwnerIsDropped(t *testing.T) {
	cfg := user.Default()
	cfg.RoomsShared, cfg.RoomCheck = true, protocol.RoomCheck
	core := user.New(&cfg, 1, 1)
	step := func(m actors.Message) string { return scripttest.Step(core, time.UnixMilli(1e12), m) }
	news := func(tenure uint64, event model.RoomEvent) string {
		return step(&protocol.News{Room: 1, Tenure: tenure, News: &model.RoomNews{Event: event, State: &model.RoomView{}}})
	}
	const state = "tell conn=7 state v=0 n=0 peers=0 messages=0\n"
	step(&protocol.Attach{Conn: 7, Device: "phone"})
	step(&protocol.Join{Conn: 7, Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1, Tenure: 2}})
	require.Contains(t, step(&protocol.RoomFound{Room: 1, Owner: 3}), "start room:1@3 enter")

	require.Empty(t, news(1, model.RoomState), "the client may have seen tenure 2 on an earlier connection")
	require.Equal(t, state, news(2, model.RoomState))
	require.Empty(t, news(3, model.PeersMoved), "nothing of a tenure precedes its state")
	require.Equal(t, "tell conn=7 moved\n"+state, news(3, model.RoomState))
	require.Empty(t, news(2, model.RoomState))
	require.Empty(t, news(2, model.PeersMoved))
	require.NotContains(t, step(&protocol.Superseded{Session: 2}), "room:1", "a handover does not leave the room")
}

func TestRoomDownStartsTheRepair(t *testing.T) {
	cfg := user.Default()
	cfg.RoomsShared, cfg.RoomCheck = true, protocol.RoomCheck
	core := user.New(&cfg, 1, 1)
	step := func(m actors.Message) string { return scripttest.Step(core, time.UnixMilli(1e12), m) }
	down := &actors.Down{Actor: actors.Address{Kind: protocol.RoomKind, ID: 1, Node: 3}, Reason: actors.Panicked}
	step(&protocol.Join{Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1}})
	require.Contains(t, step(&protocol.RoomFound{Room: 1, Owner: 3}), "\nmonitor room:1@3")
	step(&protocol.Seated{Room: 1, Node: 3})
	require.Regexp(t, "start room:1@3 enter.*\nmonitor room:1@3", step(down))
	require.Empty(t, step(down), "an unconfirmed Enter is repeated by the timer")

	step(&protocol.RoomFound{Room: 1, Owner: 4})
	require.Regexp(t, "^demonitor room:1@4\nstart room:1@5 .*\nmonitor room:1@5", step(&protocol.RoomFound{Room: 1, Owner: 5}))
	require.Contains(t, step(&protocol.News{Room: 1, Visit: 1, Last: true, News: &model.RoomNews{}}), "demonitor room:1@5")
}

func TestAMessageToAFormerOwnerIsRefusedAtOnce(t *testing.T) {
	cfg := user.Default()
	cfg.RoomsShared, cfg.RoomCheck = true, protocol.RoomCheck
	core := user.New(&cfg, 1, 1)
	replies := func(m actors.Message) (asks []actors.Ask) {
		var out actors.Outbox
		core.Step(time.UnixMilli(1e12), m, &out)
		for _, e := range out.Effects {
			if e.Value == (protocol.RoomAnswer{Refusal: protocol.NotNow}) {
				asks = append(asks, e.Ask)
			}
		}
		return asks
	}
	for _, m := range []actors.Message{
		&protocol.Join{Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1}}, &protocol.RoomFound{Room: 1, Owner: 3},
		&protocol.Say{Ask: 1, Room: "r"}, &protocol.Say{Ask: 2, Room: "r"}, &protocol.Answered{Ask: 1}, &protocol.RoomFound{Room: 1, Owner: 3},
	} {
		require.Empty(t, replies(m))
	}
	require.Equal(t, []actors.Ask{2}, replies(&protocol.RoomFound{Room: 1, Owner: 4}))
	require.Empty(t, replies(&protocol.RoomFound{Room: 1, Owner: 5}))
}

func TestADeletedGuestWaitsOnceForTheRoomsReason(t *testing.T) {
	cfg, now := user.Default(), time.UnixMilli(1e12)
	var core *user.State
	step := func(m actors.Message) string { return scripttest.Step(core, now, m) }
	deleted := func() string {
		core = user.New(&cfg, presence.MaxUserID+2, 1)
		step(&protocol.Attach{Conn: 7, Device: "phone"})
		step(&protocol.Join{Conn: 7, Stay: model.Stay{Room: 1, ID: "r", Visit: 1}})
		step(&protocol.Report{Batch: &model.Batch{Device: "phone", Conn: 7, Fixes: []model.Fix{{At: point(t, 47, 9), Seq: 1, TS: 1e12}}}})
		return step(&protocol.FriendsLoaded{Gone: true})
	}

	require.NotContains(t, deleted(), "close conn=7")
	kicked := &model.RoomNews{Room: "r", Event: model.RoomClosed, Why: presence.WhyKicked}
	require.Contains(t, step(&protocol.News{Room: 1, Visit: 1, Last: true, News: kicked}), "tell conn=7 closed kicked")

	deleted()
	now = now.Add(cfg.Retry)
	step(&actors.Tick{})
	require.Contains(t, step(&protocol.FriendsLoaded{Gone: true}), "close conn=7 4001", "the room's message was lost")
}

func TestU30_ThePositionsOfAnUnreachableRoomAreWithdrawn(t *testing.T) {
	for _, cut := range []actors.Message{&protocol.NodesUnreachable{Nodes: otherNode()}, &protocol.NodesDied{Nodes: otherNode()}} {
		cfg := user.Default()
		cfg.RoomsShared, cfg.RoomCheck = true, protocol.RoomCheck
		core := user.New(&cfg, 1, 1)
		step := func(m actors.Message) string { return scripttest.Step(core, time.UnixMilli(1e12), m) }
		step(&protocol.Attach{Conn: 7, Device: "phone"})
		step(&protocol.Join{Conn: 7, Stay: model.Stay{Room: 1, ID: "r", User: 1, Public: "ben", Visit: 1}})
		step(&protocol.RoomFound{Room: 1, Owner: 1})
		for _, n := range []*model.RoomNews{
			{Event: model.RoomState, State: &model.RoomView{Peers: []presence.RoomPeer{{User: "ana"}, {User: "ben"}, {User: "cy"}}}},
			{Event: model.PeerCame, Peer: &presence.RoomPeer{User: "dan"}},
			{Event: model.PeerLeft, User: "cy"},
		} {
			step(&protocol.News{Room: 1, Tenure: 1, Sent: 1, News: n})
		}

		var out actors.Outbox
		core.Step(time.UnixMilli(1e12), cut, &out)
		require.Len(t, out.Effects, 1)
		require.Equal(t, []model.RoomPosition{{User: "ana"}, {User: "dan"}}, out.Effects[0].Value.(*model.RoomNews).Positions)
		require.Empty(t, step(cut))
		require.Contains(t, step(&protocol.Seated{Room: 1, Node: 1, Tenure: 1, Seq: 2, Sent: 3}), "enter", "it asks for the state")
	}
}
