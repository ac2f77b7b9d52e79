package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Fork-join throughput: one Step sends the numbers up to n to each of several actors in turn.

const (
	adderKind = rootKind + 1
	adders    = 60
)

type throughputRoot struct{ join }

func (r *throughputRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.expect(adders, out)
		all := make([]actors.Address, adders)
		for i := range all {
			all[i] = out.Spawn(adderKind, &actors.Begin{})
		}
		for i := 1; i <= m.n; i++ {
			for _, a := range all {
				out.Send(a, number{value: i})
			}
		}
		for _, a := range all {
			out.Send(a, report{to: out.Self})
		}
	case subtotal:
		r.add(m.value, out)
	}
}

type adder struct{ sum int }

func (a *adder) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case number:
		a.sum += m.value
	case report:
		out.Send(m.to, subtotal{value: a.sum})
	}
}

func throughputResult(n int) int { return adders * triangle(n) }
