package kith

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMovedRoomAndGuestNames(t *testing.T) {
	c := New(Options{})
	s := &socket{client: c}
	hear := func(frame string) { require.NoError(t, s.onRoom([]byte(frame))) }
	hear(`{"room":"r","event":"state","v":1,"name":"Ride"}`)
	hear(`{"room":"r","event":"moved","v":4294967297}`)
	require.Equal(t, "Ride", c.Rooms()["r"].Name)
	hear(`{"room":"r","event":"state","v":4294967297,"n":4294967296,"name":"Ride"}`)
	hear(`{"room":"r","event":"message","n":4294967297,"user":"guest~a","name":"Sam","text":"hi"}`)
	require.Equal(t, []RoomMessage{{N: 1<<32 + 1, User: "guest~a", Name: "Sam", Text: "hi"}}, c.Rooms()["r"].Messages)
}

func TestR3_PeopleMoveBetweenPeersAndAbsent(t *testing.T) {
	c := New(Options{})
	absentAfter := func(frame string) []string {
		require.NoError(t, (&socket{client: c}).onRoom([]byte(frame)))
		return slices.Sorted(maps.Keys(c.Rooms()["r"].Absent))
	}
	require.Equal(t, []string{"eve"}, absentAfter(`{"room":"r","event":"state","v":1,"peers":[{"user":"bob"}],"absent":[{"user":"eve"}]}`))
	require.Equal(t, []string{"bob", "eve"}, absentAfter(`{"room":"r","event":"left","v":2,"user":"bob","absent":{"user":"bob"}}`))
	require.Equal(t, []string{"bob"}, absentAfter(`{"room":"r","event":"left","v":3,"user":"eve"}`))
	require.Empty(t, absentAfter(`{"room":"r","event":"peer","v":4,"peer":{"user":"bob"}}`))
}

func TestAbsentEventReplacesOneEntry(t *testing.T) {
	c := New(Options{})
	require.Equal(t, true, c.hello("")["absent_events"])
	for _, event := range []string{
		`"state","v":1,"peers":[{"user":"bob"}],"absent":[{"user":"eve","lat":1,"lng":2}]`,
		`"absent","absent":{"user":"eve"}`, `"absent","absent":{"user":"ann","ts":5}`, `"absent","absent":{"user":"bob"}`,
	} {
		require.NoError(t, (&socket{client: c}).onRoom([]byte(`{"room":"r","event":`+event+`}`)))
	}
	require.Equal(t, map[string]Peer{"eve": {User: "eve"}, "ann": {User: "ann", TS: 5}}, c.Rooms()["r"].Absent)
}

func TestShortEventsAreReportedAsStates(t *testing.T) {
	var last RoomEvent
	c := New(Options{OnRoom: func(e RoomEvent) { last = e }})
	require.Equal(t, true, c.hello("")["short_events"])
	for _, event := range []string{
		`"state","v":1,"n":2,"peers":[{"user":"bob"}],"messages":[{"n":1,"user":"bob"},{"n":2,"user":"max"}]`,
		`"retracted","user":"max"`, `"message","n":3,"user":"bob"`, `"edited","name":"Walk","until":9,"capacity":5`,
	} {
		require.NoError(t, (&socket{client: c}).onRoom([]byte(`{"room":"r","event":`+event+`}`)))
	}
	kept := []RoomMessage{{N: 1, User: "bob"}, {N: 3, User: "bob"}}
	require.Equal(t, kept, c.Rooms()["r"].Messages)
	require.Equal(t, RoomEvent{
		Room: "r", Event: "state", V: 1, RoomMessage: RoomMessage{N: 3}, Name: "Walk", Until: 9, Capacity: 5,
		Peers: []Peer{{User: "bob"}}, Messages: kept,
	}, last)
}

func TestR4_MessagesAroundAGapAreEventsOnceAndInOrder(t *testing.T) {
	var heard []uint64
	s := &socket{client: New(Options{OnRoom: func(e RoomEvent) {
		if e.Event == "message" {
			heard = append(heard, e.N)
		}
	}})}
	for _, event := range []string{
		`"state","n":1,"messages":[{"n":1}]`, `"message","n":3`, `"state","n":9,"messages":[{"n":1},{"n":2},{"n":3}]`,
		`"state","n":9,"messages":[{"n":3}]`, `"message","n":10`,
	} {
		require.NoError(t, s.onRoom([]byte(`{"room":"r","event":`+event+`}`)))
	}
	require.Equal(t, []uint64{2, 3, 10}, heard)
}

func TestR4_OnlyAKeptRoomGetsAnUnansweredMessageAgain(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		f.say(`{"type":"room","room":"kept","event":"state","keep":true}`)
		f.say(`{"type":"room","room":"plain","event":"state"}`)
		send := func(room string) <-chan error {
			return async(func() error {
				_, err := f.Room(t.Context(), "send", frame{"room": room, "text": "hi"})
				return err
			})
		}
		f.mute.Store(true)
		kept, plain := send("kept"), send("plain")
		key := f.take()[0]["key"]
		f.disconnect()
		require.ErrorIs(t, <-plain, ErrNotConnected)
		f.mute.Store(false)
		f.reconnect(0)
		require.NoError(t, <-kept)
		require.NotEmpty(t, key)
		sent := f.take()
		require.Equal(t, []any{nil, nil, key}, column(sent, "key"), "two joins, then the message")
		require.Equal(t, []any{true, true, nil}, column(sent, "rooms"), "a join of the client itself shows no position")
	})
}
