package main

import (
	"context"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

type next struct{ actors.Returns[int] }

type counter struct{ n int }

func (c *counter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(next); ok {
		c.n++
		m.Reply(out, c.n, nil)
	}
}

func main() {
	h, err := host.New(host.Spec{Kind: 32, Name: "counter", New: func(uint64, time.Time) actors.Core { return &counter{} }})
	if err != nil {
		panic(err)
	}
	visits := actors.Address{Kind: 32, ID: 1}
	h.Start(visits, next{})
	fmt.Println(host.Ask(context.Background(), h, visits, next{})) // 2 <nil>
}
