package roomactor_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/presence"
)

// tally answers each vote, and saves after some of them and at its deadline.
type tally struct {
	Votes  []string
	missed bool
	wake   time.Time
	rand   *rand.Rand
}

type do struct {
	actors.Msg
	request any
}

func (c *tally) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	save := func() {
		state, _ := json.Marshal(c)
		out.Call(actors.RoomSave{State: state, Wake: c.wake})
	}
	switch m := m.(type) {
	case *actors.RoomBegan:
		_ = json.Unmarshal(m.State, c)
		c.missed, c.wake = m.Missed, m.Wake
	case do:
		if m.request != nil {
			out.Call(m.request)
		} else {
			save()
		}
		out.Reply(out.Asker, c.missed)
	case *actors.RoomEvent:
		switch m.Type {
		case actors.PeerSaid:
			c.Votes = append(c.Votes, m.Text)
			if out.Call(actors.RoomSendAbout{RoomSend: actors.RoomSend{Text: m.Text}, Users: []presence.PublicID{m.User}}); c.rand.IntN(4) == 0 {
				save()
			}
		case actors.DeadlinePassed:
			c.Votes, c.wake = append(c.Votes, "deadline"), time.Time{}
			save()
		case actors.PeerSignalled:
			out.Call(actors.RoomKick{User: m.User})
		}
	}
}

func newTally(seed uint64) (*actorstest.Room, *rand.Rand) {
	random := rand.New(rand.NewPCG(seed, 0))
	room := actorstest.NewRoom(func(uint64, time.Time) actors.Core { return &tally{rand: random} }, time.Unix(1e9, 0))
	room.Join("ann")
	return room, random
}

func savedVotes(t *testing.T, room *actorstest.Room) (votes []string, missed any) {
	missed, err := room.Ask(do{})
	require.NoError(t, err)
	var saved tally
	state, _ := room.Saved()
	require.NoError(t, json.Unmarshal(state, &saved))
	return saved.Votes, missed
}

func TestD6_EachMessageIsCountedAndAnsweredOnce(t *testing.T) {
	for seed := range uint64(200) {
		room, random := newTally(seed)
		var want, answered []string
		for i := range 45 {
			want = append(want, fmt.Sprint(i))
			room.Say("ann", want[i], nil)
			if fault := random.IntN(12); fault < 3 {
				[]func(){room.Stall, room.Restart, room.Drain}[fault]()
			}
		}
		room.Restart()
		votes, _ := savedVotes(t, room)
		require.Equal(t, want, votes, "seed %d", seed)
		for _, s := range room.Sent {
			answered = append(answered, s.Text)
		}
		require.Equal(t, want, answered, "seed %d", seed)
	}
}

func TestD6_MissedUntilTheNextSave(t *testing.T) {
	room, _ := newTally(1)
	room.Stall()
	for range 101 {
		room.Say("ann", "a", nil)
	}
	room.Drain()
	votes, missed := savedVotes(t, room)
	require.Equal(t, []any{100, true}, []any{len(votes), missed})
	room.Restart()
	votes, missed = savedVotes(t, room)
	require.Equal(t, []any{100, false}, []any{len(votes), missed})
}

func TestD6_ReplayPrecedesTheDeadline(t *testing.T) {
	room, _ := newTally(1)
	_, err := room.Ask(do{request: actors.RoomSave{Wake: room.Now().Add(time.Minute)}})
	require.NoError(t, err)
	room.Stall()
	for range 50 { // more than one round
		room.Say("ann", "a", nil)
	}
	room.RunFor(time.Hour)
	room.Restart()
	votes, _ := savedVotes(t, room)
	require.Equal(t, append(slices.Repeat([]string{"a"}, 50), "deadline"), votes)
}

func TestKit_RefusesWhatANodeRefuses(t *testing.T) {
	for _, request := range []any{
		actors.RoomSend{To: "ann", Text: "a"},
		actors.RoomSend{To: "bob", Data: []byte("1")},
		actors.RoomSendAbout{RoomSend: actors.RoomSend{Text: "a"}, Users: []presence.PublicID{""}},
		actors.RoomSave{State: make([]byte, actors.MaxRoomState+1)},
		actors.RoomSave{Wake: time.Unix(2e9, 0)},
		&actors.RoomSave{},
		actors.RoomKick{User: "owner"},
		actors.RoomKick{User: "bob"},
	} {
		room, _ := newTally(1)
		require.Panics(t, func() { room.Send(do{request: request}) }, "%T", request)

		room, _ = newTally(1)
		refusals := 0
		room.Refused = func(error) { refusals++ }
		_, err := room.Ask(do{request: request})
		require.Error(t, err)
		require.Equal(t, 1, refusals)
	}
}

func TestKit_ErasesKicksAndCloses(t *testing.T) {
	room, _ := newTally(1)
	room.Join("bob")
	room.Say("ann", "a", nil)
	room.Say("bob", "b", nil)
	room.Erase("bob")
	require.Len(t, room.Kept(), 2)
	room.Signal("ann", []byte("1"))
	require.Equal(t, []presence.PublicID{"ann"}, room.Kicked)
	require.Len(t, room.Kept(), 1, "the actor's answer to ann remains")
	_, err := room.Ask(do{request: actors.RoomClose{}})
	require.NoError(t, err)
	require.True(t, room.Ended())
}
