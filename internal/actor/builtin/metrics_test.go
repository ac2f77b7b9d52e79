package builtin

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

func TestH14_EachCounterHasItsOwnMetric(t *testing.T) {
	s := New(Default(), Ports{})
	s.metrics = s.newMetrics(prometheus.NewRegistry())
	var out actors.Outbox
	for c := range protocol.Counters {
		protocol.Count(&out, c, int(c)+1)
	}
	s.Collect(&out.Counts)
	for c := range protocol.Counters {
		require.InDelta(t, float64(c)+1, testutil.ToFloat64(s.metrics.counts[c]), 0, c)
	}
}
