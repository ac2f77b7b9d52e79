package user

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The first report of a user's first session saves the horizon and reads the friendships. The read may win that race.
func TestU28_ALateFirstFixReachesTheFriendsOfAnEarlierRead(t *testing.T) {
	const old, recent presence.UserID = 2, 3
	cfg, now, out := Default(), time.UnixMilli(1_800_000_000_137), new(actors.Outbox)
	cfg.Cached = true
	s := New(&cfg, 1, 1)
	step := func(after time.Duration, m actors.Message) {
		now = now.Add(after)
		out.Reset()
		s.Step(now, m, out)
	}
	friends := []model.Friendship{{Friend: old, Rev: 1}, {Friend: recent, Rev: 9}}
	step(0, &protocol.Attach{Conn: 1, Device: "phone"})
	step(time.Second, &actors.Tick{})
	step(0, &protocol.FriendsLoaded{Self: "ann", Friends: friends[:1], AsOf: 8, Lead: &model.Lead{User: 1}})

	fix := model.Fix{Seq: 1, At: geo.Point{Lat: 525e6, Lng: 134e6}, TS: presence.Millis(now.Add(time.Minute).UnixMilli()), Accuracy: 10}
	step(time.Hour, NewReport(&model.Batch{User: 1, Device: "phone", Conn: 1, Fixes: []model.Fix{fix}}))
	step(0, &protocol.FriendsLoaded{Self: "ann", Friends: friends, AsOf: 13, Lead: &model.Lead{User: 1}})
	step(0, &protocol.Located{Asked: []presence.UserID{old, recent}, Online: []presence.UserID{old, recent}})

	shown := map[presence.UserID]bool{}
	for _, e := range out.Effects {
		if hello, ok := e.Message.(*protocol.Hello); ok {
			shown[presence.UserID(e.To.ID)] = hello.Told.Position != nil
		}
	}
	require.Equal(t, map[presence.UserID]bool{old: true, recent: false}, shown)
}

// A message about a later change can overtake the one about a new friend.
func TestU28_TheRecordDoesNotCountAnOvertakenFriendshipAsOld(t *testing.T) {
	cfg, now, out := Default(), time.UnixMilli(1_800_000_000_137), new(actors.Outbox)
	s, stored := New(&cfg, 1, 1), new(model.Lead)
	step := func(m actors.Message) {
		now = now.Add(time.Second)
		out.Reset()
		s.Step(now, m, out)
		for _, e := range out.Effects {
			if lead, ok := e.Value.(*model.Lead); ok {
				stored = lead
			}
		}
	}
	fix := model.Fix{Seq: 1, At: geo.Point{Lat: 525e6, Lng: 134e6}, TS: presence.Millis(now.UnixMilli()), Accuracy: 10}
	step(NewReport(&model.Batch{User: 1, Device: "phone", Fixes: []model.Fix{fix}}))
	step(&protocol.FriendsLoaded{Self: "ann", AsOf: 8, Lead: &model.Lead{User: 1}})
	step(&protocol.Located{})

	step(&protocol.ShareChanged{Friend: 2, Share: model.Share{Mode: presence.Area}, Rev: 10})
	require.EqualValues(t, 10, stored.Rev)
	step(&protocol.FriendChanged{Friendship: model.Friendship{Friend: 3, Rev: 9}, Friends: true})
	require.EqualValues(t, 8, stored.Rev)
}
