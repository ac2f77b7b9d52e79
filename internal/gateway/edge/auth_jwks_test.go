package edge_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/MicahParks/jwkset"
	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
)

// identityProvider is a JWKS server and an Auth that trusts it.
type identityProvider struct {
	t       *testing.T
	auth    *edge.Auth
	now     time.Time
	body    atomic.Value // string; "" = down
	fetches atomic.Int32
	log     strings.Builder
}

func newIdentityProvider(t *testing.T, secret string) *identityProvider {
	p := &identityProvider{t: t, now: time.Now()}
	p.body.Store("")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.fetches.Add(1)
		if p.body.Load() == "" {
			w.WriteHeader(http.StatusBadGateway)
		}
		fmt.Fprint(w, p.body.Load())
	}))
	t.Cleanup(server.Close)
	var err error
	p.auth, err = edge.NewAuth(edge.AuthConfig{
		JWKSURL: server.URL, HS256Secret: secret, Audience: "kith", Issuer: "provider", Log: slog.New(slog.NewTextHandler(&p.log, nil)),
	})
	require.NoError(t, err)
	return p
}

func (p *identityProvider) publish(keys map[string]crypto.Signer) {
	var set []any
	for id, key := range keys {
		set = append(set, jwkOf(p.t, key, members{"kid": id}))
	}
	p.serve(set...)
}

func (p *identityProvider) serve(keys ...any) {
	text, err := json.Marshal(members{"keys": keys})
	require.NoError(p.t, err)
	p.body.Store(string(text))
}

type members = map[string]any

// jwkOf returns the JWK of a key's public half, with members added or replaced.
func jwkOf(t *testing.T, key crypto.Signer, more members) (m members) {
	jwk, err := jwkset.NewJWKFromKey(key.Public(), jwkset.JWKOptions{})
	require.NoError(t, err)
	text, err := json.Marshal(jwk)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &m))
	maps.Copy(m, more)
	return m
}

// verify signs a token, with one claim changed if given, and verifies it.
func (p *identityProvider) verify(alg, id string, key any, claim ...string) error {
	claims := jwt.MapClaims{"sub": "auth0|5f7c", "aud": []string{"account", "kith"}, "iss": "provider", "exp": p.now.Add(time.Hour).Unix()}
	if claim != nil {
		claims[claim[0]] = claim[1]
	}
	token := jwt.NewWithClaims(jwt.GetSigningMethod(alg), claims)
	if id != "" {
		token.Header["kid"] = id
	}
	signed, err := token.SignedString(key)
	require.NoError(p.t, err)
	got, err := p.auth.User(signed, p.now)
	require.Equal(p.t, err == nil, got.User == "auth0|5f7c")
	return err
}

func ecKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return key
}

func TestJWKS_AlgorithmsAndClaims(t *testing.T) {
	rs, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	for _, secret := range []string{"", strings.Repeat("s", edge.MinSecret)} {
		p, es := newIdentityProvider(t, secret), ecKey(t)
		p.publish(map[string]crypto.Signer{"rs": rs, "es": es})
		require.NoError(t, p.verify("RS256", "rs", rs))
		require.NoError(t, p.verify("ES256", "es", es))
		require.Equal(t, secret != "", p.verify("HS256", "", []byte(secret)) == nil)
		_, err = p.auth.Issue("alice", time.Hour, p.now)
		require.Equal(t, secret != "", err == nil)
		afterFetch := func(id string, key crypto.Signer) error {
			p.now = p.now.Add(edge.JwksInterval)
			return p.verify("ES256", id, key)
		}
		for name, err := range map[string]error{
			"audience":             p.verify("RS256", "rs", rs, "aud", "other"),
			"issuer":               p.verify("RS256", "rs", rs, "iss", "other"),
			"algorithm":            p.verify("HS512", "rs", []byte(secret)),
			"unsigned":             p.verify("none", "rs", jwt.UnsafeAllowNoneSignatureType),
			"public key as secret": p.verify("HS256", "rs", x509.MarshalPKCS1PublicKey(&rs.PublicKey)),
			"key of another type":  afterFetch("rs", es),
			"another key":          afterFetch("es", ecKey(t)),
		} {
			require.ErrorIs(t, err, edge.ErrUnauthorized, name)
			require.NotErrorIs(t, err, ports.ErrUnavailable, name)
		}
	}
	_, err = edge.NewAuth(edge.AuthConfig{JWKSURL: "https://example.com/keys"})
	require.ErrorContains(t, err, "auth.audience and auth.issuer")
}

func TestJWKS_RotationAndOutage(t *testing.T) {
	p, first, second := newIdentityProvider(t, ""), ecKey(t), ecKey(t)
	require.ErrorIs(t, p.verify("ES256", "1", first), ports.ErrUnavailable, "down since the start")
	p.publish(map[string]crypto.Signer{"1": first})
	p.now = p.now.Add(edge.JwksInterval)
	require.NoError(t, p.verify("ES256", "1", first))

	p.publish(map[string]crypto.Signer{"1": first, "2": second})
	require.ErrorIs(t, p.verify("ES256", "2", second), ports.ErrUnavailable, "too soon to fetch again")
	p.now = p.now.Add(edge.JwksInterval)
	require.NoError(t, p.verify("ES256", "2", second))

	p.publish(map[string]crypto.Signer{"2": second})
	p.now = p.now.Add(edge.JwksMaxAge)
	require.ErrorContains(t, p.verify("ES256", "1", first), "identity provider has no")

	p.publish(map[string]crypto.Signer{"1": first})
	for _, broken := range []string{"", "<html>", "{}", strings.Repeat(" ", edge.JwksMaxBytes) + p.body.Load().(string)} {
		p.body.Store(broken)
		p.now = p.now.Add(24 * time.Hour)
		require.NoError(t, p.verify("ES256", "2", second))
	}
}

func TestJWKS_UnknownKeysCauseFewFetches(t *testing.T) {
	p, key := newIdentityProvider(t, ""), ecKey(t)
	p.publish(map[string]crypto.Signer{"known": key})
	for i := range 300 {
		require.Error(t, p.verify("ES256", fmt.Sprint(i), key))
		p.now = p.now.Add(edge.JwksInterval / 100)
	}
	require.EqualValues(t, 3, p.fetches.Load())
}

func TestJWKS_EachKeyVerifiesOnlyItsOwnAlgorithms(t *testing.T) {
	t.Parallel()
	must := func(key crypto.Signer, err error) crypto.Signer {
		require.NoError(t, err)
		return key
	}
	rs, ed := must(rsa.GenerateKey(rand.Reader, 2048)), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	signers := map[string]crypto.Signer{
		"RS256": rs, "RS384": rs, "RS512": rs, "PS256": rs, "PS384": rs, "PS512": rs, "EdDSA": ed, "Ed25519": ed, "ES256": ecKey(t),
		"ES384": must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), "ES512": must(ecdsa.GenerateKey(elliptic.P521(), rand.Reader)),
	}
	p := newIdentityProvider(t, strings.Repeat("s", edge.MinSecret))
	var set []any
	for alg, key := range signers {
		set = append(set, jwkOf(t, key, members{"kid": "only " + alg, "alg": alg}), jwkOf(t, key, members{"kid": "like " + alg}))
	}
	p.serve(set...)
	for alg, key := range signers {
		require.NoError(t, p.verify(alg, "", key), alg)
		for other, otherKey := range signers {
			synonyms := strings.HasPrefix(alg, "Ed") && strings.HasPrefix(other, "Ed")
			require.Equal(t, alg == other || synonyms, p.verify(alg, "only "+other, key) == nil, "%s token, key for %s", alg, other)
			require.Equal(t, key.Public().(interface{ Equal(crypto.PublicKey) bool }).Equal(otherKey.Public()),
				p.verify(alg, "like "+other, key) == nil, "%s token, key like that of %s", alg, other)
		}
	}
	require.Error(t, p.verify("HS256", "like EdDSA", []byte(ed.Public().(ed25519.PublicKey))))
}

func TestJWKS_ABadKeyDoesNotAffectTheOthers(t *testing.T) {
	t.Parallel()
	good, other := ecKey(t), ecKey(t)
	point, err := other.PublicKey.Bytes()
	require.NoError(t, err)
	for name, c := range map[string]struct {
		change members
		usable bool
	}{
		"x5t in hexadecimal": {members{"x5t": strings.Repeat("AB", 20), "x5t#S256": "?"}, true},
		"x5c":                {members{"x5c": []string{"not a certificate"}}, true},
		"x5c as a string":    {members{"x5c": "MIIB", "x5u": "http://example.com"}, true},
		"padded base64":      {members{"x": base64.URLEncoding.EncodeToString(point[1:33]), "y": base64.StdEncoding.EncodeToString(point[33:])}, true},
		"key_ops verify":     {members{"key_ops": []string{"verify", "other"}, "use": "sig"}, true},
		"no kid":             {members{"kid": nil}, true},
		"key_ops encrypt":    {members{"key_ops": []string{"encrypt"}}, false},
		"use enc":            {members{"use": "enc"}, false},
		"alg for encryption": {members{"alg": "ECDH-ES"}, false},
		"alg of RSA":         {members{"alg": "RS256"}, false},
		"unknown kty":        {members{"kty": "AKP"}, false},
		"unknown curve":      {members{"crv": "secp256k1"}, false},
		"not on the curve":   {members{"x": "AQ"}, false},
		"x as a number":      {members{"x": 1}, false},
		"symmetric":          {members{"kty": "oct", "k": "c2VjcmV0"}, false},
		"short RSA":          {members{"kty": "RSA", "n": "AQAB", "e": "AQAB"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			p, odd := newIdentityProvider(t, ""), jwkOf(t, other, members{"kid": "odd"})
			maps.Copy(odd, c.change)
			p.serve(odd, jwkOf(t, good, members{"kid": "good"}))
			for range 3 {
				require.NoError(t, p.verify("ES256", "good", good))
				err := p.verify("ES256", "odd", other)
				require.Equal(t, c.usable, err == nil, "%v", err)
				require.NotErrorIs(t, err, ports.ErrUnavailable)
				require.Error(t, p.verify("HS256", "odd", []byte("secret")))
				p.now = p.now.Add(edge.JwksMaxAge)
			}
			logged := map[bool]int{false: 1}[c.usable]
			require.Equal(t, logged, strings.Count(p.log.String(), "odd"), p.log.String())
		})
	}
}

func TestJWKS_KeysWithTheSameIDOrNone(t *testing.T) {
	t.Parallel()
	p, first, second, encrypting := newIdentityProvider(t, ""), ecKey(t), ecKey(t), ecKey(t)
	set := []any{
		jwkOf(t, first, members{"kid": "1"}), jwkOf(t, second, members{"kid": "1"}),
		jwkOf(t, encrypting, members{"kid": "1", "use": "enc"}), nil, "text",
	}
	for range 2 {
		p.serve(set...)
		require.NoError(t, p.verify("ES256", "1", first))
		require.NoError(t, p.verify("ES256", "1", second))
		require.Error(t, p.verify("ES256", "1", encrypting))
		require.Error(t, p.verify("ES256", "", encrypting))
		slices.Reverse(set)
		p.now = p.now.Add(edge.JwksMaxAge)
	}

	for _, id := range []string{"", "1"} {
		for _, key := range []crypto.Signer{ecKey(t), ecKey(t)} {
			p.serve(jwkOf(t, key, nil))
			p.now = p.now.Add(edge.JwksMaxAge / 2)
			require.NoError(t, p.verify("ES256", id, key), "a rotation is noticed without a new kid")
		}
	}

	p.serve(jwkOf(t, first, members{"kid": "1", "use": "enc"}), jwkOf(t, second, nil))
	p.now = p.now.Add(edge.JwksMaxAge)
	require.ErrorContains(t, p.verify("ES256", "1", first), "identity provider has no")
}

func TestJWKS_AReusedKidCausesAFetch(t *testing.T) {
	t.Parallel()
	p, old := newIdentityProvider(t, ""), ecKey(t)
	p.publish(map[string]crypto.Signer{"1": old})
	require.NoError(t, p.verify("ES256", "1", old))
	for alg, key := range map[string]crypto.Signer{"ES256": ecKey(t), "EdDSA": ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))} {
		p.publish(map[string]crypto.Signer{"1": key})
		require.ErrorIs(t, p.verify(alg, "1", key), ports.ErrUnavailable, "too soon to fetch again")
		require.ErrorIs(t, p.verify(alg, "", key), ports.ErrUnavailable)
		p.now = p.now.Add(edge.JwksInterval)
		require.NoError(t, p.verify(alg, "1", key))
	}

	p.publish(map[string]crypto.Signer{"1": old})
	p.now = p.now.Add(edge.JwksInterval)
	before, forger := p.fetches.Load(), ecKey(t)
	err := p.verify("ES256", "1", forger)
	require.ErrorContains(t, err, "signature does not match")
	require.NotErrorIs(t, err, ports.ErrUnavailable)
	for range 50 {
		require.Error(t, p.verify("ES256", "1", forger))
		require.NoError(t, p.verify("ES256", "1", old))
	}
	require.Equal(t, before+1, p.fetches.Load())
}

func TestJWKS_ASetWithoutAUsableKeyIsAnOutage(t *testing.T) {
	t.Parallel()
	p, key := newIdentityProvider(t, ""), ecKey(t)
	p.serve(jwkOf(t, key, members{"kid": "1", "use": "enc"}))
	for _, id := range []string{"1", "2", ""} {
		require.ErrorIs(t, p.verify("ES256", id, key), ports.ErrUnavailable, id)
		p.now = p.now.Add(edge.JwksInterval)
	}
	p.publish(map[string]crypto.Signer{"1": key})
	require.NoError(t, p.verify("ES256", "1", key))
}
