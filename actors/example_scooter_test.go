package actors_test

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

type reserve struct {
	actors.Returns[bool]
	Ticket string
}

type scooter struct {
	actors.Row
	Ticket string
}

func (s *scooter) Users() []presence.PublicID { return nil }

func (s *scooter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case reserve:
		if s.Ticket == "" {
			s.Ticket, s.Wake = m.Ticket, now.Add(10*time.Minute)
		}
		m.Reply(out, s.Ticket == m.Ticket, nil)
	case *actors.Due:
		s.Ticket = ""
	}
}

func Example() {
	w := actorstest.NewWorld(1, noon)
	w.Add(host.Spec{Kind: actors.FirstAppKind, New: actors.Persist(func() *scooter { return &scooter{} })}, true)
	s7 := actors.Name{Kind: actors.FirstAppKind, Key: "s7"}
	fmt.Println(w.Request(s7, reserve{Ticket: "first"}))
	fmt.Println(w.Request(s7, reserve{Ticket: "second"}))
	w.RunFor(11 * time.Minute)
	fmt.Println(w.Request(s7, reserve{Ticket: "second"}))
	// Output:
	// true <nil>
	// false <nil>
	// true <nil>
}
