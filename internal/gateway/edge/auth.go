package edge

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Limits of tokens and keys.
const (
	MaxTokenBytes = 8 << 10          // a longer token is refused unread
	MinSecret     = 32               // bytes of an HS256 secret, RFC 7518 section 3.2
	MinAPIKey     = 16               // bytes of an API key
	TokenLeeway   = 60 * time.Second // for clocks of issuers that are off
)

// latestExpiry is the last second that has a four-digit year.
var latestExpiry = time.Unix(253402300799, 0)

// Errors of Auth. Every error of Auth.User is an ErrUnauthorized; one of a token
// whose time is over is an ErrExpired too. Their sentences may be shown to
// clients: they hold nothing of the token but its times.
var (
	ErrUnauthorized = errors.New("unauthorized")
	ErrExpired      = errors.New("token expired")
)

// Claims is what a valid user token says.
type Claims struct {
	User    presence.PublicID
	Expires time.Time   // the token's exp, without leeway
	Issued  time.Time   // its iat; zero = it has none
	Pools   model.Pools // its kith_pools
	Hash    [32]byte    // see HashOf
}

// HashOf identifies a key or a token.
func HashOf(token string) [32]byte { return sha256.Sum256([]byte(strings.TrimSpace(token))) }

// AuthConfig says who may come in.
type AuthConfig struct {
	HS256Secret string   // signs user tokens; at least MinSecret bytes
	OldSecrets  []string // have signed tokens that still hold
	Audience    string   // a token's aud must have it, or one of its comma-separated parts; "" = any
	Issuer      string   // must be a token's iss; "" = any
	APIKeys     []string // of operators; each at least MinAPIKey bytes; none = nobody is an operator
	// Dev accepts short secrets and keys, and makes up a random secret if there
	// is none.
	Dev bool
	// JWKSURL is an identity provider's set of public keys. It requires
	// Audience and Issuer, and makes HS256Secret optional.
	JWKSURL string
	Log     *slog.Logger // receives failures to fetch the key set; nil = none
}

// Auth checks user tokens and API keys. It is safe for concurrent use.
type Auth struct {
	audience, issuer string
	audiences        []string // see Audiences
	secret           []byte
	taken            jwt.VerificationKeySet // secret and the old ones
	keys             [][sha256.Size]byte
	scoped           []scopedKey
	parser           *jwt.Parser
	algorithms       []string
	refusals         *Refusals
	outvoted         *atomic.Bool                 // see SetOutvoted
	provider         *ProviderKeys                // nil = no JWKS URL
	stored           func(presence.PublicID) bool // see WithStoredUsers; may be nil
}

// NewAuth returns an Auth, or all faults of cfg in one error.
func NewAuth(cfg AuthConfig) (*Auth, error) {
	var faults []error
	secret := []byte(cfg.HS256Secret)
	switch {
	case len(secret) == 0 && cfg.Dev:
		secret = make([]byte, MinSecret)
		_, _ = rand.Read(secret) // never fails: crypto/rand ends the process instead
	case len(secret) == 0 && cfg.JWKSURL != "":
	case len(secret) < MinSecret && !cfg.Dev:
		faults = append(faults, fmt.Errorf("auth.hs256_secret has %d bytes and needs at least %d; generate one with: openssl rand -hex 32", len(secret), MinSecret))
	}
	a := &Auth{secret: secret, audience: cfg.Audience, audiences: Audiences(cfg.Audience), issuer: cfg.Issuer, refusals: new(Refusals), outvoted: new(atomic.Bool)}
	if len(secret) > 0 || len(cfg.OldSecrets) > 0 {
		a.algorithms = append(a.algorithms, jwt.SigningMethodHS256.Alg())
	}
	if cfg.JWKSURL != "" {
		a.algorithms = append(a.algorithms, providerAlgorithms()...)
		a.provider = &ProviderKeys{url: cfg.JWKSURL, log: cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))}
		if cfg.Audience == "" || cfg.Issuer == "" {
			faults = append(faults, errors.New("auth.jwks_url requires auth.audience and auth.issuer"))
		}
	}
	a.parser = jwt.NewParser(
		jwt.WithValidMethods(a.algorithms),
		jwt.WithoutClaimsValidation(), // done in checkTimes, with the caller's clock
		jwt.WithStrictDecoding(),
	)
	if len(secret) > 0 {
		a.taken.Keys = append(a.taken.Keys, secret)
	}
	for i, old := range cfg.OldSecrets {
		if len(old) < MinSecret && !cfg.Dev {
			faults = append(faults, fmt.Errorf("auth.old_secrets[%d] has %d bytes and needs at least %d", i, len(old), MinSecret))
		}
		a.taken.Keys = append(a.taken.Keys, []byte(old))
	}
	for i, key := range cfg.APIKeys {
		if key == "" || len(key) < MinAPIKey && !cfg.Dev {
			faults = append(faults, fmt.Errorf("auth.api_keys[%d] has %d bytes and needs at least %d", i, len(key), MinAPIKey))
			continue
		}
		a.keys = append(a.keys, sha256.Sum256([]byte(key)))
	}
	if err := errors.Join(faults...); err != nil {
		return nil, err
	}
	return a, nil
}

// Audiences returns the values of aud that AuthConfig.Audience accepts. They include the whole
// setting, since one audience may contain commas, and Issue signs with it.
func Audiences(setting string) (all []string) {
	if setting != "" {
		all = append(all, setting)
	}
	for part := range strings.SplitSeq(setting, ",") {
		if part = strings.TrimSpace(part); part != "" && part != setting {
			all = append(all, part)
		}
	}
	return all
}

// WithStoredUsers returns an Auth that also accepts a reserved id (guest~…, s~…) if
// stored reports that the user exists. Older releases created such users. stored is
// called for reserved ids only, and only after the token has been verified.
func (a *Auth) WithStoredUsers(stored func(presence.PublicID) bool) *Auth {
	with := *a
	with.stored = stored
	return &with
}

func (a *Auth) parseUser(s string) (presence.PublicID, error) {
	user, err := presence.ParseExistingID(s)
	if err == nil && user.Reserved() && (a.stored == nil || !a.stored(user)) {
		return "", presence.ErrPublicID
	}
	return user, err
}

// userClaims accepts an integer as sub, which backends with numeric user ids send
// although RFC 7519 asks for a string.
type userClaims struct {
	jwt.RegisteredClaims
	Sub   json.RawMessage `json:"sub"`
	Pools json.RawMessage `json:"kith_pools"`
}

// pools accepts a string or an array of strings, like aud. Any other value admits to no pool.
func (c *userClaims) pools() model.Pools {
	var names jwt.ClaimStrings
	if c.Pools == nil || json.Unmarshal(c.Pools, &names) != nil {
		return ""
	}
	return model.NewPools(names)
}

// subject returns "" if sub is neither a string nor a non-negative integer.
func (c *userClaims) subject() (s string) {
	if digits := string(c.Sub); strings.Trim(digits, "0123456789") == "" {
		return digits
	}
	_ = json.Unmarshal(c.Sub, &s)
	return s
}

// APIKey reports whether key is one of the configured ones. Its time depends on
// neither which key it is nor how much of it is right: hashes are compared, and
// always all of them.
func (a *Auth) APIKey(key string) bool {
	sum := sha256.Sum256([]byte(key))
	match := 0
	for i := range a.keys {
		match |= subtle.ConstantTimeCompare(sum[:], a.keys[i][:])
	}
	return match == 1
}

// User returns what a user token says if it holds at now: a JWT signed with
// HS256 or a key of the identity provider, with a sub that is a public id, an exp, and
// optionally nbf and iat. The error is also an ErrUnavailable if a retry may succeed.
func (a *Auth) User(token string, now time.Time) (Claims, error) {
	claims, err := a.check(token, now)
	if err != nil && a.outvoted.Load() {
		return Claims{}, errOutvoted
	}
	return claims, err
}

var errOutvoted = &tokenError{sentence: "this node cannot verify tokens as the other nodes do; try again", temporary: true}

// SetOutvoted says whether the node's settings or clock differ from those of most nodes. No refusal
// is final meanwhile, because clients do not retry a refused token.
func SetOutvoted(a *Auth, outvoted bool) { a.outvoted.Store(outvoted) }

func (a *Auth) check(token string, now time.Time) (Claims, error) {
	token = strings.TrimSpace(token) // one that was read from a file ends with a line break
	switch {
	case token == "":
		return Claims{}, refused("the token is missing; send a user token")
	case len(token) > MaxTokenBytes:
		return Claims{}, refused("the token is longer than %d bytes", MaxTokenBytes)
	case token[0] == '"' || token[0] == '\'' || strings.HasPrefix(token, "Bearer "):
		return Claims{}, refused("the token is not a JWT: it begins with a quote or with the word Bearer; send the token alone")
	}
	var rc userClaims
	var parsed *jwt.Token
	err := a.provider.verify(now, func(providerKeys jwt.Keyfunc) (err error) {
		parsed, err = a.parser.ParseWithClaims(token, &rc, func(t *jwt.Token) (any, error) {
			if t.Method == jwt.SigningMethodHS256 {
				return a.taken, nil
			}
			return providerKeys(t)
		})
		return err
	})
	if err != nil {
		return Claims{}, a.explainParse(parsed, err)
	}
	if _, ok := parsed.Header["crit"]; ok { // RFC 7515 4.1.11: what is not understood is refused
		return Claims{}, refused("the token's header has crit, which is not supported")
	}
	if err := checkTimes(&rc.RegisteredClaims, now); err != nil {
		return Claims{}, a.refusals.Note(presence.PublicID(rc.subject()), now, err)
	}
	accepted := func(aud string) bool { return slices.Contains(a.audiences, aud) }
	otherAudience := a.audience != "" && !slices.ContainsFunc(rc.Audience, accepted)
	otherIssuer := a.issuer != "" && rc.Issuer != a.issuer
	if otherAudience || otherIssuer {
		return Claims{}, a.refusals.Note(presence.PublicID(rc.subject()), now, refused("the token was issued for another service: its aud or iss does not match this server"))
	}
	user, err := a.parseUser(rc.subject())
	if err != nil {
		return Claims{}, refused("the token's sub is not a user id: %v", err)
	}
	claims := Claims{User: user, Expires: rc.ExpiresAt.Time, Pools: rc.pools(), Hash: HashOf(token)}
	if rc.IssuedAt != nil {
		claims.Issued = rc.IssuedAt.Time
	}
	return claims, nil
}

// Issue returns a user token that holds from now for ttl.
func (a *Auth) Issue(user presence.PublicID, ttl time.Duration, now time.Time) (string, error) {
	return IssueWithPools(a, user, ttl, now, nil)
}

// IssueWithPools is Auth.Issue with the claim kith_pools. It is no method, because those of Auth are public.
func IssueWithPools(a *Auth, user presence.PublicID, ttl time.Duration, now time.Time, pools []string) (string, error) {
	if slices.ContainsFunc(pools, func(pool string) bool { return !model.ValidPool(pool) }) {
		return "", errors.New("issue a token: a pool's name must be a single line of 1 to 64 characters")
	}
	if _, err := a.parseUser(string(user)); err != nil {
		return "", fmt.Errorf("issue a token: %w", err)
	}
	if len(a.secret) == 0 {
		return "", errors.New("issue a token: auth.hs256_secret is not set; set it, or get a token from the identity provider")
	}
	if ttl < time.Second || now.Add(ttl).After(latestExpiry) {
		return "", errors.New("issue a token: its time to live must be at least 1s, and it must expire before the year 10000")
	}
	claims := jwt.RegisteredClaims{
		Subject:   string(user),
		Issuer:    a.issuer,
		IssuedAt:  jwt.NewNumericDate(now),
		ExpiresAt: jwt.NewNumericDate(now.Add(ttl)),
	}
	if a.audience != "" {
		claims.Audience = jwt.ClaimStrings{a.audience}
	}
	token := jwt.NewWithClaims(jwt.SigningMethodHS256, struct {
		jwt.RegisteredClaims
		Pools []string `json:"kith_pools,omitempty"`
	}{claims, pools})
	signed, err := token.SignedString(a.secret)
	if err != nil {
		return "", fmt.Errorf("issue a token: %w", err)
	}
	if len(signed) > MaxTokenBytes {
		return "", fmt.Errorf("issue a token: it would be longer than %d bytes; list fewer pools", MaxTokenBytes)
	}
	return signed, nil
}

// explainParse turns the parser's error into a sentence that holds nothing of
// the token but the name of its algorithm, which is cut and quoted.
func (a *Auth) explainParse(parsed *jwt.Token, err error) error {
	accepted := strings.Join(a.algorithms, ", ")
	switch {
	case errors.Is(err, errKeyPending):
		return errKeyPending
	case errors.Is(err, errNoKey):
		return refused("the identity provider has no signing key for the token's kid and alg; get a new token")
	case errors.Is(err, jwt.ErrTokenMalformed) && parsed != nil && hasJSONClaims(parsed.Raw):
		return refused("the token is not a JWT with valid claims: exp, nbf and iat must be unix seconds; iss, aud and jti must be strings")
	case errors.Is(err, jwt.ErrTokenMalformed):
		return refused("the token is not a JWT: expected three base64url parts separated by dots")
	case errors.Is(err, jwt.ErrTokenSignatureInvalid) && parsed != nil && parsed.Method != nil && !slices.Contains(a.algorithms, parsed.Method.Alg()):
		return refused("the token is signed with %.10q; the accepted algorithms are %s", parsed.Method.Alg(), accepted)
	case errors.Is(err, jwt.ErrTokenSignatureInvalid):
		return refused("the token's signature does not match; it was signed with another secret or has been modified")
	}
	return refused("the token cannot be verified; only JWTs signed with %s are accepted", accepted)
}

// hasJSONClaims reports whether token is well formed apart from the types of its claims.
func hasJSONClaims(token string) bool {
	_, _, err := jwt.NewParser(jwt.WithStrictDecoding()).ParseUnverified(token, jwt.MapClaims{})
	return err == nil
}

// checkTimes applies RFC 7519 4.1.4 to 4.1.6 with tokenLeeway.
func checkTimes(rc *jwt.RegisteredClaims, now time.Time) error {
	switch {
	case rc.ExpiresAt == nil:
		return refused("the token has no exp; an expiry time is required")
	case rc.ExpiresAt.After(latestExpiry):
		return refused("the token's exp is after the year 9999; it must be unix seconds")
	case !now.Before(rc.ExpiresAt.Add(TokenLeeway)):
		return &tokenError{sentence: "the token has expired; get a new one", expired: true}
	}
	if err := notBefore("nbf", rc.NotBefore, now); err != nil {
		return err
	}
	return notBefore("iat", rc.IssuedAt, now)
}

func notBefore(claim string, at *jwt.NumericDate, now time.Time) error {
	if at == nil {
		return nil
	}
	limit := now.Add(TokenLeeway)
	if !at.After(limit) {
		return nil
	}
	ahead := at.Sub(limit)
	// Rounded up, so that a part of a second does not read as 0 s.
	return refused("the token's %s is in the future by %d s beyond leeway; check the clock of its issuer", claim, int64((ahead-1)/time.Second+1))
}

// tokenError is why a token was refused, as a sentence for its owner.
type tokenError struct {
	sentence  string
	expired   bool
	temporary bool
}

func refused(format string, args ...any) error {
	return &tokenError{sentence: fmt.Sprintf(format, args...)}
}

func (e *tokenError) Error() string { return e.sentence }

func (e *tokenError) Is(target error) bool {
	return target == ErrUnauthorized || e.expired && target == ErrExpired || e.temporary && target == ports.ErrUnavailable
}
