//go:build faults

package localcluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Of two nodes, the one whose name sorts first dials. An upgraded middle node therefore accepts
// a link from the past release, and dials one to it.
func TestFault_RollingUpgradeOfTheMiddleNode(t *testing.T) {
	t.Parallel()
	old, err := releaseBinary(t.Context(), "41e4a2b")
	require.NoError(t, err)
	c := start(t, Options{Binary: old})
	c.opt.Binary = currentBinary(t)
	middle := c.Nodes[1]
	restart(t, middle)
	for _, other := range []*Node{c.Nodes[0], c.Nodes[2]} {
		couples := []*couple{
			newCouple(t, c, "old-"+other.Name, privacyChanges[0], other, middle),
			newCouple(t, c, "new-"+other.Name, privacyChanges[0], middle, other),
		}
		for _, p := range couples {
			require.NoError(t, p.withdraw(t.Context()))
		}
		require.NoError(t, checkWithdrawn(t.Context(), couples))
	}
}
