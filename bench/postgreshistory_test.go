package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/postgres"
)

const (
	commitFixes = 334    // what a node with 200,000 users receives in 50 ms
	hourUsers   = 16_700 // they send 2 million fixes an hour
	hourCommits = hourUsers * 120 / commitFixes
	dayUsers    = 30 // more users, who have a whole day of history from the start
)

// storedHours is the number of hours after which the second measurement is taken.
var storedHours = fromEnv("KITH_BENCH_HOURS", 10, strconv.Atoi)

// walkers report every 30 s in a shuffled order, and resend 1 % of their fixes.
type walkers struct {
	r      *rand.Rand
	users  []presence.UserID
	last   []presence.Fix
	start  presence.Millis
	n      int
	detail bool // fixes have all five optional fields, instead of accuracy alone
}

func newWalkers(first, users int, start time.Time) *walkers {
	w := &walkers{r: rand.New(rand.NewPCG(5, 6)), start: presence.Millis(start.UnixMilli())}
	unset := presence.Unset()
	for _, i := range w.r.Perm(users) {
		at := geo.Point{Lat: 480_000_000 + w.r.Int32N(10_000_000), Lng: 110_000_000 + w.r.Int32N(10_000_000)}
		w.users = append(w.users, presence.UserID(first+i))
		w.last = append(w.last, presence.Fix{At: at, Altitude: unset, Speed: unset, Heading: unset, Battery: unset})
	}
	return w
}

func (w *walkers) commit() (batches []*presence.Batch) {
	for range commitFixes {
		i := w.n % len(w.users)
		b, f := &presence.Batch{User: w.users[i], Device: "phone"}, &w.last[i]
		if f.Seq > 0 && w.r.IntN(100) == 0 {
			b.Fixes = append(b.Fixes, *f)
		}
		f.At.Lat, f.At.Lng = f.At.Lat+w.r.Int32N(7000)-3500, f.At.Lng+w.r.Int32N(10_000)-5000
		f.Seq, f.TS, f.Accuracy = f.Seq+1, w.start+presence.Millis(w.n*30_000/len(w.users)), float32(3+w.r.IntN(20))
		if f.Sent = f.TS; w.detail {
			f.Altitude, f.Speed, f.Heading, f.Battery = 500+10*w.r.Float32(), 2*w.r.Float32(), 360*w.r.Float32(), 0.8
		}
		b.Fixes, w.n = append(b.Fixes, *f), w.n+1
		batches = append(batches, b)
	}
	return batches
}

// bareCopy is the floor: COPY into a table with the columns of a fix, without an index.
type bareCopy struct{ conn *pgx.Conn }

func (c bareCopy) Append(ctx context.Context, batches []*presence.Batch) error {
	var rows [][]any
	for _, b := range batches {
		for _, f := range b.Fixes {
			rows = append(rows, []any{int64(b.User), int64(f.TS), int64(f.Seq), int64(f.Sent), f.At.Lat, f.At.Lng, f.Accuracy, true, false, string(b.Device)})
		}
	}
	_, err := c.conn.CopyFrom(ctx, pgx.Identifier{"bare"}, strings.Fields("user ts seq stamp lat lng accuracy sent mock device"), pgx.CopyFromRows(rows))
	return err
}

// historyBench has its own server, so that all of that server's CPU time is the benchmark's.
type historyBench struct {
	*testing.B
	server *servers.Process
	url    string
}

// open creates a schema with a store and its users.
func (b *historyBench) open(schema string, o postgres.HistoryOptions, setup string) (*postgres.DB, *pgx.Conn) {
	address := b.url + "&search_path=" + schema
	pgtest.Exec(b, address, "CREATE SCHEMA "+schema)
	noError(b.B, openPostgres(b.B, address).Close())
	pgtest.Exec(b, address, fmt.Sprintf(`INSERT INTO "user" (public, created) SELECT 'user-' || n, 1 FROM generate_series(1, %d) n;%s`, hourUsers+dayUsers, setup))
	db, err := postgres.Open(b.Context(), address, postgres.Options{History: o})
	noError(b.B, err)
	b.Cleanup(func() { _ = db.Close() })
	return db, barePostgres(b.B, address)
}

// measure adds the time of do, and the CPU of this process and the server, to total.
func (b *historyBench) measure(total *spent, fixes int, do func() error) {
	cpu, start := cpuTime()+familyCPU(b.B, b.server.PID()), time.Now()
	noError(b.B, do())
	total.fixes, total.wall = total.fixes+fixes, total.wall+time.Since(start)
	total.cpu += cpuTime() + familyCPU(b.B, b.server.PID()) - cpu
}

// append makes commits one after another, as a node does.
func (b *historyBench) append(total *spent, to store.Appender, w *walkers, commits int) {
	var all [][]*presence.Batch
	for range commits {
		all = append(all, w.commit())
	}
	b.measure(total, commits*commitFixes, func() (err error) {
		for i := 0; i < commits && err == nil; i++ {
			err = to.Append(b.Context(), all[i])
		}
		return err
	})
}

func (b *historyBench) pack(db *postgres.DB, fixes int) (total spent) {
	b.measure(&total, fixes, func() error { return db.PackHistory(b.Context(), true, func(string, int) {}) })
	return total
}

// readDay returns the median time, in milliseconds, to read one day of a user.
func (b *historyBench) readDay(db *postgres.DB) float64 {
	var times []float64
	for i := range 5 * dayUsers {
		start := time.Now()
		page, err := db.Query(b.Context(), store.HistoryQuery{User: presence.UserID(hourUsers + 1 + i%dayUsers), Limit: store.MaxPage})
		times = append(times, time.Since(start).Seconds()*1000)
		if noError(b.B, err); len(page.Rows) < 2880 || len(page.Rows) > 2890 {
			b.Fatalf("a day has %d fixes", len(page.Rows))
		}
	}
	return median(times)
}

func (b *historyBench) number(conn *pgx.Conn, query string) (n float64) {
	noError(b.B, conn.QueryRow(b.Context(), "SELECT ("+query+")::float8").Scan(&n))
	return n
}

const packedBytes = "SELECT sum(pg_total_relation_size(relid)) FROM pg_partition_tree('history_pack')"

func (b *historyBench) note(f figure, lowerIsBetter bool) {
	if f.Ratio = f.Value / f.Than; lowerIsBetter {
		f.Ratio = f.Than / f.Value
	}
	results.add(f)
}

// BenchmarkPostgresHistory stores, packs and archives hours of 2 million fixes. In the first
// and the last hour it takes turns with a bare COPY, and in the first with the table of schema 2.
func BenchmarkPostgresHistory(parent *testing.B) {
	b, bucket := &historyBench{B: parent}, s3test.New(parent)
	for _, variable := range bucket.Variables {
		name, value, _ := strings.Cut(variable, "=")
		b.Setenv(name, value)
	}
	var err error
	b.server, b.url, err = servers.Postgres(b.Context(), filepath.Join(servers.Dir(b), "postgres"), servers.Options{Durable: true})
	noError(b.B, err)
	b.Cleanup(b.server.Stop)
	db, conn := b.open("packed", postgres.HistoryOptions{ArchiveURL: bucket.URL}, "CREATE TABLE bare (LIKE old_history)")
	old, oldConn := b.open("old", postgres.HistoryOptions{}, "DROP VIEW history; ALTER TABLE old_history RENAME TO history; UPDATE store_history SET phase = 0")

	yesterday := time.Now().Truncate(24 * time.Hour).Add(-24 * time.Hour)
	b.append(&spent{}, db, newWalkers(hourUsers+1, dayUsers, yesterday.Add(-time.Hour)), dayUsers*2880/commitFixes+1)
	ours, bares, olds := newWalkers(1, hourUsers, yesterday), newWalkers(1, hourUsers, yesterday), newWalkers(1, hourUsers, yesterday)
	var appended, packed, bare [2]spent
	var oldTable spent
	var day [2]float64
	for hour := range storedHours {
		const turns = 12
		i, measured := min(hour, 1), hour == 0 || hour == storedHours-1
		appended[i] = spent{}
		for range turns {
			if b.append(&appended[i], db, ours, hourCommits/turns); measured {
				b.append(&bare[i], bareCopy{conn}, bares, hourCommits/turns)
			}
			if hour == 0 {
				b.append(&oldTable, old, olds, hourCommits/turns)
			}
		}
		packed[i], day[i] = b.pack(db, appended[i].fixes), b.readDay(db)
		fmt.Printf("hour %d of %d: %.0f fixes/s at %.1f µs, packed at %.0f fixes/s and %.1f µs\n", hour+1, storedHours,
			appended[i].fixesPerS(), appended[i].cpuPerFix()/1000, packed[i].fixesPerS(), packed[i].cpuPerFix()/1000)
	}
	stored := b.number(conn, "SELECT sum(fixes) FROM history_pack")
	if want := ours.n + (dayUsers*2880/commitFixes+1)*commitFixes; int(stored) != want {
		b.Fatalf("%.0f fixes are packed, not %d", stored, want)
	}
	bytes, oldBytes := b.number(conn, packedBytes)/stored, b.number(oldConn, "pg_total_relation_size('history')")/float64(olds.n)
	var archived spent
	b.measure(&archived, int(stored), func() error { return db.ArchiveHistory(b.Context(), func(string, int) {}) })

	detailed, detailedConn := b.open("detailed", postgres.HistoryOptions{}, "")
	w := newWalkers(1, hourUsers/10, yesterday)
	w.detail = true
	b.append(&spent{}, detailed, w, hourCommits/10)
	freshBytes := b.number(detailedConn, strings.Replace(packedBytes, "pack", "fresh", 1)) / float64(w.n)
	b.pack(detailed, w.n)

	const oldName = "one row per fix"
	cpu, oldCPU := (appended[0].cpuPerFix()+packed[0].cpuPerFix())/1000, oldTable.cpuPerFix()/1000
	b.note(figure{Name: "PostgreSQL history: CPU per fix, with packing", Unit: "µs", Value: cpu, Peer: oldName, Than: oldCPU, Goal: "≤ 40 %", Met: cpu <= 0.4*oldCPU}, true)
	b.note(figure{Name: "PostgreSQL history: packed size of a fix with accuracy", Unit: "B", Value: bytes, Peer: oldName, Than: oldBytes, Goal: "≤ 25 B", Met: bytes <= 25}, true)
	b.note(figure{Name: "PostgreSQL history: packed size of a fix with all fields", Unit: "B", Value: b.number(detailedConn, packedBytes) / float64(w.n), Peer: "fresh", Than: freshBytes}, true)
	for i, hours := range [...]int{1, storedHours} {
		rate, floor := appended[i].fixesPerS(), bare[i].fixesPerS()
		b.note(figure{
			Name: fmt.Sprintf("PostgreSQL history: one node's commits, up to %d million stored", 2*hours), Unit: "fixes/s", Value: rate,
			Peer: "bare COPY", Than: floor, Goal: "≥ 0.7 of the floor", Met: rate >= 0.7*floor,
		}, false)
	}
	at := fmt.Sprintf(" with %d million stored", 2*storedHours)
	b.note(figure{Name: "PostgreSQL history: packing" + at, Unit: "fixes/s", Value: packed[1].fixesPerS(), Peer: "2 million", Than: packed[0].fixesPerS()}, false)
	b.note(figure{Name: "PostgreSQL history: one user's day" + at, Unit: "ms", Value: day[1], Peer: "2 million", Than: day[0], Goal: "level", Met: day[1] <= 1.3*day[0]}, true)
	b.note(figure{Name: "archive: fixes written", Unit: "fixes/s", Value: archived.fixesPerS(), Peer: "packing", Than: packed[1].fixesPerS()}, false)
	b.note(figure{Name: "archive: size of a fix with accuracy", Unit: "B", Value: b.number(conn, "SELECT sum(size) FROM history_bucket") / stored, Peer: "packed", Than: bytes}, true)
	b.note(figure{Name: "archive: one user's day, in two objects", Unit: "ms", Value: b.readDay(db), Peer: "packed", Than: day[1]}, true)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(appended[1].fixesPerS(), "fixes/s")
	b.ReportMetric(cpu, "cpu-us/fix")
}
