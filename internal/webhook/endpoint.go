package webhook

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"code.dny.dev/ssrf"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
)

// Endpoint is where events are sent.
type Endpoint struct {
	URL     string
	Secrets []string // each signs; two during a rotation
	Events  []string // the types that it wants; none = friend.near and friend.gone
	Private bool     // it may be in a private network, and without TLS
	Proxy   string   // URL of an HTTP proxy; "" = connect directly
}

// name names the endpoint to the store, which need not know the URL.
func (e *Endpoint) name() string {
	sum := sha256.Sum256([]byte(e.URL))
	return hex.EncodeToString(sum[:16])
}

// digests names the keys of an endpoint to the store, which must not be able to sign.
func digests(keys [][]byte) (all []string) {
	for _, k := range keys {
		sum := sha256.Sum256(append([]byte("kith webhook secret "), k...))
		all = append(all, hex.EncodeToString(sum[:16]))
	}
	return all
}

// Faults of an endpoint.
var (
	ErrURL     = errors.New("is not an https URL")
	ErrPlain   = errors.New("does not use TLS, which would expose the events")
	ErrPrivate = errors.New("is not a public address")
	ErrSecret  = errors.New("is not 24 to 64 bytes in base64")
)

// CheckURL says what is wrong with a URL, as far as it shows without asking DNS.
func CheckURL(raw string, private bool) error {
	u, err := url.Parse(raw)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" || u.Fragment != "":
		return ErrURL
	case private:
		return nil
	}
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	if ip, err := netip.ParseAddr(host); err == nil && !public(ip) || host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return ErrPrivate
	}
	if u.Scheme == "http" {
		return ErrPlain
	}
	return nil
}

// Bounds of a secret, in bytes.
const (
	leastSecret = 24
	mostSecret  = 64
)

// key is the secret's bytes.
func key(secret string) ([]byte, error) {
	k, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	if err != nil || len(k) < leastSecret || len(k) > mostSecret {
		return nil, ErrSecret // the error of base64 would show a part
	}
	return k, nil
}

// CheckSecret says whether a secret is one.
func CheckSecret(secret string) error {
	_, err := key(secret)
	return err
}

// guard refuses connections to all but public addresses: those that are not in the
// registries of special-purpose addresses (RFC 6890).
var guard = ssrf.New(ssrf.WithAnyPort())

func public(ip netip.Addr) bool { return guard.SafeAddr(ip.Unmap()) == nil }

// resolver is net.Resolver's LookupNetIP.
type resolver func(ctx context.Context, network, host string) ([]netip.Addr, error)

// lookUp asks DNS for the endpoint's addresses, and fails if one is not public. That
// there is no answer is no fault: each connection is checked again.
func (e *Endpoint) lookUp(ctx context.Context, dns resolver) error {
	u, err := url.Parse(e.URL)
	if err != nil || e.Private {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	all, err := dns(ctx, "ip", u.Hostname())
	if err != nil {
		return nil
	}
	for _, ip := range all {
		if !public(ip) {
			return fmt.Errorf("its name resolves to an address that %w; set private: true to allow it", ErrPrivate)
		}
	}
	return nil
}

// wants reports whether the endpoint is sent events of a type.
func (e *Endpoint) wants(kind string) bool {
	if len(e.Events) == 0 {
		return kind == wire.FriendNear || kind == wire.FriendGone
	}
	return slices.Contains(e.Events, kind)
}

func (e *Endpoint) alerts() (wanted store.AlertEvents) {
	for events, kind := range alertTypes {
		if e.wants(kind) {
			wanted |= events
		}
	}
	return wanted
}
