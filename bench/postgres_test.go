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

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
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
