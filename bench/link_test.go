package bench

import (
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/wire/courier"
)

const (
	linkItems = 4096 // items that exist
	linkTurn  = 256  // items that a shard sends in one turn
	// linkAhead is how many items may be under way.
	linkAhead = 1 << 15
)

// linkMessages are positions of as many users, and who is told.
func linkMessages() []actors.Delivery {
	all := make([]actors.Delivery, linkItems)
	for i := range all {
		at, _ := geo.FromDegrees(52.5+float64(i)*1e-5, 13.4)
		id := presence.UserID(i + 1)
		all[i] = actors.Delivery{To: actors.Address{Kind: actors.UserKind, Node: 1, ID: uint64(id) + linkItems}, Message: &actors.Told{
			From: id, Version: 1 << 50, Follows: true, Radius: 8450, Heard: 1_800_000_000_123, At: at,
			Position: &presence.Position{
				User: publicID(id), At: at, TS: 1_800_000_000_123, Accuracy: 8.5, Speed: 1.4, Heading: 271.5, Battery: 0.83,
				Born: 1_800_000_000_123_456,
			},
		}}
	}
	return all
}

// linkSide sends items one way between two ends in this process.
type linkSide struct {
	send func(turn []actors.Delivery)
	got  atomic.Int64
	sum  atomic.Uint64 // of the versions, so that each item was read
}

func (s *linkSide) take(_ []presence.UserID, m actors.Message) {
	s.got.Add(1)
	s.sum.Add(uint64(m.(*actors.Told).Version))
}

// round sends for a while, and waits for the last item.
func (s *linkSide) round(b *testing.B, items []actors.Delivery, d time.Duration) spent {
	s.got.Store(0)
	s.sum.Store(0)
	start, cpu, n := time.Now(), cpuTime(), 0
	for time.Since(start) < d {
		for int64(n)-s.got.Load() > linkAhead {
			time.Sleep(20 * time.Microsecond)
		}
		at := n % linkItems
		s.send(items[at : at+linkTurn])
		n += linkTurn
	}
	for deadline := time.Now().Add(time.Minute); s.got.Load() < int64(n); time.Sleep(20 * time.Microsecond) {
		if time.Now().After(deadline) {
			b.Fatalf("%d of %d items arrived", s.got.Load(), n)
		}
	}
	if s.sum.Load() != uint64(n)<<50 {
		b.Fatal("the items are not those that were sent")
	}
	return spent{fixes: n, wall: time.Since(start), cpu: cpuTime() - cpu}
}

// BenchmarkLink is positions of friends from one node to another, beside a bare gRPC
// stream that carries the same items, packed and read by the same code, without
// encryption.
func BenchmarkLink(b *testing.B) {
	items := linkMessages()
	heap := make([]byte, 64<<20) // a node has a large heap, and collects garbage seldom
	defer runtime.KeepAlive(heap)
	kith, bare := linkKith(b), linkBare(b)
	var rates, cpus, than, thanCPU, ratios []float64
	for b.Loop() {
		for range rounds {
			k := kith.round(b, items, roundTime)
			p := bare.round(b, items, roundTime)
			rates, than = append(rates, k.fixesPerS()), append(than, p.fixesPerS())
			cpus, thanCPU = append(cpus, k.cpuPerFix()/1000), append(thanCPU, p.cpuPerFix()/1000)
			ratios = append(ratios, k.fixesPerS()/p.fixesPerS())
		}
	}
	ratio := median(ratios)
	b.ReportMetric(median(rates), "items/s")
	b.ReportMetric(ratio, "x-peer")
	b.ReportMetric(median(cpus), "cpu-s/M")
	results.add(figure{
		Name: "positions from node to node", Unit: "M/s", Value: median(rates) / 1e6, Peer: "bare gRPC stream, same items, not encrypted",
		Than: median(than) / 1e6, Ratio: ratio, Goal: "≥ 0.8 × peer", Met: ratio >= 0.8,
	})
	results.add(figure{
		Name: "CPU of both nodes per million positions", Unit: "s", Value: median(cpus), Peer: "bare gRPC stream", Than: median(thanCPU),
		Ratio: median(thanCPU) / median(cpus),
	})
}

// linkEnd is a node of the benchmark.
type linkEnd struct{ *courier.Courier }

func (linkEnd) Resync(presence.Node) {}

func linkKith(b *testing.B) *linkSide {
	s := &linkSide{}
	var links [2]*cluster.Streams
	var ends [2]linkEnd
	for i := range links {
		c, err := courier.New(courier.Default(), s.take, nil)
		if err != nil {
			b.Fatal(err)
		}
		cfg := cluster.Default()
		cfg.Stage, cfg.Secret, cfg.Node, cfg.Link = "bench", []byte("no secret at all"), "n", "127.0.0.1:0"
		ends[i] = linkEnd{c}
		if links[i], err = cluster.OpenStreams(cfg, ends[i]); err != nil {
			b.Fatal(err)
		}
		c.Use(links[i])
	}
	member := func(i int, node presence.Node) cluster.Member {
		life := registry.Life{Instance: presence.Instance{Name: "n", Epoch: uint64(i + 1)}}
		return cluster.Member{Life: life, Node: node, State: registry.Alive, Link: links[i].Address()}
	}
	for i := range links {
		links[i].Follow(&cluster.View{Self: member(i, 0), Others: []cluster.Member{member(1-i, 1)}})
	}
	b.Cleanup(func() {
		for i := range links {
			links[i].Kill()
			ends[i].Close(context.Background())
		}
	})
	s.send = ends[0].Send
	return s
}

// bareCodec gives gRPC the bytes as they are.
type bareCodec struct{}

func (bareCodec) Name() string { return "bare" }

func (bareCodec) Marshal(v any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(*v.(*[]byte))}, nil
}

func (bareCodec) Unmarshal(data mem.BufferSlice, v any) error {
	*v.(*[]byte) = data.Materialize()
	return nil
}

// linkBare packs each turn into one message, as does whoever uses a stream directly.
func linkBare(b *testing.B) *linkSide {
	s := &linkSide{}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	description := grpc.StreamDesc{StreamName: "Items", ClientStreams: true, ServerStreams: true, Handler: func(_ any, stream grpc.ServerStream) error {
		for {
			var batch []byte
			if err := stream.RecvMsg(&batch); err != nil {
				return err
			}
			courier.Read(batch, presence.Micros(time.Now().UnixMicro()), s.take)
		}
	}}
	server := grpc.NewServer(grpc.ForceServerCodecV2(bareCodec{}))
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "bare", Streams: []grpc.StreamDesc{description}}, nil)
	go func() { _ = server.Serve(l) }()
	conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(bareCodec{})))
	if err != nil {
		b.Fatal(err)
	}
	stream, err := conn.NewStream(context.Background(), &description, "/bare/Items")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		_ = conn.Close()
		server.Stop()
	})
	s.send = func(turn []actors.Delivery) {
		now, batch := presence.Micros(time.Now().UnixMicro()), make([]byte, 0, linkTurn*128)
		for i := range turn {
			batch = courier.Append(batch, now, []presence.UserID{presence.UserID(turn[i].To.ID)}, turn[i].Message)
		}
		if err := stream.SendMsg(&batch); err != nil {
			b.Error(err)
		}
	}
	return s
}
