package https

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

const day = 24 * time.Hour

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

// site is the data directory of a node, and an issuer for tests in virtual time.
type site struct {
	t   *testing.T
	cfg config.Node
	log nodetest.Buffer

	mu       sync.Mutex
	requests []time.Time
}

func newSite(t *testing.T, directory string) *site {
	return &site{t: t, cfg: config.Node{Data: t.TempDir(), HTTPS: config.HTTPS{Domain: "Kith.test", Directory: directory}}}
}

func (s *site) logger() *slog.Logger { return slog.New(slog.NewTextHandler(&s.log, nil)) }

type answer func(context.Context) (*tls.Certificate, time.Duration, error)

func (a answer) issue(ctx context.Context) (*tls.Certificate, time.Duration, error) { return a(ctx) }

func (answer) challenge(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, errNoCertificate }

func failing(retryAfter time.Duration) answer {
	return func(context.Context) (*tls.Certificate, time.Duration, error) {
		return nil, retryAfter, errors.New("no such host")
	}
}

func (s *site) issuing(left time.Duration) answer {
	file := filepath.Join(s.t.TempDir(), "new.pem")
	return func(context.Context) (*tls.Certificate, time.Duration, error) {
		servers.WriteCertificate(s.t, file, time.Now().Add(left))
		c, err := tls.LoadX509KeyPair(file, file)
		return &c, 0, err
	}
}

// run runs a node for a time, and returns the certificate that it served last.
func (s *site) run(d time.Duration, a answer) *tls.Certificate {
	r := newRenewer(&s.cfg, s.logger())
	r.issuer = answer(func(ctx context.Context) (*tls.Certificate, time.Duration, error) {
		s.mu.Lock()
		s.requests = append(s.requests, time.Now())
		s.mu.Unlock()
		return a(ctx)
	})
	stop := task.Start(s.t.Context(), r.run)
	task.Pause(s.t.Context(), d)
	stop()
	c, _ := r.certificate(&tls.ClientHelloInfo{})
	return c
}

func inVirtualTime(t *testing.T, test func(*testing.T, *site)) {
	synctest.Test(t, func(t *testing.T) { test(t, newSite(t, "https://127.0.0.1:1/dir")) })
}

func TestT3_FailuresStayWithinTheRateLimit(t *testing.T) {
	hanging := func(ctx context.Context) (*tls.Certificate, time.Duration, error) {
		<-ctx.Done()
		return nil, 0, ctx.Err()
	}
	for name, c := range map[string]struct {
		life   time.Duration
		answer answer
		want   int
	}{
		"running":                   {5 * time.Hour, failing(0), 7},
		"in a crash loop":           {29 * time.Second, failing(0), 17},
		"crashing in every request": {29 * time.Second, hanging, 17},
		"told to wait":              {29 * time.Second, failing(3 * time.Hour), 2},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, s *site) {
				for end := time.Now().Add(5 * time.Hour); time.Now().Before(end); {
					require.Nil(t, s.run(c.life, c.answer))
				}
				require.Len(t, s.requests, c.want)
				for i := 5; i < len(s.requests); i++ {
					require.Greater(t, s.requests[i].Sub(s.requests[i-5]), time.Hour)
				}
			})
		})
	}
}

func TestT3_NoRequestIsMadeThatCannotBeRecorded(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, s *site) {
		require.NoError(t, os.WriteFile(filepath.Join(s.cfg.Data, "https"), nil, 0o600))
		s.run(time.Hour, failing(0))
		require.Empty(t, s.requests)
		require.Contains(t, s.log.String(), "cannot write to node.data")
	})
}

func TestT3_AWrongClockNeitherFloodsNorStopsRequests(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, s *site) {
		require.NoError(t, folderOf(&s.cfg).saveAttempts(attempts{Last: time.Now().Add(1000 * day), Failures: 9}))
		s.run(7*day, s.issuing(day)) // each is due for renewal at once
		require.Len(t, s.requests, 1)
	})
}

func TestT4_ACertificateOutlastsRestartsAndFailedRenewals(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, s *site) {
		first := s.run(time.Second, s.issuing(90*day))
		require.Equal(t, first.Certificate, s.run(59*day, failing(0)).Certificate)
		require.Len(t, s.requests, 1)
		require.Equal(t, first.Certificate, s.run(2*day, failing(0)).Certificate)
		require.Contains(t, s.log.String(), "no such host")
		status, err := Inspect(&s.cfg)
		require.NoError(t, err)
		require.Equal(t, Status{Leaf: first.Leaf, Failure: "no such host"}, status)

		second := s.run(restartDelay+time.Second, s.issuing(90*day))
		require.NotEqual(t, first.Certificate, second.Certificate)
		status, err = Inspect(&s.cfg)
		require.NoError(t, err)
		require.Equal(t, Status{Leaf: second.Leaf}, status)

		s.cfg.HTTPS.Directory += "2"
		require.Nil(t, s.run(time.Second, failing(0)), "another authority's certificate is not used")
	})
}

func TestT4_FilesAreReloadedWhenTheyMatch(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, s *site) {
		cfg := &config.HTTPS{CertFile: filepath.Join(s.cfg.Data, "cert"), KeyFile: filepath.Join(s.cfg.Data, "key")}
		f := newFiles(cfg, s.logger())
		defer task.Start(t.Context(), f.run)()
		var want *x509.Certificate
		serves := func() {
			task.Pause(t.Context(), reloadEvery)
			synctest.Wait()
			if c, err := f.certificate(nil); want == nil {
				require.ErrorIs(t, err, errNoCertificate)
			} else {
				require.Equal(t, want, c.Leaf)
			}
		}
		for range 2 {
			next := servers.WriteCertificate(t, cfg.CertFile, time.Now().Add(day))
			serves()
			text, err := os.ReadFile(cfg.CertFile)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(cfg.KeyFile, text, 0o600))
			want = next
			serves()
		}
		require.Regexp(t, `(?s)no such file.*does not match`, s.log.String())
	})
}

func TestT4_AValidCertificateOutlastsAnInvalidFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, s *site) {
		file := filepath.Join(s.cfg.Data, "cert")
		f := newFiles(&config.HTTPS{CertFile: file, KeyFile: file}, s.logger())
		write := func(left time.Duration) time.Time {
			return servers.WriteCertificate(t, file, time.Now().Add(left)).NotAfter
		}
		served := func() time.Time {
			f.reload()
			return f.current.Load().Leaf.NotAfter
		}
		require.Equal(t, write(-day), served(), "there is no better one")
		valid := write(10 * day)
		require.Equal(t, valid, served())
		write(-day)
		require.Equal(t, valid, served())
		fromTomorrow := write(91 * day)
		require.Equal(t, valid, served())
		require.Regexp(t, `(?s)has expired; the previous.*is not valid yet; the previous`, s.log.String())
		task.Pause(t.Context(), 2*day)
		require.Equal(t, fromTomorrow, served())
	})
}

func TestT3_TheAuthoritysRetryAfterEndsARequest(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Retry-After", "7200")
		http.Error(w, `{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many certificates","status":429}`, http.StatusTooManyRequests)
	}))
	defer server.Close()
	s := newSite(t, server.URL)
	a := &authority{cfg: &s.cfg.HTTPS, folder: folderOf(&s.cfg), roots: server.Client().Transport.(*http.Transport).TLSClientConfig}
	_, wait, err := a.issue(t.Context())
	require.ErrorContains(t, err, "too many certificates")
	require.Equal(t, 2*time.Hour, wait)
	require.EqualValues(t, 1, requests.Load())
}

// The node listens at another port than the one that the authority tries, as behind a firewall.
func TestT1_T2_AFailedValidationIsExplainedAndNotRepeatedByHandshakes(t *testing.T) {
	pebble := servers.StartPebble(t, day)
	s := newSite(t, pebble.Directory)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	secure, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	r := newRenewer(&s.cfg, s.logger())
	r.issuer.(*authority).roots = &tls.Config{RootCAs: pebble.Server}
	server := &http.Server{Handler: http.NotFoundHandler(), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)}
	go func() { _ = server.Serve(join(plain, secure, r)) }()
	defer server.Close()
	knock := func() {
		for _, protocols := range [][]string{nil, {"http/1.1", "acme-tls/1"}} {
			if conn, err := tls.Dial("tcp", secure.Addr().String(), &tls.Config{ServerName: "kith.test", NextProtos: protocols}); err == nil {
				t.Error("a handshake succeeded", conn.Close())
			}
		}
	}
	require.Eventually(t, func() bool {
		knock()
		return s.log.String() != ""
	}, 2*time.Minute, 20*time.Millisecond)
	for range 50 {
		knock()
	}
	require.Regexp(t, `cannot get a certificate.*could not validate the domain: .*[cC]onnect.*port 443`, s.log.String())
	require.Equal(t, 1, pebble.Orders())
	require.Equal(t, http.StatusNotFound, servers.Status(t.Context(), "http://"+plain.Addr().String()))
}

func FuzzRefusal(f *testing.F) {
	f.Add(`{"status":"invalid","challenges":[{"error":{"detail":"refused"}}]}`, "120")
	f.Add("-----BEGIN CERTIFICATE-----", "Wed, 21 Oct 2099 07:28:00 GMT")
	f.Fuzz(func(t *testing.T, body, header string) {
		require.Less(t, len(refusal(http.StatusTooManyRequests, []byte(body)).Error()), 2100)
		wait := retryAfter(header)
		require.True(t, wait >= 0 && wait <= maxRetryAfter, wait)
	})
}
