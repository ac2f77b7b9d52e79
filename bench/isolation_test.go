package bench

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	openAsks  = 10_000
	floodRate = 5_000 // messages per second
)

// BenchmarkIsolation measures fix to push on one node, alternately with idle application actors
// and with one that is blocked, one that gets 5,000 messages a second, and 10,000 open Asks.
func BenchmarkIsolation(b *testing.B) {
	var addr string
	server := startChild(b, "embedder", b.TempDir(), &addr)
	load, phase := startLoad(b, addr), loadPhase{Seconds: 2.5, Rate: 2500}
	var idle, loaded series
	for range 5 {
		idle = append(idle, load.measure(b, server.cmd.Process.Pid, phase))
		server.ask("begin", nil)
		loaded = append(loaded, load.measure(b, server.cmd.Process.Pid, phase))
		var did appWork
		if server.ask("end", &did); did.OpenAsks != openAsks || did.Rate < 0.9*floodRate {
			b.Fatalf("the application's load was too light: %+v", did)
		}
	}
	with, without := loaded.median(measured.p99), idle.median(measured.p99)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(without, "idle-p99-ms")
	b.ReportMetric(with, "loaded-p99-ms")
	b.ReportMetric(with/without, "loaded/idle")
	results.add(figure{
		Name: "fix to push beside overloaded application actors, p99", Unit: "ms", Value: with,
		Peer: "the same node without them", Than: without, Ratio: without / with, Goal: "≥ 0.5 ×", Met: with <= 2*without,
	})
}

// appWork is the load that the application's actors had during one phase.
type appWork struct {
	OpenAsks int64
	Rate     float64
}

// chore is a message that its receiver runs.
type chore struct {
	actors.Msg
	run func()
}

type drudge struct{}

func (drudge) Step(_ time.Time, m actors.Message, _ *actors.Outbox) { m.(chore).run() }

// playEmbedder is a node with an application's actors. Each question begins or ends their load.
func playEmbedder(start json.RawMessage, ask func(any) (json.RawMessage, error)) error {
	ctx, cfg := context.Background(), config.Default()
	if err := json.Unmarshal(start, &cfg.Node.Data); err != nil {
		return err
	}
	cfg.Node.Listen, cfg.Node.Admin, cfg.Auth.HS256Secret = "127.0.0.1:0", "127.0.0.1:0", benchSecret
	cfg.Gateway.FixesPerS, cfg.Gateway.ConnectsPerS, cfg.Presence.MaxSpeedMPS = 1000, 100_000, 0
	spec := host.Spec{Kind: actors.FirstAppKind, Name: "drudge", New: func(uint64, time.Time) actors.Core { return drudge{} }}
	n, err := node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler), Kinds: []node.Kind{{Spec: spec}}})
	if err != nil {
		return err
	}
	defer n.Kill()
	err = n.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
		for i, friends := range newTown(e2eUsers, degree, 4, perVillage).friends {
			for _, f := range friends {
				if int(f) > i+1 && !yield(store.Pair{A: publicID(presence.UserID(i + 1)), B: publicID(f)}, nil) {
					return
				}
			}
		}
	})
	var answer any = strings.TrimPrefix(n.PublicURL(), "http://")
	for err == nil {
		if _, gone := ask(answer); gone != nil {
			return nil
		}
		answer, err = overload(n, func() { _, _ = ask(nil) })
	}
	return err
}

// overload loads the application's actors while during runs.
func overload(n *node.Node, during func()) (did appWork, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	blocked, busy := actors.Address{Kind: actors.FirstAppKind, ID: 1}, actors.Address{Kind: actors.FirstAppKind, ID: 2}
	err = n.Start(blocked, chore{run: func() { <-ctx.Done() }})
	var open, handled atomic.Int64
	for range openAsks {
		work.Go(func() {
			open.Add(1)
			_, _ = n.Ask(ctx, blocked, chore{run: func() {}})
			open.Add(-1)
		})
	}
	began, count := time.Now(), chore{run: func() { handled.Add(1) }}
	work.Go(func() {
		for sent := 0.0; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			for ; sent < time.Since(began).Seconds()*floodRate; sent++ {
				_ = n.Start(busy, count) // handled shows a loss
			}
		}
	})
	during()
	return appWork{open.Load(), float64(handled.Load()) / time.Since(began).Seconds()}, err
}
