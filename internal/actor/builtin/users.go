package builtin

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// Resync sends every user a Resync, as Everyone does.
func (s *Server) Resync(pace time.Duration) {
	s.metrics.resyncs.Inc()
	s.Everyone(pace, &protocol.Resync{})
}

// Everyone sends m to every user who has an actor here, spread evenly over pace. See port.Sweep.
func (s *Server) Everyone(pace time.Duration, m actors.Message) {
	_, renews := m.(*protocol.Renew) // it recurs forever, and a burst of it reads no database
	s.runtime.Sweep(port.Sweep{Kind: protocol.UserKind, Message: m, Pace: pace, Grouped: renews})
}

// Sample returns about n users who have an actor here, or all if there are no more.
func (s *Server) Sample(ctx context.Context, n int) (users []presence.UserID, err error) {
	ids, err := s.runtime.Sample(ctx, protocol.UserKind, n)
	users = slices.Grow(users, len(ids))
	for _, id := range ids {
		users = append(users, presence.UserID(id))
	}
	return users, err
}
