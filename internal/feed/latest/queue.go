// Package latest provides a bounded queue that keeps only the newest value of each key.
package latest

import "sync"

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
type Queue[K comparable, V any] struct {
	limit int
	ready chan struct{}

	mu      sync.Mutex
	entries []entry[K, V] // circular; the length is a power of two
	head    uint64        // sequence number of the oldest entry
	index   map[K]uint64  // sequence number of each entry
	removed int           // entries that are not live
}

type entry[K comparable, V any] struct {
	key   K
	value V
	live  bool
}

// New returns a queue for at most limit keys. Its memory grows with use.
func New[K comparable, V any](limit int) *Queue[K, V] {
	return &Queue[K, V]{limit: limit, ready: make(chan struct{}, 1), entries: make([]entry[K, V], 1), index: map[K]uint64{}}
}

// Ready receives when the queue may have values. The receiver must then call Take.
func (q *Queue[K, V]) Ready() <-chan struct{} { return q.ready }

// Len is the number of values.
func (q *Queue[K, V]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.index) - q.removed
}

// Put queues a value without waiting.
func (q *Queue[K, V]) Put(key K, value V) Result {
	q.mu.Lock()
	defer q.mu.Unlock()
	if seq, ok := q.index[key]; ok {
		e := q.at(seq)
		if e.value = value; e.live {
			return Replaced
		}
		e.live = true
		q.removed--
		return Added
	}
	switch len(q.index) {
	case q.limit:
		return Full
	case len(q.entries):
		q.grow()
	case 0:
		q.signal()
	}
	seq := q.head + uint64(len(q.index))
	*q.at(seq), q.index[key] = entry[K, V]{key, value, true}, seq
	return Added
}

// Remove discards the value of a key, and reports whether there was one. The key counts
// towards the limit until Take passes it.
func (q *Queue[K, V]) Remove(key K) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	seq, ok := q.index[key]
	if !ok || !q.at(seq).live {
		return false
	}
	*q.at(seq) = entry[K, V]{key: key}
	q.removed++
	return true
}

// Take moves the oldest values into buffer, and returns the part that it filled.
func (q *Queue[K, V]) Take(buffer []V) []V {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := 0
	for ; n < len(buffer) && len(q.index) > 0; q.head++ {
		e := q.at(q.head)
		if e.live {
			buffer[n] = e.value
			n++
		} else {
			q.removed--
		}
		delete(q.index, e.key)
		*e = entry[K, V]{}
	}
	if len(q.index) > 0 {
		q.signal()
	}
	return buffer[:n]
}

func (q *Queue[K, V]) at(seq uint64) *entry[K, V] { return &q.entries[seq&uint64(len(q.entries)-1)] }

func (q *Queue[K, V]) grow() {
	larger := make([]entry[K, V], 2*len(q.entries))
	for seq := q.head; seq < q.head+uint64(len(q.entries)); seq++ {
		larger[seq&uint64(len(larger)-1)] = *q.at(seq)
	}
	q.entries = larger
}

func (q *Queue[K, V]) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}
