package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Chameneos: creatures queue at a mall, which arranges n meetings of two. Both then take the
// complement of their colours, and queue again.

const (
	creatureKind = rootKind + 1
	creatures    = 100
	colours      = 3
)

type (
	hatch struct {
		actors.Msg
		mall   actors.Address
		colour int
	}
	meet struct {
		actors.Msg
		from   actors.Address
		colour int
	}
	changeColour struct {
		actors.Msg
		colour int
	}
)

type mall struct {
	join
	meetingsLeft int
	waiting      actors.Address
}

func (l *mall) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		l.expect(creatures, out)
		l.meetingsLeft = m.n
		for i := range creatures {
			out.Spawn(creatureKind, hatch{mall: out.Self, colour: i % colours})
		}
	case meet:
		switch {
		case l.meetingsLeft == 0:
			out.Send(m.from, report{to: out.Self})
		case l.waiting == actors.Address{}:
			l.waiting = m.from
		default:
			out.Send(l.waiting, m)
			l.waiting = actors.Address{}
			l.meetingsLeft--
		}
	case subtotal:
		l.add(m.value, out)
	}
}

type creature struct {
	mall             actors.Address
	colour, meetings int
}

func (c *creature) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case hatch:
		c.mall, c.colour = m.mall, m.colour
	case meet:
		c.colour = complement(c.colour, m.colour)
		c.meetings++
		out.Send(m.from, changeColour{colour: c.colour})
	case changeColour:
		c.colour = m.colour
		c.meetings++
	case report:
		out.Send(m.to, subtotal{value: c.meetings})
		out.Stop()
		return
	}
	out.Send(c.mall, meet{from: out.Self, colour: c.colour})
}

func complement(a, b int) int {
	if a == b {
		return a
	}
	return colours - a - b
}

func chameneosResult(n int) int { return 2 * n }
