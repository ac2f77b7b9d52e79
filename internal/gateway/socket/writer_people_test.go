package socket

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// TestGW11_NamesComeBeforeWhomTheyName: once a connection, and again on change.
func TestGW11_NamesComeBeforeWhomTheyName(t *testing.T) {
	s := newStage(t, nil)
	s.freeze()
	s.people.cards = map[presence.PublicID]presence.Card{"bob": {Name: "Bob", Color: "#3b62c4"}, "eve": {Name: "Eve"}}
	s.people.self.Card.Name = "Alice"
	c := s.dial()
	c.send(`{"type":"connect","token":%q}`, s.token("alice", time.Hour))
	require.Equal(t, "Alice", c.read()["name"])
	id := s.connID()
	near := func(full, entered bool, users ...presence.PublicID) {
		change := &model.Change{Full: full}
		for _, user := range users {
			change.Near = append(change.Near, model.Near{Position: &presence.Position{User: user}, Entered: entered})
		}
		s.hub.Push(id, change)
	}
	people := func(rows ...any) { require.Equal(t, message{"type": "people", "people": rows}, c.read()) }
	bob, eve := map[string]any{"user": "bob", "name": "Bob", "color": "#3b62c4"}, map[string]any{"user": "eve", "name": "Eve"}

	near(true, false, "bob", "nameless")
	people(bob)
	require.Len(t, c.read()["near"], 2)
	for _, full := range []bool{false, true} {
		near(full, full, "bob")
		require.Equal(t, "friends", c.read()["type"], "bob is known")
	}
	s.hub.Notify(id, model.Notice{Kind: model.Requested, User: "eve"})
	for {
		m := c.read()
		if m["type"] == "people" {
			require.Equal(t, message{"type": "people", "people": []any{eve}}, m)
			break
		}
		require.Equal(t, "friends", m["type"])
	}
	require.Equal(t, message{"type": "request", "user": "eve"}, c.read())

	s.people.mu.Lock()
	delete(s.people.cards, "bob")
	s.people.mu.Unlock()
	s.hub.Notify(id, model.Notice{Kind: model.Renamed, User: "bob"})
	people(map[string]any{"user": "bob"})

	// Without the database friends are shown all the same, and their names follow.
	s.people.mu.Lock()
	s.people.cards["dave"], s.people.nameless = presence.Card{Name: "Dave"}, ports.ErrUnavailable
	s.people.mu.Unlock()
	near(false, true, "dave")
	require.Equal(t, "friends", c.read()["type"])
	s.people.mu.Lock()
	s.people.nameless = nil
	s.people.mu.Unlock()
	s.pass(cardsAgain)
	near(false, false, "bob")
	people(map[string]any{"user": "dave", "name": "Dave"})
}

// A client is told of everybody, also if it has met more than a connection remembers.
func TestMeet_Bounds(t *testing.T) {
	c, p := &Conn{}, &pending{}
	for i := range 3 * mostMet {
		c.out.meet(p, presence.PublicID([]byte{byte('a' + i%26), byte('a' + i/26%26), byte('a' + i/676%26), byte('a' + i/17576)}))
	}
	require.Len(t, p.unmet, 3*mostMet)
	require.LessOrEqual(t, len(c.out.met), mostMet)
}
