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

// Each save has a row for every friend removed so far, so a save per removal would be quadratic.
func TestU24_RemovedFriendsCauseNoSaveAndGetNoLaterPosition(t *testing.T) {
	const friends, kept presence.UserID = 200, 2
	cfg, now, out := Default(), time.UnixMilli(1_800_000_000_137), new(actors.Outbox)
	cfg.Far, cfg.LastKnown = true, time.Hour
	s := New(&cfg, 1, 1)
	var saves []*model.LastKnown
	step := func(m actors.Message) {
		now = now.Add(time.Millisecond)
		out.Reset()
		s.Step(now, m, out)
		for _, e := range out.Effects {
			if save, ok := e.Value.(*model.LastKnown); ok {
				saves = append(saves, save)
			}
		}
	}
	report := func(seq uint64) {
		fix := model.Fix{Seq: seq, At: geo.Point{Lat: 525e6 + int32(seq), Lng: 134e6}, TS: presence.Millis(now.UnixMilli()), Accuracy: 10}
		step(NewReport(&model.Batch{User: 1, Device: "phone", Conn: 1, Fixes: []model.Fix{fix}}))
	}
	loaded := &protocol.FriendsLoaded{Self: "ann", AsOf: 8, Lead: &model.Lead{User: 1}}
	for id := range friends {
		loaded.Friends = append(loaded.Friends, model.Friendship{Friend: kept + id, Rev: 1})
	}
	step(&protocol.Attach{Conn: 1, Device: "phone"})
	report(1)
	now = now.Add(time.Second)
	step(&actors.Tick{})
	step(loaded)
	step(&protocol.Located{})
	step(&protocol.SaveLastKnown{})
	require.Len(t, saves, 1)

	for i, f := range loaded.Friends[1:] {
		f.Rev = 9 + uint64(i)
		step(&protocol.FriendChanged{Friendship: f, Reason: model.Unfriended})
	}
	require.Equal(t, 1, len(saves))

	now = now.Add(time.Second)
	report(2)
	step(&protocol.SaveLastKnown{})
	require.Len(t, saves, 2)
	for _, f := range loaded.Friends {
		require.Equal(t, f.Friend == kept, saves[1].For(f.Friend).Position != nil, f.Friend)
	}
}
