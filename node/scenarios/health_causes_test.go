package scenarios

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/config"
)

// health asks a node, and leaves out what concerns the test's machine.
func (tw *town) health(slot int) ports.Health {
	h := decodeAs[ports.Health](tw.t, tw.admin(slot).ok(http.MethodGet, "/v1/health", nil))
	h.Problems = slices.DeleteFunc(h.Problems, func(p ports.Problem) bool { return slices.Contains([]string{"cpu", "memory", "disk"}, p.Code) })
	return h
}

func TestH1_FailingSOSCallsDegradeTheCluster(t *testing.T) {
	onNodes(t, 2, func(t *testing.T, tw *town) {
		tw.settings.StatsEvery = time.Second
		route := tw.startWithFaultyStore()
		ana, ben := tw.as("ana", 1).connect("phone"), tw.as("ben", 1).connect("phone")
		sos := msg{"type": "sos", "on": true}
		route.noSOS.Store(true)
		for range 5 {
			require.Equal(t, "unavailable", ana.tryRequest(sos)["code"])
			require.Equal(t, "bad_field", ben.tryRequest(msg{"type": "friend", "op": "block", "user": "ben"})["code"])
			require.Equal(t, "bad_field", ana.tryRequest(msg{"type": "friend", "op": "block", "user": "ana"})["code"])
			tw.wait(5 * time.Second)
			require.Empty(t, tw.health(0).Problems, "one user's failures, and mistakes of several")
		}
		ben.tryRequest(sos)
		require.Equal(t, ports.Degraded, tw.health(0).State)
		require.Contains(t, tw.health(0).Summary, "node n1 fails to store SOS calls")
		route.noSOS.Store(false)
		ana.request(sos)
		require.Empty(t, tw.health(0).Problems)

		t.Log("without a success, the failures are forgotten")
		route.noSOS.Store(true)
		ana.tryRequest(sos)
		ben.tryRequest(sos)
		require.NotEmpty(t, tw.health(1).Problems)
		tw.wait(30 * time.Second)
		require.Empty(t, tw.health(1).Problems)
	})
}

func TestH1_AMissingProviderFiresAnAlert(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.startWithoutSecret()
		eventually(t, func() bool { return slices.Contains(tw.alerts(0)["auth"], "critical") })
	})
}

func TestH1_AFailingWebhookIsAWarning(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.settings.StatsEvery = time.Second
		b := newBackend(tw)
		b.refuse.Store(true)
		tw.start(b.hooks).befriend("ana", "ben")
		before := tw.health(0)
		require.NotNil(t, before.Warnings, "an empty list, and not null")
		tw.user("ana").at(0)
		tw.user("ben").at(10)
		tw.wait(time.Minute)
		h := tw.health(0)
		require.Empty(t, h.Problems)
		require.Equal(t, before.State, h.State)
		require.Len(t, h.Warnings, 1)
		require.Equal(t, "webhook", h.Warnings[0].Code)
		require.Equal(t, []string{"warning"}, tw.alerts(0)["webhook"])
		require.Contains(t, h.Summary, ". Warning: node "+h.Warnings[0].Node+" cannot deliver events to webhook 1.")
		b.refuse.Store(false)
		tw.wait(70 * time.Second)
		require.Empty(t, tw.health(0).Warnings)
	})
}

func TestH1_ADeadPushSubscriptionIsNoFaultOfTheServer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.settings.StatsEvery = time.Second
		ntfy := withLimitedNtfy(tw)
		ntfy.token = "tk_new"
		tw.start().relatives(1, "https://ntfy.example.org", "tk_old")
		require.Zero(t, tw.reachable("bob"))
		for range 12 {
			tw.wait(10 * time.Second)
			h := tw.health(0)
			require.Empty(t, h.Problems)
			require.Empty(t, h.Warnings)
		}
		require.Greater(t, ntfy.get(&ntfy.refused), 1)
	})
}

// writeCertificate writes a certificate of 90 days that ends at a time, with its key.
func writeCertificate(t *testing.T, path string, end time.Time) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{NotBefore: end.AddDate(0, 0, -90), NotAfter: end, DNSNames: []string{"localhost"}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	text := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	require.NoError(t, os.WriteFile(path, text, 0o600))
}

// The port of node.https is always a real one.
func TestH1_ACertificateThatExpires(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		left time.Duration
		want string
	}{{-time.Hour, "has an expired certificate"}, {time.Hour, "has a certificate that expires soon"}} {
		tw, path := planTown(t, 1, nil), filepath.Join(t.TempDir(), "both.pem")
		writeCertificate(t, path, time.Now().Add(c.left))
		tw.settings.StatsEvery = 50 * time.Millisecond
		tw.start(func(cfg *config.Config) {
			cfg.Node.HTTPS.Listen, cfg.Node.HTTPS.CertFile, cfg.Node.HTTPS.KeyFile = "127.0.0.1:0", path, path
		})
		eventually(t, func() bool { return strings.Contains(tw.health(0).Summary, c.want) })
		require.Equal(t, c.left < 0, len(tw.health(0).Problems) > 0)
		writeCertificate(t, path, time.Now().AddDate(0, 0, 80))
		eventually(t, func() bool { return !strings.Contains(tw.health(0).Summary, "certificate") })
	}
}

func TestH1_ALockedTableIsNamed(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 1, nil).start(onPostgres(t))
	resume := pgtest.StallLogins(t, string(tw.cfg.Store.URL))
	began := time.Now()
	eventually(t, func() bool { return strings.Contains(tw.health(0).Summary, "blocks writes with a lock on table place") })
	t.Logf("RESULT named after %v", time.Since(began).Round(time.Second))
	require.Equal(t, ports.Degraded, tw.health(0).State)
	resume()
	eventually(t, func() bool { return len(tw.health(0).Problems) == 0 })
}
