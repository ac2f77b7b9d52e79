package nodetest_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

func TestAStuckActorMakesNoOtherBusy(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		rooms, silence, ping := c.rooms(4), c.do(nothing), c.do(answer("pong"))
		var durables []actors.Name
		for _, key := range someKeys() {
			durables = append(durables, durable(key))
		}
		for _, names := range [][]actors.Name{durables, rooms} {
			ctx, cancel := context.WithCancel(t.Context())
			var askers sync.WaitGroup
			for i := range host.Default().AppAsks {
				askers.Go(func() { _, _ = c.Node(0).Request(ctx, names[0], silence) })
				if i%4096 == 0 {
					sleep(100 * time.Millisecond)
				}
			}
			sleep(time.Second)
			_, err := c.request(0, names[0], ping)
			require.ErrorIs(t, err, host.ErrBusy)
			for _, name := range names[1:] {
				for via := range 3 {
					_, err := c.request(via, name, ping)
					require.NoError(t, err)
				}
			}
			cancel()
			askers.Wait()
			sleep(time.Second)
			_, err = c.request(0, names[0], ping)
			require.NoError(t, err)
		}
	})
}

type (
	unlistedAnswer  struct{ Secret string }
	unlistedRequest struct{ actors.Msg }
)

func TestOneNodeWarnsOfTypesThatCannotCrossNodes(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		room := c.rooms(1)[0]
		c.Kill(1)
		c.Kill(2)
		sleep(20 * time.Second)
		warnings := func(about string) (n int) {
			for line := range strings.Lines(c.log.String()) {
				if strings.Contains(line, "level=WARN") && strings.Contains(line, "node.Options.Messages") && strings.Contains(line, about) {
					n++
				}
			}
			return n
		}
		for _, fine := range []any{nil, true, "text", []byte{1}, 1, int64(1), uint64(1), 1.5, first, named{}, host.ErrBusy} {
			_, _ = c.request(0, durable("k"), c.do(answer(fine)))
		}
		require.NoError(t, c.Node(0).Start(first, c.do(nothing)))
		require.NoError(t, c.Node(0).Start(at(hashedKind, 1), c.do(nothing)))
		unlisted := c.do(answer(unlistedAnswer{"hunter2"}))
		_, err := c.request(0, first, unlisted)
		require.NoError(t, err)
		require.Zero(t, warnings(""))

		for kind, to := range map[string]actors.Target{"durable": durable("k"), "hashed": at(hashedKind, 1), "game": room} {
			for range 3 {
				got, err := c.request(0, to, unlisted)
				require.NoError(t, err)
				require.Equal(t, unlistedAnswer{"hunter2"}, got)
			}
			require.Equal(t, 1, warnings("kind="+kind), kind)
		}
		require.Equal(t, 3, warnings("unlistedAnswer"))
		require.NotContains(t, c.log.String(), "hunter2")

		require.NoError(t, c.Node(0).Start(first, c.do(func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Call(actors.Request{To: durable("k"), Message: unlistedRequest{}})
		})))
		sleep(time.Second)
		require.Equal(t, 1, warnings("unlistedRequest"))
	})
}

func TestAdmitSlowsAProducerOnAnyNode(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		const messages = 30_000
		var handled atomic.Int64
		slow := c.do(func(*probe, time.Time, *actors.Outbox) {
			if handled.Add(1)%100 == 0 {
				time.Sleep(10 * time.Millisecond)
			}
		})
		for via := range 2 { // at least one of them is not the owner
			n, to := c.Node(via), at(hashedKind, 1)
			handled.Store(0)
			for sent := range int64(messages) {
				require.NoError(t, n.Admit(t.Context(), to))
				require.NoError(t, n.Start(to, slow))
				require.Less(t, sent-handled.Load(), int64(25_000))
			}
			sleep(5 * time.Second)
			require.EqualValues(t, messages, handled.Load())
		}
		require.NoError(t, c.Node(0).Admit(t.Context(), durable("a")))
		require.ErrorContains(t, c.Node(0).Admit(t.Context(), at(1, 1)), "not in node.Options.Kinds")
	})
}
