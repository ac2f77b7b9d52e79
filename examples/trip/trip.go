package main

import (
	"encoding/json"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const (
	fiveMinutes = 1500 // metres, at a bicycle's 5 m/s
	atTheDoor   = 50   // metres
)

// plan tells a trip's actor who must be where by when. The answer is true once it is saved.
type plan struct {
	actors.Returns[bool]
	Courier  presence.PublicID
	Lat, Lng float64
	Due      time.Time // zero once the alarm is raised
}

func (p plan) door() (geo.Point, error) { return geo.FromDegrees(p.Lat, p.Lng) }

// trip is the actor of one room. All of it is saved.
type trip struct {
	Plan plan // zero = none, or the courier has arrived
	Near bool
}

func newTrip(uint64, time.Time) actors.Core { return &trip{} }

func (t *trip) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.RoomBegan:
		if len(m.State) == 0 { // a new room
			t.announce("Waiting for a courier.", out)
			t.save(out)
		} else if json.Unmarshal(m.State, t) != nil {
			panic("unknown state") // saves nothing, so the state is kept
		}
	case plan:
		if _, err := m.door(); err != nil {
			m.Reply(out, false, err)
			return
		}
		*t = trip{Plan: m}
		t.save(out)
		m.Reply(out, true, nil) // waits for the save
	case *actors.RoomEvent:
		t.onEvent(m, out)
	}
}

func (t *trip) onEvent(e *actors.RoomEvent, out *actors.Outbox) {
	switch courier := e.User == t.Plan.Courier; {
	case e.Type == actors.PeerMoved && courier:
		t.onMove(e.Position, out)
	case e.Type == actors.PeerErased && courier:
		*t = trip{}
		t.save(out)
	case e.Type == actors.DeadlinePassed:
		t.announce("The courier is late.", out)
		t.Plan.Due = time.Time{}
		t.save(out)
	}
}

func (t *trip) onMove(p *presence.Position, out *actors.Outbox) {
	door, err := t.Plan.door()
	if err != nil {
		panic(err) // Step refuses such a plan
	}
	switch metres := geo.Distance(p.At, door); {
	case metres <= atTheDoor && p.Precision == presence.Exact: // an area is 1 km wide
		t.announce("The courier has arrived.", out)
		*t = trip{}
		t.save(out)
	case metres <= fiveMinutes && !t.Near:
		t.announce("The courier is five minutes away.", out)
		t.Near = true
		t.save(out)
	}
}

// announce precedes the save that records it, so a crash between the two repeats the message
// instead of losing it. The key lets the room drop the repetition.
func (t *trip) announce(text string, out *actors.Outbox) {
	out.Call(actors.RoomSend{Text: text, Key: text + t.Plan.Due.UTC().Format(time.RFC3339)})
}

func (t *trip) save(out *actors.Outbox) {
	state, err := json.Marshal(t)
	if err != nil {
		panic(err) // an empty state must not replace the saved one
	}
	out.Call(actors.RoomSave{State: state, Wake: t.Plan.Due})
}
