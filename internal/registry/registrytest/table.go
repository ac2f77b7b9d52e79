package registrytest

import "sort"

// shared is what all tables of one Redis have in common.
type shared struct {
	last uint64   // number of the latest entry of any table; never goes back
	keep int      // how many steps can be taken back
	step []func() // how to take back the step under way, if keep > 0
	past [][]func()
}

// undo notes how to take back a change. Callers check keep first, so that
// nothing is allocated if nobody will ask.
func (s *shared) undo(f func()) { s.step = append(s.step, f) }

// swap sets *at to v as a part of the step under way, and returns the old value.
func swap[T any](s *shared, at *T, v T) T {
	old := *at
	if s.keep > 0 {
		s.undo(func() { *at = old })
	}
	*at = v
	return old
}

// end closes a step, which is what a replica gets whole or not at all.
func (s *shared) end() {
	if len(s.step) == 0 {
		return
	}
	if len(s.past) >= s.keep {
		n := copy(s.past, s.past[len(s.past)-s.keep+1:])
		clear(s.past[n:])
		s.past = s.past[:n]
	}
	s.past = append(s.past, s.step)
	s.step = nil
}

// back takes back the last k steps, as far as they are known, and says how many
// that were.
func (s *shared) back(k int) int {
	k = min(k, len(s.past))
	for i := range k {
		step := s.past[len(s.past)-1-i]
		for j := len(step) - 1; j >= 0; j-- {
			step[j]()
		}
	}
	clear(s.past[len(s.past)-k:])
	s.past = s.past[:len(s.past)-k]
	return k
}

// table is a map that is read in the order in which its entries came, and in
// pages that miss nothing which stays. The zero table is empty.
type table[K comparable, V any] struct {
	at    map[K]int
	slots []slot[K, V] // by number; holes in between
	holes int
}

type slot[K comparable, V any] struct {
	key    K
	value  V
	number uint64 // 0 = a hole
}

func (t *table[K, V]) len() int { return len(t.at) }

func (t *table[K, V]) get(k K) (V, bool) {
	if i, ok := t.at[k]; ok {
		return t.slots[i].value, true
	}
	var none V
	return none, false
}

func (t *table[K, V]) has(k K) bool {
	_, ok := t.at[k]
	return ok
}

func (t *table[K, V]) set(s *shared, k K, v V) {
	if i, ok := t.at[k]; ok {
		if s.keep > 0 {
			old := t.slots[i].value
			s.undo(func() { t.put(s, k, old) })
		}
		t.slots[i].value = v
		return
	}
	if s.keep > 0 {
		s.undo(func() { t.cut(k) })
	}
	t.put(s, k, v)
}

// del says whether k was there.
func (t *table[K, V]) del(s *shared, k K) bool {
	i, ok := t.at[k]
	if !ok {
		return false
	}
	if s.keep > 0 {
		old := t.slots[i].value
		s.undo(func() { t.put(s, k, old) })
	}
	t.cut(k)
	return true
}

func (t *table[K, V]) put(s *shared, k K, v V) {
	if i, ok := t.at[k]; ok {
		t.slots[i].value = v
		return
	}
	if t.at == nil {
		t.at = make(map[K]int)
	}
	s.last++
	t.at[k] = len(t.slots)
	t.slots = append(t.slots, slot[K, V]{k, v, s.last})
}

func (t *table[K, V]) cut(k K) {
	i, ok := t.at[k]
	if !ok {
		return
	}
	delete(t.at, k)
	t.slots[i] = slot[K, V]{}
	if t.holes++; t.holes > len(t.at)+8 {
		t.pack()
	}
}

func (t *table[K, V]) pack() {
	kept := t.slots[:0]
	for i := range t.slots {
		if t.slots[i].number != 0 {
			t.at[t.slots[i].key] = len(kept)
			kept = append(kept, t.slots[i])
		}
	}
	clear(t.slots[len(kept):])
	t.slots, t.holes = kept, 0
}

// all yields every entry. The table must not be changed meanwhile.
func (t *table[K, V]) all(yield func(K, V) bool) {
	for i := range t.slots {
		if t.slots[i].number != 0 && !yield(t.slots[i].key, t.slots[i].value) {
			return
		}
	}
}

// page calls f for at most n entries with a number above from, and returns the
// number of the last if there are more, else 0.
func (t *table[K, V]) page(from uint64, n int, f func(K, V)) uint64 {
	// A hole has no number of its own; it counts as what comes after it, which a
	// binary search cannot see. So holes are closed first.
	if t.holes > 0 {
		t.pack()
	}
	start := sort.Search(len(t.slots), func(i int) bool { return t.slots[i].number > from })
	end := min(start+n, len(t.slots))
	for i := start; i < end; i++ {
		f(t.slots[i].key, t.slots[i].value)
	}
	if end == len(t.slots) || end == start {
		return 0
	}
	return t.slots[end-1].number
}
