package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Big: each of many actors sends n pings to random others, one at a time, and answers theirs.

const (
	peerKind = rootKind + 1
	peers    = 120
)

type neighbours struct {
	actors.Msg
	all []actors.Address
}

type bigRoot struct{ join }

func (r *bigRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.expect(peers, out)
		all := make([]actors.Address, peers)
		for i := range all {
			all[i] = out.Spawn(peerKind, assign{boss: out.Self, id: i + 1, n: m.n})
		}
		for _, p := range all {
			out.Send(p, neighbours{all: all})
		}
	case subtotal:
		r.add(m.value, out)
	}
}

type peer struct {
	root          actors.Address
	all           []actors.Address
	random        random
	id, left, sum int
}

func (p *peer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		p.root, p.id, p.left, p.random = m.boss, m.id, m.n, random(m.id)
	case neighbours:
		p.all = m.all
		p.pingNext(out)
	case ping:
		out.Send(m.from, pong{value: m.value * p.id})
	case pong:
		p.sum += m.value
		p.left--
		p.pingNext(out)
	}
}

func (p *peer) pingNext(out *actors.Outbox) {
	if p.left == 0 {
		out.Send(p.root, subtotal{value: p.sum})
		return
	}
	out.Send(p.all[p.random.below(peers)], ping{from: out.Self, value: p.left})
}

func bigResult(n int) (sum int) {
	for id := 1; id <= peers; id++ {
		r := random(id)
		for left := n; left > 0; left-- {
			sum += left * (r.below(peers) + 1)
		}
	}
	return sum
}
