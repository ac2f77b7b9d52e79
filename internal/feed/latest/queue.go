// Package latest provides a bounded queue that keeps only the newest value of each key.
package latest

import (
	"hash/maphash"
	"sync"
)

// Result says what Put did.
type Result uint8

// The results of Put.
const (
	Added    Result = iota
	Replaced        // an older value of the key was discarded
	Full            // the new value was discarded
)

// Queue is a FIFO in which a new value takes the place of an older one with the same key,
// so a busy key neither starves nor delays others. It is safe for concurrent use.
//
// Entries are numbered, and those of one hash bucket are chained from newest to oldest. A
// chain ends at a number below head, so Take need not update the index, as it would a map.
type Queue[K comparable, V any] struct {
	limit uint64
	seed  maphash.Seed
	ready chan struct{}

	mu         sync.Mutex
	entries    []entry[K, V] // circular; the length is a power of two
	buckets    []uint64      // number of the newest entry of each; as long as entries
	head, tail uint64        // numbers of the oldest entry and of the next one, from 1
	live       int
}

type entry[K comparable, V any] struct {
	key   K
	value V
	older uint64 // next in the chain
	live  bool   // false after Remove
}

// New returns a queue for at most limit keys. Its memory grows with use.
func New[K comparable, V any](limit int) *Queue[K, V] {
	return &Queue[K, V]{
		limit: uint64(limit), seed: maphash.MakeSeed(), ready: make(chan struct{}, 1),
		entries: make([]entry[K, V], 1), buckets: make([]uint64, 1), head: 1, tail: 1,
	}
}

// Ready receives when the queue may have values. The receiver must then call Take.
func (q *Queue[K, V]) Ready() <-chan struct{} { return q.ready }

// Len is the number of values.
func (q *Queue[K, V]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.live
}

// Put queues a value without waiting.
func (q *Queue[K, V]) Put(key K, value V) Result {
	hash := maphash.Comparable(q.seed, key)
	q.mu.Lock()
	defer q.mu.Unlock()
	e := q.find(key, hash)
	if e == nil {
		switch q.tail - q.head {
		case q.limit:
			return Full
		case uint64(len(q.entries)):
			q.grow()
		case 0:
			q.signal()
		}
		e = q.push(key, hash)
	}
	if e.value = value; e.live {
		return Replaced
	}
	e.live = true
	q.live++
	return Added
}

// Remove discards the value of a key, and reports whether there was one. The key counts
// towards the limit until Take passes it.
func (q *Queue[K, V]) Remove(key K) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	e := q.find(key, maphash.Comparable(q.seed, key))
	if e == nil || !e.live {
		return false
	}
	*e = entry[K, V]{key: key, older: e.older}
	q.live--
	return true
}

// Take moves the oldest values into buffer, and returns the part that it filled.
func (q *Queue[K, V]) Take(buffer []V) []V {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := 0
	for ; n < len(buffer) && q.head < q.tail; q.head++ {
		e := at(q.entries, q.head)
		if e.live {
			buffer[n] = e.value
			n++
		}
		*e = entry[K, V]{}
	}
	if q.live -= n; q.head < q.tail {
		q.signal()
	}
	return buffer[:n]
}

// at indexes a slice modulo its length, a power of two.
func at[T any](s []T, i uint64) *T { return &s[i&uint64(len(s)-1)] }

func (q *Queue[K, V]) find(key K, hash uint64) *entry[K, V] {
	for n := *at(q.buckets, hash); n >= q.head; n = at(q.entries, n).older {
		if e := at(q.entries, n); e.key == key {
			return e
		}
	}
	return nil
}

// push appends an entry without a value.
func (q *Queue[K, V]) push(key K, hash uint64) *entry[K, V] {
	e, bucket := at(q.entries, q.tail), at(q.buckets, hash)
	e.key, e.older, *bucket = key, *bucket, q.tail
	q.tail++
	return e
}

func (q *Queue[K, V]) grow() {
	old, end := q.entries, q.tail
	q.entries, q.buckets = make([]entry[K, V], 2*len(old)), make([]uint64, 2*len(old))
	for q.tail = q.head; q.tail < end; {
		from := at(old, q.tail)
		to := q.push(from.key, maphash.Comparable(q.seed, from.key))
		to.value, to.live = from.value, from.live
	}
}

func (q *Queue[K, V]) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}
