package redisbridge

import (
	"context"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

// TestEpochs_that_none_can_have_reached are not told to Redis, which would count from
// there for everybody; the greatest that is, leaves numbers for all.
func TestEpochs_that_none_can_have_reached(t *testing.T) {
	b := open(t, mini(t).url())
	a := born(t, b, "a")
	before := must[registry.Pinned](t, b, registry.Pin{Life: a, Room: "r"}).Epoch
	for _, after := range []uint64{registry.MaxEpoch + 1, 1 << 53, 1<<63 + 1, math.MaxUint64} {
		for _, c := range []registry.Command{
			registry.Pin{Life: a, Room: "r", After: after}, registry.Register{Name: "b", Boot: "boot", After: after},
		} {
			_, err := b.Do(context.Background(), c)
			require.ErrorContains(t, err, "nothing was sent")
		}
	}
	require.Equal(t, before, must[registry.Pinned](t, b, registry.Pin{Life: a, Room: "r"}).Epoch)
	for n := range uint64(3) {
		epoch := must[registry.Pinned](t, b, registry.Pin{Life: a, Room: "r", After: registry.MaxEpoch}).Epoch
		require.EqualValues(t, registry.MaxEpoch+1, epoch, "the second and third find it")
		require.EqualValues(t, registry.MaxEpoch+2+n, must[registry.Done](t, b, registry.Register{
			Name: "b", Boot: registry.Boot(newStage()[5:]), After: 1,
		}).Epoch)
	}
}
