package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Fibonacci: each call of the naive recursion for the nth number is an actor.

const termKind = rootKind + 1

type computeTerm struct {
	actors.Msg
	parent actors.Address
	n      int
}

type fibonacciRoot struct{ asker actors.Ask }

func (r *fibonacciRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker = out.Asker
		out.Spawn(termKind, computeTerm{parent: out.Self, n: m.n})
	case subtotal:
		out.Reply(r.asker, m.value)
	}
}

type term struct {
	parent       actors.Address
	sum, pending int
}

func (t *term) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case computeTerm:
		if m.n <= 2 {
			out.Send(m.parent, subtotal{value: 1})
			out.Stop()
			return
		}
		t.parent, t.pending = m.parent, 2
		out.Spawn(termKind, computeTerm{parent: out.Self, n: m.n - 1})
		out.Spawn(termKind, computeTerm{parent: out.Self, n: m.n - 2})
	case subtotal:
		t.sum += m.value
		if t.pending--; t.pending == 0 {
			out.Send(t.parent, subtotal{value: t.sum})
			out.Stop()
		}
	}
}

func fibonacciResult(n int) int {
	previous, current := 0, 1
	for range n - 1 {
		previous, current = current, previous+current
	}
	return current
}
