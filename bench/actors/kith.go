package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

const (
	counterKind = actors.FirstAppKind + iota
	playerKind
	skynetKind
	senderKind
	collectorKind
	askerKind
	sleeperKind
	parentKind
	crasherKind
)

type (
	increment struct{ actors.Msg }
	ball      struct {
		actors.Msg
		Left, Sum int
	}
	follow struct {
		actors.Msg
		next actors.Address
	}
	subtree struct {
		actors.Msg
		parent      actors.Address
		first, size int
	}
	numbers struct {
		actors.Msg
		first, count int
	}
	number struct {
		actors.Msg
		value int
	}
	// finished is a request that passes a workload's sum to its caller.
	finished int
)

type counter struct{ count int }

func (c *counter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if _, ok := m.(increment); ok {
		c.count++
		out.Reply(out.Asker, c.count)
	}
}

type player struct{ next actors.Address }

func (p *player) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *ball:
		if m.Left == 0 {
			out.Call(finished(m.Sum))
		} else {
			out.Send(p.next, &ball{Left: m.Left - 1, Sum: m.Sum + m.Left})
		}
	case follow:
		p.next = m.next
	}
}

type skynet struct {
	parent    actors.Address
	sum, seen int
}

func (s *skynet) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *subtree:
		if s.parent = m.parent; m.size > 1 {
			for i := range branches {
				out.Spawn(skynetKind, &subtree{parent: out.Self, first: m.first + i*m.size/branches, size: m.size / branches})
			}
			return
		}
		s.sum = m.first
	case number:
		s.sum += m.value
		if s.seen++; s.seen < branches {
			return
		}
	}
	out.Send(s.parent, number{value: s.sum})
	out.Stop()
}

type sender struct{ sink actors.Address }

func (s *sender) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(numbers); ok {
		for i := range m.count {
			out.Send(s.sink, number{value: m.first + i})
		}
	}
}

type collector struct{ sum, left int }

func (c *collector) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case numbers:
		c.left = m.count
	case number:
		c.sum += m.value
		if c.left--; c.left == 0 {
			out.Call(finished(c.sum))
		}
	}
}

var sink = actors.Address{Kind: collectorKind, ID: 1}

// kith is a host with all kinds in one placement.
type kith struct {
	*host.Host
	courier *courier.Courier
	log     *slog.Logger
	players []actors.Address // for ping-pong
	done    chan int
}

func newKith(sharded bool, workload string) *kith {
	k := &kith{done: make(chan int, 1), log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	if workload == "restart" { // no contender logs its crashes
		k.log = slog.New(slog.DiscardHandler)
	}
	link := courier.Default()
	link.Types, link.Log = map[string]any{"ball": &ball{}}, k.log
	k.courier = must(courier.Open(link, func(d transit.Delivery) { k.Deliver(d) }, nil))
	services := new(host.Services)
	host.HandleCast(services, func(sum finished) { k.done <- int(sum) })
	specs := []host.Spec{
		{Kind: counterKind, New: func(uint64, time.Time) actors.Core { return &counter{} }},
		{Kind: playerKind, New: func(uint64, time.Time) actors.Core { return &player{} }},
		{Kind: skynetKind, New: func(uint64, time.Time) actors.Core { return &skynet{} }},
		{Kind: senderKind, New: func(uint64, time.Time) actors.Core { return &sender{sink} }},
		{Kind: collectorKind, New: func(uint64, time.Time) actors.Core { return &collector{} }},
	}
	specs = append(specs, runtimeSpecs()...)
	for i := range specs {
		if sharded {
			specs[i].Placement = host.Sharded
		}
	}
	cfg := host.Default()
	cfg.Shards = max(2, runtime.GOMAXPROCS(0))
	k.Host = must(host.Open(cfg, host.Ports{Services: services, Remote: k.courier}, specs, nil, k.log))
	if within := workload == "pingpong-within"; sharded && (within || workload == "pingpong-across") {
		k.players = k.pair(within)
	}
	return k
}

// pair finds two players that share a shard, or two that do not.
func (k *kith) pair(together bool) []actors.Address {
	for id := range uint64(1000) {
		k.Start(actors.Address{Kind: playerKind, ID: id}, follow{})
	}
	byShard := k.Addresses(playerKind)
	if together {
		return byShard[:2]
	}
	return []actors.Address{byShard[0], byShard[len(byShard)-1]}
}

func (k *kith) request(ctx context.Context, n int) (sum int) {
	k.Start(theCounter, &actors.Begin{})
	for range n {
		sum += must(k.Ask(ctx, theCounter, func(actors.Ask) actors.Message { return increment{} })).(int)
	}
	return sum
}

func (k *kith) ring(size, hops int) int {
	players := k.players
	for len(players) < size {
		players = append(players, actors.Address{Kind: playerKind, ID: uint64(len(players) + 1)})
	}
	for i, p := range players {
		k.Start(p, follow{next: players[(i+1)%size]})
	}
	k.Send(players[0], &ball{Left: hops})
	return <-k.done
}

func (k *kith) skynet(leaves int) int {
	k.Start(sink, numbers{count: 1})
	k.Start(actors.Address{Kind: skynetKind, ID: 1}, &subtree{parent: sink, first: 1, size: leaves})
	return <-k.done
}

func (k *kith) fanIn(each int) int {
	k.Start(sink, numbers{count: senders * each})
	for id := range uint64(senders) {
		k.Start(actors.Address{Kind: senderKind, ID: id}, numbers{first: 1, count: each})
	}
	return <-k.done
}

func (k *kith) idle(n int) int {
	k.Start(sink, numbers{count: n})
	for i := range n {
		k.Start(actors.Address{Kind: senderKind, ID: uint64(i)}, numbers{first: i + 1, count: 1})
	}
	return <-k.done
}

// Receive implements cluster.Receiver.
func (k *kith) Receive(from mesh.Node, batch []byte) { k.courier.Receive(from, batch) }

// ReceiveInline leaves an idle actor to the link, as a node does.
func (k *kith) ReceiveInline(from mesh.Node, batch []byte) cluster.Turn {
	turn := k.NewTurn()
	k.courier.ReceiveWith(from, batch, turn.Deliver)
	return turn
}

// Resync implements cluster.Receiver.
func (k *kith) Resync(with mesh.Node) { k.courier.Resync(with) }

// connect uses the encrypted links of a real cluster, without gossip.
func (k *kith) connect(e endpoint) func(int) int {
	cfg := cluster.Default()
	cfg.Stage, cfg.Secret, cfg.Node, cfg.Link = "bench", []byte(e.secret), "n"+e.own, "127.0.0.1:"+e.own
	links := must(cluster.OpenStreams(cfg, k))
	k.courier.Use(links)
	member := func(port string, node mesh.Node) cluster.Member {
		life := registry.Life{Instance: model.Instance{Name: fmt.Sprint("n", port), Epoch: 1}}
		return cluster.Member{Life: life, Node: node, State: registry.Alive, Link: "127.0.0.1:" + port}
	}
	links.Follow(&cluster.View{Self: member(e.own, 0), Others: []cluster.Member{member(e.other, 1)}})
	self := actors.Address{Kind: playerKind, ID: 1}
	k.Start(self, follow{next: actors.Address{Kind: playerKind, ID: 1, Node: 1}})
	return func(hops int) int {
		k.Send(self, &ball{Left: hops})
		return <-k.done
	}
}
