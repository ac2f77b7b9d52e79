// Convoy is a Kith node that reports when a user, such as "red.ann", falls behind the leader, "red".
package main

import (
	"context"
	"errors"
	"flag"
	"hash/crc64"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

const convoyKind = actors.FirstAppKind

type moved struct {
	actors.Msg
	Member string // "" = the leader
	node.Position
}

type fellBehind node.Position

// convoy is the actor of one group. After a crash or a move, the next fixes rebuild its state.
type convoy struct {
	leader *geo.Point
	behind map[string]bool
}

func newConvoy(uint64, time.Time) actors.Core { return &convoy{behind: map[string]bool{}} }

func (c *convoy) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m, ok := m.(moved); {
	case !ok: // *actors.Begin, after a restart
	case m.Member == "crash":
		panic("a deliberate bug, to show supervision")
	case m.Member == "":
		c.leader = &m.At
	case c.leader != nil:
		behind := geo.Distance(*c.leader, m.At) > 2000 // metres; more than the error of an area share
		if behind && !c.behind[m.Member] {
			out.Call(fellBehind(m.Position))
		}
		c.behind[m.Member] = behind
	}
}

func onPosition(_ context.Context, n *node.Node, p node.Position) {
	group, member, _ := strings.Cut(string(p.User), ".")
	id := crc64.Checksum([]byte(group), crc64.MakeTable(crc64.ECMA))
	check(n.Start(actors.Address{Kind: convoyKind, ID: id}, moved{Member: member, Position: p}))
}

func main() {
	file := flag.String("config", "", "configuration file; KITH_* variables override it")
	flag.Parse()
	stop, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	report := func(f fellBehind) { log.Info("fell behind", "user", f.User) }
	cfg, _, err := config.Load(config.Sources{File: *file, Env: os.Environ()})
	check(err)
	n, err := node.Open(stop, cfg, node.Options{
		Log:        log,
		Kinds:      []node.Kind{{Spec: host.Spec{Kind: convoyKind, Name: "convoy", New: newConvoy}, Scope: node.Hashed}},
		Messages:   map[string]any{"moved": moved{}},
		Services:   func(s *host.Services) { host.HandleCast(s, report) },
		OnPosition: onPosition,
	})
	check(err)
	select {
	case <-stop.Done():
	case <-n.DrainAsked():
	case err = <-n.Failed():
	}
	check(errors.Join(err, n.Close(context.Background())))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
