package job

import "sync/atomic"

// Signal wakes any number of jobs. The zero value is ready to use.
type Signal struct{ next atomic.Pointer[chan struct{}] }

// Next returns a channel that the next Notify closes, or nil if s is nil.
func (s *Signal) Next() <-chan struct{} {
	for s != nil {
		if c := s.next.Load(); c != nil {
			return *c
		}
		s.next.CompareAndSwap(nil, new(make(chan struct{})))
	}
	return nil
}

// Notify never blocks.
func (s *Signal) Notify() {
	if c := s.next.Swap(nil); c != nil {
		close(*c)
	}
}
