package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Thread ring: a token makes n hops around a ring of actors.

const (
	ringMemberKind = rootKind + 1
	ringSize       = 100
)

type (
	follow struct {
		actors.Msg
		root, next actors.Address
	}
	token struct {
		actors.Msg
		left, sum int
	}
)

type ringRoot struct{ asker actors.Ask }

func (r *ringRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker = out.Asker
		last := out.Spawn(ringMemberKind, &actors.Begin{})
		next := last
		for range ringSize - 1 {
			next = out.Spawn(ringMemberKind, follow{root: out.Self, next: next})
		}
		out.Send(last, follow{root: out.Self, next: next})
		out.Send(last, token{left: m.n})
	case subtotal:
		out.Reply(r.asker, m.value)
	}
}

type ringMember struct{ root, next actors.Address }

func (r *ringMember) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case follow:
		r.root, r.next = m.root, m.next
	case token:
		if m.left == 0 {
			out.Send(r.root, subtotal{value: m.sum})
			return
		}
		out.Send(r.next, token{left: m.left - 1, sum: m.sum + m.left})
	}
}
