package socket

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// busyRooms fails the first Resume.
type busyRooms struct {
	guestRooms
	resumed atomic.Int64
}

func (r *busyRooms) Resume(context.Context, presence.UserID, model.ConnID) error {
	if r.resumed.Add(1) == 1 {
		return ports.ErrUnavailable
	}
	return nil
}

func TestR1_RoomsAreResumedOnRequestAndAfterAFailure(t *testing.T) {
	t.Parallel()
	rooms := new(busyRooms)
	s := newSOSStage(t, &stageSOS{}, func(p *SocketPorts) { p.Rooms = rooms })
	s.connected("ann").caughtUp()
	require.Zero(t, rooms.resumed.Load())
	s.dial().send(`{"type":"connect","token":%q,"rooms":true}`, s.token("bob", time.Hour))
	require.Eventually(t, func() bool { return rooms.resumed.Load() == 2 }, time.Minute, 10*time.Millisecond)
}
