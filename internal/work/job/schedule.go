package job

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// SlowPoll bounds the delay that a commit without a signal causes, such as one by hand.
const SlowPoll = 30 * time.Second

// Kind names work whose deadlines are stored in the database.
type Kind int

// The kinds of work.
const (
	Shares Kind = iota
	RoomEnds
	RoomActors
	Crossings
	Silences
	Push
	PushExpiry
	Listings
	DurableActors
	OverdueActors
	Kinds // their number
)

// Deadlines holds, for each kind, a time before which there is no such work.
type Deadlines [Kinds]presence.Millis

// Due returns the time until a job has work, and a channel that is closed when that may have changed.
type Due func(context.Context) (left time.Duration, changed <-chan struct{})

// Schedule caches the deadlines of a database that only this process writes. The store embeds it,
// so it has no exported field or method.
type Schedule struct {
	commits Signal
	read    func(context.Context) (Deadlines, error)

	lock      chan struct{}
	deadlines Deadlines
	readAt    time.Time
	changed   <-chan struct{}
}

// NewSchedule returns a Schedule whose owner must notify Commits.
func NewSchedule(read func(context.Context) (Deadlines, error)) *Schedule {
	return &Schedule{read: read, lock: make(chan struct{}, 1)}
}

type scheduled interface{ self() *Schedule }

func (s *Schedule) self() *Schedule { return s }

// Commits returns the signal of a store's commits, or nil if it has no Schedule.
func Commits(store any) *Signal {
	if s, ok := store.(scheduled); ok {
		return &s.self().commits
	}
	return nil
}

// Current returns the deadlines, which it reads again after a commit or after SlowPoll.
func Current(ctx context.Context, s *Schedule) (d Deadlines, changed <-chan struct{}, err error) {
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return d, nil, ctx.Err()
	}
	if changed = s.commits.Next(); changed != s.changed || time.Since(s.readAt) >= SlowPoll {
		if d, err = s.read(ctx); err != nil {
			return d, nil, err
		}
		s.deadlines, s.readAt, s.changed = d, time.Now(), changed
	}
	return s.deadlines, changed, nil
}

// DueIn returns the Due of one kind of work in a store, or nil if it has no Schedule.
func DueIn(store any, kind Kind, now func() time.Time) Due {
	s, ok := store.(scheduled)
	if !ok {
		return nil
	}
	return func(ctx context.Context) (time.Duration, <-chan struct{}) {
		deadlines, changed, err := Current(ctx, s.self())
		if err != nil {
			return 0, nil // the job runs, and reports its own failure
		}
		return time.UnixMilli(int64(deadlines[kind])).Sub(now()), changed
	}
}
