package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Bounded buffer: producers make n items each, which a manager passes to idle consumers. A
// producer waits while the buffer is full.

const (
	producerKind = rootKind + 1 + iota
	consumerKind
)

const (
	producers  = 40
	consumers  = 40
	bufferSize = 50
)

type (
	produce struct{ actors.Msg }
	item    struct {
		actors.Msg
		from  actors.Address
		value int
	}
	exhausted struct{ actors.Msg }
	available struct {
		actors.Msg
		consumer actors.Address
	}
)

type bufferManager struct {
	join
	items        []int
	idle, paused []actors.Address // consumers and producers
	producing    int
}

func (b *bufferManager) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		b.expect(consumers, out)
		b.producing = producers
		for range consumers {
			b.idle = append(b.idle, out.Spawn(consumerKind, assign{boss: out.Self}))
		}
		for range producers {
			out.Send(out.Spawn(producerKind, assign{boss: out.Self, n: m.n}), produce{})
		}
	case item:
		b.onItem(m, out)
	case available:
		b.onAvailable(m.consumer, out)
		b.finishIfDrained(out)
	case exhausted:
		b.producing--
		b.finishIfDrained(out)
	case subtotal:
		b.add(m.value, out)
	}
}

func (b *bufferManager) onItem(m item, out *actors.Outbox) {
	if len(b.idle) > 0 {
		out.Send(pop(&b.idle), number{value: m.value})
	} else {
		b.items = append(b.items, m.value)
	}
	// Each producer that is not paused may have an item on its way.
	if len(b.items) >= bufferSize-producers {
		b.paused = append(b.paused, m.from)
	} else {
		out.Send(m.from, produce{})
	}
}

func (b *bufferManager) onAvailable(consumer actors.Address, out *actors.Outbox) {
	if len(b.items) == 0 {
		b.idle = append(b.idle, consumer)
	} else {
		out.Send(consumer, number{value: pop(&b.items)})
	}
	if len(b.paused) > 0 {
		out.Send(pop(&b.paused), produce{})
	}
}

func (b *bufferManager) finishIfDrained(out *actors.Outbox) {
	if drained := b.producing == 0 && len(b.idle) == consumers; drained {
		for _, c := range b.idle {
			out.Send(c, report{to: out.Self})
		}
	}
}

type producer struct {
	manager actors.Address
	left    int
}

func (p *producer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		p.manager, p.left = m.boss, m.n
	case produce:
		if p.left == 0 {
			out.Send(p.manager, exhausted{})
			out.Stop()
			return
		}
		out.Send(p.manager, item{from: out.Self, value: p.left})
		p.left--
	}
}

type consumer struct {
	manager actors.Address
	sum     int
}

func (c *consumer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		c.manager = m.boss
	case number:
		c.sum += m.value
		out.Send(c.manager, available{consumer: out.Self})
	case report:
		out.Send(m.to, subtotal{value: c.sum})
	}
}

func bufferResult(n int) int { return producers * triangle(n) }
