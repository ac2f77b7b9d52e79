package account

import (
	"context"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	maxLeaving  = 1 << 18 // users whose last report is still to be written
	seenBatch   = 1000    // reports, or ends of shares, written at a time
	lookForEnds = time.Second
)

// leaving remembers for which users to write when they last reported, and when: once
// they are expected to report no more, and still have an actor that knows. Of users
// beyond maxLeaving it is not written, so friends see an earlier time.
type leaving struct {
	mu  sync.Mutex
	due map[presence.UserID]presence.Millis
}

// by has the user's last report written at at. The first time that is said counts.
func (l *leaving) by(user presence.UserID, at presence.Millis) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.due == nil {
		l.due = make(map[presence.UserID]presence.Millis)
	}
	if _, known := l.due[user]; !known && len(l.due) < maxLeaving {
		l.due[user] = at
	}
}

// take returns whose time has come, and forgets them.
func (l *leaving) take(now presence.Millis) (users []presence.UserID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.due, func(user presence.UserID, at presence.Millis) bool {
		if at <= now {
			users = append(users, user)
		}
		return at <= now
	})
	return users
}

// note writes when users last reported, if they are present, but not later than most.
func (a *Accounts) note(ctx context.Context, most presence.Millis, users ...presence.UserID) error {
	for some := range slices.Chunk(users, seenBatch) {
		states, _, err := a.inspectAll(ctx, some)
		if err != nil {
			return err
		}
		all := make([]store.Sighting, len(some))
		for i, user := range some {
			all[i] = store.Sighting{User: user, At: min(states[user].Heard, most)}
		}
		all = slices.DeleteFunc(all, func(s store.Sighting) bool { return s.At == 0 })
		if len(all) == 0 {
			continue
		}
		if err := a.Store.Seen(ctx, all); err != nil {
			return GatewayError(err)
		}
	}
	return nil
}

// endShares sets shares whose end has come to what follows, and tells the devices of
// those who share. Actors have done so by themselves.
func (a *Accounts) endShares(ctx context.Context) error {
	ending, err := a.Store.Ending(ctx, a.millis(), seenBatch)
	for _, e := range ending {
		if err := a.endShare(ctx, e); err != nil && !refusal(err) {
			return err
		}
	}
	return GatewayError(err)
}

func (a *Accounts) endShare(ctx context.Context, e store.Ending) error {
	defer a.ordered(e.User, e.Friend)()
	// Read again: the user may have changed it meanwhile.
	u, err := a.Store.UserByID(ctx, e.User)
	share := u.All
	if e.Friend != 0 && err == nil {
		var f presence.Friendship
		f, err = a.Store.Friend(ctx, e.User, e.Friend)
		share = f.Mine
	}
	if err != nil || share.Until == 0 || share.Until > a.millis() {
		return err
	}
	db, ok := a.Store.(store.ShareExpiry)
	if !ok { // such a store has one process, so the lock above is enough
		return a.setShare(ctx, e.User, e.Friend, share.Until, share.Then, 0, nil)
	}
	within, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = a.note(within, share.Until, e.User) // without it friends see an earlier time
	return a.expireShare(ctx, db, e)
}

// expireShare ends a share unless another node has ended or replaced it. Every node may
// try; only the one that succeeds notifies the user.
func (a *Accounts) expireShare(ctx context.Context, db store.ShareExpiry, e store.Ending) error {
	if e.Friend == 0 {
		u, expired, err := db.ExpireAll(ctx, e.User, a.millis())
		if err != nil || !expired {
			return err
		}
		return a.publish(ctx, sharedWithAll(&u))
	}
	f, expired, err := db.ExpireShare(ctx, e.User, e.Friend, a.millis())
	if err != nil || !expired {
		return err
	}
	return a.publish(ctx, sharedWith(e.User, &f))
}

// Leaves says that the user may have reported for the last time, and has an actor that
// knows when for at least wait.
func (a *Accounts) Leaves(user presence.UserID, wait time.Duration) {
	a.leaving.by(user, a.millis()+presence.Millis(wait.Milliseconds()))
}

// Flush writes the last reports of all who are leaving.
func (a *Accounts) Flush(ctx context.Context) error {
	return a.note(ctx, a.millis(), a.leaving.take(math.MaxInt64)...)
}

// Keep writes last reports, and ends shares whose end has come, until ctx ends.
func (a *Accounts) Keep(ctx context.Context, log *slog.Logger) {
	tick := time.NewTicker(lookForEnds)
	defer tick.Stop()
	for failing := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		within, cancel := writing(ctx)
		err := a.endShares(within)
		if err == nil {
			err = a.note(within, a.millis(), a.leaving.take(a.millis())...)
		}
		cancel()
		if err != nil && !failing {
			log.Warn("cannot store expired shares and last-seen times; retrying", "err", err)
		}
		failing = err != nil
	}
}
