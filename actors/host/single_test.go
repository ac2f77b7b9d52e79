package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// beater is as an instance is: it beats on a timer, each time by a command, and
// breaks at the third answer of a life.
type beater struct {
	begun, beats int
}

func (b *beater) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		if b.begun++; b.begun == 1 {
			protocol.Do(out, registry.Beat{})
		}
	case *actors.Tick:
		protocol.Do(out, registry.Beat{})
	case *protocol.Done:
		if b.beats++; b.beats == 3 {
			panic("broken")
		}
		out.Timer(now.Add(5 * time.Second))
	case *protocol.Inspect:
		out.Reply(m.Ask, [2]int{b.begun, b.beats})
	case *protocol.Retire:
		out.Reply(m.Ask, true)
		out.Stop()
	}
}

// TestSingleActors: those that a node has one of begin by Begin, have timers and
// commands, answer, and are begun anew after a panic.
func TestSingleActors(t *testing.T) {
	for _, to := range []actors.Address{protocol.Self, protocol.Reaper} {
		t.Run(to.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				done := commander(func(context.Context, registry.Command) (registry.Reply, error) { return registry.Done{}, nil })
				ports := &fakePorts{}
				h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Commander: done}),
					map[actors.Kind]Factory{to.Kind: func(uint64, time.Time) actors.Core { return &beater{} }}, nil, nil)
				require.NoError(t, err)
				defer closeHost(t, h)
				inspect := func() any {
					synctest.Wait()
					got, err := h.Ask(t.Context(), to, func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} })
					require.NoError(t, err)
					return got
				}
				h.Send(to, &protocol.Nudged{})
				synctest.Wait()
				require.Zero(t, h.Count(to.Kind), "only Begin begins it")
				h.Start(to, &actors.Begin{})
				require.Equal(t, [2]int{1, 1}, inspect())
				h.Start(to, &actors.Begin{})
				require.Equal(t, [2]int{2, 1}, inspect(), "to one that runs it is a message")
				time.Sleep(6 * time.Second)
				require.Equal(t, [2]int{2, 2}, inspect())

				time.Sleep(5 * time.Second)
				synctest.Wait()
				require.Zero(t, h.Count(to.Kind))
				require.InDelta(t, 1, testutil.ToFloat64(h.metrics.panics.WithLabelValues(h.kindName(to.Kind))), 0)
				_, err = h.Ask(t.Context(), to, func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} })
				require.ErrorIs(t, err, ErrNoActor)
				time.Sleep(time.Minute)
				h.Start(to, &actors.Begin{})
				require.Equal(t, [2]int{1, 1}, inspect(), "a new life knows nothing of the former")

				got, err := h.Ask(t.Context(), to, func(a actors.Ask) actors.Message { return &protocol.Retire{Ask: a} })
				require.NoError(t, err)
				require.Equal(t, true, got)
				synctest.Wait()
				require.Zero(t, h.Count(to.Kind))
				require.Zero(t, h.timers())
			})
		})
	}
}
