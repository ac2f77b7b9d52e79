package host_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

type next struct{ actors.Returns[int] }

type counter int

func (c *counter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(next); ok {
		*c++
		m.Reply(out, int(*c), nil)
	}
}

func Example() {
	ctx := context.Background()
	h, err := host.New(host.Spec{
		Kind: actors.FirstAppKind,
		New:  func(uint64, time.Time) actors.Core { return new(counter) },
	})
	if err != nil {
		log.Fatal(err)
	}
	visits := actors.Address{Kind: actors.FirstAppKind, ID: 1}
	h.Start(visits, &actors.Begin{})
	fmt.Println(host.Ask(ctx, h, visits, next{}))
	fmt.Println(h.Close(ctx))
	// Output:
	// 1 <nil>
	// <nil>
}
