package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	roomPace  = 5 * time.Second       // between two positions of a peer
	roomStep  = 50 * time.Millisecond // in which the clock of a hall goes on
	memoryOf  = 100                   // rooms whose memory is measured
	memoryFor = 100                   // peers of each
)

// hall is rooms on a host whose clock the benchmark moves, so that a minute of a room takes
// as long as its work.
type hall struct {
	*town // answers what nobody asks here
	host  *hosting.Host
	clock atomic.Int64
	peers int // of one room
	seq   uint64
	inboxes
}

func newHall(rooms, peers int) (*hall, error) {
	h := &hall{town: newTown(1, 1, 1, 1), peers: peers, inboxes: make(inboxes, rooms*peers)}
	h.clock.Store(time.Now().UnixNano())
	users, halls := user.Default(), room.Default()
	var err error
	cfg := host.Default()
	cfg.Now = h.now
	h.host, err = hosting.Open(cfg, host.Ports{}, builtin.Ports{Clients: forgetful{}, Loader: h, Teller: h, Counsel: h}, []host.Spec{
		{Kind: protocol.UserKind, Placement: host.Sharded, New: func(id uint64, now time.Time) actors.Core {
			return user.New(&users, presence.UserID(id), model.Session(now.UnixMicro()))
		}},
		{Kind: protocol.RoomKind, Broadcast: true, New: func(id uint64, _ time.Time) actors.Core { return room.New(&halls, model.RoomKey(id)) }},
	}, nil, nil)
	if err != nil {
		return nil, err
	}
	for i := range rooms * peers {
		id := presence.UserID(i + 1)
		h.host.Start(protocol.User(id), &protocol.Attach{Conn: model.ConnID(id), Device: "phone"})
		h.report(i)
	}
	return h, h.rest()
}

func (h *hall) now() time.Time { return time.Unix(0, h.clock.Load()) }

// enter puts everybody into their room.
func (h *hall) enter(rooms int) error {
	for i := range rooms * h.peers {
		id := presence.UserID(i + 1)
		key := model.RoomKey(i/h.peers + 1)
		h.host.Send(protocol.User(id), &protocol.Join{Stay: model.Stay{
			Room: key, ID: roomID(key), User: id, Public: publicID(id), Role: presence.MemberRole, Visit: uint64(id),
		}})
	}
	return h.rest()
}

func roomID(key model.RoomKey) presence.RoomID {
	return presence.RoomID(fmt.Sprintf("room%d", key))
}

func (h *hall) rest() error { return h.host.Quiesce(context.Background()) }

func (h *hall) report(i int) {
	h.seq++
	now, id := h.now(), presence.UserID(i+1)
	at := geo.Point{Lat: 475_000_000 + int32(h.seq), Lng: 95_000_000 + int32(i)}
	h.host.Send(protocol.User(id), report(id, model.ConnID(id), "phone", newFix(at, h.seq, now), now))
}

// round is 5 seconds of the first room: each peer moves once.
func (h *hall) round() error {
	steps := int(roomPace / roomStep)
	for step := range steps {
		h.clock.Add(int64(roomStep))
		for i := step * h.peers / steps; i < (step+1)*h.peers/steps; i++ {
			h.report(i)
		}
		h.host.Wake()
		if err := h.rest(); err != nil {
			return err
		}
	}
	return nil
}

// LoadFriends implements builtin.Loader.
func (h *hall) LoadFriends(_ context.Context, id presence.UserID) *protocol.FriendsLoaded {
	return &protocol.FriendsLoaded{Self: publicID(id), AsOf: 1}
}

// Consult implements builtin.Counsel.
func (h *hall) Consult(_ context.Context, key model.RoomKey, w *protocol.RoomWish) *protocol.Consulted {
	return &protocol.Consulted{Wish: w, Tenure: 1, Room: &model.Room{
		Key: key, ID: roomID(key), Capacity: model.MaxCapacity, Until: presence.Millis(h.now().Add(24 * time.Hour).UnixMilli()), Rev: 1,
	}}
}

// inboxes stands for the sockets of both sides: a buffer for each connection, from 1.
type inboxes []struct {
	frame             []byte
	frames, positions int64
	_                 [24]byte // a cache line each
}

// Tell implements builtin.Teller. Calls for one connection never overlap.
func (all inboxes) Tell(conn model.ConnID, n *model.RoomNews) {
	if in := &all[conn-1]; n.Event == model.PeersMoved {
		in.frame = wire.AppendRoomNews(in.frame[:0], n)
		in.frames++
		in.positions += int64(len(n.Positions))
	}
}

func (all inboxes) received() (frames, positions int64) {
	for i := range all {
		frames, positions = frames+all[i].frames, positions+all[i].positions
	}
	return frames, positions
}

// simpleHub is what one writes first: a goroutine that takes positions from a channel and
// copies each to all peers, under one mutex.
type simpleHub struct {
	in   chan model.RoomPosition
	done sync.WaitGroup
	mu   sync.Mutex
	last map[presence.PublicID]model.RoomPosition
	inboxes
}

func newSimpleHub(peers int) *simpleHub {
	h := &simpleHub{in: make(chan model.RoomPosition, peers), last: map[presence.PublicID]model.RoomPosition{}, inboxes: make(inboxes, peers)}
	go func() {
		for p := range h.in {
			news := &model.RoomNews{Room: "room1", Event: model.PeersMoved, Positions: []model.RoomPosition{p}}
			h.mu.Lock()
			h.last[p.User] = p
			for i := range h.inboxes {
				h.Tell(model.ConnID(i+1), news)
			}
			h.mu.Unlock()
			h.done.Done()
		}
	}()
	return h
}

// round goes idle after each step, as hall.round does.
func (h *simpleHub) round(seq int32) {
	perStep := len(h.inboxes) / int(roomPace/roomStep)
	for i := range h.inboxes {
		if i%perStep == 0 {
			h.done.Wait()
		}
		h.done.Add(1)
		id := publicID(presence.UserID(i + 1))
		h.in <- model.RoomPosition{User: id, Position: &presence.Position{
			User: id, At: geo.Point{Lat: 475_000_000 + seq, Lng: 95_000_000 + int32(i)}, TS: presence.Millis(time.Now().UnixMilli()), Accuracy: 8, Speed: 1.4, Heading: 90, Battery: 0.8,
		}}
	}
	h.done.Wait()
}

// BenchmarkRoom is a room in which each peer moves every 5 seconds; an op is 5 seconds.
func BenchmarkRoom(b *testing.B) {
	for _, peers := range []int{100, 1000} {
		b.Run(fmt.Sprint(peers), func(b *testing.B) { benchmarkRoom(b, peers) })
	}
}

func benchmarkRoom(b *testing.B, peers int) {
	h, err := newHall(1, peers)
	if err != nil {
		b.Fatal(err)
	}
	defer h.host.Close(context.Background())
	if err := h.enter(1); err != nil {
		b.Fatal(err)
	}
	hub := newSimpleHub(peers)
	defer close(hub.in)
	_, told := h.received()
	var ours, theirs, ratio, rate, peerRate []float64
	b.ResetTimer()
	for i := range b.N {
		cpu, began := cpuTime(), time.Now()
		if err := h.round(); err != nil {
			b.Fatal(err)
		}
		mine, took := cpuTime()-cpu, time.Since(began)
		cpu, began = cpuTime(), time.Now()
		hub.round(int32(i))
		its, tookHub := cpuTime()-cpu, time.Since(began)
		ours, theirs = append(ours, mine.Seconds()), append(theirs, its.Seconds())
		ratio = append(ratio, its.Seconds()/mine.Seconds())
		rate, peerRate = append(rate, float64(peers*peers)/took.Seconds()), append(peerRate, float64(peers*peers)/tookHub.Seconds())
	}
	b.StopTimer()
	most := int64(b.N) * int64(peers) * int64(peers)
	frames, positions := h.received()
	_, hubPositions := hub.received()
	if got := positions - told; got < most*9/10 || hubPositions != most { // the last wait for their turn
		b.Fatalf("%d positions were told, and %d by the hub; %d moved", got, hubPositions, most)
	}
	b.ReportMetric(median(ours)*1e3, "cpu-ms/5s")
	b.ReportMetric(median(theirs)*1e3, "hub-cpu-ms/5s")
	b.ReportMetric(median(rate)/1e6, "Mpositions/s")
	b.ReportMetric(median(peerRate)/1e6, "hub-Mpositions/s")
	b.ReportMetric(float64(frames)/float64(b.N)/float64(peers), "frames/peer/5s")
	results.add(figure{
		Name: fmt.Sprintf("CPU of a room of %d, each moving every 5 s, for 5 s", peers), Unit: "ms", Value: median(ours) * 1e3,
		Peer: "goroutine and mutex", Than: median(theirs) * 1e3, Ratio: median(ratio),
	})
	results.add(figure{
		Name: fmt.Sprintf("positions delivered in a room of %d, at saturation", peers), Unit: "/s", Value: median(rate),
		Peer: "goroutine and mutex", Than: median(peerRate), Ratio: median(rate) / median(peerRate),
	})
}

// playRooms says what rooms take, beyond what their users take already.
func playRooms(_ json.RawMessage, ask func(any) (json.RawMessage, error)) error {
	h, err := newHall(memoryOf, memoryFor)
	if err != nil {
		return err
	}
	before := memoryNow()
	if err := h.enter(memoryOf); err != nil {
		return err
	}
	if n := h.host.Count(protocol.RoomKind); n != memoryOf {
		return fmt.Errorf("there are %d rooms", n)
	}
	if _, err := ask(memoryNow().minus(before)); err != nil {
		return nil
	}
	return h.host.Close(context.Background())
}

// BenchmarkRoomMemory is the heap that a room of 100 takes excluding its users.
func BenchmarkRoomMemory(b *testing.B) {
	var m memoryUse
	startChild(b, "rooms", 0, &m).stop()
	each := float64(m.Heap) / memoryOf
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(each, "B/room")
	b.ReportMetric(each/memoryFor, "B/peer")
	results.add(figure{Name: "heap of a room of 100, excluding its users", Unit: "B", Value: each})
	results.add(figure{Name: "heap of a room of 100, per peer", Unit: "B", Value: each / memoryFor})
}
