package revision

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
)

func TestKeptRevisionsAreExactOrOlderThanAllOthers(t *testing.T) {
	near := rapid.Custom(func(t *rapid.T) uint64 {
		return rapid.Uint64Range(0, 40).Draw(t, "step")<<29 + rapid.SampledFrom([]uint64{0, 1, 1 << 20, 1<<29 - 1}).Draw(t, "offset")
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := near.Draw(t, "a"), near.Draw(t, "b")
		rev, asOf := min(a, b), max(a, b)
		low, floor := Low(rev, asOf), Floor(asOf)
		if asOf-rev <= 1<<30 || rev >= floor {
			require.Equal(t, rev, Full(low, asOf))
		} else {
			require.Zero(t, Full(low, asOf))
		}
		require.Equal(t, rev < asOf, model.ShareRev(low).Before(model.ShareRev(asOf)))
		require.Equal(t, rev < floor, model.ShareRev(low).Before(model.ShareRev(floor)))
	})
}
