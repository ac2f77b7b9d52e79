package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Cigarette smokers: an arbiter offers ingredients n times, each time to a random smoker, once
// the previous one has taken them.

const (
	smokerKind = rootKind + 1
	smokers    = 200
)

type startedSmoking struct{ actors.Msg }

type smokersArbiter struct {
	join
	smokers []actors.Address
	random  random
	left    int
}

func (a *smokersArbiter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		a.expect(smokers, out)
		a.left, a.random = m.n, 1
		for id := 1; id <= smokers; id++ {
			a.smokers = append(a.smokers, out.Spawn(smokerKind, assign{boss: out.Self, id: id}))
		}
		a.offer(out)
	case startedSmoking:
		a.left--
		a.offer(out)
	case subtotal:
		a.add(m.value, out)
	}
}

func (a *smokersArbiter) offer(out *actors.Outbox) {
	if a.left > 0 {
		out.Send(a.smokers[a.random.below(smokers)], number{value: a.left})
		return
	}
	for _, s := range a.smokers {
		out.Send(s, report{to: out.Self})
	}
}

type smoker struct {
	arbiter actors.Address
	id, sum int
}

func (s *smoker) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		s.arbiter, s.id = m.boss, m.id
	case number:
		out.Send(s.arbiter, startedSmoking{})
		s.sum += s.id * m.value
	case report:
		out.Send(m.to, subtotal{value: s.sum})
	}
}

func smokersResult(n int) (sum int) {
	r := random(1)
	for left := n; left > 0; left-- {
		sum += (r.below(smokers) + 1) * left
	}
	return sum
}
