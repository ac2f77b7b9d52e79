package main

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// riding returns a room whose leader is "owner".
func riding() *actorstest.Room {
	room := actorstest.NewRoom(newConvoy, time.Date(2031, 5, 5, 12, 0, 0, 0, time.UTC))
	for _, user := range []presence.PublicID{"owner", "ann", "bob", "eve"} {
		room.Join(user)
	}
	return room
}

func north(metres float64) geo.Point {
	p, err := geo.FromDegrees(47+metres/111_195, 9.5)
	if err != nil {
		panic(err)
	}
	return p
}

func sent(t *testing.T, room *actorstest.Room, want ...string) {
	t.Helper()
	var got []string
	for _, s := range room.Sent {
		got = append(got, s.Text+string(s.To)+string(s.Data))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("sent %q, want %q", got, want)
	}
}

func TestFallingBehind(t *testing.T) {
	const report = "bob is more than 300 m from the leader."
	room := riding()
	room.Move("owner", north(0))
	room.Move("ann", north(-250))
	room.Show("eve", &presence.Position{At: north(-500), Precision: presence.Area})
	room.Move("bob", north(-400))
	room.Restart()
	room.Move("bob", north(-450))
	sent(t, room, report)
	room.Move("bob", north(-100))
	room.Move("bob", north(-400))
	sent(t, room, report, report)

	room.Erase("bob")
	if saved, _ := room.Saved(); bytes.Contains(saved, []byte("bob")) || len(room.Kept()) > 0 {
		t.Fatal("the state or the chat names an erased user")
	}
}

func TestSecretVote(t *testing.T) {
	room := riding()
	against := []byte(`{"kick":"eve"}`)
	room.Signal("ann", against)
	room.Restart()
	room.Signal("ann", against)
	room.Signal("eve", []byte(`{"kick":"owner"}`))
	room.Signal("bob", against)
	sent(t, room, `ann"1 of 2 votes."`, `ann"1 of 2 votes."`, `eve"Send {\"kick\": USER} with a member other than the leader."`,
		"eve was voted out.", `bob"2 of 2 votes."`)
	if !slices.Equal(room.Kicked, []presence.PublicID{"eve"}) {
		t.Fatalf("kicked %q", room.Kicked)
	}
}

func TestOlderStateIsUpgraded(t *testing.T) {
	if s := load([]byte(`{"Version":1,"Behind":{"bob":true}}`)); s.Version != version || !s.Behind["bob"] || s.Votes == nil {
		t.Fatalf("loaded %+v", s)
	}
}

// newer is a later release, which saves a field that this one does not know.
type newer struct{}

const newerState = `{"Version":3,"Route":"north"}`

func (newer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if _, ok := m.(*actors.RoomBegan); ok {
		out.Call(actors.RoomSave{State: []byte(newerState)})
	}
}

func TestNewerStateSurvivesARollback(t *testing.T) {
	release := func(uint64, time.Time) actors.Core { return newer{} }
	room := actorstest.NewRoom(func(id uint64, now time.Time) actors.Core { return release(id, now) }, time.Now())
	release = newConvoy
	defer func() {
		if saved, _ := room.Saved(); recover() == nil || string(saved) != newerState {
			t.Fatalf("the actor has accepted a newer state, and saved %s", saved)
		}
	}()
	room.Restart()
}
