package life

// queue is a heap of timers, earliest first. Its entries hold their sort keys, and each has four
// children, because cache misses dominate the cost of a large heap.
type queue []entry

const arity = 4

type entry struct {
	at    int64  // in microseconds, which cover every year that a time.Time can print
	order uint64 // of setting
	timer *timer
}

func (e *entry) before(other *entry) bool {
	if e.at != other.at {
		return e.at < other.at
	}
	return e.order < other.order
}

// set adds e's timer, or moves it.
func (q *queue) set(e entry) {
	if e.timer.place == 0 {
		*q = append(*q, e)
		e.timer.place = len(*q)
	}
	q.settle(e.timer.place-1, e)
}

// remove does nothing if t is not set.
func (q *queue) remove(t *timer) {
	if t.place == 0 {
		return
	}
	hole, last := t.place-1, len(*q)-1
	filler := (*q)[last]
	(*q)[last], t.place = entry{}, 0
	if *q = (*q)[:last]; hole != last {
		q.settle(hole, filler)
	}
}

// settle moves a hole to where e belongs, and puts e there.
func (q queue) settle(hole int, e entry) {
	for hole > 0 && e.before(&q[(hole-1)/arity]) {
		hole = q.move((hole-1)/arity, hole)
	}
	for first := hole*arity + 1; first < len(q); first = hole*arity + 1 {
		earliest := first
		for child := first + 1; child < min(first+arity, len(q)); child++ {
			if q[child].before(&q[earliest]) {
				earliest = child
			}
		}
		if !q[earliest].before(&e) {
			break
		}
		hole = q.move(earliest, hole)
	}
	q[hole], e.timer.place = e, hole+1
}

// move fills a hole, and returns the new one.
func (q queue) move(from, hole int) int {
	q[hole] = q[from]
	q[hole].timer.place = hole + 1
	return from
}
