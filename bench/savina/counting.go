package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Counting: one Step sends n increments to a counter, and then asks for the count.

const counterKind = rootKind + 1

type increment struct{ actors.Msg }

type countingRoot struct{ asker actors.Ask }

func (r *countingRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker = out.Asker
		counter := out.Spawn(counterKind, &actors.Begin{})
		for range m.n {
			out.Send(counter, increment{})
		}
		out.Send(counter, report{to: out.Self})
	case subtotal:
		out.Reply(r.asker, m.value)
	}
}

type counter struct{ count int }

func (c *counter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case increment:
		c.count++
	case report:
		out.Send(m.to, subtotal{value: c.count})
	}
}
