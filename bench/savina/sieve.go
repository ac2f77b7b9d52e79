package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Sieve of Eratosthenes: one Step sends the odd numbers below n into a pipeline of filters, which
// grows as primes are found. The result is the sum of the odd primes plus the number of rejections.

const (
	filterKind      = rootKind + 1
	primesPerFilter = 100
)

type endOfNumbers struct {
	actors.Msg
	root actors.Address
	sum  int
}

type sieveRoot struct{ asker actors.Ask }

func (r *sieveRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker = out.Asker
		first := out.Spawn(filterKind, number{value: 3})
		for candidate := 5; candidate < m.n; candidate += 2 {
			out.Send(first, number{value: candidate})
		}
		out.Send(first, endOfNumbers{root: out.Self})
	case subtotal:
		out.Reply(r.asker, m.value)
	}
}

type filter struct {
	primes []int
	next   actors.Address
	sum    int
}

func (f *filter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	isLast := f.next == actors.Address{}
	switch m := m.(type) {
	case number:
		switch {
		case f.divides(m.value):
			f.sum++
		case len(f.primes) < primesPerFilter:
			f.primes = append(f.primes, m.value)
			f.sum += m.value
		case isLast:
			f.next = out.Spawn(filterKind, m)
		default:
			out.Send(f.next, m)
		}
	case endOfNumbers:
		if isLast {
			out.Send(m.root, subtotal{value: m.sum + f.sum})
		} else {
			out.Send(f.next, endOfNumbers{root: m.root, sum: m.sum + f.sum})
		}
		out.Stop()
	}
}

func (f *filter) divides(candidate int) bool {
	for _, p := range f.primes {
		if candidate%p == 0 {
			return true
		}
	}
	return false
}

func sieveResult(n int) (sum int) {
	composite := make([]bool, n)
	for i := 3; i < n; i += 2 {
		if composite[i] {
			sum++
			continue
		}
		sum += i
		for multiple := 3 * i; multiple < n; multiple += 2 * i {
			composite[multiple] = true
		}
	}
	return sum
}
