package durablestore

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/internal/work/dbclock"
	"github.com/kith-nearby/kith/presence"
)

// countedStore counts the polls.
type countedStore struct {
	*sqlite.DB
	polls atomic.Int64
}

func (s *countedStore) DueDurable(ctx context.Context, kinds []string, now presence.Millis) ([queues][]string, error) {
	s.polls.Add(1)
	return s.DB.DueDurable(ctx, kinds, now)
}

// deadlines records when actors are woken. Those of the kind "stuck" never answer.
type deadlines struct {
	*fixture
	db    *countedStore
	began time.Time

	mu    sync.Mutex
	wakes map[durable.Row][]time.Duration
}

func withDeadlines(t *testing.T, nodes int, test func(*testing.T, *deadlines)) {
	file := sqlitetest.File(t)
	synctest.Test(t, func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), file, sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		d := &deadlines{db: &countedStore{DB: db}, began: time.Now(), wakes: map[durable.Row][]time.Duration{}}
		d.fixture = start(t, d.db)
		for range nodes {
			background(t, func(ctx context.Context) { d.RunDue(ctx, []string{"stuck", "order"}, d.wake) })
		}
		test(t, d)
	})
}

func (d *deadlines) wake(ctx context.Context, row durable.Row) error {
	d.mu.Lock()
	d.wakes[row] = append(d.wakes[row], time.Since(d.began))
	d.mu.Unlock()
	if row.Kind == "stuck" {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (d *deadlines) woken(row durable.Row) []time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.wakes[row]
}

// create saves n actors, whose keys count from 0.
func (d *deadlines) create(kind string, n int, wake time.Duration) {
	var last <-chan result
	for i := range n {
		last = d.submit(durable.Op{
			Row: durable.Row{Kind: kind, Key: fmt.Sprint(i)}, Action: durable.Write, Wake: presence.Millis(d.began.Add(wake).UnixMilli()),
		})
	}
	require.NoError(d.t, (<-last).err)
}

func TestRunDue_WakesEachActorOnOneNodeUntilItIsSaved(t *testing.T) {
	withDeadlines(t, 5, func(t *testing.T, d *deadlines) {
		d.create("order", 1000, time.Hour+300*time.Millisecond)
		time.Sleep(time.Hour)
		require.Zero(t, d.db.polls.Load(), "an idle node sleeps until the deadline")
		time.Sleep(2 * time.Second)
		require.NoError(t, (<-d.submit(durable.Op{Row: row("0"), Action: durable.Write, Exists: true})).err)
		time.Sleep(3 * time.Second)
		require.Equal(t, []time.Duration{time.Hour + time.Second}, d.woken(row("0")))
		for i := 1; i < 1000; i++ {
			require.Equal(t, []time.Duration{time.Hour + time.Second, time.Hour + 4*time.Second}, d.woken(row(fmt.Sprint(i))))
		}
	})
}

func TestRunDue_ActorsThatStayDueDelayNoOthers(t *testing.T) {
	withDeadlines(t, 1, func(t *testing.T, d *deadlines) {
		const stuck = 3 * maxWaking // more than can be woken within a claim
		d.create("stuck", stuck, time.Second)
		d.create("order", 1, 12500*time.Millisecond)
		time.Sleep(20 * time.Second)
		require.InDelta(t, 13*time.Second, d.woken(row("0"))[0], float64(500*time.Millisecond))
		for i := range stuck {
			require.GreaterOrEqual(t, len(d.woken(durable.Row{Kind: "stuck", Key: fmt.Sprint(i)})), 2)
		}
	})
}

func TestRunDue_WakesAnActorWhoseUserIsErased(t *testing.T) {
	withDeadlines(t, 1, func(t *testing.T, d *deadlines) {
		ann, _, err := d.db.Ensure(t.Context(), "ann", 1)
		require.NoError(t, err)
		require.NoError(t, (<-d.submit(durable.Op{Row: row("a"), Action: durable.Write, Users: []presence.PublicID{"ann"}})).err)
		time.Sleep(10500 * time.Millisecond)
		_, err = d.db.Erase(t.Context(), ann.ID)
		require.NoError(t, err)
		time.Sleep(time.Second)
		require.Equal(t, []time.Duration{11 * time.Second}, d.woken(row("a")))
	})
}

// serverClock is the clock of a database server.
type serverClock struct{}

func (serverClock) Clock(context.Context) (presence.Millis, error) {
	return presence.Millis(time.Now().UnixMilli()), nil
}

func TestRunDue_AWrongClockMovesNoDeadline(t *testing.T) {
	for _, skew := range []time.Duration{time.Hour, -time.Hour} {
		withDeadlines(t, 0, func(t *testing.T, d *deadlines) {
			d.create("order", 1, 2*time.Minute)
			// Hiding the store's schedule makes the node poll, as it does on PostgreSQL.
			db := struct {
				Store
				dbclock.Source
			}{d.db, serverClock{}}
			d.fixture = &fixture{t: t, Service: New(db, func() time.Time { return time.Now().Add(skew) }, slog.New(slog.DiscardHandler), nil)}
			background(t, d.Run)
			d.create("other", 1, 2*time.Minute)
			background(t, func(ctx context.Context) { d.RunDue(ctx, []string{"order", "other"}, d.wake) })
			time.Sleep(122 * time.Second)
			for _, kind := range []string{"order", "other"} {
				require.Equal(t, []time.Duration{2 * time.Minute}, d.woken(durable.Row{Kind: kind, Key: "0"}), "%s, with a skew of %v", kind, skew)
			}
		})
	}
}

func TestRunDue_ReturnsWithoutKinds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start(t, nil).RunDue(ctx, nil, nil)
		require.NoError(t, ctx.Err())
	})
}
