package host

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

func crash() actors.Message { return do(func(*toyCore, time.Time, *actors.Outbox) { panic("secret") }) }

func effects(f func(out *actors.Outbox)) actors.Message {
	return do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { f(out) })
}

// toys is a host whose scripted actors record all other messages.
type toys struct {
	*Host
	clients fakePorts

	mu       sync.Mutex
	received []actors.Message
}

func openToys(t *testing.T, spec Spec, ports Ports) *toys {
	h := &toys{}
	if spec.New == nil {
		spec.New = scripted(func(_ *toyCore, _ time.Time, m actors.Message, _ *actors.Outbox) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.received = append(h.received, m)
		})
	}
	if ports.Server == nil {
		ports.Server = builtin.New(builtin.Default(), builtin.Ports{Clients: &h.clients})
	}
	var err error
	h.Host, err = Open(testConfig(), ports, []Spec{spec}, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { closeHost(t, h.Host) })
	return h
}

// after returns what was received from the previous call until d from now.
func (h *toys) after(d time.Duration) (received []actors.Message) {
	time.Sleep(d)
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	received, h.received = h.received, nil
	return received
}

func inBothPlacements(t *testing.T, f func(t *testing.T, spec Spec)) {
	for name, placement := range map[string]Placement{"dedicated": Dedicated, "sharded": Sharded} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f(t, Spec{Kind: toyKind, Name: "toy", Placement: placement, Policy: Policy{Restart: Temporary}})
			})
		})
	}
}

func TestOpen_RejectsInvalidSpecs(t *testing.T) {
	toy := scripted(nil)
	for want, specs := range map[string][]Spec{
		"New is missing":     {{}},
		"placement":          {{New: toy, Placement: 2}},
		"mailbox":            {{New: toy, Mailbox: -1}},
		"broadcast":          {{New: toy, Placement: Sharded, Broadcast: true}},
		"restart type":       {{New: toy, Policy: Policy{Restart: 4}}},
		"negative":           {{New: toy, Policy: Policy{Backoff: -1}}},
		"already registered": {{New: toy, Name: "a"}, {New: toy, Name: "b"}},
	} {
		_, err := Open(Default(), Ports{}, specs, nil, nil)
		require.ErrorContains(t, err, want)
	}
}

func TestPolicy_Defaults(t *testing.T) {
	all := Policy{Restart: Transient, Backoff: 100 * time.Millisecond, MaxBackoff: time.Second, MaxRestarts: 5, Window: time.Minute, Cooldown: 30 * time.Second}
	require.Equal(t, all, Policy{}.WithDefaults())
	all.Restart = Permanent
	require.Equal(t, all, Policy{Restart: Permanent}.WithDefaults())
	require.Equal(t, Policy{Restart: Temporary}, Policy{Restart: Temporary}.WithDefaults())
	require.Equal(t, Policy{Restart: Transient, MaxRestarts: 5, Window: time.Hour, Cooldown: all.Cooldown}, Policy{Window: time.Hour}.WithDefaults())
	require.Zero(t, Policy{Window: time.Hour, Escalate: func(error) {}}.WithDefaults().MaxRestarts, "it escalates the first failure")
	require.Zero(t, Policy{Cooldown: time.Second}.WithDefaults().MaxRestarts, "it restarts after the cooldown")
}

func TestH20_RestartTypes(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		for restart, want := range map[Restart][2]int{Temporary: {0, 0}, Transient: {1, 0}, Permanent: {1, 1}} {
			for i, end := range []actors.Message{crash(), stop()} {
				spec.Policy = Policy{Restart: restart, MaxRestarts: 1, Window: time.Minute}
				h := openToys(t, spec, Ports{})
				h.Start(toyAddress(1), end)
				require.Len(t, h.after(time.Hour), want[i])
				require.Equal(t, want[i], h.Count(toyKind))
				require.Empty(t, h.kinds[toyKind].supervisor.state.Records, "records expire")
			}
		}
	})
}

func TestH20_BackoffThenEscalation(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		escalated := make(chan error, 2)
		spec.Policy = Policy{
			Restart: Permanent, Backoff: time.Second, MaxBackoff: 3 * time.Second, MaxRestarts: 4, Window: time.Minute,
			Escalate: func(err error) { escalated <- err },
		}
		h := openToys(t, spec, Ports{})
		for range 2 {
			h.after(time.Minute) // earlier failures no longer count
			for _, seconds := range []time.Duration{1, 2, 3, 3} {
				h.Start(toyAddress(1), crash())
				require.Empty(t, h.after(seconds*time.Second-1))
				require.Equal(t, []actors.Message{&actors.Begin{}}, h.after(1))
			}
		}
		require.Empty(t, escalated)
		h.Send(toyAddress(1), crash())
		require.Empty(t, h.after(time.Hour))
		require.Len(t, escalated, 1)
		require.EqualError(t, <-escalated, "restart limit exceeded: actor toy:1 failed 5 times within 1m0s")
		require.InDelta(t, 8, testutil.ToFloat64(h.metrics.restarts), 0)
		require.InDelta(t, 1, testutil.ToFloat64(h.metrics.crashLoops), 0)
		require.InDelta(t, time.Now().Add(-time.Hour).Unix(), testutil.ToFloat64(h.metrics.lastCrash), 0)
	})
}

func TestH20_ConstructorThatPanics(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		escalated := make(chan error, 1)
		spec.New = func(uint64, time.Time) actors.Core { panic("secret") }
		spec.Policy = Policy{Restart: Transient, MaxRestarts: 3, Window: time.Minute, Escalate: func(err error) { escalated <- err }}
		h := openToys(t, spec, Ports{})
		h.Start(toyAddress(1), nothing())
		require.ErrorIs(t, <-escalated, ErrCrashLoop)
		require.InDelta(t, 4, testutil.ToFloat64(h.metrics.panics), 0)
	})
}

func TestH20_CrashLoopStopsOneActor(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Policy = Policy{Restart: Temporary, MaxRestarts: 2, Window: time.Hour, Cooldown: time.Minute}
		h := openToys(t, spec, Ports{})
		for range 100 {
			h.Start(toyAddress(1), crash())
		}
		h.after(time.Minute - 1)
		require.InDelta(t, 3, testutil.ToFloat64(h.metrics.panics), 0)
		h.Start(toyAddress(1), &protocol.Attach{Conn: 7})
		h.Start(toyAddress(2), resync)
		require.Equal(t, []actors.Message{resync}, h.after(1))
		require.Equal(t, []any{ended{7, model.Internal}}, h.clients.seen())
		h.Start(toyAddress(1), resync)
		require.Equal(t, []actors.Message{resync}, h.after(0), "the cooldown is over")
	})
}

func TestH20_PendingRestartIsCancelled(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Policy = Policy{Restart: Transient, Backoff: time.Second, MaxRestarts: 5, Window: time.Minute}
		spec.Policy.Init = func(previous actors.Core) actors.Message { return &actors.Result{Value: previous.(*toyCore).id} }
		h := openToys(t, spec, Ports{})
		h.Start(toyAddress(1), crash())
		h.Start(toyAddress(1), stop())
		require.Equal(t, []actors.Message{&actors.Result{Value: uint64(1)}}, h.after(0))
		h.Start(toyAddress(2), crash())
		require.Equal(t, []actors.Message{&actors.Result{Value: uint64(2)}}, h.after(time.Hour))
		h.Send(toyAddress(2), crash())
		h.after(0)
		h.Unsupervise(toyKind)
		require.Empty(t, h.after(time.Hour))
	})
}

func TestH9_Call(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		services, cast := new(Services), ""
		HandleCast(services, func(s string) { cast += s })
		HandleCall(services, func(_ context.Context, n int) (int, error) { return 12 / n, nil })
		HandleCall(services, func(ctx context.Context, _ bool) (any, error) {
			<-ctx.Done()
			return nil, errors.ErrUnsupported
		})
		require.Panics(t, func() { HandleCast(services, func(int) {}) })
		h := openToys(t, spec, Ports{Services: services})
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) { out.Call(false) }))
		h.Send(toyAddress(1), crash()) // its successor must not get that result
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			for _, request := range []any{"a", 4, 0, true, 1.5, "b"} {
				out.Call(request)
			}
		}))
		require.ElementsMatch(t, []*actors.Result{
			{Request: 4, Value: 3}, {Request: 0, Err: errNoAnswer}, {Request: true, Err: errors.ErrUnsupported}, {Request: 1.5, Err: ErrNoService},
		}, h.after(time.Minute))
		require.Equal(t, "ab", cast)
	})
}
