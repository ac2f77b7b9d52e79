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
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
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
	last   []model.Fix
	start  presence.Millis
	n      int
	detail bool // fixes have all five optional fields, instead of accuracy alone
	once   bool // no fix is resent
}

func newWalkers(first, users int, start time.Time) *walkers {
	w := &walkers{r: rand.New(rand.NewPCG(5, 6)), start: presence.Millis(start.UnixMilli())}
	unset := presence.Unset()
	for _, i := range w.r.Perm(users) {
		at := geo.Point{Lat: 480_000_000 + w.r.Int32N(10_000_000), Lng: 110_000_000 + w.r.Int32N(10_000_000)}
		w.users = append(w.users, presence.UserID(first+i))
		w.last = append(w.last, model.Fix{At: at, Altitude: unset, Speed: unset, Heading: unset, Battery: unset})
	}
	return w
}

func (w *walkers) commit() (batches []*model.Batch) {
	for range commitFixes {
		i := w.n % len(w.users)
		b, f := &model.Batch{User: w.users[i], Device: "phone"}, &w.last[i]
		if f.Seq > 0 && w.r.IntN(100) == 0 && !w.once {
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

// bareCopy is the floor: COPY into a table with the columns of a fix.
type bareCopy struct {
	conn  *pgx.Conn
	table string
}

func (c bareCopy) Append(ctx context.Context, batches []*model.Batch) error {
	var rows [][]any
	for _, b := range batches {
		for _, f := range b.Fixes {
			rows = append(rows, []any{int64(b.User), int64(f.TS), int64(f.Seq), int64(f.Sent), f.At.Lat, f.At.Lng, f.Accuracy, true, false, string(b.Device)})
		}
	}
	_, err := c.conn.CopyFrom(ctx, pgx.Identifier{c.table}, strings.Fields("user ts seq stamp lat lng accuracy sent mock device"), pgx.CopyFromRows(rows))
	return err
}

// historyServer is a store with its users on a server of its own, so that all of that
// server's CPU time, including checkpoints and vacuum, belongs to one contender.
type historyServer struct {
	*testing.B
	db   *postgres.DB
	conn *pgx.Conn
	pid  int
}

func startHistoryServer(b *testing.B, o postgres.HistoryOptions, setup string) *historyServer {
	server, address, err := servers.Postgres(b.Context(), filepath.Join(servers.Dir(b), "postgres"), servers.Options{Durable: true})
	noError(b, err)
	b.Cleanup(server.Stop)
	noError(b, openPostgres(b, address).Close())
	pgtest.Exec(b, address, fmt.Sprintf(`INSERT INTO "user" (public, created) SELECT 'user-' || n, 1 FROM generate_series(1, %d) n;%s`, hourUsers+dayUsers, setup))
	db, err := postgres.Open(b.Context(), address, postgres.Options{History: o})
	noError(b, err)
	b.Cleanup(func() { _ = db.Close() })
	return &historyServer{b, db, barePostgres(b, address), server.PID()}
}

// measure adds the time of do, and the CPU of this process, to total.
func (s *historyServer) measure(total *spent, fixes int, do func() error) {
	cpu, start := cpuTime(), time.Now()
	noError(s.B, do())
	total.fixes, total.wall, total.cpu = total.fixes+fixes, total.wall+time.Since(start), total.cpu+cpuTime()-cpu
}

func (s *historyServer) exec(statement string) {
	_, err := s.conn.Exec(s.Context(), statement)
	noError(s.B, err)
}

// serverCPU returns the server's CPU time once it has written all pages.
func (s *historyServer) serverCPU() time.Duration {
	s.exec("CHECKPOINT")
	return familyCPU(s.B, s.pid)
}

// append makes commits one after another, as a node does.
func (s *historyServer) append(total *spent, to store.Appender, w *walkers, commits int) {
	var all [][]*model.Batch
	for range commits {
		all = append(all, w.commit())
	}
	s.measure(total, commits*commitFixes, func() (err error) {
		for i := 0; i < commits && err == nil; i++ {
			err = to.Append(s.Context(), all[i])
		}
		return err
	})
}

func (s *historyServer) pack(fixes int) (total spent) {
	s.measure(&total, fixes, func() error { return s.db.PackHistory(s.Context(), true, func(string, int) {}) })
	return total
}

// readDay returns the median time, in milliseconds, to read one day of a user.
func (s *historyServer) readDay() float64 {
	var times []float64
	for i := range 5 * dayUsers {
		start := time.Now()
		page, err := s.db.Query(s.Context(), store.HistoryQuery{User: presence.UserID(hourUsers + 1 + i%dayUsers), Limit: store.MaxPage})
		times = append(times, time.Since(start).Seconds()*1000)
		if noError(s.B, err); len(page.Rows) < 2880 || len(page.Rows) > 2890 {
			s.Fatalf("a day has %d fixes", len(page.Rows))
		}
	}
	return median(times)
}

func (s *historyServer) number(query string) (n float64) {
	noError(s.B, s.conn.QueryRow(s.Context(), "SELECT ("+query+")::float8").Scan(&n))
	return n
}

const packedBytes = "SELECT sum(pg_total_relation_size(relid)) FROM pg_partition_tree('history_pack')"

func noteAgainst(f figure, lowerIsBetter bool) {
	if f.Ratio = f.Value / f.Than; lowerIsBetter {
		f.Ratio = f.Than / f.Value
	}
	results.add(f)
}

// BenchmarkPostgresHistory stores, packs and archives hours of 2 million fixes. In the first
// and the last hour it takes turns with a bare COPY, and in the first two with a COPY into a table that has one row per fix.
func BenchmarkPostgresHistory(b *testing.B) {
	bucket := s3test.New(b)
	for _, variable := range bucket.Variables {
		name, value, _ := strings.Cut(variable, "=")
		b.Setenv(name, value)
	}
	ours := startHistoryServer(b, postgres.HistoryOptions{ArchiveURL: bucket.URL}, "")
	old := startHistoryServer(b, postgres.HistoryOptions{}, "CREATE TABLE plain (LIKE old_history INCLUDING INDEXES)")
	other := startHistoryServer(b, postgres.HistoryOptions{}, `CREATE TABLE heap (LIKE old_history); CREATE TABLE bare (LIKE old_history); CREATE INDEX ON bare ("user")`)

	yesterday := time.Now().Truncate(24 * time.Hour).Add(-24 * time.Hour)
	earlier := newWalkers(hourUsers+1, dayUsers, yesterday.Add(-time.Hour))
	ours.append(&spent{}, ours.db, earlier, dayUsers*2880/commitFixes+1)
	ours.pack(earlier.n)
	crowd := func() *walkers { return newWalkers(1, hourUsers, yesterday) }
	people, bares, heaps, olds := crowd(), crowd(), crowd(), crowd()
	olds.once = true // a duplicate would fail the COPY into a table with a primary key
	var appended, packed, bare [2]spent
	var heap spent
	var day, cpu, oldCPU [2]float64
	for hour := range storedHours {
		const turns, commits = 12, hourCommits / 12
		i := min(hour, 1)
		appended[i] = spent{}
		var oldTable spent
		ourServer, oldServer := ours.serverCPU(), old.serverCPU()
		for range turns {
			if ours.append(&appended[i], ours.db, people, commits); hour == 0 || hour == storedHours-1 {
				other.append(&bare[i], bareCopy{other.conn, "bare"}, bares, commits)
			}
			if hour < 2 {
				old.append(&oldTable, bareCopy{old.conn, "plain"}, olds, commits)
			}
			if hour == 0 {
				other.append(&heap, bareCopy{other.conn, "heap"}, heaps, commits)
			}
		}
		other.exec("TRUNCATE bare, heap") // like the fresh partition, they hold one hour
		if packed[i] = ours.pack(appended[i].fixes); hour < 2 {
			perFix := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(oldTable.fixes) }
			cpu[i], oldCPU[i] = perFix(appended[i].cpu+packed[i].cpu+ours.serverCPU()-ourServer), perFix(oldTable.cpu+old.serverCPU()-oldServer)
		}
		day[i] = ours.readDay()
		fmt.Printf("hour %d of %d: stored %.0f fixes/s, packed %.0f fixes/s\n", hour+1, storedHours, appended[i].fixesPerS(), packed[i].fixesPerS())
	}
	stored := ours.number("SELECT sum(fixes) FROM history_pack")
	if int(stored) != people.n+earlier.n {
		b.Fatalf("%.0f fixes are packed, not %d", stored, people.n+earlier.n)
	}
	bytes, oldBytes := ours.number(packedBytes)/stored, old.number("pg_total_relation_size('plain')")/float64(olds.n)
	var archived spent
	ours.measure(&archived, int(stored), func() error { return ours.db.ArchiveHistory(b.Context(), func(string, int) {}) })

	detailed := newWalkers(1, hourUsers/10, yesterday)
	detailed.detail = true
	other.append(&spent{}, other.db, detailed, hourCommits/10)
	freshBytes := other.number(strings.Replace(packedBytes, "pack", "fresh", 1)) / float64(detailed.n)
	other.pack(detailed.n)

	const oldName = "one row per fix"
	for i, hour := range [...]string{"first", "second"} {
		noteAgainst(figure{
			Name: "PostgreSQL history: CPU per fix with packing, " + hour + " hour", Unit: "µs", Value: cpu[i],
			Peer: oldName, Than: oldCPU[i], Goal: "≤ 40 %", Met: cpu[i] <= 0.4*oldCPU[i],
		}, true)
	}
	noteAgainst(figure{Name: "PostgreSQL history: packed size of a fix with accuracy", Unit: "B", Value: bytes, Peer: oldName, Than: oldBytes, Goal: "≤ 25 B", Met: bytes <= 25}, true)
	noteAgainst(figure{Name: "PostgreSQL history: packed size of a fix with all fields", Unit: "B", Value: other.number(packedBytes) / float64(detailed.n), Peer: "before packing", Than: freshBytes}, true)
	for i, hours := range [...]int{1, storedHours} {
		rate, floor := appended[i].fixesPerS(), bare[i].fixesPerS()
		noteAgainst(figure{
			Name: fmt.Sprintf("PostgreSQL history: one node's commits, up to %d million stored", 2*hours), Unit: "fixes/s", Value: rate,
			Peer: "bare COPY with the same index", Than: floor, Goal: "≥ 0.7 of the floor", Met: rate >= 0.7*floor,
		}, false)
	}
	noteAgainst(figure{Name: "PostgreSQL history: one node's commits", Unit: "fixes/s", Value: appended[0].fixesPerS(), Peer: "bare COPY without an index", Than: heap.fixesPerS()}, false)
	at := fmt.Sprintf(" with %d million stored", 2*storedHours)
	noteAgainst(figure{Name: "PostgreSQL history: packing" + at, Unit: "fixes/s", Value: packed[1].fixesPerS(), Peer: "2 million", Than: packed[0].fixesPerS()}, false)
	noteAgainst(figure{Name: "PostgreSQL history: one user's day" + at, Unit: "ms", Value: day[1], Peer: "2 million", Than: day[0], Goal: "level", Met: day[1] <= 1.3*day[0]}, true)
	noteAgainst(figure{Name: "archive: fixes written", Unit: "fixes/s", Value: archived.fixesPerS(), Peer: "packing", Than: packed[1].fixesPerS()}, false)
	noteAgainst(figure{Name: "archive: size of a fix with accuracy", Unit: "B", Value: ours.number("SELECT sum(size) FROM history_bucket") / stored, Peer: "packs in PostgreSQL", Than: bytes}, true)
	noteAgainst(figure{Name: "archive: one user's day, in two objects", Unit: "ms", Value: ours.readDay(), Peer: "packs in PostgreSQL", Than: day[1]}, true)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(appended[1].fixesPerS(), "fixes/s")
	b.ReportMetric(cpu[1], "cpu-us/fix")
}
