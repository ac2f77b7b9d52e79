package node_test

import (
	"encoding/json"
	"log/slog"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// sleeper saves a deadline that does not pass during the benchmark.
type sleeper struct{}

func (sleeper) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if _, ok := m.(total); ok {
		out.Call(actors.Save{State: []byte("state"), Wake: now.Add(24 * time.Hour)})
		out.Reply(out.Asker, true)
	}
}

// BenchmarkIdleDurableActors reports the heap that a million durable actors take once they have
// become idle, on the node that ran them and on a node that starts with their rows.
func BenchmarkIdleDurableActors(b *testing.B) {
	const count, clients = 1_000_000, 1000
	cfg := nodetest.Config(b)
	open := func() *node.Node {
		spec := host.Spec{Kind: counterKind, Name: "sleeper", New: func(uint64, time.Time) actors.Core { return sleeper{} }}
		n, err := node.Open(b.Context(), cfg, node.Options{
			Log: slog.New(slog.DiscardHandler), Kinds: []node.Kind{{Spec: spec, Scope: node.Durable}}, Messages: map[string]any{"total": total{}},
		})
		require.NoError(b, err)
		return n
	}
	n := open()
	empty := liveHeap()
	report := func(unit string) { b.ReportMetric((liveHeap()-empty)/count, unit) }
	var all sync.WaitGroup
	for client := range clients {
		all.Go(func() {
			for i := client; i < count && !b.Failed(); i += clients {
				_, err := n.Request(b.Context(), actors.Name{Kind: counterKind, Key: strconv.Itoa(i)}, total{})
				assert.NoError(b, err)
			}
		})
	}
	all.Wait()
	<-time.After(75 * time.Second) // an actor stops after a minute without messages
	report("B/idle-actor")
	require.NoError(b, n.Close(b.Context()))

	n = open()
	<-time.After(5 * time.Second) // the node looks for deadlines every second
	report("B/idle-actor-after-restart")
	require.NoError(b, n.Close(b.Context()))
	b.ReportMetric(0, "ns/op")
}

func liveHeap() float64 {
	runtime.GC()
	runtime.GC() // the second empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc + m.StackInuse)
}

// swipe counts a passage if Count is set, and is answered with the number of passages.
type swipe struct {
	actors.Returns[int]
	Count bool
}

type persistedGate struct {
	actors.Row
	Passages int
}

func (*persistedGate) Users() []presence.PublicID { return nil }

func (g *persistedGate) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(swipe); ok {
		if m.Count {
			g.Passages++
		} else {
			g.SkipSave()
		}
		m.Reply(out, g.Passages, nil)
	}
}

// plainGate is persistedGate without the helpers. It is never loaded from a row.
type plainGate struct{ Passages int }

func (g *plainGate) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(swipe); ok {
		if m.Count {
			g.Passages++
			state, err := json.Marshal(g)
			if err != nil {
				panic(err)
			}
			out.Call(actors.Save{State: state})
		}
		out.Reply(out.Asker, g.Passages)
	}
}

// BenchmarkPersist compares requests with and without the helpers, on one node with SQLite. Each
// iteration times a batch of each, so that a busy machine slows both, and the result is the median ratio.
func BenchmarkPersist(b *testing.B) {
	const batch = 50
	plain, persisted := actors.Name{Kind: 32, Key: "north"}, actors.Name{Kind: 33, Key: "north"}
	n, err := node.Open(b.Context(), nodetest.Config(b), node.Options{
		Log: slog.New(slog.DiscardHandler),
		Kinds: []node.Kind{
			{Scope: node.Durable, Spec: host.Spec{Kind: plain.Kind, Name: "plain", New: func(uint64, time.Time) actors.Core { return &plainGate{} }}},
			{Scope: node.Durable, Spec: host.Spec{Kind: persisted.Kind, Name: "persisted", New: actors.Persist(func() *persistedGate { return &persistedGate{} })}},
		},
		Messages: map[string]any{"swipe": swipe{}},
	})
	require.NoError(b, err)
	defer func() { require.NoError(b, n.Close(b.Context())) }()
	for _, c := range []struct {
		name string
		m    swipe
	}{{"commit", swipe{Count: true}}, {"SkipSave", swipe{}}} {
		b.Run(c.name, func(b *testing.B) {
			ctx := b.Context()
			perRequest := func(request func() error) float64 {
				start := time.Now()
				for range batch {
					if err := request(); err != nil {
						b.Fatal(err)
					}
				}
				return float64(time.Since(start)) / batch
			}
			var plainTimes, ratios []float64
			for b.Loop() {
				without := perRequest(func() error { _, err := n.Request(ctx, plain, c.m); return err })
				with := perRequest(func() error { _, err := node.Ask(ctx, n, persisted, c.m); return err })
				plainTimes, ratios = append(plainTimes, without), append(ratios, with/without)
			}
			slices.Sort(plainTimes)
			slices.Sort(ratios)
			b.ReportMetric(plainTimes[len(plainTimes)/2], "ns/plain-request")
			b.ReportMetric(ratios[len(ratios)/2], "x-plain")
			b.ReportMetric(0, "ns/op")
		})
	}
}
