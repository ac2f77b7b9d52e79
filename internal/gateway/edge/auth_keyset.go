package edge

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/MicahParks/jwkset"
	"github.com/golang-jwt/jwt/v5"
)

// algorithmsByKey lists the algorithms that each type and curve of key verifies. It has no
// HMAC algorithm, so a published key is never used as a secret.
var algorithmsByKey = map[[2]string][]string{
	{"RSA", ""}:        {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"},
	{"EC", "P-256"}:    {"ES256"},
	{"EC", "P-384"}:    {"ES384"},
	{"EC", "P-521"}:    {"ES512"},
	{"OKP", "Ed25519"}: {"EdDSA", "Ed25519"},
}

// minRSABits is the smallest key that crypto/rsa accepts.
const minRSABits = 1024

// ed25519Method is EdDSA under the name that also specifies the curve, which package jwt lacks.
type ed25519Method struct{ jwt.SigningMethodEd25519 }

func (*ed25519Method) Alg() string { return "Ed25519" }

// providerAlgorithms returns all algorithms of algorithmsByKey.
var providerAlgorithms = sync.OnceValue(func() (all []string) {
	jwt.RegisterSigningMethod("Ed25519", func() jwt.SigningMethod { return &ed25519Method{} })
	for _, algorithms := range algorithmsByKey {
		all = append(all, algorithms...)
	}
	slices.Sort(all)
	return all
})

// KeySet is a JSON Web Key Set (RFC 7517).
type KeySet struct {
	Usable, Skipped []Key

	document []byte // as the provider has published it
}

// Key is one key of a KeySet.
type Key struct {
	ID         string // kid; may be empty, and need not be unique
	Err        error  // why the key is skipped
	public     any
	algorithms []string
}

// ErrEncryptionKey is the Err of a key that is not meant for signatures. Providers
// routinely publish such keys.
var ErrEncryptionKey = errors.New("it is not a signing key")

// FetchKeySet downloads a key set. A bad key is skipped, and is not an error.
func FetchKeySet(ctx context.Context, location string) (*KeySet, error) {
	client := http.Client{
		Timeout:   jwksTimeout,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			switch {
			case req.URL.Scheme != "https":
				return errors.New("redirected to a URL without TLS")
			case len(via) >= 10:
				return errors.New("too many redirects")
			}
			return nil
		},
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, location, nil)
	if err != nil {
		return nil, errors.New("the URL is not valid")
	}
	resp, err := client.Do(req)
	if e, ok := errors.AsType[*url.Error](err); ok {
		return nil, e.Err // without the URL, whose query may hold a secret
	} else if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the response has status %d", resp.StatusCode)
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, resp.Body, JwksMaxBytes))
	if err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	return parseKeySet(body)
}

func parseKeySet(text []byte) (*KeySet, error) {
	var document struct{ Keys []json.RawMessage }
	if json.Unmarshal(text, &document) != nil || len(document.Keys) == 0 {
		return nil, errors.New("the response is not a key set, or has no keys")
	}
	set := KeySet{document: text}
	for _, raw := range document.Keys {
		var key Key
		if key.Err = key.parse(raw); key.Err != nil {
			set.Skipped = append(set.Skipped, key)
		} else {
			set.Usable = append(set.Usable, key)
		}
	}
	return &set, nil
}

// parse ignores certificates and thumbprints (x5c, x5t, x5u): verification does not need
// them, and providers often encode them wrongly.
func (k *Key) parse(raw []byte) error {
	var m struct {
		Kid, Kty, Crv, Alg, Use string
		N, E, X, Y              string
		Ops                     []string `json:"key_ops"`
	}
	err := json.Unmarshal(raw, &m)
	if k.ID = m.Kid; err != nil {
		return errors.New("it is not an object, or a member has the wrong JSON type")
	}
	if m.Use != "" && m.Use != "sig" || len(m.Ops) > 0 && !slices.Contains(m.Ops, "verify") {
		return fmt.Errorf("%w (see its use and key_ops)", ErrEncryptionKey)
	}
	if m.Kty == "RSA" {
		m.Crv = ""
	}
	switch k.algorithms = algorithmsByKey[[2]string{m.Kty, m.Crv}]; {
	case k.algorithms == nil:
		return fmt.Errorf("kty %.20q with crv %.20q is not supported", m.Kty, m.Crv)
	case m.Alg != "" && !slices.Contains(k.algorithms, m.Alg):
		return fmt.Errorf("alg %.20q is not a supported signature algorithm for this type of key", m.Alg)
	case m.Alg != "" && m.Kty != "OKP": // EdDSA and Ed25519 name the same algorithm
		k.algorithms = []string{m.Alg}
	}
	base64url := strings.NewReplacer("+", "-", "/", "_").Replace
	// The library's validation is of metadata and canonical encoding. It checks curve points and RSA exponents regardless.
	jwk, err := jwkset.NewJWKFromMarshal(jwkset.JWKMarshal{
		KTY: jwkset.Kty(m.Kty), CRV: jwkset.Crv(m.Crv), N: base64url(m.N), E: base64url(m.E), X: base64url(m.X), Y: base64url(m.Y),
	}, jwkset.JWKReadOptions{Validate: jwkset.JWKValidateOptions{SkipAll: true}})
	if err != nil {
		return err
	}
	k.public = jwk.Key()
	if r, ok := k.public.(*rsa.PublicKey); ok && r.N.BitLen() < minRSABits {
		return fmt.Errorf("n and e are not a valid RSA key of at least %d bits", minRSABits)
	}
	return nil
}

// keysFor returns the keys that may have signed a token. If no key, usable or not, has the token's kid,
// those are the keys without a kid. A token without a kid may be signed with any key.
func (s *KeySet) keysFor(token *jwt.Token) (keys jwt.VerificationKeySet, err error) {
	kid, _ := token.Header["kid"].(string)
	hasID := func(k Key) bool { return kid != "" && k.ID == kid }
	usable, skipped := slices.ContainsFunc(s.Usable, hasID), slices.ContainsFunc(s.Skipped, hasID)
	for _, k := range s.Usable {
		candidate := kid == "" || k.ID == kid || k.ID == "" && !usable && !skipped
		if candidate && slices.Contains(k.algorithms, token.Method.Alg()) {
			keys.Keys = append(keys.Keys, k.public)
		}
	}
	switch {
	case len(keys.Keys) > 0:
		return keys, nil
	case skipped && !usable:
		return keys, errSkippedKey
	}
	return keys, errNoKey
}
