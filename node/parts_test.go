package node

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/nodetest"
)

// hangs is a part whose end waits as long as it may.
func hangs(context.Context) (closer, error) {
	return func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	}, nil
}

// TestNode_HistoryHasHalfOfTheDrain whatever hangs before it, and what comes after
// it ends in time too.
func TestNode_HistoryHasHalfOfTheDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const drain = 8 * time.Second
		n := &Node{log: slog.New(slog.DiscardHandler)}
		var left time.Duration
		writer := func(context.Context) (closer, error) {
			n.history = len(n.ends)
			return func(ctx context.Context) error {
				end, _ := ctx.Deadline()
				left = time.Until(end)
				return ctx.Err()
			}, nil
		}
		h := n.bounded("it", hangs)
		require.NoError(t, n.open(t.Context(), []part{h, h, writer, h, hangs, h}))
		ctx, cancel := context.WithTimeout(t.Context(), drain)
		defer cancel()
		before, cancel := task.Share(ctx, 2)
		defer cancel()
		began := time.Now()
		require.ErrorIs(t, n.end(before, ctx), context.DeadlineExceeded, "of the one that has no bound of its own")
		require.Equal(t, drain/2, left)
		require.Less(t, time.Since(began), drain)
	})
}

// TestNode_AHangingEndCostsAQuarter of what is left, and is no failure of the drain.
func TestNode_AHangingEndCostsAQuarter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &nodetest.Buffer{}
		n := &Node{log: slog.New(slog.NewTextHandler(log, nil))}
		end, err := n.bounded("that part", hangs)(t.Context())
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		defer cancel()
		began := time.Now()
		require.NoError(t, end(ctx))
		require.Equal(t, 2*time.Second, time.Since(began))
		require.NoError(t, end(ctx))
		require.Equal(t, 2*time.Second+6*time.Second/4, time.Since(began))
		require.Contains(t, log.String(), "that part")
		cancel()
		require.ErrorIs(t, end(ctx), context.Canceled)

		broken := errors.New("broken")
		fails := func(context.Context) (closer, error) {
			return func(context.Context) error { return broken }, nil
		}
		end, err = n.bounded("it", fails)(t.Context())
		require.NoError(t, err)
		require.ErrorIs(t, end(t.Context()), broken)
		_, err = n.bounded("it", func(context.Context) (closer, error) { return nil, broken })(t.Context())
		require.ErrorIs(t, err, broken)
	})
}

// TestNode_AFailedStartEndsInTime though what it had begun does not want to end.
func TestNode_AFailedStartEndsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{log: slog.New(slog.DiscardHandler)}
		broken := errors.New("broken")
		fails := func(context.Context) (closer, error) { return nil, broken }
		began := time.Now()
		err := n.open(t.Context(), []part{hangs, n.bounded("it", hangs), fails})
		require.ErrorIs(t, err, broken)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, task.ForcedExit, time.Since(began))
	})
}
