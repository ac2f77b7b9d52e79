package account

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
)

// Sessions gives out session numbers. A number is the time at which the session begins,
// unless the numbers are ahead of the clock. So a later session always has the greater
// number. To keep that true after a restart, the store keeps an upper bound of all
// numbers, which is written ahead of them while sessions keep beginning.
//
// Numbers that are ahead advance at half the speed of time, so the clock catches up. They must
// advance: a session counts its versions up from its number, and the user's next one must exceed those.
type Sessions struct {
	store store.Counters
	now   func() time.Time
	log   *slog.Logger

	mu    sync.Mutex // held while last changes
	given time.Time  // when last was given out, by the monotonic clock; zero = never
	last  atomic.Uint64
	bound atomic.Uint64 // the stored bound
	short job.Signal    // a number is above the bound, after an idle period or a leap of the clock
	stop  func()
}

const (
	sessionsAhead = time.Minute      // how far the bound is set ahead of the clock
	sessionsEvery = 20 * time.Second // how often
	sessionsAgain = time.Second      // how soon again after an error
)

// OpenSessions continues above the stored bound.
func OpenSessions(ctx context.Context, counters store.Counters, now func() time.Time, log *slog.Logger) (*Sessions, error) {
	s := &Sessions{store: counters, now: now, log: log}
	last, err := counters.Raise(ctx, store.Sessions, 0)
	if err != nil {
		return nil, fmt.Errorf("read the last session number: %w", err)
	}
	s.last.Store(last)
	if err := s.reserve(ctx); err != nil {
		return nil, err
	}
	s.stop = task.Start(context.Background(), func(ctx context.Context) { s.keep(ctx, last) })
	return s, nil
}

func (s *Sessions) Close() { s.stop() }

// Next returns the number of a session that begins now. It never waits for the store: if
// the number is above the bound, the bound is raised right after.
func (s *Sessions) Next(now time.Time) model.Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	var step int64
	if !s.given.IsZero() {
		step = time.Since(s.given).Microseconds() / 2
	}
	s.given = time.Now()
	n := max(uint64(max(now.UnixMicro(), 0)), s.last.Load()+uint64(max(step, 1)))
	if s.last.Store(n); n > s.bound.Load() {
		s.short.Notify()
	}
	return model.Session(n)
}

// Raise makes all further numbers greater than session. It ignores a session from too far
// in the future (model.Session.Believable).
func (s *Sessions) Raise(session model.Session) {
	if !session.Believable(s.now()) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last.Store(max(s.last.Load(), uint64(session)))
}

// reserve sets the bound ahead.
func (s *Sessions) reserve(ctx context.Context) error {
	n := max(s.last.Load(), uint64(max(s.now().UnixMicro(), 0))) + uint64(sessionsAhead.Microseconds())
	bound, err := s.store.Raise(ctx, store.Sessions, min(n, math.MaxInt64))
	if err != nil {
		return fmt.Errorf("reserve session numbers: %w", err)
	}
	s.bound.Store(bound)
	return nil
}

// keep raises the bound whenever a number has been given out since the last time.
func (s *Sessions) keep(ctx context.Context, covered uint64) {
	job.Job{
		Name: "sessions", Failure: "cannot reserve session numbers; retrying",
		Every: sessionsAgain, First: job.AtOnce, Timeout: writeTimeout, Wake: &s.short,
	}.Run(ctx, s.log, func(ctx context.Context) (time.Duration, error) {
		if last := s.last.Load(); last != covered {
			if err := s.reserve(ctx); err != nil {
				return 0, err
			}
			covered = last
		}
		return sessionsEvery, nil
	})
}
