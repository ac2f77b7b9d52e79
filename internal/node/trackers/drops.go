package trackers

import (
	"context"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// directDrops is how many of a user's requests in a row write their dropped points themselves.
const directDrops = 8

// dropLog stores dropped points. Occasional ones are written before their request is answered,
// so that every node lists them at once. Those of a flood are summed up until the next flush.
// It holds at most maxTracked users with store.MaxDrops devices each; points beyond that, and
// those of a node that crashes, are counted only in the metric.
type dropLog struct {
	store store.DroppedPoints

	mu    sync.Mutex
	users map[presence.UserID]*userDrops
}

// userDrops exists until a flush finds that the user has had no drop since the one before.
type userDrops struct {
	pending []model.Drop
	direct  int // writes by requests
	recent  bool
}

func newDropLog(db store.DroppedPoints) *dropLog {
	return &dropLog{store: db, users: map[presence.UserID]*userDrops{}}
}

// AddDrop implements ports.Phones.
func (l *dropLog) AddDrop(ctx context.Context, user presence.UserID, drop model.Drop) {
	l.mu.Lock()
	u := l.queue(user, drop)
	direct := u != nil && u.direct < directDrops
	if direct {
		u.direct++
	}
	l.mu.Unlock()
	if direct {
		l.flushUser(ctx, user)
	}
}

// Drops implements ports.Phones.
func (l *dropLog) Drops(ctx context.Context, user presence.UserID) ([]model.Drop, error) {
	l.flushUser(ctx, user)
	all, err := l.store.Drops(ctx, user)
	return all, unavailableIf(err)
}

// queue adds drop to what is pending, and returns nil if there is no room for the user. l.mu is held.
func (l *dropLog) queue(user presence.UserID, drop model.Drop) *userDrops {
	u := l.users[user]
	if u == nil {
		if len(l.users) >= maxTracked {
			return nil
		}
		u = &userDrops{}
		l.users[user] = u
	}
	u.recent = true
	if i := slices.IndexFunc(u.pending, func(d model.Drop) bool { return d.Device == drop.Device }); i >= 0 {
		total := u.pending[i].Count + drop.Count
		if drop.At >= u.pending[i].At {
			u.pending[i] = drop
		}
		u.pending[i].Count = total
	} else if len(u.pending) < store.MaxDrops {
		u.pending = append(u.pending, drop)
	}
	return u
}

func (l *dropLog) flushUser(ctx context.Context, user presence.UserID) {
	taken := map[presence.UserID][]model.Drop{}
	l.mu.Lock()
	if u := l.users[user]; u != nil && len(u.pending) > 0 {
		taken[user], u.pending = u.pending, nil
	}
	l.mu.Unlock()
	l.write(ctx, taken)
}

// flush writes everything that is pending, in one transaction.
func (l *dropLog) flush(ctx context.Context) {
	taken := map[presence.UserID][]model.Drop{}
	l.mu.Lock()
	for user, u := range l.users {
		if len(u.pending) > 0 {
			taken[user], u.pending = u.pending, nil
		}
		if !u.recent {
			delete(l.users, user)
		}
		u.recent = false
	}
	l.mu.Unlock()
	l.write(ctx, taken)
}

// write queues the drops again if the store fails.
func (l *dropLog) write(ctx context.Context, taken map[presence.UserID][]model.Drop) {
	if len(taken) == 0 || l.store.AddDrops(ctx, taken) == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for user, drops := range taken {
		for _, drop := range drops {
			l.queue(user, drop)
		}
	}
}
