package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Dining philosophers: each eats n times. An arbiter grants both forks or neither, and a
// philosopher who is denied asks again at once, so the number of messages depends on the schedule.

const (
	philosopherKind = rootKind + 1
	philosophers    = 20
)

type (
	hungry struct {
		actors.Msg
		from actors.Address
		seat int
	}
	granted struct{ actors.Msg }
	denied  struct{ actors.Msg }
	eaten   struct {
		actors.Msg
		seat, meal int
	}
	leaveTable struct{ actors.Msg }
)

type forkArbiter struct {
	asker       actors.Ask
	taken       [philosophers]bool
	seated, sum int
}

func (a *forkArbiter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		a.asker, a.seated = out.Asker, philosophers
		for seat := range philosophers {
			out.Spawn(philosopherKind, assign{boss: out.Self, id: seat, n: m.n})
		}
	case hungry:
		left, right := m.seat, (m.seat+1)%philosophers
		if a.taken[left] || a.taken[right] {
			out.Send(m.from, denied{})
			return
		}
		a.taken[left], a.taken[right] = true, true
		out.Send(m.from, granted{})
	case eaten:
		a.taken[m.seat], a.taken[(m.seat+1)%philosophers] = false, false
		a.sum += m.meal
	case leaveTable:
		if a.seated--; a.seated == 0 {
			out.Reply(a.asker, a.sum)
		}
	}
}

type philosopher struct {
	arbiter    actors.Address
	seat, left int
}

func (p *philosopher) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		p.arbiter, p.seat, p.left = m.boss, m.id, m.n
	case granted:
		out.Send(p.arbiter, eaten{seat: p.seat, meal: p.left})
		p.left--
	case denied:
	}
	if p.left == 0 {
		out.Send(p.arbiter, leaveTable{})
		out.Stop()
		return
	}
	out.Send(p.arbiter, hungry{from: out.Self, seat: p.seat})
}

func philosophersResult(n int) int { return philosophers * triangle(n) }
