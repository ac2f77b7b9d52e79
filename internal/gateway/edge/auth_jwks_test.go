package edge_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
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
	p.auth, err = edge.NewAuth(edge.AuthConfig{JWKSURL: server.URL, HS256Secret: secret, Audience: "kith", Issuer: "provider"})
	require.NoError(t, err)
	return p
}

func (p *identityProvider) publish(keys map[string]crypto.Signer) {
	var set jwkset.JWKSMarshal
	for id, key := range keys {
		jwk, err := jwkset.NewJWKFromKey(key.Public(), jwkset.JWKOptions{Metadata: jwkset.JWKMetadataOptions{KID: id}})
		require.NoError(p.t, err)
		set.Keys = append(set.Keys, jwk.Marshal())
	}
	text, err := json.Marshal(set)
	require.NoError(p.t, err)
	p.body.Store(string(text))
}

// verify signs a token, with one claim changed if given, and verifies it.
func (p *identityProvider) verify(alg, id string, key any, claim ...string) error {
	claims := jwt.MapClaims{"sub": "auth0|5f7c", "aud": []string{"account", "kith"}, "iss": "provider", "exp": p.now.Add(time.Hour).Unix()}
	if claim != nil {
		claims[claim[0]] = claim[1]
	}
	token := jwt.NewWithClaims(jwt.GetSigningMethod(alg), claims)
	token.Header["kid"] = id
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
		for name, err := range map[string]error{
			"audience":             p.verify("RS256", "rs", rs, "aud", "other"),
			"issuer":               p.verify("RS256", "rs", rs, "iss", "other"),
			"algorithm":            p.verify("RS512", "rs", rs),
			"unsigned":             p.verify("none", "rs", jwt.UnsafeAllowNoneSignatureType),
			"public key as secret": p.verify("HS256", "rs", x509.MarshalPKCS1PublicKey(&rs.PublicKey)),
			"key of another type":  p.verify("ES256", "rs", es),
			"another key":          p.verify("ES256", "es", ecKey(t)),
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
