package postgres

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// An SOS waits for the transaction of an import, also on a server that has been quiet until then.
func TestImport_HasShortTransactionsWhileANodeRuns(t *testing.T) {
	t.Parallel()
	const pairs = 2000
	ctx, db := t.Context(), open(t, pgtest.URL(t), Options{})
	transactions := func(prefix string) int64 {
		before := must(db.LastChange(ctx))
		stats, err := db.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
			for i := range pairs {
				if !yield(store.Pair{A: presence.PublicID(prefix), B: presence.PublicID(fmt.Sprint(prefix, i))}, nil) {
					return
				}
			}
		}, 1, nil)
		require.NoError(t, err)
		require.Equal(t, pairs, stats.Friends)
		return must(db.LastChange(ctx)).Number - before.Number
	}

	require.EqualValues(t, 1, transactions("stopped"))
	require.True(t, must(db.Lease(ctx, "crossings", "n1", time.Hour)))
	require.EqualValues(t, pairs/100, transactions("running"))
}
