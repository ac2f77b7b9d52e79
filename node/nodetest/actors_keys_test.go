package nodetest_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeysListsTheStoredActorsInOrder(t *testing.T) {
	onOperated(t, func(t *testing.T, o *operated) {
		o.Start(0)
		n := o.Node(0)
		for _, key := range []string{"é", "b", "B", "a"} {
			o.count(0, key, tallyOrder{Save: true})
		}
		o.count(0, "unsaved", tallyOrder{})
		for after, want := range map[string][]string{"": {"B", "a", "b"}, "b": {"é"}, "aa": {"b", "é"}, "é": nil} {
			keys, err := n.Keys(t.Context(), tallyKind, after, 3)
			require.NoError(t, err)
			require.Equal(t, want, keys)
		}
		_, err := n.Keys(t.Context(), tallyRoomKind, "", 3)
		require.ErrorContains(t, err, "with the scope Durable")
		_, err = n.Keys(t.Context(), tallyKind, "", 0)
		require.ErrorContains(t, err, "at least one")
		_, err = n.Keys(t.Context(), tallyKind, "\xff", 3)
		require.ErrorContains(t, err, "UTF-8")
	})
}
