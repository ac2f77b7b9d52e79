package bench

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// orderedReceiver counts events, and fails unless each pair's are numbered 1, 2, 3, …
type orderedReceiver struct {
	b     *testing.B
	count atomic.Int64
	mu    sync.Mutex
	last  map[[2]presence.PublicID]uint64
}

func (r *orderedReceiver) ServeHTTP(_ http.ResponseWriter, q *http.Request) {
	var e wire.Event
	err := json.NewDecoder(q.Body).Decode(&e)
	pair := [2]presence.PublicID{e.Data.User, e.Data.Friend}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil || e.Data.N != r.last[pair]+1 {
		r.b.Errorf("event %d of %v follows event %d (%v)", e.Data.N, pair, r.last[pair], err)
	}
	r.last[pair] = e.Data.N
	r.count.Add(1)
}

// openRecorder opens the webhooks of one node. The leader sends; no node audits.
func openRecorder(b *testing.B, address, url string, leader bool) *webhook.Webhooks {
	db := openPostgres(b, address)
	w, err := webhook.Open(b.Context(), webhook.Config{
		Endpoints: []webhook.Endpoint{{URL: url, Secrets: []string{"whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE="}, Private: true}},
		Return:    time.Hour,
		Cluster: &webhook.Cluster{
			Subscriptions: db,
			Audit:         func(context.Context, []webhook.Check) (webhook.Missing, bool) { return nil, false },
			Lead: func(name string, job func(context.Context)) func() {
				ctx, cancel := context.WithCancel(context.Background())
				var running sync.WaitGroup
				if leader && name != "webhook-audit" && name != "webhook-sweep" {
					running.Go(func() { job(ctx) })
				}
				return func() { cancel(); running.Wait() }
			},
		},
	}, db, nil)
	noError(b, err)
	b.Cleanup(func() { w.Close(context.Background()) })
	return w
}

// backendCPU returns the CPU time of the store's server processes, which must run on this machine.
func backendCPU(b *testing.B, conn *pgx.Conn) (sum time.Duration) {
	rows, err := conn.Query(b.Context(), `SELECT pid FROM pg_stat_activity
		WHERE application_name LIKE concat('kith ', current_schema()::regnamespace::oid, ' %')`)
	noError(b, err)
	pids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	noError(b, err)
	for _, pid := range pids {
		sum += cpuOf(b, pid)
	}
	return sum
}

// BenchmarkWebhookRate measures the whole path on PostgreSQL: three nodes record transitions,
// and one delivers them to a receiver in this process. The file also compiles in the tree of
// bac7e9d, for comparison.
func BenchmarkWebhookRate(b *testing.B) {
	const users, friends, events, backlog = 3000, 4, 24_000, 10_000
	receiver := &orderedReceiver{b: b, last: map[[2]presence.PublicID]uint64{}}
	server := httptest.NewServer(receiver)
	b.Cleanup(server.Close)
	address := pgtest.URL(b)
	importRandom(b, openPostgres(b, address), users, users)
	var nodes []*webhook.Webhooks
	for i := range 3 {
		nodes = append(nodes, openRecorder(b, address, server.URL, i == 0))
	}
	conn := barePostgres(b, address)
	await := func(delivered int) {
		for receiver.count.Load() < int64(delivered) {
			time.Sleep(5 * time.Millisecond)
		}
	}
	start, process, backends := time.Now(), cpuTime(), backendCPU(b, conn)
	for i := range events {
		await(i - backlog)
		user, round := i/friends%users, i/friends/users
		nodes[user%len(nodes)].Publish(&model.Transition{
			User: presence.UserID(1 + user), Friend: presence.UserID(1 + (user+1+i%friends*97)%users),
			Near: round%2 == 0, Distance: 593.7, At: presence.Millis(time.Now().UnixMilli()), Session: 1,
		})
	}
	await(events)
	rate := events / time.Since(start).Seconds()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(rate, "events/s")
	b.ReportMetric(float64((cpuTime()-process).Microseconds())/events, "go-us/event")
	b.ReportMetric(float64((backendCPU(b, conn)-backends).Microseconds())/events, "postgres-us/event")
	results.add(figure{Name: "webhook events recorded in PostgreSQL and delivered", Unit: "events/s", Value: rate})
}
