package https

import (
	"math"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
)

func TestMetricsShowTheCertificateThatIsServed(t *testing.T) {
	s := newSite(t, "")
	// days returns the lifetime and the remaining time.
	days := func(file string) (all []float64) {
		plain, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		registry := prometheus.NewRegistry()
		l, err := Add(plain, &config.Node{HTTPS: config.HTTPS{Listen: "127.0.0.1:0", CertFile: file, KeyFile: file}}, s.logger(), registry)
		require.NoError(t, err)
		defer l.Close()
		found, err := registry.Gather()
		require.NoError(t, err)
		for _, family := range found {
			all = append(all, math.Round(family.Metric[0].Gauge.GetValue()/day.Seconds()))
		}
		return all
	}
	file := filepath.Join(s.cfg.Data, "cert")
	require.Empty(t, days(""), "HTTPS is off")
	require.Equal(t, []float64{0, 0}, days(file))
	servers.WriteCertificate(t, file, time.Now().Add(10*day))
	require.Equal(t, []float64{90, 10}, days(file))
	servers.WriteCertificate(t, file, time.Now().Add(-day))
	require.Equal(t, []float64{90, 0}, days(file))
}
