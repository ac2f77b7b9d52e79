package scenarios

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An alert on rate() misses the first increment of a series that was absent before it.
func TestMetrics_CountersExistFromTheStart(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		n := tw.start(newBackend(tw).hooks).node
		families, err := n.Metrics.Gather()
		require.NoError(t, err)
		exported := map[string]bool{}
		for _, f := range families {
			exported[f.GetName()] = true
		}
		descs := make(chan *prometheus.Desc)
		go func() {
			n.Metrics.Describe(descs)
			close(descs)
		}()
		for d := range descs {
			if m := described.FindStringSubmatch(d.String()); m != nil && strings.HasSuffix(m[1], "_total") && m[1] != "kith_room_actor_failures_total" { // it has series for each kind of room actor
				assert.True(t, exported[m[1]], "%s has no series", m[1])
			}
		}
	})
}
