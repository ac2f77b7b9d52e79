package user

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// A handover must neither refresh an old report nor let a coarse fix decide who is near.
func TestCheckpoint_SurvivesAHandover(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed = true, true
	const now = presence.Millis(1_800_000_000_000)
	precise := geo.Point{Lat: 1e7, Lng: 1e7}
	want := &actors.Checkpoint{
		Fixes: []presence.Fix{{At: precise, TS: now - 9000}, {At: geo.Point{Lat: 2e7}, TS: now - 9000, Accuracy: 50_000, Battery: 0.5}},
		Heard: now - 5000, Still: true, Tracked: true, Lasts: 2_700_000, Until: now + 3_600_000, Radius: 500,
		Devices: []actors.DeviceCheckpoint{{ID: "phone", Seq: 7, Last: now - 9000, Sent: now - 9000, Heard: now - 5000, Every: 900_000}},
		Near:    []presence.UserID{2, 3},
	}
	s := New(&cfg, 1, 99)
	s.Step(time.UnixMilli(int64(now)), &actors.Claimed{User: "alice", Session: 42, Resume: want}, new(actors.Outbox))
	require.EqualValues(t, 42, s.session)
	require.Equal(t, precise, s.at)
	require.False(t, s.listed, "no position is cached before the shares are known")
	require.Equal(t, want, (&turn{State: s, now: now}).checkpoint())

	require.True(t, (&turn{State: s, now: now}).cachesPosition())
	require.False(t, (&turn{State: s, now: want.Until}).cachesPosition(), "a renewal keeps no stale position")
}

func TestResume_TheFirstViewWaitsForAFriendWhoMovesToo(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed = true, true
	const now = presence.Millis(1_800_000_000_000)
	s := New(&cfg, 1, 1)
	step := func(m actors.Message) { s.Step(time.UnixMilli(int64(now)), m, new(actors.Outbox)) }
	step(&actors.Claimed{User: "alice", Session: 42, Resume: &actors.Checkpoint{Fixes: []presence.Fix{{TS: now}}, Heard: now}})
	step(&actors.FriendsLoaded{Self: "alice", Friends: []presence.Friendship{{Friend: 2, Public: "bob"}}})
	step(&actors.Located{Online: []presence.UserID{2}})
	greeting := actors.Told{From: 2, Version: 1, Answer: true, Heard: now, Position: &presence.Position{User: "bob"}}
	step(&greeting)
	require.True(t, s.resuming())
	reply := greeting
	reply.Version, reply.Answer, reply.Follows = 2, false, true
	step(&reply)
	require.False(t, s.resuming())
	require.True(t, (&turn{State: s}).find(2).has(near))
}
