package store

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// fifo holds batches in the order in which they came, counted in rows. It gives
// memory back as it empties.
type fifo struct {
	items []queued
	gone  int // items before this one are taken
	rows  int
	total int // batches ever popped
}

type queued struct {
	batch *model.Batch
	since time.Time
}

// weight is what a batch counts in the queue: a batch without fixes takes
// memory as well.
func weight(b *model.Batch) int { return max(1, len(b.Fixes)) }

func (f *fifo) push(q queued, rows int) {
	f.items = append(f.items, q)
	f.rows += rows
}

func (f *fifo) first() (queued, bool) {
	if f.gone == len(f.items) {
		return queued{}, false
	}
	return f.items[f.gone], true
}

// lastDelayed returns when the user's last batch with a CommitDelay came, within (from, to].
func (f *fifo) lastDelayed(user presence.UserID, from, to time.Time) (since time.Time, ok bool) {
	for i := len(f.items) - 1; i >= f.gone && f.items[i].since.After(from); i-- {
		if q := f.items[i]; q.batch.User == user && q.batch.CommitDelay > 0 && !q.since.After(to) {
			return q.since, true
		}
	}
	return time.Time{}, false
}

// through returns how many batches there are up to the last one of a user; 0 is any user.
func (f *fifo) through(user presence.UserID) int {
	n := len(f.items) - f.gone
	for n > 0 && user != 0 && f.items[f.gone+n-1].batch.User != user {
		n--
	}
	return n
}

// head returns the batches at the front that have at most most rows together,
// and the first in any case.
func (f *fifo) head(most int) []*model.Batch {
	var group []*model.Batch
	rows := 0
	for _, q := range f.items[f.gone:] {
		if rows += weight(q.batch); rows > most && len(group) > 0 {
			break
		}
		group = append(group, q.batch)
	}
	return group
}

// keepQueued is the capacity that is reused, 64 KiB. Regrowing it for each commit would allocate
// more for a fix than its batch takes.
const keepQueued = 2048

// pop takes n batches off the front.
func (f *fifo) pop(n int) {
	for i := range f.items[f.gone : f.gone+n] {
		q := &f.items[f.gone+i]
		f.rows -= weight(q.batch)
		*q = queued{}
	}
	f.gone += n
	f.total += n
	switch {
	case f.gone > len(f.items)/2 && cap(f.items) <= keepQueued:
		rest := copy(f.items, f.items[f.gone:])
		clear(f.items[rest:])
		f.items, f.gone = f.items[:rest], 0
	case f.gone > len(f.items)/2:
		f.items = append([]queued(nil), f.items[f.gone:]...)
		f.gone = 0
	}
}

// drain takes everything.
func (f *fifo) drain() []queued {
	left := f.items[f.gone:]
	f.items, f.gone = nil, 0
	return left
}
