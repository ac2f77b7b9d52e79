package edge

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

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

var errNoKey = errors.New("no key for the token")

// ProviderKeys caches an identity provider's JSON Web Key Set. Fetches happen in the calling
// goroutine. Cached keys stay in use while the provider is down.
type ProviderKeys struct {
	url     string
	log     *slog.Logger
	cached  atomic.Pointer[fetchedKeys]
	failing atomic.Bool // the last fetch failed

	fetching sync.Mutex
	tried    time.Time // guarded by fetching
	skipped  string    // as last logged; guarded by fetching
}

type fetchedKeys struct {
	*KeySet
	fetched time.Time
}

// key returns the public keys that may verify a token.
func (p *ProviderKeys) key(token *jwt.Token, now time.Time) (any, error) {
	fresh := false
	if set := p.cached.Load(); set != nil && now.Sub(set.fetched).Abs() >= JwksMaxAge && p.fetching.TryLock() {
		fresh = p.refresh(now)
		p.fetching.Unlock()
	}
	kid, _ := token.Header["kid"].(string)
	keys, known := p.lookUp(token, kid)
	if !known && !fresh {
		p.fetching.Lock()
		fresh = p.refresh(now)
		p.fetching.Unlock()
		keys, known = p.lookUp(token, kid)
	}
	switch {
	case !known && !fresh && (kid != "" || p.cached.Load() == nil):
		return nil, errKeyPending
	case len(keys.Keys) == 0:
		return nil, errNoKey
	}
	return keys, nil
}

// lookUp also reports whether the cached set knows the token's key. Without a matching kid,
// only the signature can tell.
func (p *ProviderKeys) lookUp(token *jwt.Token, kid string) (keys jwt.VerificationKeySet, known bool) {
	set := p.cached.Load()
	if set == nil {
		return keys, false
	}
	keys, named := set.match(kid, token.Method.Alg())
	signed := token.Raw[:strings.LastIndexByte(token.Raw, '.')]
	return keys, named || slices.ContainsFunc(keys.Keys, func(key jwt.VerificationKey) bool {
		return token.Method.Verify(signed, token.Signature, key) == nil
	})
}

// refresh reports whether it replaced the cached keys.
func (p *ProviderKeys) refresh(now time.Time) bool {
	if now.Sub(p.tried).Abs() < JwksInterval {
		return false
	}
	p.tried = now
	return p.fetch(context.Background(), now)
}

// fetch reports whether it replaced the cached keys. p.fetching is held.
func (p *ProviderKeys) fetch(ctx context.Context, now time.Time) bool {
	set, err := FetchKeySet(ctx, p.url)
	if ctx.Err() != nil {
		return false
	}
	if p.failing.Store(err != nil); err != nil {
		p.log.Warn("cannot fetch signing keys; check auth.jwks_url and the identity provider", "cached", p.cached.Load() != nil, "err", err)
		return false
	}
	p.cached.Store(&fetchedKeys{set, now})
	p.logSkipped(set)
	return true
}

// ProviderKeysOf returns the key cache of an Auth, or nil if it has no identity provider.
func ProviderKeysOf(a *Auth) *ProviderKeys { return a.provider }

// Fetch fetches the keys now. It does not postpone the fetch that an unknown key causes.
func (p *ProviderKeys) Fetch(ctx context.Context, now time.Time) {
	p.fetching.Lock()
	defer p.fetching.Unlock()
	p.fetch(ctx, now)
}

// Failing reports whether the last fetch has failed.
func (p *ProviderKeys) Failing() bool { return p.failing.Load() }

// Document returns the cached key set and when it was fetched, or nil if there is none.
func (p *ProviderKeys) Document() (text []byte, fetched time.Time) {
	if set := p.cached.Load(); set != nil {
		return set.document, set.fetched
	}
	return nil, time.Time{}
}

// Public returns the usable keys of the cached set in PKIX form.
func (p *ProviderKeys) Public() (all [][]byte) {
	set := p.cached.Load()
	if set == nil {
		return nil
	}
	for _, k := range set.Usable {
		if encoded, err := x509.MarshalPKIXPublicKey(k.public); err == nil {
			all = append(all, encoded)
		}
	}
	return all
}

// Adopt caches the Document of another node, unless it is invalid or the cached one is as recent.
// It does not wait for a fetch in progress.
func (p *ProviderKeys) Adopt(text []byte, fetched time.Time) {
	own := p.cached.Load()
	if own != nil && !fetched.After(own.fetched) {
		return
	}
	if set, err := parseKeySet(text); err == nil {
		p.cached.CompareAndSwap(own, &fetchedKeys{set, fetched})
	}
}

// logSkipped logs one line whenever the skipped keys change, or no usable key is left.
func (p *ProviderKeys) logSkipped(set *KeySet) {
	level, message := slog.LevelInfo, "skipping keys of the identity provider; kith doctor lists them"
	var reasons []string
	for _, k := range set.Skipped {
		reasons = append(reasons, fmt.Sprintf("%.64q: %v", k.ID, k.Err))
		if !errors.Is(k.Err, ErrEncryptionKey) {
			level = slog.LevelWarn
		}
	}
	if len(set.Usable) == 0 {
		level, message = slog.LevelError, "the identity provider has no usable signing key; run kith doctor"
	}
	slices.Sort(reasons) // some providers shuffle their keys
	keys := fmt.Sprintf("%.1000s", strings.Join(reasons, "; "))
	if keys != "" && message+keys != p.skipped {
		p.log.Log(context.Background(), level, message, "keys", keys)
	}
	p.skipped = message + keys
}
