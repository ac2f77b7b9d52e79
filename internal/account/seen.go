package account

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxLeaving    = 1 << 18 // users whose last report is still to be written
	seenBatch     = 1000    // reports, or ends of shares, written at a time
	endsAtOnce    = 16      // users whose shares are ended together
	lookForEnds   = time.Second
	collectWithin = 10 * time.Second
)

// leaving remembers for which users to write when they last reported, and when: once
// they are expected to report no more, and still have an actor that knows. Of users
// beyond maxLeaving it is not written, so friends see an earlier time.
type leaving struct {
	mu  sync.Mutex
	due map[presence.UserID]presence.Millis

	open sync.Once
	seen *backlog.Writer[store.Sighting] // see Accounts.sightings
}

// by has the user's last report written at at. The first time that is said counts.
// It reports whether there was room.
func (l *leaving) by(user presence.UserID, at presence.Millis) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.due == nil {
		l.due = make(map[presence.UserID]presence.Millis)
	}
	_, known := l.due[user]
	if !known && len(l.due) < maxLeaving {
		l.due[user], known = at, true
	}
	return known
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

// sightings returns the queue of last reports, which outlast their actors there.
func (a *Accounts) sightings() *backlog.Writer[store.Sighting] {
	a.leaving.open.Do(func() {
		a.leaving.seen = backlog.New(backlog.Config[store.Sighting]{
			Name: "last_seen", Limit: maxLeaving, Batch: seenBatch, Pause: 100 * time.Millisecond,
			Key:   func(s store.Sighting) any { return s.User },
			Write: func(ctx context.Context, some []store.Sighting) error { return a.Store.Seen(ctx, some) },
		})
	})
	return a.leaving.seen
}

// collect queues the last reports of those who leave by a time. If actors do not answer,
// it asks them again at the next call.
func (a *Accounts) collect(ctx context.Context, by presence.Millis) (failed error) {
	for some := range slices.Chunk(a.leaving.take(by), seenBatch) {
		states, _, err := a.inspectAll(ctx, some)
		for _, user := range some {
			if heard := states[user].Heard; heard != 0 {
				a.sightings().Add(store.Sighting{User: user, At: min(heard, a.millis())})
			} else if err != nil {
				a.Leaves(user, 0)
				failed = err
			}
		}
	}
	return failed
}

// note writes at once when a user last reported, but not later than most. It includes a queued
// report, which after a change of a share would count as made under the new one. next is the mode of that share.
func (a *Accounts) note(ctx context.Context, most presence.Millis, user presence.UserID, next presence.Mode) error {
	queued, _ := a.sightings().Find(user)
	states, _, err := a.inspectAll(ctx, []presence.UserID{user})
	heard := max(states[user].Heard, queued.At)
	// This may end a hide, and all of its reports must be covered. Which of them have renewed
	// the position depends on where they were made.
	if next != presence.None {
		heard = max(heard, states[user].Reported)
	}
	if at := min(heard, most); at != 0 {
		err = GatewayError(a.Store.Seen(ctx, []store.Sighting{{User: user, At: at}}))
	}
	return err
}

// endShares sets shares whose end has come to what follows, and tells the devices of
// those who share. Actors have done so by themselves.
func (a *Accounts) endShares(ctx context.Context) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	ending, err := a.Store.Ending(ctx, a.millis(), seenBatch)
	if err != nil {
		return GatewayError(err)
	}
	byUser := map[presence.UserID][]store.Ending{}
	for _, e := range ending {
		byUser[e.User] = append(byUser[e.User], e)
	}
	// Every node finds the same shares. The map's random order keeps them from working on the same ones.
	return task.Each(slices.Collect(maps.Values(byUser)), endsAtOnce, func(some []store.Ending) error {
		for _, e := range some {
			if err := a.endShare(ctx, e); err != nil && !refusal(err) {
				return err
			}
		}
		return nil
	})
}

// storedShare reads a user's share with a friend, or with everyone (0).
func (a *Accounts) storedShare(ctx context.Context, user, friend presence.UserID) (model.Share, error) {
	u, err := a.Store.UserByID(ctx, user)
	if friend == 0 || err != nil {
		return u.All, err
	}
	f, err := a.Store.Friend(ctx, user, friend)
	return f.Mine, err
}

func (a *Accounts) endShare(ctx context.Context, e store.Ending) error {
	defer a.ordered(e.User, e.Friend)()
	// Read again: the user may have changed it meanwhile.
	share, err := a.storedShare(ctx, e.User, e.Friend)
	if err != nil || share.Until == 0 || share.Until > a.millis() {
		return err
	}
	within, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = a.note(within, share.Until, e.User, share.Then) // without it friends see an earlier time
	return a.expireShare(ctx, e)
}

// expireShare ends a share unless another node has ended or replaced it. Every node may
// try; only the one that succeeds notifies the user.
func (a *Accounts) expireShare(ctx context.Context, e store.Ending) error {
	if e.Friend == 0 {
		u, expired, err := a.Store.ExpireAll(ctx, e.User, a.millis())
		if err != nil || !expired {
			return err
		}
		return a.publish(ctx, sharedWithAll(&u))
	}
	f, expired, err := a.Store.ExpireShare(ctx, e.User, e.Friend, a.millis())
	if err != nil || !expired {
		return err
	}
	return a.publish(ctx, sharedWith(e.User, &f))
}

// Leaves says that the user may have reported for the last time, and has an actor that
// knows when for at least wait.
func (a *Accounts) Leaves(user presence.UserID, wait time.Duration) {
	if !a.leaving.by(user, a.millis()+presence.Millis(wait.Milliseconds())) {
		a.sightings().Dropped.Inc()
	}
}

// Metrics counts the last reports that were dropped.
func (a *Accounts) Metrics() prometheus.Collector { return a.sightings().Dropped }

// Flush writes the last reports of all who are leaving.
func (a *Accounts) Flush(ctx context.Context) error {
	return errors.Join(a.collect(ctx, math.MaxInt64), GatewayError(a.sightings().Flush(ctx)))
}

// Keep writes last reports, and ends shares whose end has come, until ctx ends.
func (a *Accounts) Keep(ctx context.Context, log *slog.Logger) {
	// Actors are asked in a goroutine that never waits for the database, since they stop soon.
	defer task.Start(ctx, a.sightings().Job(log), task.Every(lookForEnds, func(ctx context.Context) {
		within, cancel := context.WithTimeout(ctx, collectWithin)
		defer cancel()
		_ = a.collect(within, a.millis()) // retried
	}))()
	job.Job{
		Name: "shares", Failure: "cannot store expired shares; retrying",
		Every: lookForEnds, Due: job.DueIn(a.Store, job.Shares, a.Now),
	}.Run(ctx, log, job.Periodic(a.endShares))
}
