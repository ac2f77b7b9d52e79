package edge

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/MicahParks/jwkset"
	"github.com/MicahParks/keyfunc/v3"
	"github.com/golang-jwt/jwt/v5"
)

const (
	JwksMaxAge   = 10 * time.Minute // a revoked key is accepted for at most this long
	JwksInterval = 10 * time.Second // minimum time between two fetches
	jwksTimeout  = 3 * time.Second
	JwksMaxBytes = 1 << 20
)

// errKeyPending is temporary because clients do not retry a refused token, and this one
// may be valid.
var errKeyPending = &tokenError{sentence: "the token's signing key is not known yet; try again shortly", temporary: true}

// providerKeys caches an identity provider's JSON Web Key Set. Fetches happen on demand, in
// the calling goroutine. Cached keys stay in use while the provider is down.
type providerKeys struct {
	url    string
	log    *slog.Logger
	cached atomic.Pointer[keySet]

	fetching sync.Mutex
	tried    time.Time // guarded by fetching
}

type keySet struct {
	keyfunc jwt.Keyfunc
	fetched time.Time
}

// key returns the public key that verifies a token.
func (p *providerKeys) key(token *jwt.Token, now time.Time) (any, error) {
	fresh := false
	if set := p.cached.Load(); set != nil && now.Sub(set.fetched).Abs() >= JwksMaxAge && p.fetching.TryLock() {
		fresh = p.refresh(now)
		p.fetching.Unlock()
	}
	key, err := p.lookUp(token)
	if fresh || !errors.Is(err, jwkset.ErrKeyNotFound) {
		return key, err
	}
	p.fetching.Lock()
	defer p.fetching.Unlock()
	fresh = p.refresh(now)
	if key, err = p.lookUp(token); !fresh && errors.Is(err, jwkset.ErrKeyNotFound) {
		return nil, errKeyPending
	}
	return key, err
}

func (p *providerKeys) lookUp(token *jwt.Token) (any, error) {
	if set := p.cached.Load(); set != nil {
		return set.keyfunc(token)
	}
	return nil, jwkset.ErrKeyNotFound
}

// refresh reports whether it replaced the cached keys.
func (p *providerKeys) refresh(now time.Time) bool {
	if now.Sub(p.tried).Abs() < JwksInterval {
		return false
	}
	p.tried = now
	keys, err := fetchKeys(p.url)
	if err != nil {
		p.log.Warn("cannot fetch signing keys; check auth.jwks_url and the identity provider", "cached", p.cached.Load() != nil, "err", err)
		return false
	}
	p.cached.Store(&keySet{keys.Keyfunc, now})
	return true
}

func fetchKeys(url string) (keyfunc.Keyfunc, error) {
	storage, err := jwkset.NewStorageFromHTTP(url, jwkset.HTTPClientStorageOptions{HTTPTimeout: jwksTimeout, Client: &http.Client{
		Transport: jwksTransport{&http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}},
	}})
	if err != nil {
		return nil, err
	}
	if all, err := storage.KeyReadAll(context.Background()); err != nil || len(all) == 0 {
		return nil, errors.New("the response has no keys; use the jwks_uri of the provider's discovery document")
	}
	return keyfunc.New(keyfunc.Options{Storage: storage, UseWhitelist: []jwkset.USE{jwkset.UseSig, ""}})
}

// jwksTransport limits the size of responses and refuses redirects to plain HTTP.
type jwksTransport struct{ next http.RoundTripper }

func (t jwksTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Response != nil && req.URL.Scheme != "https" {
		return nil, errors.New("redirected to a URL without TLS")
	}
	resp, err := t.next.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, JwksMaxBytes)
	}
	return resp, err
}
