package main

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Radix sort: one Step sends n random numbers into a pipeline with a stage for each bit. A stage
// passes on a number whose bit is clear, and holds the others until it has seen all. The result
// weighs each number by its final position.

const (
	stageKind = rootKind + 1
	sortBits  = 16
)

type sortBy struct {
	actors.Msg
	next    actors.Address
	mask, n int
}

type sortRoot struct {
	asker        actors.Ask
	n, seen, sum int
}

func (r *sortRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker, r.n = out.Asker, m.n
		first := out.Self
		for bit := sortBits - 1; bit >= 0; bit-- {
			first = out.Spawn(stageKind, sortBy{next: first, mask: 1 << bit, n: m.n})
		}
		source := random(1)
		for range m.n {
			out.Send(first, number{value: source.below(1 << sortBits)})
		}
	case number:
		r.seen++
		r.sum += r.seen * m.value
		if r.seen == r.n {
			out.Reply(r.asker, r.sum)
		}
	}
}

type stage struct {
	next       actors.Address
	mask, left int
	held       []int
}

func (s *stage) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case sortBy:
		s.next, s.mask, s.left = m.next, m.mask, m.n
	case number:
		if m.value&s.mask == 0 {
			out.Send(s.next, m)
		} else {
			s.held = append(s.held, m.value)
		}
		if s.left--; s.left == 0 {
			for _, value := range s.held {
				out.Send(s.next, number{value: value})
			}
			out.Stop()
		}
	}
}

func radixSortResult(n int) (sum int) {
	values, source := make([]int, n), random(1)
	for i := range values {
		values[i] = source.below(1 << sortBits)
	}
	slices.Sort(values)
	for i, value := range values {
		sum += (i + 1) * value
	}
	return sum
}
