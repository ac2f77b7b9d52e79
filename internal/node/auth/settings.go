package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
)

// profile is what decides which tokens and API keys a node accepts.
type profile struct {
	Secrets   []string // digests
	Provider  string   // the digest of auth.jwks_url, whose query may hold a secret; "" = none
	Audiences []string // none = any
	Issuer    string   // "" = any
	HasKeys   bool     // of the provider
	LacksKeys bool     // it has tried to fetch them, and has none
	Keys      []string // digests of those that it has
	Uptime    time.Duration
	Creates   bool // auth.auto_create
	Now       time.Time
	APIKeys   []string // digests, each of a key and its scopes

	// skew is by how much that node's clock is at least ahead of this one's; negative = behind.
	skew time.Duration
}

func profileOf(cfg *config.Config) profile {
	a := &cfg.Auth
	p := profile{Issuer: a.Issuer, Audiences: edge.Audiences(a.Audience), Creates: a.AutoCreate, APIKeys: apiKeyDigests(a)}
	for _, secret := range reveal(append([]config.Secret{a.HS256Secret, a.NextSecret}, a.OldSecrets...)) {
		p.Secrets = append(p.Secrets, digest(secret))
	}
	if a.JWKSURL != "" {
		p.Provider = digest(a.JWKSURL)
	}
	return p
}

func digest(text string) string {
	sum := sha256.Sum256([]byte("kith auth profile " + text))
	return hex.EncodeToString(sum[:])
}

// mismatch names the setting because of which p refuses the tokens that other accepts, or returns "".
// Settings that overlap do not count, because nodes differ in that way during a rotation.
func (p *profile) mismatch(other *profile) string {
	onlySecrets, onlyProvider := other.Provider == "", len(other.Secrets) == 0
	switch {
	case disjoint(p.Audiences, other.Audiences):
		return "auth.audience"
	case p.Issuer != "" && other.Issuer != "" && p.Issuer != other.Issuer:
		return "auth.issuer"
	case disjoint(p.Secrets, other.Secrets), onlySecrets && len(p.Secrets) == 0:
		return "auth.hs256_secret"
	// With the same URL, the node borrows the other's keys instead.
	case p.LacksKeys && other.HasKeys && p.Provider != other.Provider, onlyProvider && p.Provider == "":
		return "auth.jwks_url"
	case p.Provider != other.Provider && disjoint(p.Keys, other.Keys):
		return "auth.jwks_url"
	// The nodes share one kind of token, but the other also accepts a second kind.
	case p.Provider == "" && other.HasKeys && !p.predates(other):
		return "auth.jwks_url"
	case len(p.Secrets) == 0 && len(other.Secrets) > 0 && !p.predates(other):
		return "auth.hs256_secret"
	}
	return ""
}

// sameStart is by how much the uptimes of nodes that were started together may differ.
const sameStart = time.Minute

// predates reports whether p is of an earlier deploy. It then keeps its users while a rollout adds a setting.
func (p *profile) predates(other *profile) bool { return p.Uptime > other.Uptime+sameStart }

// disjoint reports whether both lists have elements, but none in common.
func disjoint(a, b []string) bool {
	shared := slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
	return len(a) > 0 && len(b) > 0 && !shared
}

func (p *profile) settingsDiffer(other *profile) bool { return p.mismatch(other) != "" }

// refusesNewUsers is no mismatch, and leaves the node ready: it still admits existing users, and
// may be the first of a rollout that turns auth.auto_create off.
func (p *profile) refusesNewUsers(other *profile) bool { return other.Creates && !p.Creates }

func (p *profile) differs(other *profile) bool {
	return p.settingsDiffer(other) || p.clocksDiffer(other) || p.refusesNewUsers(other) || p.credentialsDiffer(other)
}

func (p *profile) clocksDiffer(other *profile) bool {
	return (p.skew - other.skew).Abs() > edge.TokenLeeway
}

// outvoted returns a peer from which own differs, and with which most of all nodes agree, or nil.
// The nodes of that majority are not outvoted themselves, so some nodes always remain.
func outvoted(own *profile, peers []*profile, differ func(a, b *profile) bool) *profile {
	for _, peer := range peers {
		agreeing := 0
		for _, other := range peers {
			if differ(own, other) && !differ(other, peer) && !differ(peer, other) {
				agreeing++
			}
		}
		if differ(own, peer) && 2*agreeing > len(peers)+1 {
			return peer
		}
	}
	return nil
}
