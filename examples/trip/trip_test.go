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

// planned returns a room in which carl is due at the door in half an hour.
func planned(t *testing.T) *actorstest.Room {
	room := actorstest.NewRoom(newTrip, time.Date(2031, 5, 5, 12, 0, 0, 0, time.UTC))
	if _, err := room.Ask(plan{Courier: "carl", Lat: 47, Lng: 9.5, Due: room.Now().Add(30 * time.Minute)}); err != nil {
		t.Fatal(err)
	}
	return room
}

func fromDoor(metres float64) geo.Point {
	p, err := geo.FromDegrees(47+metres/111_195, 9.5)
	if err != nil {
		panic(err)
	}
	return p
}

func announced(t *testing.T, room *actorstest.Room, want ...string) {
	t.Helper()
	var got []string
	for _, s := range room.Sent {
		got = append(got, s.Text)
	}
	if want = append([]string{"Waiting for a courier."}, want...); !slices.Equal(got, want) {
		t.Fatalf("announced %q, want %q", got, want)
	}
}

func TestOnTime(t *testing.T) {
	room := planned(t)
	room.Join("ann")
	room.Join("carl")
	room.Move("ann", fromDoor(0))
	room.Move("carl", fromDoor(4000))
	announced(t, room)
	room.Move("carl", fromDoor(1400))
	room.Restart()
	room.Show("carl", &presence.Position{At: fromDoor(0), Precision: presence.Area})
	announced(t, room, "The courier is five minutes away.")
	room.Move("carl", fromDoor(20))
	room.RunFor(time.Hour)
	announced(t, room, "The courier is five minutes away.", "The courier has arrived.")
}

func TestLateWithNobodyOnline(t *testing.T) {
	room := planned(t)
	room.RunFor(29 * time.Minute)
	room.Restart()
	announced(t, room)
	room.RunFor(time.Minute)
	announced(t, room, "The courier is late.")
	if _, wake := room.Saved(); !wake.IsZero() {
		t.Fatal("the deadline is still pending")
	}
}

func TestErasedCourier(t *testing.T) {
	room := planned(t)
	room.Erase("carl")
	if state, _ := room.Saved(); bytes.Contains(state, []byte("carl")) {
		t.Fatal("the state names the courier")
	}
}

func TestInvalidDoorIsRefused(t *testing.T) {
	room := planned(t)
	if _, err := room.Ask(plan{Courier: "eve", Lat: 147}); err == nil {
		t.Fatal("the plan was accepted")
	}
	if state, _ := room.Saved(); !bytes.Contains(state, []byte("carl")) {
		t.Fatal("the earlier plan is lost")
	}
}

func TestStateThatCannotBeReadOrWrittenIsNotSaved(t *testing.T) {
	for name, m := range map[string]actors.Message{
		"unreadable": &actors.RoomBegan{State: []byte(`{"Plan":"of a later release"}`)},
		"unwritable": plan{Courier: "carl", Due: time.Date(10_000, 1, 1, 0, 0, 0, 0, time.UTC)},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Fatal("the actor continues, and would overwrite its saved state")
				}
			}()
			new(trip).Step(time.Time{}, m, &actors.Outbox{})
		})
	}
}
