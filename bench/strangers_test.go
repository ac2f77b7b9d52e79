package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// crowd is people without friends in one geohash cell, on a clock that the benchmark sets.
type crowd struct {
	b       *testing.B
	host    *hosting.Host
	rules   *model.Strangers
	middle  geo.Point
	people  int
	step    int
	clock   atomic.Int64 // unix nanoseconds
	counted time.Time    // when the clock was set last, by the real one
	mu      sync.Mutex
	views   []time.Duration // how long after that people were shown who is there
}

func newCrowd(b *testing.B, people int) *crowd {
	rules, err := model.NewStrangers(2000, 5*time.Minute, 24*time.Hour, 3, 100, make([]byte, model.StrangerKeySize))
	require.NoError(b, err)
	c := &crowd{b: b, rules: rules, people: people}
	c.clock.Store(time.Date(2026, 12, 18, 12, 1, 0, 0, time.UTC).UnixNano())
	c.middle, err = geo.FromDegrees(37.51, 127.0)
	require.NoError(b, err)
	users := user.Default()
	users.Strangers, users.StaleAfter = rules, time.Hour
	cfg := host.Default()
	cfg.Now = c.now
	c.host, err = hosting.Open(cfg, host.Ports{}, builtin.Ports{Clients: c, Loader: c}, []host.Spec{
		{Kind: protocol.UserKind, Placement: host.Sharded, New: func(id uint64, now time.Time) actors.Core {
			return user.New(&users, presence.UserID(id), model.Session(now.UnixMicro()))
		}},
		{Kind: protocol.CellKind, New: func(id uint64, now time.Time) actors.Core { return cell.New(rules, geo.Cell(id), now) }},
		{Kind: protocol.MirrorKind, New: func(uint64, time.Time) actors.Core { return cell.NewMirror(rules) }},
	}, nil, nil)
	require.NoError(b, err)
	b.Cleanup(func() { _ = c.host.Close(context.Background()) })
	for i := range people {
		c.host.Start(protocol.User(presence.UserID(i+1)), &protocol.Attach{Conn: model.ConnID(i + 1), Device: "phone"})
	}
	c.move()
	c.pass(time.Second)
	return c
}

func (c *crowd) now() time.Time { return time.Unix(0, c.clock.Load()) }

// pass lets time pass, and all happen that is due.
func (c *crowd) pass(d time.Duration) {
	c.mu.Lock()
	c.counted = time.Now()
	c.mu.Unlock()
	c.clock.Add(int64(d))
	c.host.Wake()
	require.NoError(c.b, c.host.Quiesce(context.Background()))
}

// move has everybody report from 40 m farther.
func (c *crowd) move() {
	c.step++
	now := c.now()
	for i := range c.people {
		id := presence.UserID(i + 1)
		at := geo.Offset(c.middle, float64(i*7919%1800), float64(i*104729%360)+float64(c.step)*1.5)
		c.host.Send(protocol.User(id), report(id, model.ConnID(i+1), "phone", newFix(at, uint64(c.step), now), now))
	}
	require.NoError(c.b, c.host.Quiesce(context.Background()))
}

// meet has everybody meet strangers.
func (c *crowd) meet() {
	until := presence.Millis(c.now().Add(12 * time.Hour).UnixMilli())
	for i := range c.people {
		c.host.Send(protocol.User(presence.UserID(i+1)), &protocol.SeeStrangers{Meeting: model.Meeting{Until: until, Name: "Kim"}})
	}
	require.NoError(c.b, c.host.Quiesce(context.Background()))
}

// tick has everybody say where they are, and then look, each at their moment. It returns
// the CPU time of that.
func (c *crowd) tick() time.Duration {
	now := presence.Millis(c.now().UnixMilli())
	next := c.rules.TickTime(c.rules.TickAt(now) + 1)
	for c.rules.TickTime(0)+presence.Millis(c.now().UnixMilli())+30_000 < next {
		c.pass(30 * time.Second)
		c.move()
	}
	before := cpuTime()
	c.pass(time.Duration(next-presence.Millis(c.now().UnixMilli())-1) * time.Millisecond)
	for range 260 {
		c.pass(100 * time.Millisecond)
	}
	return cpuTime() - before
}

// Welcome and what follows implement builtin.Clients and builtin.Loader.
func (c *crowd) Welcome(model.ConnID, *model.Welcome) {}
func (c *crowd) Push(model.ConnID, *model.Change)     {}
func (c *crowd) Close(model.ConnID, model.CloseCode)  {}

func (c *crowd) Notify(_ model.ConnID, n model.Notice) {
	if n.Kind == model.Looked && len(n.Lookout.Near) > 0 {
		c.mu.Lock()
		c.views = append(c.views, time.Since(c.counted))
		c.mu.Unlock()
	}
}

func (c *crowd) LoadFriends(_ context.Context, id presence.UserID) *protocol.FriendsLoaded {
	return &protocol.FriendsLoaded{Self: publicID(id), AsOf: 1}
}

func (c *crowd) LoadFriend(_ context.Context, _, friend presence.UserID) *protocol.FriendLoaded {
	return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend}}
}

func (c *crowd) Remember(context.Context, presence.UserID, *protocol.Remembering) *protocol.Remembered {
	return &protocol.Remembered{}
}

func (c *crowd) Permit(_ context.Context, _ presence.UserID, p *protocol.Permitting) *protocol.Permitted {
	return &protocol.Permitted{From: p.From}
}

func heap() float64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// BenchmarkStrangers is one crowded geohash cell: 10 000 people who report every 30 s, and
// all look after each tick. Beside it stands a Redis channel for each cell, to which
// everybody subscribes with its eight neighbours, at a size with which that keeps up.
func BenchmarkStrangers(b *testing.B) {
	const many, few = 10_000, 1000
	c := newCrowd(b, many)
	before := heap()
	c.meet()
	c.tick()
	c.views = c.views[:0]
	var cpu []float64
	for range 3 {
		cpu = append(cpu, float64(c.tick().Microseconds())/many)
	}
	c.mu.Lock()
	slices.Sort(c.views)
	require.GreaterOrEqual(b, len(c.views), 3*many)
	p99 := c.views[len(c.views)*99/100]
	c.views = nil
	c.mu.Unlock()
	bytes := (heap() - before) / many

	small := newCrowd(b, few)
	small.meet()
	small.tick()
	var ours, theirs []float64
	redis := newChannels(b, few)
	for range 5 {
		ours = append(ours, small.tick().Seconds()*1000)
		theirs = append(theirs, redis.tick().Seconds()*1000)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(cpu), "cpu-us/person")
	b.ReportMetric(bytes, "B/person")
	b.ReportMetric(float64(p99.Microseconds())/1000, "view-p99-ms")
	b.ReportMetric(median(ours), "cpu-ms/tick-of-1000")
	b.ReportMetric(median(theirs), "redis-ms/tick-of-1000")
	results.add(figure{Name: "10 000 strangers in one cell: CPU per person and tick", Unit: "µs", Value: median(cpu)})
	results.add(figure{Name: "10 000 strangers in one cell: memory per person", Unit: "B", Value: bytes})
	results.add(figure{Name: "10 000 strangers in one cell: a view after its tick, p99", Unit: "ms", Value: float64(p99.Microseconds()) / 1000})
	results.add(figure{
		Name: "1 000 strangers in one cell: CPU per tick", Unit: "ms", Value: median(ours),
		Peer: "a Redis channel for each cell, nine subscriptions each", Than: median(theirs), Ratio: median(theirs) / median(ours),
	})
}

// channels is people who subscribe to their cell and its neighbours at a Redis.
type channels struct {
	b       *testing.B
	people  int
	conns   []net.Conn
	publish string
	length  int64 // of one message as it comes
}

func newChannels(b *testing.B, people int) *channels {
	const stranger = `{"id":"s~k3VvQ0m1x2Yb7RtA","name":"Kim","bucket":"<1","seen":"10m"}`
	r := &channels{
		b: b, people: people, length: int64(len(fmt.Sprintf("*3\r\n$7\r\nmessage\r\n$6\r\nwydm00\r\n$%d\r\n%s\r\n", len(stranger), stranger))),
		publish: strings.Repeat(fmt.Sprintf("*3\r\n$7\r\nPUBLISH\r\n$6\r\nwydm00\r\n$%d\r\n%s\r\n", len(stranger), stranger), people),
	}
	address := servers.StartRedis(b).Addr
	for i := range people + 1 {
		conn, err := net.Dial("tcp", address)
		require.NoError(b, err)
		b.Cleanup(func() { _ = conn.Close() })
		r.conns = append(r.conns, conn)
		if i == people { // it publishes
			break
		}
		_, err = io.WriteString(conn, "SUBSCRIBE wydm00 wydm01 wydm02 wydm03 wydm04 wydm05 wydm06 wydm07 wydm08\r\n")
		require.NoError(b, err)
		_, err = io.CopyN(io.Discard, conn, 9*int64(len("*3\r\n$9\r\nsubscribe\r\n$6\r\nwydm00\r\n:1\r\n")))
		require.NoError(b, err)
	}
	return r
}

// tick has everybody publish that they are there, and returns how long it takes until
// everybody has read of everybody. Redis has one thread, which is busy all the while.
func (r *channels) tick() time.Duration {
	began := time.Now()
	var all sync.WaitGroup
	for _, conn := range r.conns[:r.people] {
		all.Go(func() { _, _ = io.CopyN(io.Discard, conn, int64(r.people)*r.length) })
	}
	publisher := r.conns[r.people]
	all.Go(func() { _, _ = io.CopyN(io.Discard, publisher, int64(r.people*len(fmt.Sprintf(":%d\r\n", r.people)))) })
	_, err := io.WriteString(publisher, r.publish)
	require.NoError(r.b, err)
	all.Wait()
	return time.Since(began)
}
