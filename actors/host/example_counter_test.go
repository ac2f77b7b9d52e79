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
	h, err := host.Open(host.Default(), host.Ports{}, []host.Spec{{
		Kind: actors.FirstAppKind,
		New:  func(uint64, time.Time) actors.Core { return new(counter) },
	}}, nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	visits := actors.Address{Kind: actors.FirstAppKind, ID: 1}
	h.Start(visits, &actors.Begin{})
	fmt.Println(h.Ask(ctx, visits, func(actors.Ask) actors.Message { return next{} }))
	fmt.Println(h.Close(ctx))
	// Output:
	// 1 <nil>
	// <nil>
}
