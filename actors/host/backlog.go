package host

// backlog is a shard's own queue: what its Cores send to each other.
type backlog = fifo[delivery]

// fifo is a queue that releases its memory when it runs empty after having been long.
type fifo[T any] struct {
	items []T
	head  int
}

// keepBacklog is the capacity that an empty fifo keeps: 96 KiB of deliveries.
const keepBacklog = 4096

func (q *fifo[T]) len() int { return len(q.items) - q.head }

func (q *fifo[T]) push(d T) {
	if q.head > keepBacklog && q.head > len(q.items)/2 {
		q.compact()
	}
	q.items = append(q.items, d)
}

func (q *fifo[T]) pop() T {
	d := q.items[q.head]
	q.items[q.head] = *new(T)
	if q.head++; q.head == len(q.items) {
		q.head = 0
		q.items = q.items[:0]
		if cap(q.items) > keepBacklog {
			q.items = nil
		}
	}
	return d
}

func (q *fifo[T]) compact() {
	n := copy(q.items, q.items[q.head:])
	clear(q.items[n:])
	q.items, q.head = q.items[:n], 0
}
