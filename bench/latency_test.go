package bench

import (
	"fmt"
	"testing"
)

// BenchmarkLatency measures fix-to-push latency at several open-loop rates, alternating
// between a node with durable history and the bare relay.
func BenchmarkLatency(b *testing.B) {
	const goalRate = 5000
	var addr string
	relay := startChild(b, "relay", e2eUsers, &addr)
	node := serveTown(b, newTown(e2eUsers, degree, 4, perVillage))
	nodeLoad, relayLoad := startLoad(b, node.addr), startLoad(b, addr)
	for _, rate := range []float64{1000, 2500, goalRate, 10_000, 15_000, 20_000} {
		b.Run(fmt.Sprint("rate=", rate), func(b *testing.B) {
			phase, rounds := loadPhase{Seconds: 2.5, Rate: rate}, 1
			if rate == goalRate {
				rounds = 3
			}
			var ours, floor series
			for range rounds {
				ours = append(ours, nodeLoad.measure(b, node.PID(), phase))
				floor = append(floor, relayLoad.measure(b, relay.cmd.Process.Pid, phase))
			}
			b.ReportMetric(0, "ns/op")
			for prefix, s := range map[string]series{"": ours, "relay-": floor} {
				b.ReportMetric(s.median(measured.rate), prefix+"fixes/s")
				b.ReportMetric(s.median(measured.p50), prefix+"p50-ms")
				b.ReportMetric(s.median(measured.p99), prefix+"p99-ms")
				b.ReportMetric(s.median(measured.cpuPerFix), prefix+"cpu-us/fix")
			}
			if rate != goalRate {
				return
			}
			p50, floor50 := ours.median(measured.p50), floor.median(measured.p50)
			p99, floor99 := ours.median(measured.p99), floor.median(measured.p99)
			results.add(figure{Name: "fix to push at 5 000 fixes/s, p50", Unit: "ms", Value: p50, Peer: "bare relay", Than: floor50, Ratio: floor50 / p50})
			results.add(figure{
				Name: "fix to push at 5 000 fixes/s, p99", Unit: "ms", Value: p99,
				Peer: "bare relay", Than: floor99, Ratio: floor99 / p99, Goal: "≥ 0.5 × floor", Met: p99 <= 2*floor99,
			})
		})
	}
}
