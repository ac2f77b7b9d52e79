package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Fork-join creation: one Step creates n actors, each of which answers once and stops.

const echoKind = rootKind + 1

type creationRoot struct{ join }

func (r *creationRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.expect(m.n, out)
		for i := 1; i <= m.n; i++ {
			out.Spawn(echoKind, ping{from: out.Self, value: i})
		}
	case subtotal:
		r.add(m.value, out)
	}
}

type echo struct{}

func (*echo) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(ping); ok {
		out.Send(m.from, subtotal{value: m.value})
		out.Stop()
	}
}
