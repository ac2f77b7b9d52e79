package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestHistory_AnOperatorAtAnyNodeReachesAQueuedFix(t *testing.T) {
	t.Parallel()
	tw := newCluster(t, onPostgres(t))
	tw.befriend("ann", "bob")
	id, operator := tw.id("ann"), tw.holder(nodetest.Key, 2)
	ann, bob, seq := tw.as("ann", 0).delaying(1000), tw.as("bob", 0).connect("phone").at(0), 1
	ann.fix(seq, latNorth(0), 13.4)
	report := func() {
		seq += 5
		ann.send(fixFrame(seq))
		bob.sees("ann", float64(seq))
	}
	for i, path := range []string{"/v1/users/ann/history", "/v1/histories"} {
		report()
		require.Equal(t, 2*i+2, strings.Count(operator.ok(http.MethodGet, path, nil), `"lat"`), path) // the second has Bob's fix too
	}
	for _, path := range []string{"/history", "/history?device=phone", "/history?from=2020-01-01&to=2200-01-01", ""} {
		report()
		operator.ok(http.MethodDelete, "/v1/users/ann"+path, nil)
		eventually(t, func() bool { _, rows := tw.slots[0].Writer.Lag(); return rows == 0 })
		page, err := tw.slots[0].Store.Query(t.Context(), store.HistoryQuery{User: id, Limit: 10})
		require.NoError(t, err)
		require.Empty(t, page.Rows, path)
	}
}
