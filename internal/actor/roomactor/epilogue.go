package roomactor

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Ended is a room that has ended while its deadline was pending. No node serves it any more, so
// its actor runs once more without it.
type Ended struct {
	Room     model.Room
	Tenure   uint64
	Loaded   Loaded
	Erased   []presence.PublicID
	Members  []presence.RoomPeer
	Messages []*presence.RoomMessage
}

// LastStep is a message for the actor of an Ended room. As a question, it is answered by true.
// The zero value only starts the actor.
type LastStep struct {
	actors.Msg
	Stop     bool
	vitals   *Vitals
	delivery delivery
}

// Skippable reports whether the actor goes on without this message if it causes a panic.
func (s *LastStep) Skippable() bool { return fromPeer(s.delivery.message) }

// Epilogue returns the messages for the actor, up to and including DeadlinePassed, and the
// RoomEnded that follows when the store has deleted the deadline.
func (e *Ended) Epilogue() (steps []*LastStep, end *LastStep) {
	vitals, saved := newVitals(&e.Room), &e.Loaded
	add := func(m actors.Message, muted bool) {
		steps = append(steps, &LastStep{vitals: vitals, delivery: delivery{message: m, muted: muted}})
	}
	add(&actors.RoomBegan{
		Room: e.Room.ID, Tenure: e.Tenure, State: saved.State, Wake: time.UnixMilli(int64(saved.Wake)),
		Members: e.Members, Until: time.UnixMilli(int64(e.Room.Until)),
		Missed: saved.Pruned > saved.Handled || saved.Unnumbered && len(e.Messages) > 0,
	}, false)
	for _, m := range e.Messages {
		if m.N > saved.Handled && !IsActor(m.User) {
			add(new(said(m)), m.N <= saved.Acted)
		}
	}
	for _, user := range e.Erased {
		add(&actors.RoomEvent{Type: actors.PeerErased, User: user}, false)
	}
	add(&actors.RoomEvent{Type: actors.DeadlinePassed}, false)
	ended := &actors.RoomEvent{Type: actors.RoomEnded, Why: presence.WhyEnded}
	return steps, &LastStep{Stop: true, vitals: vitals, delivery: delivery{message: ended}}
}

// lastStep passes on the Core's effects, except its requests to the room.
func (w *wrapper) lastStep(now time.Time, s *LastStep, out *actors.Outbox) {
	if w.permit != nil { // the room's own actor has yet to stop
		out.Stop()
		return
	}
	if m := s.delivery.message; m != nil {
		first := len(out.Effects)
		w.vitals = s.vitals
		w.run(now, m, out)
		w.collect(&step{now: millis(now), delivery: &s.delivery, exempt: true}, first, out)
	}
	if out.Asker != 0 {
		out.Reply(out.Asker, true)
	}
	if s.Stop {
		out.Stop()
	}
}
