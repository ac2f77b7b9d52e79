package bench

import (
	"context"
	"encoding/csv"
	"math/rand/v2"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

const (
	cacheUsers  = 100_000
	cacheStage  = "bench"
	cacheRounds = 5
	// cacheValue is as long as an entry is.
	cacheValue = `{"lat":48.1234567,"lng":11.1234567,"ts":1800000000123,"acc":8.5,"node":"n1#1800000000000","s":1800000000000000}`
)

// cacheNews counts what a Cache tells.
type cacheNews struct{ lost, superseded, broken atomic.Int64 }

func (n *cacheNews) Lost(presence.UserID) { n.lost.Add(1) }
func (n *cacheNews) Superseded(presence.UserID, model.Instance, model.Session) {
	n.superseded.Add(1)
}
func (n *cacheNews) Discontinuity(string, redisbridge.DiscontinuityKind) { n.broken.Add(1) }

// cacheSide is a Cache, and fixes for it.
type cacheSide struct {
	*redisbridge.Cache
	options redisbridge.CacheOptions
	news    cacheNews
	written atomic.Int64
	sent    int64
	names   []presence.PublicID
	r       *rand.Rand
}

func openCacheSide(b *testing.B, address string) *cacheSide {
	b.Helper()
	s := &cacheSide{options: redisbridge.DefaultCacheOptions(), r: rand.New(rand.NewPCG(3, 4))}
	o := &s.options
	o.Shards, o.Stage, o.Node = []string{"redis://" + address}, cacheStage, model.Instance{Name: "n1", Epoch: 1_800_000_000_000}
	o.RoundTrip = func(_ string, _ time.Duration, writes int) { s.written.Add(int64(writes)) }
	var err error
	if s.Cache, err = redisbridge.OpenCache(*o, &s.news); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = s.Close(context.Background()) })
	for i := range cacheUsers {
		s.names = append(s.names, publicID(presence.UserID(i+1)))
		s.put(i, true)
		s.hold()
	}
	s.idle()
	return s
}

// put sends a fix of user i; like a user's actor, it makes an entry for each.
func (s *cacheSide) put(i int, first bool) {
	s.sent++
	s.Put(presence.UserID(i+1), &model.Entry{
		User: s.names[i], TS: 1_800_000_000_123 + presence.Millis(s.sent), Accuracy: 8.5, Located: true,
		At:   geo.Point{Lat: 481_234_567 + s.r.Int32N(1_000_000), Lng: 111_234_567 + s.r.Int32N(1_000_000)},
		Node: s.options.Node, Session: 1_700_000_000_000_000, First: first,
	})
}

// hold waits while many fixes are under way.
func (s *cacheSide) hold() {
	for s.sent-s.written.Load() > int64(16*s.options.Batch) {
		time.Sleep(50 * time.Microsecond)
	}
}

func (s *cacheSide) idle() {
	for s.sent > s.written.Load() {
		time.Sleep(50 * time.Microsecond)
	}
}

func (s *cacheSide) round(fixes int) spent {
	start, cpu := time.Now(), cpuTime()
	for i := range fixes {
		s.put(s.r.IntN(cacheUsers), false)
		if i%64 == 0 {
			s.hold()
		}
	}
	s.idle()
	return spent{fixes: fixes, wall: time.Since(start), cpu: cpuTime() - cpu}
}

// redisBenchmark lets redis-benchmark do the same commands, with as many
// connections and as long pipelines, and returns how many a second it did.
func redisBenchmark(b *testing.B, address string, o *redisbridge.CacheOptions, n int) float64 {
	b.Helper()
	_, port, _ := net.SplitHostPort(address)
	out, err := exec.Command("redis-benchmark", "-p", port, "--csv", "-n", strconv.Itoa(n),
		"-c", strconv.Itoa(o.Lanes), "-P", strconv.Itoa(o.Batch), "-r", strconv.Itoa(cacheUsers),
		"SET", "kith:"+cacheStage+":user:__rand_int__", strings.Repeat("x", len(cacheValue)), "EX", "600", "GET").Output()
	if err != nil {
		b.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(out))).ReadAll()
	if err != nil || len(rows) != 2 {
		b.Fatalf("redis-benchmark printed something else: %v\n%s", err, out)
	}
	rate, err := strconv.ParseFloat(rows[1][1], 64)
	if err != nil {
		b.Fatal(err)
	}
	return rate
}

// BenchmarkCachePut is fixes through Put: a value made, queued, sent in a pipeline,
// and what it replaced examined, beside redis-benchmark, which sends the same
// command with one constant value and looks at no answer.
func BenchmarkCachePut(b *testing.B) {
	address := servers.StartRedis(b).Addr
	s := openCacheSide(b, address)
	const fixes = 400_000
	redisBenchmark(b, address, &s.options, fixes) // its keys are there too
	s.round(fixes / 4)
	b.ResetTimer()
	var rates, peers, ratios, cpu []float64
	for range cacheRounds {
		peer := redisBenchmark(b, address, &s.options, fixes)
		took := s.round(fixes)
		rates, peers = append(rates, took.fixesPerS()), append(peers, peer)
		ratios, cpu = append(ratios, took.fixesPerS()/peer), append(cpu, took.cpuPerFix())
	}
	b.StopTimer()
	s.check(b)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(rates), "fixes/s")
	b.ReportMetric(median(peers), "peer-fixes/s")
	b.ReportMetric(median(ratios), "x-peer")
	b.ReportMetric(median(cpu), "cpu-ns/fix")
	results.add(figure{
		Name: "fixes into the location cache, checking each previous value", Unit: "fixes/s", Value: median(rates),
		Peer: "redis-benchmark, same command", Than: median(peers), Ratio: median(ratios), Goal: "≥ 0.6 × peer", Met: median(ratios) >= 0.6,
	})
}

// check fails unless all was written, and what is replaced is looked at.
func (s *cacheSide) check(b *testing.B) {
	st := s.Stats()[0]
	if int64(st.Written) != s.sent || st.Full+st.Dropped+st.Errors+st.Malformed > 0 || s.news.lost.Load()+s.news.superseded.Load()+s.news.broken.Load() > 0 {
		b.Fatalf("of %d fixes: %+v", s.sent, st)
	}
	late := model.Entry{User: s.names[0], Node: model.Instance{Name: "n2", Epoch: 1}, Session: model.Session(time.Now().UnixMicro())}
	s.Put(1, &late)
	s.sent++
	s.put(0, false)
	s.idle()
	if s.news.superseded.Load() != 1 {
		b.Fatal("a later session was not seen")
	}
	found, err := s.Locate(context.Background(), s.names)
	if err != nil || len(found) != cacheUsers {
		b.Fatalf("%d of %d users are there: %v", len(found), cacheUsers, err)
	}
}
