package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// trace is what names an instance that has no heartbeat entry.
type trace struct {
	sweep       uint64    // the last that saw it
	seen        time.Time // when that was
	first, last time.Time // when the first and the last sweep began that saw the same; zero = none is through
	before      sketch    // what was seen from first to last
	bits        sketch    // what the last sweep has seen
	items       []registry.Item
	asked       bool // this sweep asks whether it has a tombstone
	registered  bool // this sweep has seen its registry entry
	recalled    bool // G was started for it
}

// stood reports whether sweeps that began span apart have seen the same. Once: to
// have been seen is enough.
func (tr *trace) stood(span time.Duration, once bool) bool {
	if tr == nil {
		return false
	}
	return once || (!tr.first.IsZero() && tr.last.Sub(tr.first) >= span)
}

// restart lets the next sweep be the first.
func (tr *trace) restart() { tr.first, tr.last = time.Time{}, time.Time{} }

// end is the end of a sweep that saw it.
func (tr *trace) end(began time.Time) {
	if tr.first.IsZero() || !tr.bits.within(&tr.before) {
		tr.first = began
	}
	tr.last, tr.before = began, tr.bits
}

// name notes that a row, an index or the registry (a zero Item) names i. It
// returns the subject if that has no heartbeat entry.
func (t *turn) name(i model.Instance, item registry.Item) *subject {
	s := t.find(i)
	switch {
	case i.Name == "":
		return nil
	case s != nil && s.listed:
		if s.beating && item.Room != "" {
			s.mend = append(s.mend, item)
		}
		return nil
	case i == t.stood.Instance: // its own instance will look after it
		return nil
	}
	if s = t.add(i); s == nil {
		return nil // the next sweep finds it again
	}
	if s.trace == nil {
		s.trace = &trace{}
	}
	t.follows(s, item)
	return s
}

// follows adds to the trace of s.
func (t *turn) follows(s *subject, item registry.Item) {
	sw, tr := t.sweep, s.trace
	if tr.sweep != sw.number {
		tr.sweep, tr.bits, tr.items, tr.asked, tr.registered = sw.number, sketch{}, nil, false, false
	}
	tr.seen = t.now
	tr.bits.add(item)
	if item.Room != "" && sw.kept < maxItems {
		sw.kept++
		tr.items = append(tr.items, item)
	}
	if !tr.asked && len(sw.ask) < maxItems {
		tr.asked = true
		sw.ask = append(sw.ask, s.row.Instance)
	}
}

// sketch remembers a set of rows, not exactly: what is new to it is new in nearly
// all cases. Rows that go are no news: others may take rooms over.
type sketch [16]uint64

func (s *sketch) add(item registry.Item) {
	const offset, prime = 14695981039346656037, 1099511628211 // FNV-1a
	h := uint64(offset)
	for _, part := range [...]string{string(item.Room), string(item.Peer)} {
		for i := range len(part) {
			h = (h ^ uint64(part[i])) * prime
		}
		h = (h ^ '/') * prime
	}
	h ^= h >> 32
	s[h/64%16] |= 1 << (h % 64)
}

// within reports whether o has all that s has.
func (s *sketch) within(o *sketch) bool {
	for i := range s {
		if s[i]&^o[i] != 0 {
			return false
		}
	}
	return true
}
