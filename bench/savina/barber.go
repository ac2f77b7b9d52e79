package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Sleeping barber: a factory creates n customers, and sends one who finds the waiting room full
// there again. The paper paces arrivals with busy loops. Here, a new customer arrives when one
// has been served, so that the messages are measured, and the retries do not grow as n squared.

const (
	waitingRoomKind = rootKind + 1 + iota
	barberKind
	customerKind
)

const (
	seats = 20
	// customersAtOnce exceeds the seats and the barber's chair, so that some are turned away.
	customersAtOnce = 25
)

type (
	openRoom struct {
		actors.Msg
		barber actors.Address
	}
	enter struct {
		actors.Msg
		customer actors.Address
	}
	serve struct {
		actors.Msg
		customer, room actors.Address
		waited         bool
	}
	nextCustomer struct{ actors.Msg }
	roomFull     struct{ actors.Msg }
	takeSeat     struct{ actors.Msg }
	cutBegun     struct{ actors.Msg }
	cutDone      struct {
		actors.Msg
		ordinal int
		waited  bool
	}
	turnedAway struct {
		actors.Msg
		customer actors.Address
	}
)

type customerFactory struct {
	join
	room   actors.Address
	toCome int
}

func (f *customerFactory) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		f.expect(m.n, out)
		f.toCome = m.n
		f.room = out.Spawn(waitingRoomKind, openRoom{barber: out.Spawn(barberKind, &actors.Begin{})})
		for range customersAtOnce {
			f.sendCustomer(out)
		}
	case turnedAway:
		out.Send(f.room, enter{customer: m.customer})
	case subtotal:
		f.sendCustomer(out)
		f.add(m.value, out)
	}
}

func (f *customerFactory) sendCustomer(out *actors.Outbox) {
	if f.toCome > 0 {
		out.Send(f.room, enter{customer: out.Spawn(customerKind, assign{boss: out.Self, id: f.toCome})})
		f.toCome--
	}
}

type waitingRoom struct {
	barber  actors.Address
	waiting []actors.Address
	awake   bool
}

func (r *waitingRoom) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case openRoom:
		r.barber = m.barber
	case enter:
		switch {
		case !r.awake:
			r.awake = true
			out.Send(r.barber, serve{customer: m.customer, room: out.Self})
		case len(r.waiting) == seats:
			out.Send(m.customer, roomFull{})
		default:
			r.waiting = append(r.waiting, m.customer)
			out.Send(m.customer, takeSeat{})
		}
	case nextCustomer:
		if r.awake = len(r.waiting) > 0; r.awake {
			out.Send(r.barber, serve{customer: pop(&r.waiting), room: out.Self, waited: true})
		}
	}
}

type barber struct{ cuts int }

func (b *barber) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(serve); ok {
		b.cuts++
		out.Send(m.customer, cutBegun{})
		out.Send(m.customer, cutDone{ordinal: b.cuts, waited: m.waited})
		out.Send(m.room, nextCustomer{})
	}
}

type customer struct {
	factory              actors.Address
	id, sum              int
	seated, waited, done bool
}

func (c *customer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		c.factory, c.id = m.boss, m.id
	case roomFull:
		out.Send(c.factory, turnedAway{customer: out.Self})
	case cutBegun:
		c.sum += c.id
	case takeSeat:
		c.seated = true
	case cutDone:
		c.sum += m.ordinal
		c.waited, c.done = m.waited, true
	}
	// takeSeat comes from the room, so the barber's messages may overtake it.
	if hasHeardAll := c.done && c.seated == c.waited; hasHeardAll {
		out.Send(c.factory, subtotal{value: c.sum})
		out.Stop()
	}
}

func barberResult(n int) int { return 2 * triangle(n) }
