package bench

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/postgres"
	"github.com/kith-nearby/kith/store/sqlite"
)

func noError(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func openPostgres(b *testing.B, address string) *postgres.DB {
	db, err := postgres.Open(b.Context(), address, postgres.Options{})
	noError(b, err)
	b.Cleanup(func() { _ = db.Close() })
	return db
}

func barePostgres(b *testing.B, address string) *pgx.Conn {
	conn, err := pgx.Connect(b.Context(), address)
	noError(b, err)
	b.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// importRandom imports random pairs. With at least as many pairs as users, all ids from 1 to users exist afterwards.
func importRandom(b *testing.B, db store.Importer, users, pairs int) {
	r := rand.New(rand.NewPCG(1, 2))
	_, err := db.ImportFriends(b.Context(), func(yield func(store.Pair, error) bool) {
		for i := range pairs {
			if !yield(store.Pair{A: publicID(presence.UserID(1 + i%users)), B: publicID(presence.UserID(1 + r.IntN(users)))}, nil) {
				return
			}
		}
	}, 1, nil)
	noError(b, err)
}

// batchInsert is the baseline: a pgx batch of plain INSERTs, with no lock and no check for users or duplicates.
type batchInsert struct{ conn *pgx.Conn }

func (a batchInsert) Append(ctx context.Context, batches []*presence.Batch) error {
	var all pgx.Batch
	for _, b := range batches {
		for _, f := range b.Fixes {
			all.Queue("INSERT INTO history VALUES ($1, $2, $3, $2, $4, $5, $6, NULL, $7, $8, $9, true, false, $10)",
				int64(b.User), int64(f.TS), int64(f.Seq), f.At.Lat, f.At.Lng, f.Accuracy, f.Speed, f.Heading, f.Battery, string(b.Device))
		}
	}
	return a.conn.SendBatch(ctx, &all).Close()
}

// BenchmarkPostgresHistory sends single fixes through the history writer. The store and
// the baseline take turns on one growing table.
func BenchmarkPostgresHistory(b *testing.B) {
	address := pgtest.URL(b)
	db := openPostgres(b, address)
	importRandom(b, db, historyUsers, historyUsers)
	f := &fixStream{r: rand.New(rand.NewPCG(5, 6)), seqs: make([]uint64, historyUsers), now: presence.Millis(time.Now().UnixMilli())}
	for i := range historyUsers {
		f.users = append(f.users, presence.UserID(i+1))
	}
	conn := barePostgres(b, address)
	var took [2]spent
	for _, i := range []int{1, 0, 0, 1} {
		round := f.write(b, [...]store.Appender{db, batchInsert{conn}}[i], historyRound, 0)
		took[i].fixes += round.fixes
		took[i].wall += round.wall
	}
	var stored int
	noError(b, conn.QueryRow(b.Context(), "SELECT count(*) FROM history").Scan(&stored))
	if stored != f.n {
		b.Fatalf("%d of %d rows are stored", stored, f.n)
	}
	ours, bare := took[0].fixesPerS(), took[1].fixesPerS()
	noteRate(b, figure{
		Name: "history rows into PostgreSQL, durable and idempotent", Unit: "rows/s", Value: ours,
		Peer: "bare pgx batch insert", Than: bare, Goal: "≥ 0.7 of the baseline", Met: ours >= 0.7*bare,
	})
}

func noteRate(b *testing.B, f figure) {
	f.Ratio = f.Value / f.Than
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(f.Value, f.Unit)
	b.ReportMetric(f.Ratio, "x-baseline")
	results.add(f)
}

// callsPerSecond has each worker call do with n = 0, 1, … for two seconds.
func callsPerSecond(b *testing.B, workers int, do func(worker, n int) error) float64 {
	var calls atomic.Int64
	var all sync.WaitGroup
	start := time.Now()
	for worker := range workers {
		all.Go(func() {
			for n := 0; time.Since(start) < 2*time.Second; n++ {
				if err := do(worker, n); err != nil {
					b.Error(err)
					return
				}
				calls.Add(1)
			}
		})
	}
	all.Wait()
	return float64(calls.Load()) / time.Since(start).Seconds()
}

// BenchmarkImportFriends imports 200 000 friendships among 20 000 new users.
func BenchmarkImportFriends(b *testing.B) {
	const users, pairs = 20_000, 200_000
	measure := func(b *testing.B, name string, db store.Database) {
		start := time.Now()
		importRandom(b, db, users, pairs)
		ours := pairs / time.Since(start).Seconds()
		single := callsPerSecond(b, 1, func(_, n int) error {
			_, err := db.Do(b.Context(), store.Befriend, presence.UserID(1+n%users), presence.UserID(1+(n+100+n/users)%users), 1)
			return err
		})
		noteRate(b, figure{Name: "friendships imported into " + name, Unit: "pairs/s", Value: ours, Peer: "one transaction per pair", Than: single})
	}
	b.Run("SQLite", func(b *testing.B) {
		db, err := sqlite.Open(b.Context(), filepath.Join(b.TempDir(), "kith.db"), sqlite.Options{})
		noError(b, err)
		defer db.Close()
		measure(b, "SQLite", db)
	})
	b.Run("PostgreSQL", func(b *testing.B) { measure(b, "PostgreSQL", openPostgres(b, pgtest.URL(b))) })
}
