package bench

import (
	"bytes"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gobwas/ws"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkRoomSockets measures the server CPU of a room of 100 on real sockets: a node
// with durable history, beside a hub that writes each position to everybody under a mutex.
func BenchmarkRoomSockets(b *testing.B) {
	const peers, length = 100, 10 * time.Second
	t := newTown(peers, 0, 0, peers)
	t.friends[0] = []presence.UserID{peers + 1} // stays offline; an import cannot be empty
	var addr string
	hub, node := startChild(b, "relay", peers, &addr), serveTown(b, t, "--set", "auth.auto_create=true")
	ours, theirs := joinRoom(b, t, node.addr), joinRoom(b, t, addr)
	for _, every := range []time.Duration{roomPace, time.Second} {
		b.Run(fmt.Sprint("every=", every), func(b *testing.B) {
			measure := func(r *roomClients, pid int) float64 {
				r.takeLatency()
				before := cpuOf(b, pid)
				r.move(b, every, int(length/every))
				return 1e3 * float64(cpuOf(b, pid)-before) / float64(length)
			}
			cpu, hubCPU := measure(ours, node.PID()), measure(theirs, hub.cmd.Process.Pid)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(cpu, "cpu-ms/s")
			b.ReportMetric(hubCPU, "hub-cpu-ms/s")
			for prefix, r := range map[string]*roomClients{"": ours, "hub-": theirs} {
				p50, p99 := r.takeLatency()
				b.ReportMetric(p50, prefix+"p50-ms")
				b.ReportMetric(p99, prefix+"p99-ms")
			}
			results.add(figure{
				Name: fmt.Sprintf("CPU of a room of 100 on sockets, each moving every %.0f s, durable", every.Seconds()), Unit: "ms/s", Value: cpu,
				Peer: "mutex hub, no history", Than: hubCPU, Ratio: hubCPU / cpu,
			})
		})
	}
}

// roomClients is everybody in one room.
type roomClients struct {
	town      *town
	sockets   []*socket
	rounds    int
	positions atomic.Int64 // received

	mu      sync.Mutex
	latency []float64 // from a fix to the peer who joined last, in ms
}

// noteLatency records the age of each position in a frame.
func (r *roomClients) noteLatency(frame []byte) {
	now := time.Now().UnixMilli()
	r.mu.Lock()
	defer r.mu.Unlock()
	for ts, rest, ok := numberAfter(frame, tsKey); ok; ts, rest, ok = numberAfter(rest, tsKey) {
		r.latency = append(r.latency, float64(now-ts))
	}
}

// takeLatency returns the quantiles since the previous call.
func (r *roomClients) takeLatency() (p50, p99 float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.latency
	if r.latency = nil; len(all) == 0 {
		return 0, 0
	}
	slices.Sort(all)
	return all[len(all)/2], all[len(all)*99/100]
}

func joinRoom(b *testing.B, t *town, addr string) *roomClients {
	b.Helper()
	auth, err := edge.NewAuth(edge.AuthConfig{HS256Secret: benchSecret})
	require.NoError(b, err)
	r, request := &roomClients{town: t}, `{"type":"room","op":"create","room":"room1","open":true}`
	for i := range t.homes {
		s, err := dial(b.Context(), addr, i)
		require.NoError(b, err)
		b.Cleanup(func() { _ = s.nc.Close() })
		require.NoError(b, enter(s, auth, presence.UserID(i+1)))
		require.NoError(b, s.send([]byte(request)))
		for frame := []byte(nil); !bytes.Contains(frame, []byte(`"event":"state"`)); {
			frame, err = s.next()
			require.NoError(b, err)
			require.NotContains(b, string(frame), `"type":"error"`)
		}
		go func() {
			for frame, err := s.next(); err == nil; frame, err = s.next() {
				if bytes.Contains(frame, []byte(`"event":"positions"`)) {
					if i == len(t.homes)-1 {
						r.noteLatency(frame)
					}
					r.positions.Add(int64(bytes.Count(frame, tsKey)))
				}
			}
		}()
		r.sockets, request = append(r.sockets, s), `{"type":"room","op":"join","room":"room1"}`
	}
	r.move(b, time.Second, 1) // warm-up
	return r
}

// move has each peer report once per round, evenly spaced, and waits until all have seen all.
func (r *roomClients) move(b *testing.B, every time.Duration, rounds int) {
	b.Helper()
	peers := len(r.sockets)
	tick := time.NewTicker(every / time.Duration(peers))
	defer tick.Stop()
	for range rounds {
		r.rounds++
		for i, s := range r.sockets {
			now := <-tick.C
			require.NoError(b, s.send(appendFix(nil, r.town.at(i, r.rounds), uint64(r.rounds), now.UnixMilli())))
		}
	}
	require.Eventually(b, func() bool { return r.positions.Load() >= int64(r.rounds*peers*peers) }, 15*time.Second, 5*time.Millisecond)
}

// socketHub is the relay's one room.
type socketHub struct {
	mu    sync.Mutex
	peers []net.Conn
}

func (h *socketHub) join(nc net.Conn) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.peers = append(h.peers, nc)
	return relayFrame(nc, []byte(`{"type":"room","room":"room1","event":"state"}`))
}

// fix encodes a position once, writes it to every peer, and acknowledges it.
func (h *socketHub) fix(nc net.Conn, me int, in []byte) error {
	var f wire.Frame
	if bad := wire.Decode(in, &f); bad != nil {
		return bad
	}
	fix, bad := wire.Checker{Now: presence.Millis(time.Now().UnixMilli())}.Fix(&f.Fix)
	if bad != nil {
		return bad
	}
	id := publicID(presence.UserID(me))
	frame := ws.MustCompileFrame(ws.NewTextFrame(wire.AppendRoomMoves(nil, "room1", []model.RoomPosition{{User: id, Position: &presence.Position{
		User: id, At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy, Speed: fix.Speed, Heading: fix.Heading, Battery: fix.Battery,
	}}})))
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, peer := range h.peers {
		_, _ = peer.Write(frame)
	}
	return relayFrame(nc, wire.AppendAck(nil, fix.Seq, 30))
}
