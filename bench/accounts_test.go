package bench

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/postgres"
)

func follow(b *testing.B, db *postgres.DB, apply func(*store.Change)) *changelog.Follower {
	f, err := changelog.Open(b.Context(), db, slog.New(slog.DiscardHandler))
	noError(b, err)
	b.Cleanup(f.Close)
	f.Subscribe(changelog.Subscriber{Apply: apply})
	return f
}

// BenchmarkPostgresAccounts cycles pairs through request, accept, share and remove on three
// handles, each of which follows the change log. The baseline bounds any single writer: one
// commit after another.
func BenchmarkPostgresAccounts(b *testing.B) {
	for _, callers := range []int{12, 96} {
		b.Run(fmt.Sprint(callers), func(b *testing.B) { benchAccounts(b, callers) })
	}
}

func benchAccounts(b *testing.B, callers int) {
	ctx, address := b.Context(), pgtest.URL(b)
	dbs := []*postgres.DB{openPostgres(b, address), openPostgres(b, address), openPostgres(b, address)}
	importRandom(b, dbs[0], 10_000, 20_000)
	var applied atomic.Int64
	var followers []*changelog.Follower
	for _, db := range dbs {
		followers = append(followers, follow(b, db, func(*store.Change) { applied.Add(1) }))
	}
	steps := make([]int, callers)
	change := func(caller, _ int) (err error) {
		n := steps[caller]
		steps[caller]++
		db, x := dbs[caller%len(dbs)], presence.UserID(1+(caller+callers*(n/4))%4800)
		switch y := x + 5000; n % 4 {
		case 0:
			_, err = db.Do(ctx, store.Request, x, y, 1)
		case 1:
			_, err = db.Do(ctx, store.Accept, y, x, 1)
		case 2:
			_, err = db.SetShare(ctx, x, y, presence.Area, presence.Millis(n), nil)
		default:
			_, err = db.Do(ctx, store.Remove, x, y, 1)
		}
		return err
	}
	conn := barePostgres(b, address)
	commit := func(int, int) error {
		_, err := conn.Exec(ctx, "UPDATE counter SET value = value + 1 WHERE name = $1", "rev")
		return err
	}
	var ours, bare []float64
	for range 3 {
		ours, bare = append(ours, callsPerSecond(b, callers, change)), append(bare, callsPerSecond(b, 1, commit))
	}
	var made int
	for _, n := range steps {
		made += n
	}
	for _, f := range followers {
		noError(b, f.Sync(ctx))
	}
	// A few pairs were friends already, so their request and acceptance change nothing.
	if each := int(applied.Load()) / len(dbs); each > made || each < made*99/100 {
		b.Fatalf("each follower got %d of %d changes", each, made)
	}
	noteRate(b, figure{
		Name: fmt.Sprintf("account changes on PostgreSQL, three handles, %d callers", callers), Unit: "changes/s", Value: median(ours),
		Peer: "serial one-row commits", Than: median(bare), Goal: "≥ 1 × baseline", Met: median(ours) >= median(bare),
	})
}

// BenchmarkIdleChangeLog measures the CPU of following a log that does not grow, in this process
// and in the server, which must run on this machine.
func BenchmarkIdleChangeLog(b *testing.B) {
	const period = 20 * time.Second
	address := pgtest.URL(b)
	f := follow(b, openPostgres(b, address), func(*store.Change) {})
	noError(b, f.Sync(b.Context()))
	rows, err := barePostgres(b, address).Query(b.Context(), `SELECT pid FROM pg_stat_activity
		WHERE application_name LIKE concat('kith ', current_schema()::regnamespace::oid, ' %') AND query LIKE '%change_log%'`)
	noError(b, err)
	backends, err := pgx.CollectRows(rows, pgx.RowTo[int])
	noError(b, err)
	if len(backends) == 0 {
		b.Fatal("no server process reads the log")
	}
	serverCPU := func() (sum time.Duration) {
		for _, pid := range backends {
			sum += cpuOf(b, pid)
		}
		return sum
	}
	node, server := cpuTime(), serverCPU()
	<-time.After(period)
	percent := func(d time.Duration) float64 { return 100 * d.Seconds() / period.Seconds() }
	inNode, inServer := percent(cpuTime()-node), percent(serverCPU()-server)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(inNode, "%node")
	b.ReportMetric(inServer, "%server")
	results.add(figure{
		Name: "CPU of following an idle change log, node and PostgreSQL", Unit: "% of a core", Value: inNode + inServer,
		Goal: "< 1 %", Met: inNode+inServer < 1,
	})
}
