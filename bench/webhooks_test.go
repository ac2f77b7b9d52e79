package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/gateway"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Dancers jump into the range of all their friends and out of it again. Each jump is
// 2 × sitters transitions.
const (
	dancers     = 5
	sitters     = 20 // friends of each dancer
	jumpsPerS   = 5  // of each dancer
	webhookLoad = 1000.0
)

// BenchmarkWebhooks is the time from a fix to a friend's socket beside 1 000 transitions a
// second, which a webhook is told or not, by turns.
func BenchmarkWebhooks(b *testing.B) {
	var got atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		got.Add(1)
	}))
	defer receiver.Close()
	hook := fmt.Sprintf(`webhooks=[{"url":%q,"secret":"whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE=","private":true}]`, receiver.URL)
	p99, ack, cpu := map[bool][]float64{}, map[bool][]float64{}, map[bool][]float64{}
	var events []float64
	const seconds = 5
	for round := range 4 {
		told := round%2 == 1
		flags := []string{"--set", "presence.max_speed_mps=0"}
		if told {
			flags = append(flags, "--set", hook)
		}
		t := newTown(e2eUsers, degree, 4, perVillage)
		node := serveTown(b, withDancers(t), flags...)
		load := startLoad(b, node.addr)
		settled(&got)
		stop := dance(b, node.addr)
		before, began := got.Load(), time.Now()
		m := load.measure(b, node.PID(), loadPhase{Seconds: seconds, Rate: webhookLoad})
		if told {
			events = append(events, float64(got.Load()-before)/time.Since(began).Seconds())
		}
		p99[told], ack[told], cpu[told] = append(p99[told], m.Push.P99), append(ack[told], m.Ack.P99), append(cpu[told], m.cpu)
		stop()
		load.stop()
		node.stop()
	}
	with, without := median(p99[true]), median(p99[false])
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(events), "events/s")
	b.ReportMetric(with, "push-p99-ms")
	b.ReportMetric(without, "push-p99-without-ms")
	b.ReportMetric(median(cpu[true]), "cpu-us/fix")
	b.ReportMetric(median(cpu[false]), "cpu-without-us/fix")
	b.Logf("p99 in ms, with webhooks and without: fix to push %v and %v, fix to ack %v and %v; events/s: %v", p99[true], p99[false], ack[true], ack[false], events)
	results.add(figure{
		Name: "fix to push beside 1 000 webhook events/s, p99", Unit: "ms", Value: with,
		Peer: "the same without webhooks", Than: without, Ratio: without / with,
	})
}

// settled waits until no more events come. All users have just met their friends, and those
// events are not part of the measurement.
func settled(got *atomic.Int64) {
	for before := int64(-1); before != got.Load(); time.Sleep(500 * time.Millisecond) {
		before = got.Load()
	}
}

// withDancers is a town with the friendships of dancers too.
func withDancers(t *town) *town {
	all := *t
	for range dancers {
		dancer := presence.UserID(len(all.friends) + 1)
		var friends []presence.UserID
		for i := range sitters {
			friends = append(friends, dancer+presence.UserID(i+1))
		}
		all.friends = append(all.friends, friends)
		for range sitters {
			all.friends = append(all.friends, []presence.UserID{dancer})
		}
	}
	return &all
}

// dance lets dancers and their friends connect, and the dancers jump until stop is called.
func dance(b *testing.B, addr string) (stop func()) {
	b.Helper()
	auth, err := gateway.NewAuth(gateway.AuthConfig{HS256Secret: benchSecret})
	require.NoError(b, err)
	home, err := geo.FromDegrees(-45, 5)
	require.NoError(b, err)
	sockets, err := openAll(dancers*(1+sitters), func(i int) (*socket, error) {
		s, err := dial(context.Background(), addr, i)
		if err != nil {
			return nil, err
		}
		if err := enter(s, auth, presence.UserID(e2eUsers+i+1)); err != nil {
			return nil, err
		}
		return s, s.send(appendFix(nil, home, 1, time.Now().UnixMilli()))
	})
	require.NoError(b, err)
	over := make(chan struct{})
	var tasks sync.WaitGroup
	for i, s := range sockets {
		tasks.Go(func() {
			for {
				if _, err := s.next(); err != nil {
					return
				}
			}
		})
		if i%(1+sitters) != 0 {
			continue
		}
		tasks.Go(func() {
			time.Sleep(time.Second / jumpsPerS * time.Duration(i) / time.Duration(len(sockets))) // not all at once
			tick := time.NewTicker(time.Second / jumpsPerS)
			defer tick.Stop()
			for seq := uint64(2); ; seq++ {
				select {
				case <-tick.C:
				case <-over:
					return
				}
				at := geo.Offset(home, float64(seq%2)*20_000, 0)
				if s.send(appendFix(nil, at, seq, time.Now().UnixMilli())) != nil {
					return
				}
			}
		})
	}
	return func() {
		close(over)
		for _, s := range sockets {
			_ = s.nc.Close()
		}
		tasks.Wait()
	}
}
