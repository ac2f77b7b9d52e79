//go:build unix

package host

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

func openPlain(b *testing.B) *Host {
	h, err := New(Spec{Kind: toyKind, New: scripted(nil)})
	require.NoError(b, err)
	b.Cleanup(func() { closeHost(b, h) })
	return h
}

// rally makes two actors exchange messages, which earns their worker a lane, and then runs last.
func rally(hops int, last func(*actors.Outbox)) actors.Message {
	var hop actors.Message
	hop = effects(func(out *actors.Outbox) {
		if hops--; hops > 0 {
			out.Start(toyAddress(uint64(hops%2)), hop)
		} else {
			last(out)
		}
	})
	return hop
}

// BenchmarkLongStep reports how long the last of ten actors waits behind a long Step. It needs a spare core.
func BenchmarkLongStep(b *testing.B) {
	const long = 10 * time.Millisecond
	for name, work := range map[string]func(){
		"blocks": func() { <-time.After(long) },
		"computes": func() {
			for began := time.Now(); time.Since(began) < long; {
			}
		},
	} {
		b.Run(name, func(b *testing.B) {
			h := openPlain(b)
			var delays []time.Duration
			for b.Loop() {
				waited := make(chan time.Duration, 10)
				// The lengths differ, so that the long Step begins at any time between two inspections.
				h.Start(toyAddress(0), rally(10_000+len(delays)*7919%20_000, func(out *actors.Outbox) {
					sent := time.Now()
					out.Start(toyAddress(2), effects(func(*actors.Outbox) { work() }))
					for id := range uint64(cap(waited)) {
						out.Start(toyAddress(3+id), effects(func(*actors.Outbox) { waited <- time.Since(sent) }))
					}
				}))
				var longest time.Duration
				for range cap(waited) {
					longest = max(longest, <-waited)
				}
				delays = append(delays, longest)
				require.NoError(b, h.Quiesce(b.Context()))
			}
			slices.Sort(delays)
			b.ReportMetric(delays[len(delays)/2].Seconds()*1000, "p50-ms")
		})
	}
}

func reportCores(b *testing.B, f func()) {
	cpu := func() time.Duration {
		var used syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
		return time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	before := cpu()
	for b.Loop() {
		f()
	}
	b.ReportMetric(float64(cpu()-before)/float64(b.Elapsed()), "cores")
}

// BenchmarkTwoBusyActors starts both from one worker that has a lane.
func BenchmarkTwoBusyActors(b *testing.B) {
	h := openPlain(b)
	loop := func(left int) (again actors.Message) {
		again = effects(func(out *actors.Outbox) {
			if left--; left > 0 {
				out.Send(out.Self, again)
			}
		})
		return again
	}
	reportCores(b, func() {
		h.Start(toyAddress(0), rally(1000, func(out *actors.Outbox) {
			out.Start(toyAddress(2), loop(1_000_000))
			out.Start(toyAddress(3), loop(1_000_000))
		}))
		require.NoError(b, h.Quiesce(b.Context()))
	})
}

func BenchmarkIdleHost(b *testing.B) {
	h := openPlain(b)
	h.Start(toyAddress(0), rally(1000, func(*actors.Outbox) {}))
	<-time.After(2 * watchEvery)
	reportCores(b, func() { <-time.After(time.Second) })
}
