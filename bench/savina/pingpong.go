package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Ping-pong: two actors exchange n numbered pings and pongs, one at a time.

const pongerKind = rootKind + 1

type (
	ping struct {
		actors.Msg
		from  actors.Address
		value int
	}
	pong struct {
		actors.Msg
		value int
	}
)

type pinger struct {
	asker  actors.Ask
	ponger actors.Address
	sum    int
}

func (p *pinger) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		p.asker = out.Asker
		p.ponger = out.Spawn(pongerKind, ping{from: out.Self, value: m.n})
	case pong:
		p.sum += m.value
		if m.value == 1 {
			out.Reply(p.asker, p.sum)
			return
		}
		out.Send(p.ponger, ping{from: out.Self, value: m.value - 1})
	}
}

type ponger struct{}

func (*ponger) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(ping); ok {
		out.Send(m.from, pong{value: m.value})
	}
}
