package courier

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// appendMessage appends the fields of m. Told and Hello are most of the traffic, so they
// are packed by hand; all others are CBOR.
func appendMessage(b []byte, now presence.Micros, m actors.Message) (_ []byte, ok bool) {
	f := fields{b: b[:cap(b)], at: len(b), now: now}
	switch m := m.(type) {
	case *protocol.Told:
		told(&f, m)
	case *protocol.Hello:
		hello(&f, m)
	case *packed:
		return append(b, m.body...), true
	default:
		return appendCBOR(b, now, m)
	}
	return f.b[:f.at], true
}

// readMessage decodes a message of a known type, and stamps it with the sender's node.
func readMessage(b []byte, number byte, from mesh.Node, now presence.Micros) (_ actors.Message, ok bool) {
	f := fields{b: b, reading: true, now: now}
	switch number {
	case toldType:
		m := &protocol.Told{Node: from}
		told(&f, m)
		return m, !f.bad
	case helloType:
		m := &protocol.Hello{Told: &protocol.Told{Node: from}}
		hello(&f, m)
		return m, !f.bad
	}
	m := blank(number)
	return m, readCBOR(b, from, now, m)
}

func hello(f *fields, m *protocol.Hello) {
	share(f, &m.Share)
	word(f, &m.Rev)
	word(f, &m.AsOf)
	told(f, m.Told) // last: it may grow
}

// told goes through all fields of m. A new field goes last, after always.
func told(f *fields, m *protocol.Told) {
	p := m.Position
	if p == nil {
		p = new(presence.Position)
	}
	user(f, &m.From)
	word(f, &m.Version)
	choice(f, &m.Kind, protocol.SignedOff)
	flag(f, &m.Follows)
	flag(f, &m.Answer)
	flag(f, &m.Unconfirmed)
	measure(f, &m.Radius)
	millis(f, &m.Heard)
	point(f, &m.At)
	public(f, &p.User)
	point(f, &p.At)
	word(f, &p.TS) // the time that history has for the fix, so it is the same everywhere
	measure(f, &p.Accuracy)
	measure(f, &p.Speed)
	measure(f, &p.Heading)
	measure(f, &p.Battery)
	choice(f, &p.State, presence.Offline)
	choice(f, &p.Precision, presence.None)
	micros(f, &p.Born)
	word(f, &p.Lasts)
	f.bad = f.bad || p.Lasts < 0 || p.Lasts > model.LongestLasts
	f.always()
	flag(f, &m.Resumed)
	choice(f, &m.Grace, protocol.GraceOver)
	if f.reading && m.Kind == protocol.AtPosition {
		m.Position = p
	}
}

// share has its end by the clock on the wall, which a person has set.
func share(f *fields, s *model.Share) {
	choice(f, &s.Mode, presence.None)
	word(f, &s.Until)
	choice(f, &s.Then, presence.None)
}
