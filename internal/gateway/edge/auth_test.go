package edge_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/presence"
)

func TestHT4_UserTokens(t *testing.T) {
	at := func(d time.Duration) int64 { return edgetest.Now.Add(d).Unix() }
	tests := []struct {
		name   string
		claims jwt.MapClaims
		fails  string // part of the sentence; "" = accepted
	}{
		{"plain", nil, ""},
		{"expired within leeway", jwt.MapClaims{"exp": at(-59 * time.Second)}, ""},
		{"expired at the end of leeway", jwt.MapClaims{"exp": at(-60 * time.Second)}, "has expired; get a new one"},
		{"expired in 1970", jwt.MapClaims{"exp": 0}, "has expired"},
		{"no exp", jwt.MapClaims{"exp": nil}, "no exp"},
		{"exp null", jwt.MapClaims{"exp": []any(nil)}, "no exp"},
		{"exp as text", jwt.MapClaims{"exp": "soon"}, "must be unix seconds"},
		{"exp in milliseconds", jwt.MapClaims{"exp": at(time.Hour) * 1000}, "unix seconds"},
		{"exp beyond int64", jwt.MapClaims{"exp": 1e300}, "exp"},
		{"nbf 45 s ahead", jwt.MapClaims{"nbf": at(45 * time.Second)}, ""},
		{"nbf 60 s ahead", jwt.MapClaims{"nbf": at(60 * time.Second)}, ""},
		{"nbf 180 s ahead", jwt.MapClaims{"nbf": at(180 * time.Second)}, "nbf is in the future by 120 s beyond leeway"},
		{"nbf long ago", jwt.MapClaims{"nbf": -1e15}, ""},
		{"iat 180 s ahead", jwt.MapClaims{"iat": at(180 * time.Second)}, "iat is in the future by 120 s beyond leeway"},
		{"no sub", jwt.MapClaims{"sub": nil}, "sub is not a user id"},
		{"empty sub", jwt.MapClaims{"sub": ""}, "sub is not a user id"},
		{"sub with a slash", jwt.MapClaims{"sub": "a/b"}, "sub is not a user id"},
		{"sub with a newline", jwt.MapClaims{"sub": "a\nb"}, "sub is not a user id"},
		{"sub too long", jwt.MapClaims{"sub": strings.Repeat("a", presence.MaxPublicID+1)}, "sub is not a user id"},
		{"sub as a fraction", jwt.MapClaims{"sub": 7.5}, "sub is not a user id"},
	}
	a := edgetest.Auth(t)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			token := edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(tt.claims), nil)
			got, err := a.User(token, edgetest.Now)
			if tt.fails == "" {
				require.NoError(t, err)
				require.EqualValues(t, "ann", got.User)
				require.Equal(t, edgetest.Claims(tt.claims)["exp"], got.Expires.Unix())
				return
			}
			require.ErrorIs(t, err, edge.ErrUnauthorized)
			require.ErrorContains(t, err, tt.fails)
			require.Zero(t, got)
			require.Equal(t, strings.Contains(err.Error(), "has expired"), errors.Is(err, edge.ErrExpired))
		})
	}
}

// A token that was read from a file or from kith token ends with a line break.
func TestALineBreakAfterATokenIsIgnored(t *testing.T) {
	token := edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(nil), nil)
	for _, sent := range []string{token + "\n", token + "\r\n"} {
		got, err := edgetest.Auth(t).User(sent, edgetest.Now)
		require.NoError(t, err)
		require.EqualValues(t, "ann", got.User)
	}
}

func TestHT4_ForgedTokens(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	der, err := x509.MarshalPKIXPublicKey(&rsaKey.PublicKey)
	require.NoError(t, err)
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	good := edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(nil), nil)
	parts := strings.Split(good, ".")
	b64 := base64.RawURLEncoding.EncodeToString

	tests := []struct{ name, token, fails string }{
		{"none", edgetest.Sign(t, jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, edgetest.Claims(nil), nil), "algorithms are HS256"},
		{"none in capitals", b64([]byte(`{"alg":"None","typ":"JWT"}`)) + "." + parts[1] + ".", "only JWTs signed with HS256"},
		{"HS512 with the right secret", edgetest.Sign(t, jwt.SigningMethodHS512, []byte(edgetest.Secret), edgetest.Claims(nil), nil), `signed with "HS512"`},
		{"RS256", edgetest.Sign(t, jwt.SigningMethodRS256, rsaKey, edgetest.Claims(nil), nil), `signed with "RS256"`},
		{"HS256 with a public key as secret", edgetest.Sign(t, jwt.SigningMethodHS256, public, edgetest.Claims(nil), nil), "signature does not match"},
		{"foreign secret", edgetest.Sign(t, jwt.SigningMethodHS256, []byte("fedcba9876543210fedcba9876543210"), edgetest.Claims(nil), nil), "signature does not match"},
		{"empty secret", edgetest.Sign(t, jwt.SigningMethodHS256, []byte{}, edgetest.Claims(nil), nil), "signature does not match"},
		{"no signature", parts[0] + "." + parts[1] + ".", "signature does not match"},
		{"two parts", parts[0] + "." + parts[1], "not a JWT"},
		{"four parts", good + ".x", "not a JWT"},
		{"truncated", good[:len(good)-3], "signature does not match"},
		{"padded", good + "=", "not a JWT"},
		{"another body", parts[0] + "." + b64([]byte(`{"sub":"eve","exp":1900000000}`)) + "." + parts[2], "signature does not match"},
		{"crit", edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(nil), map[string]any{"crit": []string{"exp"}}), "crit"},
		{"key from the header", edgetest.Sign(t, jwt.SigningMethodHS256, []byte("attacker"), edgetest.Claims(nil), map[string]any{"jwk": map[string]string{"kty": "oct", "k": b64([]byte("attacker"))}}), "signature does not match"},
		{"huge", strings.Repeat("a", edge.MaxTokenBytes+1), "longer than 8192"},
		{"empty", "", "token is missing"},
		{"not base64", "a b.c d.e f", "not a JWT"},
		{"bytes", "\x00\xff.\x00.\x00", "not a JWT"},
	}
	a := edgetest.Auth(t)
	_, err = a.User(good, edgetest.Now)
	require.NoError(t, err)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := a.User(tt.token, edgetest.Now)
			require.ErrorIs(t, err, edge.ErrUnauthorized)
			require.NotErrorIs(t, err, edge.ErrExpired)
			require.ErrorContains(t, err, tt.fails)
			require.Zero(t, got)
		})
	}
}

func TestIssue(t *testing.T) {
	a := edgetest.Auth(t)
	token, err := a.Issue("ann@example.org", 24*time.Hour, edgetest.Now)
	require.NoError(t, err)
	got, err := a.User(token, edgetest.Now)
	require.NoError(t, err)
	require.Equal(t, edge.Claims{User: "ann@example.org", Expires: edgetest.Now.Add(24 * time.Hour), Issued: edgetest.Now, Hash: edge.HashOf(token)}, got)
	_, err = a.User(token, edgetest.Now.Add(25*time.Hour))
	require.ErrorIs(t, err, edge.ErrExpired)

	_, err = a.Issue("a b", time.Hour, edgetest.Now)
	require.ErrorContains(t, err, "user id")
	for _, ttl := range []time.Duration{0, -time.Hour, time.Second - 1} {
		_, err = a.Issue("ann", ttl, edgetest.Now)
		require.ErrorContains(t, err, "time to live")
	}
}

// S13: a service that shares the secret makes no tokens for this one.
func TestAudienceAndIssuer(t *testing.T) {
	a, err := edge.NewAuth(edge.AuthConfig{HS256Secret: edgetest.Secret, Audience: "kith", Issuer: "app"})
	require.NoError(t, err)
	token, err := a.Issue("ann", time.Hour, edgetest.Now)
	require.NoError(t, err)
	_, err = a.User(token, edgetest.Now)
	require.NoError(t, err)
	for _, other := range []jwt.MapClaims{{}, {"aud": "shop", "iss": "app"}, {"aud": "kith"}, {"iss": "app"}} {
		_, err = a.User(edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(other), nil), edgetest.Now)
		require.ErrorContains(t, err, "another service")
	}
	_, err = a.User(edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(jwt.MapClaims{"aud": []string{"shop", "kith"}, "iss": "app"}), nil), edgetest.Now)
	require.NoError(t, err)
}

// O18: users stay signed in when there is a new secret.
func TestOldSecretsHold(t *testing.T) {
	token, err := edgetest.Auth(t).Issue("ann", time.Hour, edgetest.Now)
	require.NoError(t, err)
	next := edge.AuthConfig{HS256Secret: strings.Repeat("n", 32)}
	for _, old := range []bool{false, true} {
		if old {
			next.OldSecrets = []string{strings.Repeat("o", 32), edgetest.Secret}
		}
		a, err := edge.NewAuth(next)
		require.NoError(t, err)
		_, err = a.User(token, edgetest.Now)
		require.Equal(t, old, err == nil)
		fresh, err := a.Issue("ann", time.Hour, edgetest.Now)
		require.NoError(t, err)
		_, err = edgetest.Auth(t).User(fresh, edgetest.Now)
		require.Error(t, err, "only the new one signs")
	}
}

func TestNewAuthRefusesWeakSecrets(t *testing.T) {
	_, err := edge.NewAuth(edge.AuthConfig{HS256Secret: edgetest.Secret, OldSecrets: []string{""}})
	require.ErrorContains(t, err, "auth.old_secrets[0] has 0 bytes")
	_, err = edge.NewAuth(edge.AuthConfig{HS256Secret: "short", APIKeys: []string{"", "short", edgetest.Key}})
	require.ErrorContains(t, err, "auth.hs256_secret has 5 bytes and needs at least 32")
	require.ErrorContains(t, err, "auth.api_keys[0]")
	require.ErrorContains(t, err, "auth.api_keys[1]")
	require.NotContains(t, err.Error(), "short", "a fault must not print a secret")
	_, err = edge.NewAuth(edge.AuthConfig{})
	require.ErrorContains(t, err, "auth.hs256_secret has 0 bytes")

	_, err = edge.NewAuth(edge.AuthConfig{HS256Secret: "short", APIKeys: []string{"k"}, Dev: true})
	require.NoError(t, err)
	_, err = edge.NewAuth(edge.AuthConfig{APIKeys: []string{""}, Dev: true})
	require.Error(t, err, "an empty key would let everybody in, also in dev")
}

func TestDevWithoutSecretMakesOneUp(t *testing.T) {
	a, err := edge.NewAuth(edge.AuthConfig{Dev: true})
	require.NoError(t, err)
	b, err := edge.NewAuth(edge.AuthConfig{Dev: true})
	require.NoError(t, err)
	token, err := a.Issue("ann", time.Hour, edgetest.Now)
	require.NoError(t, err)
	_, err = a.User(token, edgetest.Now)
	require.NoError(t, err)
	_, err = b.User(token, edgetest.Now)
	require.ErrorIs(t, err, edge.ErrUnauthorized)
	empty := edgetest.Sign(t, jwt.SigningMethodHS256, []byte{}, edgetest.Claims(nil), nil)
	_, err = a.User(empty, edgetest.Now)
	require.ErrorIs(t, err, edge.ErrUnauthorized)
}

func TestHT4_APIKeys(t *testing.T) {
	a := edgetest.Auth(t)
	require.True(t, a.APIKey(edgetest.Key))
	require.True(t, a.APIKey("another-operator-key-2"))
	for _, key := range []string{"", "x", edgetest.Key + " ", edgetest.Key[:len(edgetest.Key)-1], strings.ToUpper(edgetest.Key), edgetest.Secret, strings.Repeat("k", 1<<16)} {
		require.False(t, a.APIKey(key))
	}
	none, err := edge.NewAuth(edge.AuthConfig{HS256Secret: edgetest.Secret})
	require.NoError(t, err)
	require.False(t, none.APIKey(""))
	same, err := edge.NewAuth(edge.AuthConfig{HS256Secret: edgetest.Secret, APIKeys: []string{edgetest.Key, edgetest.Key}})
	require.NoError(t, err)
	require.True(t, same.APIKey(edgetest.Key), "a key given twice still counts")
}

func FuzzUserToken(f *testing.F) {
	a := edgetest.Auth(f)
	good, err := a.Issue("ann", time.Hour, edgetest.Now)
	require.NoError(f, err)
	f.Add(good)
	f.Add("")
	f.Add("..")
	f.Add(good[:40])
	f.Add(strings.Replace(good, ".", "..", 1))
	f.Fuzz(func(t *testing.T, token string) {
		got, err := a.User(token, edgetest.Now)
		if err != nil {
			require.ErrorIs(t, err, edge.ErrUnauthorized)
			require.Zero(t, got)
			return
		}
		// Nobody but Issue has the secret, so only what it signed may pass.
		require.Equal(t, good, token)
	})
}

func TestAuthReadsANumericSubExactly(t *testing.T) {
	token := edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(jwt.MapClaims{"sub": int64(1<<53 + 1)}), nil)
	got, err := edgetest.Auth(t).User(token, edgetest.Now)
	require.NoError(t, err)
	require.EqualValues(t, "9007199254740993", got.User)
}
