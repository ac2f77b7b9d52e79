package postgres

import (
	"context"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/storetest"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

// contractTime is the time of most fixes in the contract suite.
const contractTime = 1_760_000_000_000

func silent(string, int) {}

// withArchive gives db an archive. Its clock is at the contract's time, so that those days
// get partitions, and it archives every day.
func withArchive(db *DB, bucket *s3test.Prefix, timeout time.Duration) *DB {
	h := db.history
	h.archive = must(archive.Open(bucket.URL, bucket.Getenv, timeout))
	h.now, h.archiveAfter = func() time.Time { return time.UnixMilli(contractTime) }, -200*365*24*time.Hour
	return db
}

func compact(ctx context.Context, db *DB) error {
	if err := db.PackHistory(ctx, true, silent); err != nil {
		return err
	}
	return db.ArchiveHistory(ctx, silent)
}

// tiered moves history along between the calls of the contract suite.
type tiered struct {
	*DB
	t *testing.T
	// move is called before a query, and before some appends, if anything has changed.
	move func(ctx context.Context, db *DB, r *rand.Rand) error

	mu      sync.Mutex
	r       *rand.Rand
	changes int
	old     bool // appends go to the table of schema 2, until anything converts it
}

func (*tiered) Partitioned() {}

func (s *tiered) before(ctx context.Context, change bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The suite's longest series of appends would take too long with a move after each.
	if s.move != nil && s.changes > 0 && (!change || s.changes < 6 || s.changes%50 == 0) && ctx.Err() == nil && s.life.Err() == nil {
		s.old = false
		assert.NoError(s.t, s.move(ctx, s.DB, s.r))
	}
	if s.changes++; !change {
		s.changes = 0
	}
}

func (s *tiered) Append(ctx context.Context, batches []*model.Batch) error {
	s.before(ctx, true)
	s.mu.Lock()
	if s.old {
		defer s.mu.Unlock()
		return s.appendOld(ctx, batches)
	}
	s.mu.Unlock()
	return s.DB.Append(ctx, batches)
}

// endOld precedes a call that converts the table of schema 2.
func (s *tiered) endOld() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.old = false
}

func (s *tiered) Erase(ctx context.Context, user presence.UserID) (store.Erased, error) {
	s.endOld()
	return s.DB.Erase(ctx, user)
}

func (s *tiered) Prune(ctx context.Context, before presence.Millis, limit int) (int, error) {
	s.before(ctx, true)
	s.endOld()
	return s.DB.Prune(ctx, before, limit)
}

func (s *tiered) DeleteHistory(ctx context.Context, user presence.UserID, from, to presence.Millis) error {
	s.before(ctx, true)
	s.endOld()
	return s.DB.DeleteHistory(ctx, user, from, to)
}

func (s *tiered) DeleteDeviceHistory(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) error {
	s.before(ctx, true)
	s.endOld()
	return s.DB.DeleteDeviceHistory(ctx, user, device, from, to)
}

func (s *tiered) Query(ctx context.Context, q store.HistoryQuery) (store.HistoryPage, error) {
	s.before(ctx, false)
	s.endOld()
	return s.DB.Query(ctx, q)
}

// interrupted runs a job and stops it after its first step.
func interrupted(ctx context.Context, job func(context.Context, Progress) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err := job(ctx, func(_ string, fixes int) {
		if fixes > 0 {
			cancel()
		}
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func moveAtRandom(ctx context.Context, db *DB, r *rand.Rand) error {
	switch r.IntN(6) {
	case 0:
		return compact(ctx, db)
	case 1:
		return db.PackHistory(ctx, true, silent)
	case 2:
		return interrupted(ctx, func(ctx context.Context, p Progress) error { return db.PackHistory(ctx, true, p) })
	case 3:
		return interrupted(ctx, db.ArchiveHistory)
	}
	return nil
}

// TestPoolerContract has history in all tiers at once.
func TestContract_Tiers(t *testing.T) {
	t.Parallel()
	plain := func(t *testing.T) *DB { return open(t, pgtest.URL(t), Options{}) }
	old := func(t *testing.T) *DB { return unconverted(t, pgtest.Empty(t)) }
	accounts, history := pgtest.URL(t), pgtest.Empty(t)
	apart := reopener(t, accounts, Options{History: HistoryOptions{URL: history}}, accounts, history)
	for name, c := range map[string]struct {
		open func(*testing.T) *DB
		move func(context.Context, *DB, *rand.Rand) error
	}{
		"Packed":              {plain, func(ctx context.Context, db *DB, _ *rand.Rand) error { return db.PackHistory(ctx, true, silent) }},
		"ArchivedOnOwnServer": {apart, func(ctx context.Context, db *DB, _ *rand.Rand) error { return compact(ctx, db) }},
		"Converting": {old, func(ctx context.Context, db *DB, r *rand.Rand) error {
			if phase(db.history.phase.Load()) == converted {
				return moveAtRandom(ctx, db, r)
			}
			if r.IntN(2) == 0 {
				return nil
			}
			_, _, err := db.history.convertStep(ctx)
			if err == nil && r.IntN(8) == 0 {
				return db.PackHistory(ctx, false, silent)
			}
			return err
		}},
	} {
		if name == "Packed" && os.Getenv("KITH_SOAK") == "" {
			continue // Converting and TestPoolerContract pass through that state
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(1, 2))
			storetest.RunHistory(t, func(t *testing.T) store.Database {
				db := withArchive(c.open(t), s3test.New(t), time.Minute)
				db.history.step = []int{30, 700}[r.IntN(2)]
				return &tiered{DB: db, t: t, move: c.move, r: r, old: phase(db.history.phase.Load()) == converting}
			})
		})
	}
}
