package membership

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// A resync reads the friends of every user, perhaps on every node at once. It is spread out
// so that users who log in find the database free.
const (
	resyncReads   = 2                    // concurrent reads per node, on average
	resyncPerUser = 3 * time.Millisecond // spreads the greetings that follow each read
	maxResync     = 5 * time.Minute
	maxReadSample = 100 * time.Millisecond // one stalled read must not stretch the next resync
)

// readTime is a moving average of the time that the database takes to load one user.
type readTime struct{ mean atomic.Int64 }

func (r *readTime) observe(took time.Duration) {
	r.mean.Add((int64(min(took, maxReadSample)) - r.mean.Load()) / 64)
}

// spread is the duration of a resync. It exceeds the fix interval only if the database needs it.
func (r *readTime) spread(users int, fixInterval time.Duration) time.Duration {
	reads := time.Duration(users) * time.Duration(r.mean.Load()) / resyncReads
	return max(greetingSpread(users, fixInterval), min(reads, maxResync))
}

// greetingSpread is the time over which all users of a node greet their friends.
func greetingSpread(users int, fixInterval time.Duration) time.Duration {
	return min(fixInterval, time.Second+time.Duration(users)*resyncPerUser)
}

// Timed returns a Loader whose reads set the pace of resyncs.
func (o *Others) Timed(l builtin.Loader) builtin.Loader { return timedLoader{l, &o.reads} }

// timedLoader measures the reads of a Loader.
type timedLoader struct {
	builtin.Loader
	reads *readTime
}

func (l timedLoader) LoadFriends(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded {
	began := time.Now()
	loaded := l.Loader.LoadFriends(ctx, id)
	if loaded.Err == nil {
		l.reads.observe(time.Since(began))
	}
	return loaded
}

// ResyncUsers makes all users of this node read their friends again.
func (o *Others) ResyncUsers(h *hosting.Host) {
	spread := o.reads.spread(h.Users(), o.pace)
	if c := o.Changes.Load(); c != nil { // a user may move before their turn
		c.Distrust(spread + time.Second)
	}
	h.Resync(spread)
}
