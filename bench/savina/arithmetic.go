package main

// random is the generator of Park and Miller, whose products fit Erlang's small integers. Its
// value is the seed, which must be positive.
type random int

func (r *random) below(limit int) int {
	*r = *r * 48271 % 2147483647
	return int(*r) % limit
}

func triangle(n int) int { return n * (n + 1) / 2 }

func pop[T any](queue *[]T) T {
	first := (*queue)[0]
	*queue = (*queue)[1:]
	return first
}
