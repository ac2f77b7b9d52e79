package push

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// backlog is a set of queues for one push service.
type backlog struct {
	queues, depth int
	postponed     int // further queues, half of them for SOS, each with a message that is not due
	send          int // the messages over which the rate is measured
	sos           int // 1 = the queues hold SOS messages
}

// BenchmarkPushBacklog compares four backlogs of 500,000 messages with one of 5,000, which is
// drained before and after each. sos-ms is the longest delay of an SOS that is queued meanwhile.
func BenchmarkPushBacklog(b *testing.B) {
	small := backlog{queues: 5000, depth: 1, send: 5000}
	for _, database := range []string{"PostgreSQL", "SQLite"} {
		for _, large := range []struct {
			name string
			backlog
		}{
			{"Wide", backlog{queues: 500_000, depth: 1, send: 25_000}},
			{"Deep", backlog{queues: 5000, depth: 100, send: 25_000}},
			{"Calls", backlog{queues: 500_000, depth: 1, send: 25_000, sos: 1}},
			{"Postponed", backlog{queues: 5000, depth: 1, postponed: 495_000, send: 5000}},
		} {
			b.Run(database+"/"+large.name, func(b *testing.B) {
				for b.Loop() {
					before, _ := small.drain(b, database)
					rate, delay := large.drain(b, database)
					after, _ := small.drain(b, database)
					b.ReportMetric(0, "ns/op")
					b.ReportMetric((before+after)/2, "small-msgs/s")
					b.ReportMetric(rate, "large-msgs/s")
					b.ReportMetric(2*rate/(before+after), "ratio")
					b.ReportMetric(float64(delay.Milliseconds()), "sos-ms")
				}
			})
		}
	}
}

// openBacklog returns a store in which users 1 and 2 are friends, and a function that runs SQL on it.
func openBacklog(b *testing.B, database string) (_ Store, exec func(string)) {
	type benchStore interface {
		Store
		store.Database
	}
	var db benchStore
	var direct *sql.DB
	var err, directErr error
	if database == "PostgreSQL" {
		address := pgtest.URL(b)
		db, err = postgres.Open(b.Context(), address, postgres.Options{})
		direct, directErr = sql.Open("pgx", address)
	} else {
		file := filepath.Join(b.TempDir(), "kith.db")
		db, err = sqlite.Open(b.Context(), file, sqlite.Options{})
		direct, directErr = sql.Open("sqlite", "file:"+file+"?_pragma=busy_timeout(30000)&_pragma=cache_size(-200000)")
	}
	require.NoError(b, errors.Join(err, directErr))
	b.Cleanup(func() { require.NoError(b, errors.Join(direct.Close(), db.Close())) })
	for _, name := range []presence.PublicID{"ann", "bob"} {
		_, _, err := db.Ensure(b.Context(), name, 1)
		require.NoError(b, err)
	}
	_, err = db.Do(b.Context(), store.Befriend, 1, 2, 1)
	require.NoError(b, err)
	return db, func(statement string) {
		_, err := direct.ExecContext(b.Context(), statement)
		require.NoError(b, err)
		if commits := job.Commits(db); commits != nil {
			commits.Notify()
		}
	}
}

// drain returns the messages sent per second, and the longest delay of an SOS.
func (l backlog) drain(b *testing.B, database string) (rate float64, delay time.Duration) {
	var sent, calls atomic.Int64
	remote := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.URL.Path == "/call" {
			calls.Add(1)
		} else {
			sent.Add(1)
		}
		w.WriteHeader(http.StatusCreated)
	}))
	defer remote.Close()
	await := func(counter *atomic.Int64, n int) {
		require.Eventually(b, func() bool { return counter.Load() >= int64(n) }, 5*time.Minute, 5*time.Millisecond)
	}
	db, exec := openBacklog(b, database)
	key, now := NewKey(), time.Now().UnixMilli()
	browser := pushtest.Start(b, PublicKey(key)).NewBrowser().Subscription
	// The ids are scattered over the indexes, as real ones are.
	const id = "CAST(CAST(i AS BIGINT) * 2654435761 % 4294967296 AS TEXT)"
	insert := func(rows int, into, values string) string {
		return fmt.Sprintf("WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < %d) INSERT INTO %s SELECT %s FROM n;", rows, into, values)
	}
	const subscriptions = `push_subscription (id, "user", device, endpoint, p256dh, auth, created, service)`
	queue := func(rows int, subscription, sos, due string) string {
		return insert(rows, "push_message (subscription, about, body, at, sos, due)",
			fmt.Sprintf(`%s, 2, '{"Kind":3,"User":"bob"}', %d, %s, %s`, strings.Replace(id, "i AS", subscription+" AS", 1), now, sos, due))
	}
	exec(insert(l.queues+l.postponed, subscriptions,
		fmt.Sprintf("%s, 1, '', '%s', '%s', '%s', 1, 'service'", id, remote.URL, browser.P256DH, browser.Auth)))
	exec(insert(1, subscriptions, fmt.Sprintf("'call', 1, '', '%s/call', '%s', '%s', 1, 'service'", remote.URL, browser.P256DH, browser.Auth)))
	defer Start(db, Config{PrivateKey: key, Private: true, Now: time.Now, Log: slog.New(slog.DiscardHandler)}).Close()

	// The sender prepares its statements while the queues are nearly empty, as on a real node.
	const warmup = 10
	exec(queue(warmup, "0", "0", "0"))
	await(&sent, warmup)
	if l.postponed > 0 {
		exec(queue(l.postponed, fmt.Sprint("i + ", l.queues), "i % 2", fmt.Sprint(now+time.Hour.Milliseconds())))
	}
	exec(queue(l.queues*l.depth, fmt.Sprint("i % ", l.queues), fmt.Sprint(l.sos), "0"))
	await(&sent, warmup+1)
	began, first := time.Now(), sent.Load()
	for call := 1; call <= 3; call++ {
		await(&sent, l.send*call/5)
		exec(fmt.Sprintf(`INSERT INTO push_message (subscription, about, body, at, sos) VALUES ('call', 2, '{"Kind":3,"User":"bob"}', %d, 1)`, now))
		queued := time.Now()
		await(&calls, call)
		delay = max(delay, time.Since(queued))
	}
	await(&sent, warmup+l.send)
	return float64(sent.Load()-first) / time.Since(began).Seconds(), delay
}
