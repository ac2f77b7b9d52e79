package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/presence"
)

func TestCheckpoint_PausesOnlyBulkWrites(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	release, err := s.checkpoints.holdBulk(s.ctx)
	s.ok(err)
	saved := make(chan error, 1)
	go func() {
		_, err := s.ApplyDurable(s.ctx, []durable.Op{{Row: durable.Row{Kind: "order", Key: "a"}, Action: durable.Write}}, 1)
		saved <- err
	}()
	s.ok(s.SetAll(s.ctx, s.id("ann"), presence.None, 0, nil))
	require.Empty(t, saved)
	release()
	s.ok(<-saved)

	s.ok(s.checkpoint(s.ctx))
	require.False(t, s.checkpoints.hadBulk.Load())
}
