package host

// dispatcher runs mailboxes on parked goroutines, whose stacks have already grown. When
// all of them are busy it starts a new one, so no mailbox waits for another.
type dispatcher chan func()

// newDispatcher parks the given number of goroutines until done is closed.
func newDispatcher(parked int, done <-chan struct{}) dispatcher {
	d := make(dispatcher)
	for range parked {
		go func() {
			// A plain receive costs much less than a select that includes done.
			for run := <-d; run != nil; run = <-d {
				run()
			}
		}()
	}
	go func() {
		<-done
		for range parked {
			d <- nil
		}
	}()
	return d
}

// Schedule implements actor.Dispatcher.
func (d dispatcher) Schedule(run func()) {
	select {
	case d <- run:
	default:
		go run()
	}
}

// Throughput is the number of chunks, about half a millisecond of work, after which a
// mailbox yields so that sockets get their turn on a busy node.
func (dispatcher) Throughput() int { return 8 }
