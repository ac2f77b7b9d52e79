package database

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestOnlyTheDiskOfSQLiteIsMeasured(t *testing.T) {
	cfg := config.Default()
	cfg.Node.Data = t.TempDir()
	registry := prometheus.NewRegistry()
	registry.MustRegister(DiskMetrics(&cfg))
	found, err := registry.Gather()
	require.NoError(t, err)
	require.Len(t, found, 2)
	free, size := found[0].Metric[0].Gauge.GetValue(), found[1].Metric[0].Gauge.GetValue()
	require.Positive(t, free)
	require.LessOrEqual(t, free, size)

	cfg.Store.URL = "postgres://db.test/kith"
	found, err = registry.Gather()
	require.NoError(t, err)
	require.Empty(t, found)
}
