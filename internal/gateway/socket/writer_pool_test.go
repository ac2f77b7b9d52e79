package socket

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

// singleWriter returns a stage on which one blocked writer would stall every connection.
func singleWriter(t *testing.T) *stage {
	s := newStage(t, func(c *SocketConfig) {
		c.StallAfter, c.PingEvery, c.SendBuffer, c.ConnectsPerS = 5*time.Minute, 10*time.Minute, 4096, 0
	})
	s.hub.writers.mu.Lock()
	defer s.hub.writers.mu.Unlock()
	s.hub.writers.most = 1
	return s
}

func TestWriterPool_AFullSocketDelaysNobodyElse(t *testing.T) {
	s := singleWriter(t)
	slow, slowID := s.connectRaw("alice", 4096), s.connID()
	bob, bobID := s.connected("bob"), s.connID()
	data := `"` + strings.Repeat("0123456789", 6000) + `"`
	s.hub.Tell(slowID, &model.RoomNews{Event: model.RoomSignal, Room: "r", User: "bob", Data: []byte(data)})
	s.hub.Push(bobID, crowd(1, 1))
	require.Len(t, bob.readType("friends")["near"], 1)
	require.Contains(t, nextButPing(t, slow), data, "the blocking path continues a partial write")
}

func TestWriterPool_ASlowStoreDelaysNobodyElse(t *testing.T) {
	s := singleWriter(t)
	alice, aliceID := s.connected("alice"), s.connID()
	bob, bobID := s.connected("bob"), s.connID()
	func() {
		s.people.mu.Lock()
		defer s.people.mu.Unlock()
		s.hub.Push(aliceID, crowd(1, 0)) // needs a name
		s.hub.Push(bobID, crowd(1, 1))
		require.Len(t, bob.readType("friends")["near"], 1)
	}()
	require.Len(t, alice.readType("friends")["near"], 1)
}

func TestAckPacer_ReachesEveryConnection(t *testing.T) {
	s := singleWriter(t)
	var clients []net.Conn
	for range 3*ackBurst + 1 {
		clients = append(clients, s.connectRaw("alice", 4096))
	}
	for seq, want := range []string{`"ack","seq":0`, `"ack","seq":1`} {
		s.hub.conns.each(func(c *Conn) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.acknowledge(uint64(seq))
		})
		for _, nc := range clients {
			require.Contains(t, nextButPing(t, nc), want)
		}
	}
}

func nextButPing(t *testing.T, nc net.Conn) string {
	t.Helper()
	for {
		_, payload, err := readFrame(t, nc)
		require.NoError(t, err)
		if !strings.HasPrefix(string(payload), `{"type":"ping"`) {
			return string(payload)
		}
	}
}
