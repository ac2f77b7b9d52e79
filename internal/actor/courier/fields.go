package courier

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// fields goes through the fields of a message, in either direction: it puts them into b,
// or takes them from it. So each field is one line, and both directions agree. Numbers
// have a fixed size, little-endian.
//
// New fields go last, and none is ever taken out: an older version passes over what it
// does not know, and what an older version did not send stays zero.
type fields struct {
	b       []byte
	at      int // in b; b itself stays, since to change it costs a write barrier each time
	reading bool
	short   bool            // b has ended before the last field
	bad     bool            // something cannot be true, or an enumeration has a newer value
	now     presence.Micros // by this node's clock
}

// next returns the next n bytes, nil if there are none left to read.
func (f *fields) next(n int) []byte {
	if len(f.b)-f.at < n && !f.reading {
		b := slices.Grow(f.b, n)
		f.b = b[:cap(b)]
	}
	if len(f.b)-f.at < n {
		f.bad = f.bad || len(f.b) > f.at // it ends within a field
		f.at, f.short = len(f.b), true
		return nil
	}
	f.at += n
	return f.b[f.at-n : f.at]
}

// always says that every version has had the fields so far.
func (f *fields) always() { f.bad = f.bad || f.short }

func word[T ~uint64 | ~int64](f *fields, p *T) {
	b := f.next(8)
	switch {
	case b == nil:
	case f.reading:
		*p = T(binary.LittleEndian.Uint64(b))
	default:
		binary.LittleEndian.PutUint64(b, uint64(*p))
	}
}

func half(f *fields, p *uint32) {
	b := f.next(4)
	switch {
	case b == nil:
	case f.reading:
		*p = binary.LittleEndian.Uint32(b)
	default:
		binary.LittleEndian.PutUint32(b, *p)
	}
}

// measure is a float that is unknown (NaN) or finite.
func measure(f *fields, p *float32) {
	bits := math.Float32bits(*p)
	if half(f, &bits); f.reading {
		*p = math.Float32frombits(bits)
	}
	f.bad = f.bad || math.IsInf(float64(*p), 0)
}

// choice is an enumeration; last is its last value.
func choice[T ~uint8](f *fields, p *T, last T) {
	b := f.next(1)
	switch {
	case b == nil:
	case f.reading:
		*p = T(b[0])
		f.bad = f.bad || *p > last
	default:
		b[0] = byte(*p)
	}
}

func flag(f *fields, p *bool) {
	var b uint8
	if *p {
		b = 1
	}
	if choice(f, &b, 1); f.reading { // what is sent is others' too
		*p = b == 1
	}
}

func point(f *fields, p *geo.Point) {
	lat, lng := uint32(p.Lat), uint32(p.Lng)
	half(f, &lat)
	half(f, &lng)
	if f.reading {
		p.Lat, p.Lng = int32(lat), int32(lng)
		f.bad = f.bad || !p.Valid()
	}
}

func user(f *fields, p *presence.UserID) {
	word(f, p)
	f.bad = f.bad || f.reading && *p > presence.MaxUserID
}

// public is a public id, or "".
func public(f *fields, p *presence.PublicID) {
	size := uint8(len(*p))
	choice(f, &size, math.MaxUint8)
	b := f.next(int(size))
	if !f.reading {
		copy(b, *p)
	} else if size > 0 {
		id, err := presence.ParseExistingID(string(b))
		*p, f.bad = id, f.bad || err != nil
	}
}

// A time by this node's clock crosses as its age, since the other node's clock may say
// something else. What it takes to get there counts as nothing: the time comes out that
// much later. 0, which is no time, stays 0.

const noAge = math.MinInt64

// mostAhead is more than what is told of an area says that its user was heard in the
// future: until the next tick, and half a minute longer.
const mostAhead = presence.Micros(presence.AreaTick+60_000) * 1000

func micros(f *fields, p *presence.Micros) {
	age := int64(noAge)
	if *p != 0 {
		age = int64(f.now - *p)
	}
	word(f, &age)
	if f.reading && age != noAge {
		*p = timeOfAge(f.now, age)
	}
}

// timeOfAge returns the time age microseconds before now, clamped to what is possible.
func timeOfAge(now presence.Micros, age int64) presence.Micros {
	return now - presence.Micros(min(max(age, -int64(mostAhead)), int64(now)-1))
}

func millis(f *fields, p *presence.Millis) {
	at := presence.Micros(*p) * 1000
	micros(f, &at)
	if f.reading {
		*p = presence.Millis(at / 1000)
	}
}
