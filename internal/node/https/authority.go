package https

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/acme/autocert"

	"github.com/kith-nearby/kith/node/config"
)

const (
	issueWithin   = 3 * time.Minute
	maxResponse   = 1 << 20 // bytes
	maxRetryAfter = 7 * 24 * time.Hour
)

// authority gets each certificate from a new autocert.Manager. A lasting one would order on any
// handshake, retry every minute, and renew without reporting errors.
type authority struct {
	cfg     *config.HTTPS
	folder  folder
	roots   *tls.Config                      // trusts the directory's server; nil = the system's roots
	manager atomic.Pointer[autocert.Manager] // nil between requests
}

func (a *authority) challenge(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	// With any other protocol, the manager would take the handshake for an order.
	if m := a.manager.Load(); m != nil && len(hello.SupportedProtos) == 1 {
		return m.GetCertificate(hello)
	}
	return nil, errors.New("no challenge is pending")
}

func (a *authority) issue(ctx context.Context) (*tls.Certificate, time.Duration, error) {
	key, err := a.folder.accountKey()
	if err != nil {
		return nil, 0, fmt.Errorf("account key: %w", err)
	}
	// The manager cannot be stopped. Its timers remain, but their requests fail at once after cancel.
	ctx, cancel := context.WithTimeout(ctx, issueWithin)
	defer cancel()
	x := &exchange{ctx: ctx, transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: a.roots, DisableKeepAlives: true}}
	m := &autocert.Manager{
		Prompt: autocert.AcceptTOS, Email: a.cfg.Email, HostPolicy: autocert.HostWhitelist(a.folder.domain),
		Client: &acme.Client{Key: key, DirectoryURL: a.cfg.Directory, UserAgent: "kith", HTTPClient: &http.Client{Transport: x}, RetryBackoff: retryBadNonce},
	}
	a.manager.Store(m)
	defer a.manager.Store(nil)
	type outcome struct {
		c   *tls.Certificate
		err error
	}
	done := make(chan outcome, 1)
	go func() { // it ends at the manager's first request after cancel
		c, err := m.GetCertificate(&tls.ClientHelloInfo{ServerName: a.folder.domain, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}})
		done <- outcome{c, err}
	}()
	var o outcome
	select {
	case o = <-done:
	case <-ctx.Done():
		o.err = fmt.Errorf("the authority did not finish within %v", issueWithin)
	}
	if o.err == nil {
		return o.c, 0, nil
	}
	retryAfter, cause := x.failure()
	return nil, retryAfter, cmp.Or(cause, o.err)
}

// retryBadNonce repeats only a request with a stale nonce, the one retryable error with status 400.
func retryBadNonce(tries int, _ *http.Request, r *http.Response) time.Duration {
	if r.StatusCode == http.StatusBadRequest && tries <= 10 {
		return 100 * time.Millisecond
	}
	return 0
}

// exchange carries the requests for one certificate, and ends them at the first failure. It keeps
// the cause, which autocert replaces with "no viable challenge type found" after a second order.
type exchange struct {
	ctx       context.Context
	transport http.RoundTripper

	mu         sync.Mutex
	cause      error
	retryAfter time.Duration
}

func (x *exchange) failure() (retryAfter time.Duration, cause error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.retryAfter, x.cause
}

func (x *exchange) fail(cause error, retryAfter time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.cause == nil {
		x.cause, x.retryAfter = cause, retryAfter
	}
}

func (x *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	if _, cause := x.failure(); cause != nil || x.ctx.Err() != nil {
		return nil, cmp.Or(cause, x.ctx.Err())
	}
	var body []byte
	response, err := x.transport.RoundTrip(r.WithContext(x.ctx))
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(response.Body, maxResponse))
		_ = response.Body.Close()
	}
	if err != nil {
		x.fail(fmt.Errorf("cannot reach the authority of node.https.directory: %w", err), 0)
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	if cause := refusal(response.StatusCode, body); cause != nil {
		x.fail(cause, retryAfter(response.Header.Get("Retry-After")))
	}
	return response, nil
}

// refusal returns the reason if a response ends an order (RFC 8555, sections 6.7 and 8).
func refusal(status int, body []byte) error {
	type problem struct{ Type, Detail string }
	var fields struct {
		problem
		Status     any // a number in a problem, and text otherwise
		Challenges []struct{ Error problem }
	}
	_ = json.Unmarshal(body, &fields) // a certificate is not JSON
	if status >= 400 && status != http.StatusConflict && fields.Type != "urn:ietf:params:acme:error:badNonce" {
		return fmt.Errorf("the authority answered %d: %.500s", status, cmp.Or(fields.Detail, http.StatusText(status)))
	}
	for _, c := range fields.Challenges {
		if fields.Status == acme.StatusInvalid && c.Error.Detail != "" {
			return fmt.Errorf("the authority could not validate the domain: %.500s; check that its A and AAAA records point to this machine, and that port 443 reaches node.https.listen", c.Error.Detail)
		}
	}
	return nil
}

func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	at, _ := http.ParseTime(header) // otherwise long ago
	return min(max(time.Until(at), 0), maxRetryAfter)
}
