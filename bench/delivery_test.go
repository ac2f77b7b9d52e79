package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"syscall"
	"testing"
	"time"
)

const (
	townUsers  = 20_000
	perVillage = 100
	degree     = 40

	rounds = 5
	// underWay is how many fixes may be under way, as in research: some message
	// waits at every fourth actor.
	underWay = 2048
)

// roundTime is how long a side works before the other takes its turn.
var roundTime = fromEnv("KITH_BENCH_ROUND", time.Second, time.ParseDuration)

// fromEnv is what a variable says, or otherwise.
func fromEnv[T any](name string, otherwise T, parse func(string) (T, error)) T {
	v, err := parse(os.Getenv(name))
	if err != nil {
		return otherwise
	}
	return v
}

// side is one of two that do the same job in turns.
type side struct {
	fix  func(i int)        // user i sends a fix
	lag  func() (fixes int) // fixes under way, about
	idle func()             // waits until none is
}

// spent is what a round of a side took.
type spent struct {
	fixes int
	wall  time.Duration
	cpu   time.Duration
}

func (s spent) fixesPerS() float64 { return float64(s.fixes) / s.wall.Seconds() }

// cpuPerFix is in nanoseconds.
func (s spent) cpuPerFix() float64 { return float64(s.cpu.Nanoseconds()) / float64(s.fixes) }

// round sends fixes of random users for a while, closed loop, and waits for the
// last.
func (s side) round(r *rand.Rand, users int, d time.Duration) spent {
	const look = 64 // fixes between two looks at how many are under way
	start, cpu, n := time.Now(), cpuTime(), 0
	for time.Since(start) < d {
		for s.lag() > underWay {
			time.Sleep(20 * time.Microsecond)
		}
		for range look {
			s.fix(r.IntN(users))
		}
		n += look
	}
	s.idle()
	return spent{fixes: n, wall: time.Since(start), cpu: cpuTime() - cpu}
}

// cpuTime is what this process has used, which other work on the machine does
// not change much.
func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func kithSide(b *testing.B, s *stage, clients *sink) side {
	return side{
		fix: s.fix,
		lag: func() int { return int(s.sent - clients.handled.Load()) },
		idle: func() {
			if err := s.host.Quiesce(context.Background()); err != nil {
				b.Fatal(err)
			}
		},
	}
}

func naiveSide(n *naive) side {
	lag := func() int64 {
		delivered, _ := n.done()
		return n.told - delivered
	}
	return side{
		fix: n.fix,
		lag: func() int { return int(lag() / degree) },
		idle: func() {
			for lag() > 0 {
				time.Sleep(20 * time.Microsecond)
			}
		},
	}
}

// BenchmarkDelivery is fixes through the host, in which every friend who is
// online has to be thought of, beside a protoactor actor per user which sends
// each of them a message. A delivery is the decision for one friend and, if it is
// in range, the push. Four of forty are in range in a town as the design takes it,
// eight in the research that the goal comes from, and forty is the worst case. The
// steps between show how the advantage shrinks.
func BenchmarkDelivery(b *testing.B) {
	for _, near := range []int{4, 8, 12, 16, 24, 32, degree} {
		b.Run(fmt.Sprintf("near=%dof40", near), func(b *testing.B) { benchmarkDelivery(b, near) })
	}
}

func benchmarkDelivery(b *testing.B, near int) {
	t := newTown(townUsers, degree, near, perVillage)
	clients := newSink(townUsers)
	s, err := newStage(t, clients, &clients.handled)
	if err != nil {
		b.Fatal(err)
	}
	if err := s.arrive(context.Background()); err != nil {
		b.Fatal(err)
	}
	n := newNaive(t)
	kith, peer := kithSide(b, s, clients), naiveSide(n)
	r := rand.New(rand.NewPCG(3, 4))
	peer.round(r, townUsers, roundTime/4) // both warm
	kith.round(r, townUsers, roundTime/4)

	before := s.mark(clients)
	var ours, theirs []spent
	b.ResetTimer()
	for range rounds {
		theirs = append(theirs, peer.round(r, townUsers, roundTime))
		ours = append(ours, kith.round(r, townUsers, roundTime))
	}
	b.StopTimer()
	done := s.mark(clients).since(before)
	done.check(b, n, near)
	reportDelivery(b, near, done, ours, theirs)
	n.close()
	if err := s.close(); err != nil {
		b.Fatal(err)
	}
}

// mark is how far a stage is.
type mark struct {
	fixes, friends  float64 // fixes sent, and friends of their senders
	owed, avoided   float64
	pushes, entries float64
	live            float64
}

func (s *stage) mark(clients *sink) mark {
	pushes, entries := clients.sum()
	return mark{
		fixes: float64(s.sent), friends: float64(s.told), pushes: float64(pushes), entries: float64(entries),
		owed: s.counter("kith_deliveries_total", "owed"), avoided: s.counter("kith_deliveries_total", "avoided"),
		live: s.counter("kith_fixes_total", "live"),
	}
}

func (m mark) since(o mark) mark {
	return mark{
		fixes: m.fixes - o.fixes, friends: m.friends - o.friends, owed: m.owed - o.owed, avoided: m.avoided - o.avoided,
		pushes: m.pushes - o.pushes, entries: m.entries - o.entries, live: m.live - o.live,
	}
}

// check fails unless every fix was taken and every friend thought of (B2). In
// range, each friend is pushed the fix, and the sender the new distances.
func (m mark) check(b *testing.B, n *naive, near int) {
	b.Helper()
	if m.live != m.fixes || m.owed+m.avoided != m.friends {
		b.Fatalf("%.0f of %.0f fixes were taken, %.0f of %.0f friends thought of", m.live, m.fixes, m.owed+m.avoided, m.friends)
	}
	want := m.fixes * float64(near)
	if m.owed < 0.98*want || m.owed > 1.05*want {
		b.Fatalf("%.0f messages were owed for %.0f fixes with %d friends in range", m.owed, m.fixes, near)
	}
	if m.pushes < m.owed || m.entries < 1.9*m.owed || m.entries > 2.1*m.owed {
		b.Fatalf("%.0f pushes with %.0f entries for %.0f messages", m.pushes, m.entries, m.owed)
	}
	if delivered, pushed := n.done(); delivered != n.told || float64(pushed) < 0.95*float64(n.sent)*float64(near) {
		b.Fatalf("the peer delivered %d of %d, and pushed %d for %d fixes", delivered, n.told, pushed, n.sent)
	}
}

func reportDelivery(b *testing.B, near int, done mark, ours, theirs []spent) {
	perFix := done.friends / done.fixes
	var rate, peerRate, ratio, cpu, peerCPU []float64
	for i := range ours {
		rate = append(rate, ours[i].fixesPerS()*perFix)
		peerRate = append(peerRate, theirs[i].fixesPerS()*perFix)
		ratio = append(ratio, ours[i].fixesPerS()/theirs[i].fixesPerS())
		cpu = append(cpu, ours[i].cpuPerFix()/perFix)
		peerCPU = append(peerCPU, theirs[i].cpuPerFix()/perFix)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(rate)/1e6, "Mdeliveries/s")
	b.ReportMetric(median(peerRate)/1e6, "peer-Mdeliveries/s")
	b.ReportMetric(median(ratio), "x-peer")
	b.ReportMetric(median(peerCPU)/median(cpu), "x-peer-cpu")
	b.ReportMetric(median(cpu), "cpu-ns/delivery")
	b.ReportMetric(median(peerCPU), "peer-cpu-ns/delivery")
	b.ReportMetric(median(rate)/perFix, "fixes/s")
	b.ReportMetric(done.owed/done.fixes, "owed/fix")
	b.ReportMetric(done.avoided/done.fixes, "avoided/fix")
	results.add(figure{
		Name: fmt.Sprintf("deliveries through the host, 40 per fix, %d of 40 in range", near), Unit: "M/s", Value: median(rate) / 1e6,
		Peer: "protoactor actor per user", Than: median(peerRate) / 1e6, Ratio: median(ratio), Goal: "≥ 6 × peer", Met: median(ratio) >= 6,
	})
}
