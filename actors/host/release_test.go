package host

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/scratch"
)

// releasingCore stops on a Tick, and panics on everything else but a Resync.
type releasingCore struct {
	shared   *scratch.Shared
	released *atomic.Int32
}

func (c *releasingCore) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m.(type) {
	case *protocol.Resync:
		c.shared = out.Shared
	case *actors.Tick:
		out.Stop()
	default:
		panic("unknown message")
	}
}

func (c *releasingCore) Release() {
	if c.shared != nil {
		c.released.Add(1)
	}
}

func TestCoresAreReleasedAfterStopAndPanic(t *testing.T) {
	for _, last := range []actors.Message{&actors.Tick{}, &numbered{}} {
		var released atomic.Int32
		factory := func(uint64, time.Time) actors.Core { return &releasingCore{released: &released} }
		noisy(t, factory, func(h *Host, _ *fakePorts, _ func() string) {
			h.Start(user(3), resync)
			synctest.Wait()
			require.Zero(t, released.Load())
			h.Send(user(3), last)
			synctest.Wait()
			require.EqualValues(t, 1, released.Load())
		})
	}
}
