package socket

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

// delayingClient allows a delay of acknowledgements, on a clock that stands still.
func delayingClient(t *testing.T) (*stage, *client) {
	s := newStage(t, nil)
	s.freeze()
	s.live.durable = true
	c := s.dial()
	c.send(`{"type":"connect","token":%q,"ack_delay_ms":5000}`, s.token("alice", time.Hour))
	c.readType("connected")
	return s, c
}

// hold sends a frame, and waits until its acknowledgement is held without a write.
func (s *stage) hold(c *client, frame string) {
	conn, _ := s.hub.conns.get(s.connID())
	c.send("%s", frame)
	s.eventually("the ack is held", func() bool {
		conn.mu.Lock()
		defer conn.mu.Unlock()
		return conn.due.ackBy != 0 && conn.out.pending == nil && !conn.out.flushing
	})
}

func (c *client) readAck() any { return c.readType("ack")["seq"] }

func TestGW20_AHeldAckLeavesWithTheNextFrame(t *testing.T) {
	s, c := delayingClient(t)
	s.hold(c, `{"type":"fix","lat":1,"lng":2,"seq":1}`)
	s.hub.Push(s.connID(), &model.Change{Full: true})
	require.EqualValues(t, 1, c.readAck())
	c.readType("friends")

	s.hold(c, `{"type":"still","seq":2}`)
	s.hub.Close(s.connID(), model.Moved)
	require.EqualValues(t, 2, c.readAck(), "before the close frame")
}

func TestGW20_AHeldAckLeavesAtItsDeadline(t *testing.T) {
	s, c := delayingClient(t)
	s.hold(c, `{"type":"fix","lat":1,"lng":2,"seq":1}`)
	s.pass(5*time.Second + s.hub.pulse.every)
	require.EqualValues(t, 1, c.readAck())
}

func TestGW20_OnlyTheAckOfOneFixIsHeld(t *testing.T) {
	s, c := delayingClient(t)
	s.hold(c, `{"type":"fix","lat":1,"lng":2,"seq":1}`)
	c.send(`{"type":"fix","lat":1,"lng":2,"seq":2}`)
	require.EqualValues(t, 2, c.readAck())
	c.send(`{"type":"fixes","fixes":[{"lat":1,"lng":2,"seq":3},{"lat":1,"lng":2,"seq":4}]}`)
	require.EqualValues(t, 4, c.readAck())
}

func TestGW20_ADelayOutOfRangeIsRefused(t *testing.T) {
	s := newStage(t, nil)
	c := s.dial()
	for _, delay := range []string{"-1", "30001", "1e999", `"5"`} {
		c.send(`{"type":"connect","token":%q,"ack_delay_ms":%s}`, s.token("alice", time.Hour), delay)
		require.Equal(t, "ack_delay_ms", c.readType("error")["field"], delay)
	}
}
