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

var (
	errNoKey      = errors.New("no key for the token")
	errSkippedKey = fmt.Errorf("%w: its kid is that of a skipped key", errNoKey)
)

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

// verify calls parse with the cached keys. If none of them has signed the token, it calls parse again after
// a fetch, because a provider may reuse a kid or have none. The token is refused for good only by a set that
// was fetched just now, or by one that lists its key as unusable. p may be nil if parse asks for no key.
func (p *ProviderKeys) verify(now time.Time, parse func(jwt.Keyfunc) error) error {
	var tried *fetchedKeys
	asked, fresh := false, false
	keys := func(token *jwt.Token) (any, error) {
		if !asked {
			asked, fresh = true, p.refreshIfOld(now)
		}
		if tried = p.cached.Load(); tried == nil {
			return nil, errNoKey
		}
		return tried.keysFor(token)
	}
	err := parse(keys)
	if err == nil || !asked {
		return err
	}
	if !fresh {
		p.fetching.Lock()
		fresh = p.refresh(now)
		p.fetching.Unlock()
	}
	if p.cached.Load() != tried {
		err = parse(keys)
	}
	conclusive := (fresh || errors.Is(err, errSkippedKey)) && !p.Unusable()
	if err == nil || conclusive {
		return err
	}
	return errKeyPending
}

// refreshIfOld reports whether it replaced the cached keys. It does not wait for a fetch in progress.
func (p *ProviderKeys) refreshIfOld(now time.Time) bool {
	set := p.cached.Load()
	old := set != nil && now.Sub(set.fetched).Abs() >= JwksMaxAge
	if !old || !p.fetching.TryLock() {
		return false
	}
	defer p.fetching.Unlock()
	return p.refresh(now)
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

// Unusable reports whether the cached set has no key that can verify a token.
func (p *ProviderKeys) Unusable() bool {
	set := p.cached.Load()
	return set != nil && len(set.Usable) == 0
}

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
