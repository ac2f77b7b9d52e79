package actorstest_test

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

type next struct{ actors.Returns[int] }

type counter struct {
	actors.Row
	N int
}

func (c *counter) Users() []presence.PublicID { return nil }

func (c *counter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(next); ok {
		c.N++
		m.Reply(out, c.N, nil)
	}
}

func Example() {
	w := actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	w.Faults = actorstest.Faults{Delay: 50 * time.Millisecond, Reorder: true}
	w.Add(host.Spec{Kind: actors.FirstAppKind, New: actors.Persist(func() *counter { return &counter{} })}, true)
	visits := actors.Name{Kind: actors.FirstAppKind, Key: "visits"}
	fmt.Println(w.Request(visits, next{}))
	w.Kill(visits)
	fmt.Println(w.Request(visits, next{}))
	// Output:
	// 1 <nil>
	// 2 <nil>
}
