package socket

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// loginSlots is how many logins are in progress at a time. Other commands, such as hiding, can
	// wait behind each of them for a database connection.
	loginSlots = 64
	// slotLasts keeps logins that wait for a lock or a frozen node from stopping the others.
	slotLasts = time.Second
	// loginWait is how long a login waits for its turn. Its client then has to connect again.
	loginWait = 3 * time.Second
	// maxWaitingLogins is the length of the queue from which upgrades are refused, which is cheaper.
	maxWaitingLogins = 2048
	behindPoll       = 10 * time.Millisecond

	// plainRefusals is how many upgrades per second a full queue refuses with 503. Further clients are
	// told when to return, because the retries of their own backoff would take the CPU from the logins.
	plainRefusals = 100
	minReturns    = 500         // per second, so that a node is not left idle after a stall
	maxRetryAfter = time.Minute // clients obey no more
)

// loginQueue admits logins in order, and only as fast as the node completes them. A client is
// connected before its friendships are read. Without this queue, a wave of clients would see empty
// maps while those reads time out and are repeated, and would delay everybody else's fixes.
type loginQueue struct {
	slots   chan struct{}
	waiting atomic.Int32
	// excess shortens the queue to what gets its turn in time. It grows with each login that does
	// not, since that has cost several times as much as a refused upgrade.
	excess atomic.Int32
	// booked is the latest return that retryAfter has scheduled, in Unix nanoseconds.
	booked atomic.Int64
}

// retryAfter schedules a client's return. One queue length returns per second, which is somewhat
// more than the node logs in.
func (q *loginQueue) retryAfter() time.Duration {
	now := time.Now().UnixNano()
	wait := max(time.Duration(q.booked.Load()-now), time.Second) + time.Second/time.Duration(max(q.waiting.Load(), minReturns))
	if wait > maxRetryAfter {
		return maxRetryAfter - rand.N(maxRetryAfter/2)
	}
	q.booked.Store(now + int64(wait)) // two clients may get the same time
	return wait
}

func (q *loginQueue) full() bool { return q.waiting.Load()+q.excess.Load() >= maxWaitingLogins }

func (q *loginQueue) adjust(by int32) {
	q.excess.Store(min(max(q.excess.Load()+by, 0), maxWaitingLogins-loginSlots)) // an update may get lost
}

// LoginsQueued reports whether a client that connects now would have to wait for others.
func LoginsQueued(h *Hub) bool { return h.logins.waiting.Load() >= loginSlots/2 }

// await returns the function that ends a login's turn, or nil if the turn did not come in time.
// No turn begins while behind returns true.
func (q *loginQueue) await(ctx context.Context, behind func() bool) (done func()) {
	q.waiting.Add(1)
	defer q.waiting.Add(-1)
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, loginWait)
	defer cancel()
	select {
	case q.slots <- struct{}{}:
	case <-ctx.Done():
		q.adjust(1)
		return nil
	}
	release := sync.OnceFunc(func() { <-q.slots })
	for behind() {
		if !task.Pause(ctx, behindPoll) {
			release()
			q.adjust(1)
			return nil
		}
	}
	if time.Since(began) < loginWait/3 {
		q.adjust(-1)
	}
	limit := time.AfterFunc(slotLasts, release)
	return func() {
		limit.Stop()
		release()
	}
}
