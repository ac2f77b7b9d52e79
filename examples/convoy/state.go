package main

import (
	"encoding/json"
	"maps"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// version must rise with each change of state.
const version = 2

// state is what a convoy saves.
type state struct {
	Version int
	Behind  map[presence.PublicID]bool
	Votes   map[presence.PublicID]presence.PublicID // from voter to candidate; since version 2
}

// load panics on a state that it cannot read completely, as after a rollback: the next save would
// drop the fields that it does not know. The stored state, erasures and messages then wait for a
// newer release, and "room show" reports the failure.
func load(saved []byte) state {
	s := state{Behind: map[presence.PublicID]bool{}, Votes: map[presence.PublicID]presence.PublicID{}}
	if len(saved) > 0 && json.Unmarshal(saved, &s) != nil || s.Version > version {
		panic("a newer release has saved this state")
	}
	s.Version = version // a state of version 1 has no votes
	return s
}

func (s *state) save(out *actors.Outbox) { out.Call(actors.RoomSave{State: encode(s)}) }

// encode panics on a value that JSON refuses, so that the Step saves and sends nothing.
func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

// forget removes all mentions of the users that gone selects.
func (s *state) forget(gone func(presence.PublicID) bool) {
	maps.DeleteFunc(s.Behind, func(user presence.PublicID, _ bool) bool { return gone(user) })
	maps.DeleteFunc(s.Votes, func(voter, candidate presence.PublicID) bool { return gone(voter) || gone(candidate) })
}
