package doctor

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/https"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
)

func TestCertificateFindings(t *testing.T) {
	now := time.Now()
	leaf := func(name string, daysLeft int) *x509.Certificate {
		return &x509.Certificate{DNSNames: []string{name}, NotBefore: now.AddDate(0, 0, daysLeft-90), NotAfter: now.AddDate(0, 0, daysLeft)}
	}
	cfg := &config.Node{PublicURL: "https://kith.test", HTTPS: config.HTTPS{Domain: "kith.test"}}
	for want, s := range map[string]https.Status{
		`^ok .*will be requested.*\n$`:                    {},
		`^FAULT there is no certificate: refused; .*\n$`:  {Failure: "refused"},
		`^ok .*kith.test.* is valid until .*\n$`:          {Leaf: leaf("kith.test", 60)},
		`^ok .*\nwarn its renewal failed: refused; .*\n$`: {Leaf: leaf("kith.test", 29), Failure: "refused"},
		`^warn .* expires on .*\n$`:                       {Leaf: leaf("kith.test", 3)},
		`^FAULT .* expired on .*\n$`:                      {Leaf: leaf("kith.test", -1)},
		`^FAULT .*clock\n$`:                               {Leaf: leaf("kith.test", 91)},
		`^ok .*\nwarn .*node.public_url.*\n$`:             {Leaf: leaf("other.test", 60)},
	} {
		var got string
		for _, f := range certificateFindings(cfg, s, now) {
			got += fmt.Sprintln(f.Level, f)
		}
		require.Regexp(t, want, got)
	}
}

// listenWith serves the certificate of a file, and fails every handshake if it cannot be loaded.
func listenWith(t *testing.T, file string) (port string) {
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		c, err := tls.LoadX509KeyPair(file, file)
		return &c, err
	}})
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); !errors.Is(err, net.ErrClosed); conn, err = l.Accept() {
			if err == nil {
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			}
		}
	}()
	return fmt.Sprint(":", l.Addr().(*net.TCPAddr).Port)
}

func TestTheRunningListenerIsJudged(t *testing.T) {
	dir := t.TempDir()
	valid, other, expired, missing := filepath.Join(dir, "valid"), filepath.Join(dir, "other"), filepath.Join(dir, "expired"), filepath.Join(dir, "missing")
	for file, days := range map[string]int{valid: 60, other: 30, expired: -1} {
		servers.WriteCertificate(t, file, time.Now().AddDate(0, 0, days))
	}
	files := func(file, listen string) config.HTTPS {
		return config.HTTPS{CertFile: file, KeyFile: file, Listen: listen}
	}
	for want, h := range map[string]config.HTTPS{
		`^ok .* is valid until .*\n$`:                   files(valid, listenWith(t, valid)),
		`^FAULT TLS handshakes .*SupplementaryGroups`:   files(valid, listenWith(t, missing)),
		`^FAULT TLS handshakes .*log.*\n$`:              {Domain: "kith.test", Listen: listenWith(t, missing)},
		`^FAULT .* expired on .*\nwarn .*differs.*\n$`:  files(valid, listenWith(t, expired)),
		`^ok .*\nwarn .*differs.*\n$`:                   files(valid, listenWith(t, other)),
		`^ok .*\nwarn cannot load .*\n$`:                files(missing, listenWith(t, valid)),
		`^FAULT cannot load .*\n$`:                      files(missing, listenWith(t, missing)),
		`^ok .*\nok .*only the files were checked.*\n$`: files(valid, "127.0.0.1:0"),
	} {
		var got string
		for _, f := range LookAtCertificate(&config.Node{Data: dir, HTTPS: h}) {
			got += fmt.Sprintln(f.Level, f)
		}
		assert.Regexp(t, want, got)
	}
}
