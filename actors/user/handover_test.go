package user

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A handover must neither refresh an old report nor lose the precise fix before a coarse one.
func TestCheckpoint_SurvivesAHandover(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed = true, true
	const now = presence.Millis(1_800_000_000_000)
	precise := geo.Point{Lat: 1e7, Lng: 1e7}
	want := &protocol.Checkpoint{
		Fixes: []model.Fix{{At: precise, TS: now - 9000}, {At: geo.Point{Lat: 2e7}, TS: now - 9000, Accuracy: 50_000, Battery: 0.5}},
		Heard: now - 5000, Still: true, Tracked: true, Lasts: 2_700_000, Until: now + 3_600_000, Radius: 500,
		Devices: []protocol.DeviceCheckpoint{{ID: "phone", Seq: 7, Last: now - 9000, Sent: now - 9000, Heard: now - 5000, Every: 900_000}},
		Near:    []presence.UserID{2, 3},
	}
	want.Devices[0].Motion = protocol.Motion{Sighting: model.DeviceSighting{Vouched: now - 5000}, Precise: want.Fixes[0]}
	s := New(&cfg, 1, 99)
	s.Step(time.UnixMilli(int64(now)), &protocol.Claimed{User: "alice", Session: 42, Resume: want}, new(actors.Outbox))
	require.EqualValues(t, 42, s.session)
	require.Equal(t, precise, s.lastPrecise())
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
	step(&protocol.Claimed{User: "alice", Session: 42, Resume: &protocol.Checkpoint{Fixes: []model.Fix{{TS: now}}, Heard: now}})
	step(&protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2, Public: "bob"}}})
	step(&protocol.Located{Online: []presence.UserID{2}})
	greeting := protocol.Told{From: 2, Version: 1, Answer: true, Heard: now, Position: &presence.Position{User: "bob"}}
	step(&greeting)
	require.True(t, s.resuming())
	reply := greeting
	reply.Version, reply.Answer, reply.Follows = 2, false, true
	step(&reply)
	require.False(t, s.resuming())
	require.True(t, (&turn{State: s}).find(2).has(near))
}

// move hands a session over, and returns the new one and the effects of its start.
func move(t *testing.T, old *State, now time.Time) (*State, *actors.Outbox) {
	var out actors.Outbox
	old.Step(now, &protocol.HandOver{Ask: 1, Session: old.session + 1e6}, &out)
	c := out.Effects[0].Value.(*protocol.Checkpoint)
	require.NotNil(t, c.Carried)
	out.Reset()
	s := New(old.cfg, old.id, 1)
	s.Step(now, &protocol.Claimed{User: "alice", Session: old.session + 1e6, Resume: c}, &out)
	return s, &out
}

// loggedIn is alice, whose friend 2 is online and far away.
func loggedIn(now time.Time, share model.Share) *State {
	cfg := Default()
	cfg.Cached, cfg.Routed, cfg.Far, cfg.MaxSpeed = true, true, true, 0
	s := New(&cfg, 1, 1)
	for _, m := range []actors.Message{
		&protocol.Attach{Conn: 1, Device: "phone"},
		reportAt(now, 1, geo.Point{Lat: 1e7}),
		&protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2, Public: "bob", Mine: share, Rev: 1}}},
		&protocol.Located{Online: []presence.UserID{2}, Nodes: []mesh.Node{7}},
		&protocol.Remembered{},
		farFriend(now, 1),
	} {
		s.Step(now, m, new(actors.Outbox))
	}
	return s
}

func reportAt(now time.Time, seq uint64, at geo.Point) *protocol.Report {
	fix := model.Fix{At: at, Seq: seq, TS: presence.Millis(now.UnixMilli())}
	return &protocol.Report{Batch: &model.Batch{User: 1, Conn: 1, Device: "phone", Fixes: []model.Fix{fix}}}
}

func farFriend(now time.Time, v model.Version) *protocol.Told {
	return &protocol.Told{From: 2, Node: 7, Version: v, Radius: 8449, Heard: presence.Millis(now.UnixMilli()), Position: &presence.Position{User: "bob"}}
}

func TestU22_AMoveShowsAreaFriendsNothingNew(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_500)
	s := loggedIn(now, model.Share{Mode: presence.Area})
	shown := s.area.shown.At
	s.Step(now, reportAt(now, 2, geo.Point{Lat: 1e7 + 2e5}), new(actors.Outbox))
	s, out := move(t, s, now)
	greetings := 0
	for _, e := range out.Effects {
		require.NotContains(t, []actors.EffectKind{protocol.LoadFriendsEffect, protocol.LocateEffect}, e.Kind)
		if told, ok := e.Message.(*protocol.Told); ok {
			greetings++
			require.True(t, told.At == shown && told.Position.Precision == presence.Area)
			require.EqualValues(t, 7, e.To.Node)
		}
	}
	require.Equal(t, 1, greetings)
	s.Step(now, &protocol.Attach{Conn: 1, Device: "phone"}, out)
	s.Step(now.Add(10*time.Minute), &actors.Tick{}, out)
	for s.area.saving != 0 {
		s.Step(now.Add(10*time.Minute), &protocol.Remembered{}, out)
	}
	require.True(t, s.area.shown.At != shown, "the next tick shows the move")
}

func TestU22_AShareEndsAtTheNewHome(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	s, out := move(t, loggedIn(now, model.Share{Until: presence.Millis(now.UnixMilli() + 1000), Then: presence.None}), now)
	out.Reset()
	s.Step(now.Add(time.Second), &actors.Tick{}, out)
	require.Equal(t, protocol.NotShared, out.Effects[0].Message.(*protocol.Told).Kind)
}

func TestU22_TheGraceOfAHideEndsAtTheNewHome(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	s, _ := move(t, loggedIn(now, model.Share{}), now)
	s.Step(now, &protocol.ShareChanged{Share: model.Share{Mode: presence.None}, Rev: 1000}, new(actors.Outbox))
	s, out := move(t, s, now.Add(10*time.Second))
	s.Step(now.Add(10*time.Second), &protocol.Attach{Conn: 1, Device: "phone"}, out)
	out.Reset()
	s.Step(now.Add(s.cfg.Grace), &actors.Tick{}, out)
	require.True(t, slices.ContainsFunc(out.Effects, func(e actors.Effect) bool {
		told, ok := e.Message.(*protocol.Told)
		return ok && told.Grace == protocol.GraceOver
	}))
}

func TestU22_TheFarListWaitsForTheAnswers(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	s, out := move(t, loggedIn(now, model.Share{}), now)
	s.Step(now, &protocol.ListFriends{Ask: 1}, out)
	for _, m := range []actors.Message{farFriend(now, 2), &protocol.Subscribed{From: 2}, farFriend(now, 3)} {
		s.Step(now, m, out)
	}
	i := slices.IndexFunc(out.Effects, func(e actors.Effect) bool { return e.Kind == actors.Reply })
	require.Len(t, out.Effects[i].Value, 1)
}

func TestResume_ASlowReadCausesNoIncompleteView(t *testing.T) {
	for name, c := range map[string]struct{ read, wait time.Duration }{
		"the user's read":   {read: 25 * time.Second, wait: 10 * time.Second},
		"the friend's read": {read: time.Second, wait: 29 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Default()
			cfg.Cached, cfg.Routed = true, true
			now := time.UnixMilli(1_800_000_000_000)
			s := New(&cfg, 1, 1)
			step := func(after time.Duration, m actors.Message) {
				now = now.Add(after)
				s.Step(now, m, new(actors.Outbox))
			}
			heard := presence.Millis(now.UnixMilli())
			step(0, &protocol.Claimed{User: "alice", Session: 42, Resume: &protocol.Checkpoint{Fixes: []model.Fix{{TS: heard}}, Heard: heard}})
			step(0, &protocol.Attach{Conn: 1, Device: "phone"})
			step(c.read, &actors.Tick{})
			step(0, &protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2, Public: "bob"}}})
			step(0, &protocol.Located{Online: []presence.UserID{2}})
			step(c.wait-time.Second, &actors.Tick{})
			require.True(t, s.resuming())
			step(time.Second, &actors.Tick{})
			require.False(t, s.resuming())
		})
	}
}

// Bob is listed as online and does not answer, as when his node has just died.
func TestResume_TheFirstViewWaitsForTheRecoveryOfAFriendWhomItMayShow(t *testing.T) {
	const began = presence.Millis(1_800_000_000_000)
	devices := []protocol.DeviceCheckpoint{{}}
	for name, c := range map[string]struct {
		from  protocol.Checkpoint
		waits bool
	}{
		"after a crash":              {protocol.Checkpoint{}, true},
		"after a crash and a move":   {protocol.Checkpoint{Devices: devices, Restored: true}, true},
		"after a move with bob near": {protocol.Checkpoint{Devices: devices, Near: []presence.UserID{2}}, true},
		"after a move":               {protocol.Checkpoint{Devices: devices, Near: []presence.UserID{3}}, false},
	} {
		cfg := Default()
		cfg.Cached, cfg.Routed = true, true
		s := New(&cfg, 1, 1)
		step := func(after presence.Millis, m actors.Message) {
			s.Step(time.UnixMilli(int64(began+after)), m, new(actors.Outbox))
		}
		c.from.Fixes, c.from.Heard, c.from.Until = []model.Fix{{TS: began}}, began, began+millis(cfg.Grace)
		step(0, &protocol.Claimed{User: "alice", Session: 42, Resume: &c.from})
		step(0, &protocol.Attach{Conn: 1, Device: "phone"})
		step(0, &protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2, Public: "bob"}}})
		step(0, &protocol.Located{Online: []presence.UserID{2}})
		require.True(t, s.resuming(), name)
		step(resumeRead, &actors.Tick{})
		require.Equal(t, c.waits, s.resuming(), name)
	}
}

// resumedAlice returns a session that continues after a crash and has read its one friendship.
// step advances the time, and returns the effects of a message.
func resumedAlice() (s *State, step func(time.Duration, actors.Message) []actors.Effect) {
	cfg := Default()
	cfg.Cached, cfg.Routed, cfg.Published = true, true, true
	now := time.UnixMilli(1_800_000_000_000)
	s = New(&cfg, 1, 1)
	step = func(after time.Duration, m actors.Message) []actors.Effect {
		var out actors.Outbox
		now = now.Add(after)
		s.Step(now, m, &out)
		return out.Effects
	}
	heard := presence.Millis(now.UnixMilli())
	step(0, &protocol.Claimed{User: "alice", Session: 42, Resume: &protocol.Checkpoint{Fixes: []model.Fix{{TS: heard}}, Heard: heard, Until: heard + 20_000}})
	step(0, &protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2, Public: "bob"}}})
	return s, step
}

func TestResume_TheFirstViewWaitsForACompleteLookup(t *testing.T) {
	for _, searched := range []bool{false, true} { // no node has the users of a dead one
		s, step := resumedAlice()
		step(0, &protocol.Attach{Conn: 1, Device: "phone"})
		step(time.Second, &protocol.Located{Partial: true, Searched: searched})
		require.True(t, s.resuming(), "bob may be online")
		step(time.Second, &actors.Tick{})
		require.True(t, s.resuming(), "the second lookup is in progress")
		step(0, &protocol.Located{})
		require.False(t, s.resuming())
	}
}

func TestU16_TheEndOfAResumedSessionEndsTheStoredView(t *testing.T) {
	for name, located := range map[string]*protocol.Located{"bob has not answered": {Online: []presence.UserID{2}}, "bob is offline": {}} {
		t.Run(name, func(t *testing.T) {
			_, step := resumedAlice()
			step(0, located)
			gone := func(effects []actors.Effect) (friends []presence.UserID) {
				for _, e := range effects {
					if change, ok := e.Value.(*model.Transition); ok && !change.Near {
						friends = append(friends, change.Friend)
					}
				}
				return friends
			}
			stored := []presence.UserID{2}
			require.Empty(t, gone(step(0, &protocol.Review{Near: stored, Spare: stored, ListMissing: true})))
			require.Equal(t, stored, gone(step(20*time.Second, &actors.Tick{})))
		})
	}
}

// A crash can lose a fix that friends have seen and that the client has yet to resend.
func TestResume_FriendsKeepALaterPosition(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed = true, true
	const now = presence.Millis(1_800_000_000_000)
	at := time.UnixMilli(int64(now))
	before, lost := geo.Point{Lat: 1000}, geo.Point{Lat: 5000}
	// step returns what the user tells the friend.
	step := func(s *State, messages ...actors.Message) (told []actors.Message) {
		var out actors.Outbox
		for _, m := range messages {
			s.Step(at, m, &out)
		}
		for _, e := range out.Effects {
			if e.Kind == actors.Send {
				told = append(told, e.Message)
			}
		}
		return told
	}
	found := func(self presence.PublicID, friend presence.UserID) []actors.Message {
		return []actors.Message{
			&protocol.FriendsLoaded{Self: self, Friends: []model.Friendship{{Friend: friend, Public: "friend"}}},
			&protocol.Located{Online: []presence.UserID{friend}},
		}
	}
	bob, alice := New(&cfg, 2, 1), New(&cfg, 1, 1)
	exchange := func(toBob []actors.Message) geo.Point {
		for len(toBob) > 0 {
			toBob = step(alice, step(bob, toBob...)...)
		}
		view := (&turn{State: bob, now: now}).nearby()
		require.Len(t, view, 1)
		return view[0].Position.At
	}
	step(bob, append([]actors.Message{reportAt(at, 1, geo.Point{Lat: 1})}, found("bob", 1)...)...)
	step(alice, reportAt(at, 2, lost))
	require.Equal(t, lost, exchange(step(alice, found("alice", 2)...)))

	alice = New(&cfg, 1, 1)
	step(alice, &protocol.Claimed{User: "alice", Session: 1e6, Resume: &protocol.Checkpoint{Fixes: []model.Fix{{At: before, TS: now - 30_000}}, Heard: now - 30_000}})
	require.Equal(t, lost, exchange(step(alice, found("alice", 2)...)))
	require.Equal(t, lost, exchange(step(alice, &protocol.Attach{Conn: 1, Device: "phone"}, &protocol.Rest{Conn: 1, Device: "phone"})), "an acknowledged fix is not sent again")

	moved := (&turn{State: alice, now: now}).checkpoint()
	moved.Carried = nil
	alice = New(&cfg, 1, 1)
	step(alice, &protocol.Claimed{User: "alice", Session: 2e6, Resume: moved})
	require.Equal(t, lost, exchange(step(alice, found("alice", 2)...)), "at a third home")
	require.Equal(t, lost, exchange(step(alice, &protocol.Rest{Device: "phone"})))
}

// The old home can write its cache entry between the new home's claim and the handover. If
// it told the device's older connection to reconnect, that would replace the newer one.
func TestHandover_TheOlderConnectionIsReplacedIfTheClaimIsNoticedFirst(t *testing.T) {
	for name, c := range map[string]struct {
		after time.Duration
		then  actors.Message
		conn  model.ConnID
		want  model.CloseCode
	}{
		"during the move":          {time.Second, &actors.Tick{}, 1, model.Replaced},
		"after the move failed":    {time.Minute, &actors.Tick{}, 1, model.Moved},
		"after a newer connection": {time.Second, &protocol.Attach{Conn: 2, Device: "phone"}, 2, model.Moved},
	} {
		t.Run(name, func(t *testing.T) {
			now := time.UnixMilli(1_800_000_000_500)
			s := loggedIn(now, model.Share{})
			var offered, out actors.Outbox
			s.Step(now, &protocol.Offer{Ask: 1, Device: "phone"}, &offered)
			require.Equal(t, protocol.MoveNow, offered.Effects[0].Value)
			now = now.Add(c.after)
			s.Step(now, c.then, new(actors.Outbox))
			s.Step(now, &protocol.Superseded{Session: s.session + 1e6}, &out)
			var want actors.Outbox
			protocol.Close(&want, c.conn, c.want)
			require.Equal(t, want.Effects, slices.DeleteFunc(out.Effects, func(e actors.Effect) bool { return e.Kind != protocol.CloseEffect }))
		})
	}
}

// Alice's client may still show a friend who has blocked her meanwhile, so her view does not wait longer.
func TestU29_CrowdedServersDoNotDelayAResumedView(t *testing.T) {
	now, cfg := presence.Millis(1_800_000_000_000), Default()
	cfg.Cached, cfg.Routed, cfg.Crowded = true, true, crowdedUntil(now+60_000)
	s := New(&cfg, 1, 1)
	step := func(m actors.Message) { s.Step(time.UnixMilli(int64(now)), m, new(actors.Outbox)) }
	step(&protocol.Claimed{User: "alice", Session: 42, Resume: &protocol.Checkpoint{Fixes: []model.Fix{{TS: now}}, Heard: now, CutOff: true}})
	require.True(t, (&turn{State: s, now: now}).checkpoint().CutOff, "a further move keeps it")
	step(&protocol.Attach{Conn: 1, Device: "phone"})
	step(&protocol.FriendsLoaded{Self: "alice", Friends: []model.Friendship{{Friend: 2}}})
	step(&protocol.Located{Online: []presence.UserID{2}})
	require.True(t, s.resuming())
	now += 30_000
	step(&actors.Tick{})
	require.False(t, s.resuming())
}

type crowdedUntil presence.Millis

func (c crowdedUntil) UntilFor(presence.UserID) presence.Millis { return presence.Millis(c) }

// The first report waits for the answers of friends, which have not come when the user changes homes.
func TestHandOver_KeepsADepartureThatWaitsForFriends(t *testing.T) {
	cfg := Default()
	cfg.Cached, cfg.Routed = true, true
	now, school := time.UnixMilli(1_800_000_000_000), geo.Point{Lat: 1e7}
	fence := model.Fence{ID: "school", At: school, Radius: 150, Rev: 2, Side: model.Inside, TS: presence.Millis(now.UnixMilli()) - 60_000}
	walking := reportAt(now, 1, geo.Offset(school, 400, 0))
	walking.Batch.Fixes[0].Speed = 1.5
	s := New(&cfg, 1, 1)
	for _, m := range []actors.Message{
		&protocol.Attach{Conn: 1, Device: "phone"},
		walking,
		&protocol.FriendsLoaded{
			Self: "alice", AsOf: 2, Lead: &model.Lead{}, Friends: []model.Friendship{{Friend: 2, Public: "bob", Rev: 1}},
			Watchlist: &model.Watchlist{Rev: 2, Fences: []model.Fence{fence}},
		},
		&protocol.Located{Online: []presence.UserID{2}, Nodes: []mesh.Node{7}},
	} {
		s.Step(now, m, new(actors.Outbox))
	}
	require.Equal(t, model.Inside, s.watching().Fences[0].Side)

	s, out := move(t, s, now)
	s.Step(now, &protocol.Attach{Conn: 2, Device: "phone"}, out)
	s.Step(now.Add(time.Second), farFriend(now, 1), out)
	s.Step(now.Add(3*time.Minute), &protocol.Rest{Conn: 2, Device: "phone"}, out)
	departed := slices.ContainsFunc(out.Effects, func(e actors.Effect) bool {
		o, ok := e.Value.(*model.Observation)
		return ok && o.Kind == model.PlaceAlert && !o.Stays
	})
	require.True(t, departed)
}
