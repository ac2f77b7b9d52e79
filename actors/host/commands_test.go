package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// commander carries out commands by a func.
type commander func(ctx context.Context, c registry.Command) (registry.Reply, error)

func (f commander) Do(ctx context.Context, c registry.Command) (registry.Reply, error) {
	return f(ctx, c)
}

// commanded runs f in a bubble for one kind of actor at a time, with a Commander.
func commanded(t *testing.T, cfg Config, by commander, f func(t *testing.T, h *Host, to actors.Address, heard func() []actors.Message)) {
	for name, to := range map[string]actors.Address{"user": user(7), "toy": toyAddress(7)} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l listeners
				ports := &fakePorts{}
				h, err := openKinds(cfg, serving(builtin.Ports{Clients: ports, Loader: ports, Commander: by}), l.factories(), nil, nil)
				require.NoError(t, err)
				defer closeHost(t, h)
				f(t, h, to, func() []actors.Message { return l.heard(to.Kind) })
			})
		})
	}
}

func asksFor(names ...string) actors.Message {
	return do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
		for _, name := range names {
			protocol.Do(out, registry.Register{Name: name})
		}
	})
}

func TestH17_CommandsAreAnswered(t *testing.T) {
	replies := commander(func(ctx context.Context, c registry.Command) (registry.Reply, error) {
		deadline, ok := ctx.Deadline()
		require.True(t, ok)
		require.Equal(t, 10*time.Second, time.Until(deadline))
		switch c.(registry.Register).Name {
		case "fails":
			return registry.Done{}, registry.ErrUnreachable
		case "panics":
			panic("secret")
		case "nothing":
			return nil, nil
		case "hangs":
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return registry.Done{Epoch: 5}, nil
	})
	commanded(t, testConfig(), replies, func(t *testing.T, h *Host, to actors.Address, heard func() []actors.Message) {
		h.Start(to, asksFor("well"))
		require.Equal(t, []actors.Message{&protocol.Done{Command: registry.Register{Name: "well"}, Reply: registry.Done{Epoch: 5}}}, heard())
		for n, name := range []string{"fails", "panics", "nothing", "hangs"} {
			h.Send(to, asksFor(name))
			time.Sleep(11 * time.Second)
			all := heard()
			require.Len(t, all, n+2)
			done := all[n+1].(*protocol.Done)
			require.Equal(t, registry.Register{Name: name}, done.Command)
			require.Error(t, done.Err)
			require.Nil(t, done.Reply, "nobody is to rely on it")
		}
		require.ErrorIs(t, heard()[1].(*protocol.Done).Err, registry.ErrUnreachable)
		require.ErrorIs(t, heard()[4].(*protocol.Done).Err, context.DeadlineExceeded)
		require.Equal(t, 4, h.metric(t, "kith_command_failures_total"))
		require.Len(t, h.series(t, "kith_command_seconds"), 1)
	})
}

func TestH17_WithoutACommander(t *testing.T) {
	listening(t, testConfig(), nil, func(t *testing.T, h *Host, to actors.Address, heard func() []actors.Message) {
		h.Start(to, asksFor("x"))
		require.Len(t, heard(), 1)
		require.Error(t, heard()[0].(*protocol.Done).Err)
		require.NoError(t, h.Quiesce(t.Context()))
	})
}

// TestH17_PanicIsReportedWithoutContents, and once.
func TestH17_PanicIsReportedWithoutContents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		ports := &fakePorts{}
		broken := commander(func(context.Context, registry.Command) (registry.Reply, error) { panic("secret-52.5163") })
		h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Commander: broken}),
			map[actors.Kind]Factory{toyKind: scripted(nil)}, nil, slog.New(slog.NewTextHandler(&log, nil)))
		require.NoError(t, err)
		defer closeHost(t, h)
		h.Start(toyAddress(1), asksFor("secret-room"))
		synctest.Wait()
		require.Contains(t, log.String(), "during=command")
		require.NotContains(t, log.String(), "secret")
		require.Equal(t, 1, h.Count(toyKind), "the actor is not to blame")
	})
}

// TestH17_BoundedAndInOrder: of each kind so many at a time, and those that wait
// begin in order; one kind does not delay another.
func TestH17_BoundedAndInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := builtin.Default()
		cfg.Commands, cfg.CommandQueue = 2, 3
		var mu sync.Mutex
		var began []string
		slow := commander(func(_ context.Context, c registry.Command) (registry.Reply, error) {
			mu.Lock()
			began = append(began, c.(registry.Register).Name)
			mu.Unlock()
			time.Sleep(time.Second)
			return registry.Done{}, nil
		})
		var l listeners
		ports := &fakePorts{}
		h, err := openKinds(testConfig(), servingWith(cfg, builtin.Ports{Clients: ports, Loader: ports, Commander: slow}), l.factories(), nil, nil)
		require.NoError(t, err)
		defer closeHost(t, h)

		h.Start(toyAddress(1), asksFor("a", "b", "c", "d", "e", "f"))
		synctest.Wait()
		require.ElementsMatch(t, []string{"a", "b"}, began)
		busy, waiting := h.metric(t, "kith_commands_running"), h.metric(t, "kith_commands_waiting")
		require.Equal(t, [2]int{2, 3}, [2]int{busy, waiting})
		refused := l.heard(toyKind)
		require.Len(t, refused, 1)
		require.Equal(t, registry.Register{Name: "f"}, refused[0].(*protocol.Done).Command)
		require.ErrorIs(t, refused[0].(*protocol.Done).Err, ErrBusy)

		h.Start(user(1), asksFor("u"))
		synctest.Wait()
		require.Equal(t, "u", began[2], "another kind has places of its own")

		require.NoError(t, h.Quiesce(t.Context()))
		require.Len(t, began, 6)
		require.ElementsMatch(t, []string{"c", "d"}, began[3:5])
		require.Equal(t, "e", began[5])
		require.Len(t, l.heard(toyKind), 6)
		busy, waiting = h.metric(t, "kith_commands_running"), h.metric(t, "kith_commands_waiting")
		require.Zero(t, busy+waiting)
	})
}

// TestH9_DoneReachesOnlyTheLifeThatAsked: not the next one.
func TestH9_DoneReachesOnlyTheLifeThatAsked(t *testing.T) {
	slow := commander(func(context.Context, registry.Command) (registry.Reply, error) {
		time.Sleep(time.Second)
		return registry.Done{}, nil
	})
	commanded(t, testConfig(), slow, func(t *testing.T, h *Host, to actors.Address, heard func() []actors.Message) {
		h.Start(to, asksFor("x"))
		h.Send(to, stop())
		h.Start(to, nothing())
		time.Sleep(2 * time.Second)
		require.Empty(t, heard())
		require.Equal(t, 1, h.droppedFor(staleFor))
	})
}

// TestH13_CloseCancelsCommands: those under way end, those that wait and those
// that come are dropped, and no goroutine stays.
func TestH13_CloseCancelsCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := builtin.Default()
		cfg.Commands, cfg.CommandTimeout = 2, time.Hour
		var begun, ended atomic.Int64
		hangs := commander(func(ctx context.Context, _ registry.Command) (registry.Reply, error) {
			begun.Add(1)
			defer ended.Add(1)
			<-ctx.Done()
			time.Sleep(time.Second) // it takes a while to notice
			return nil, ctx.Err()
		})
		again := scripted(func(_ *toyCore, _ time.Time, m actors.Message, out *actors.Outbox) {
			protocol.Do(out, m.(*protocol.Done).Command) // stubborn
		})
		ports := &fakePorts{}
		h, err := openKinds(testConfig(), servingWith(cfg, builtin.Ports{Clients: ports, Loader: ports, Commander: hangs}), map[actors.Kind]Factory{toyKind: again}, nil, nil)
		require.NoError(t, err)
		h.Start(toyAddress(1), asksFor("a", "b", "c", "d"))
		synctest.Wait()
		require.EqualValues(t, 2, begun.Load())
		start := time.Now()
		closeHost(t, h)
		require.Equal(t, time.Second, time.Since(start))
		require.EqualValues(t, 2, ended.Load())
		require.Equal(t, 4, h.droppedFor(afterStop), "two that waited, two that came again")
		busy, waiting := h.metric(t, "kith_commands_running"), h.metric(t, "kith_commands_waiting")
		require.Zero(t, busy+waiting)
	})
}

// TestH13_CloseDoesNotWaitForAStuckCommander longer than it may.
func TestH13_CloseDoesNotWaitForAStuckCommander(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate, release := context.WithCancel(t.Context())
		stuck := commander(func(context.Context, registry.Command) (registry.Reply, error) {
			<-gate.Done()
			return nil, errors.New("too late")
		})
		ports := &fakePorts{}
		h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Commander: stuck}), map[actors.Kind]Factory{toyKind: scripted(nil)}, nil, nil)
		require.NoError(t, err)
		h.Start(toyAddress(1), asksFor("a"))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, h.Close(ctx), context.DeadlineExceeded)
		release()
		synctest.Wait()
		h.pool.workers.Wait()
	})
}

// livePorts keeps what reaches the ports of liveness.
type livePorts struct{ fakePorts }

func (p *livePorts) Cache(id presence.UserID, e *model.Entry) {
	p.add(fmt.Sprintf("cache %d %s", id, e.User))
}

func (p *livePorts) Uncache(id presence.UserID, e *model.Entry) {
	p.add(fmt.Sprintf("uncache %d %s", id, e.User))
}
func (p *livePorts) Stand(s *registry.Standing) { p.add(fmt.Sprintf("stand %v", s.Phase)) }

func TestH2_EffectsOfLivenessInOrder(t *testing.T) {
	all := do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
		protocol.Cache(out, &model.Entry{User: "ann"})
		protocol.Stand(out, &registry.Standing{Phase: registry.Paused})
		protocol.Close(out, 4, model.Moved)
		protocol.Uncache(out, &model.Entry{User: "ann"})
		out.Stop()
	})
	for _, to := range []actors.Address{user(7), toyAddress(7)} {
		synctest.Test(t, func(t *testing.T) {
			ports := &livePorts{}
			h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Cacher: ports, Stander: ports}),
				map[actors.Kind]Factory{to.Kind: scripted(nil)}, nil, nil)
			require.NoError(t, err)
			defer closeHost(t, h)
			h.Start(to, all)
			synctest.Wait()
			require.Equal(t, []any{"cache 7 ann", "stand paused", ended{4, model.Moved}, "uncache 7 ann"}, ports.seen())
			require.Zero(t, h.droppedFor(noPort))
		})
		synctest.Test(t, func(t *testing.T) {
			ports := &fakePorts{}
			h := newHost(t, testConfig(), ports, map[actors.Kind]Factory{to.Kind: scripted(nil)})
			h.Start(to, all)
			synctest.Wait()
			require.Equal(t, []any{ended{4, model.Moved}}, ports.seen())
			require.Equal(t, 3, h.droppedFor(noPort))
		})
	}
}
