package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/domain/consent"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// caller is whose token came with a request.
type caller struct {
	id     presence.UserID
	public presence.PublicID
	most   *edge.Allowance
	key    *model.DeviceKey // nil = a JWT
	claims edge.Claims      // only Pools and Hash if another node has checked them
	access model.Access

	checked time.Time // when this node began to authenticate the caller

	homeless bool // the call is served here without the user's home; see forwardSOS and refuseUnlessSOS
}

const invalidToken = `Bearer realm="kith", error="invalid_token"`

type callerKey struct{}

func callerOf(ctx context.Context) *caller { return ctx.Value(callerKey{}).(*caller) }

// asUser lets in requests with a user token, before their body is read.
func (p *publicAPI) asUser(ctx huma.Context, next func(huma.Context)) {
	p.withToken(ctx, next, userCall)
}

// asReader is asUser for calls that need only the database, and may take long.
func (p *publicAPI) asReader(ctx huma.Context, next func(huma.Context)) {
	p.withToken(ctx, next, readCall)
}

// asViewer is asUser for calls that read the view, which app keys may do too.
func (p *publicAPI) asViewer(ctx huma.Context, next func(huma.Context)) {
	p.withToken(ctx, next, viewCall)
}

// asReporter is asUser for calls that bring fixes.
func (p *publicAPI) asReporter(ctx huma.Context, next func(huma.Context)) {
	p.withToken(ctx, next, reportCall)
}

func (p *publicAPI) withToken(ctx huma.Context, next func(huma.Context), kind callKind) {
	r, _ := humago.Unwrap(ctx)
	token, problem := bearer(r, `Bearer realm="kith"`)
	if key, _ := basicPassword(r); strings.HasPrefix(key, model.AppKeyPrefix) {
		token, problem = key, nil
	}
	if problem != nil {
		p.refuse(ctx, problem)
		return
	}
	p.admit(ctx, next, token, invalidToken, kind)
}

// asTracker lets in requests with a user token as the password of Basic, or an app key.
func (p *publicAPI) asTracker(ctx huma.Context, next func(huma.Context)) {
	const challenge = `Basic realm="kith", charset="UTF-8"`
	r, _ := humago.Unwrap(ctx)
	token, ok := basicPassword(r)
	if key, _ := bearer(r, ""); strings.HasPrefix(key, model.AppKeyPrefix) {
		token, ok = key, true
	}
	if !ok {
		p.refuse(ctx, unauthorized(challenge, "send an app key or a user token as the Basic authentication password; the user name is ignored"))
		return
	}
	p.admit(ctx, next, token, challenge, reportCall)
}

func basicPassword(r *http.Request) (string, bool) {
	_, token, ok := r.BasicAuth()
	if !ok || len(r.Header.Values("Authorization")) > 1 {
		return "", false
	}
	// A user name may have colons and ends at the first all the same (RFC 7617); a
	// token has none.
	return token[strings.LastIndexByte(token, ':')+1:], true
}

// authenticate checks a JWT or a key, unless the entry node has. For a JWT that it checks, the
// caller's id is still to be looked up.
func (p *publicAPI) authenticate(ctx context.Context, r *http.Request, token string, now time.Time) (*caller, error) {
	if c := vouchedCaller(r, now); c != nil {
		c.claims.Hash = edge.HashOf(token)
		return c, nil
	}
	if p.ports.Keys == nil || !model.IsDeviceKey(token) {
		claims, err := p.auth.User(token, now)
		return &caller{public: claims.User, claims: claims}, err
	}
	claims, key, err := edge.CheckKey(ctx, p.ports.Keys, token)
	if err != nil {
		return nil, err
	}
	return &caller{id: key.User, public: key.Public, key: key, claims: claims, access: key.Access}, nil
}

func (c *caller) isApp() bool { return c.key != nil && !c.key.Browser }

func (p *publicAPI) admit(ctx huma.Context, next func(huma.Context), token, challenge string, kind callKind) {
	now := p.cfg.Now()
	r, w := humago.Unwrap(ctx)
	admission := ctx.Context()
	if mayBeSOS(r) {
		var cancel context.CancelFunc
		admission, cancel = p.outliveClient(admission)
		defer cancel()
		ctx = huma.WithContext(ctx, backdated(ctx.Context(), r, now))
	}
	if p.ports.Keys != nil && model.IsDeviceKey(token) {
		call, cancel := context.WithCancelCause(ctx.Context())
		defer cancel(nil)
		defer p.ports.Keys.Watch(token, func() { cancel(noAccess(edge.ErrRevoked, challenge)) })()
		ctx = huma.WithContext(ctx, call)
	}
	c, err := p.authenticate(admission, r, token, now)
	if errors.Is(err, ports.ErrUnavailable) {
		p.refuse(ctx, edge.Unavailable(err.Error()))
		return
	}
	if errors.Is(err, edge.ErrExpired) && isOwnTracks(ctx) {
		p.refuse(ctx, keepQueue(err.Error()))
		return
	}
	if err != nil {
		p.refuse(ctx, unauthorized(challenge, err.Error()))
		return
	}
	if c.isApp() && kind != reportCall && kind != viewCall {
		p.refuse(ctx, edge.NewProblem(http.StatusForbidden, wire.Forbidden, "an app key can only report fixes and read /v1/nearby; use a user token"))
		return
	}
	clock := p.ports.Hub.At(now)
	most := p.ports.Hub.Users().Hold(string(c.public), clock)
	defer most.LetGo()
	used, allowed, full := &most.Requests, edge.Quota{PerS: p.cfg.RequestsPerS, Burst: p.cfg.Requests}, tooMany
	if kind == reportCall {
		used, allowed.Burst, full = &most.Reports, p.cfg.Reports, sendLater
	}
	if most.Calls.Add(1) > edge.CallsAtOnce {
		most.Calls.Add(-1)
		p.refuse(ctx, full(time.Second))
		return
	}
	defer most.Calls.Add(-1)
	if wait := kind.take(admission, used, clock, allowed); wait > 0 {
		p.refuse(ctx, full(wait))
		return
	}
	if problem := p.login(admission, c, challenge); problem != nil {
		if problem.Status == http.StatusNotFound && isOwnTracks(ctx) {
			problem = keepQueue(problem.Detail)
		}
		p.refuse(ctx, problem)
		return
	}
	c.most, c.checked = most, now
	if p.forward(w, r, c, kind) {
		return
	}
	p.serveUntilLockout(huma.WithValue(ctx, callerKey{}, c), next, challenge)
}

// login looks up the user of a JWT, and checks the caller's access.
func (p *publicAPI) login(ctx context.Context, c *caller, challenge string) *edge.Problem {
	if c.id == 0 {
		id, self, err := c.claims.Login(ctx, p.ports.Accounts)
		if errors.Is(err, edge.ErrUnauthorized) {
			return noAccess(err, challenge)
		}
		if err != nil {
			return p.failLogin(err)
		}
		c.id, c.access = id, self.Access
	}
	if err := c.claims.Allowed(c.access); err != nil {
		return noAccess(err, challenge)
	}
	return nil
}

func (p *publicAPI) failLogin(err error) *edge.Problem {
	if errors.Is(err, ports.ErrNotFound) {
		return edge.NewProblem(http.StatusNotFound, wire.NotFound, "the token is valid, but its user does not exist; the operator can create it with PUT /v1/users/{user}")
	}
	return p.fail(err)
}

// asOperator lets in requests with an API key that has the operation's scopes.
func (p *publicAPI) asOperator(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	key, problem := bearer(r, `Bearer realm="kith operator"`)
	if problem != nil {
		p.refuse(ctx, problem)
		return
	}
	scopes := p.auth.Scopes(key)
	if scopes == 0 {
		detail := "the API key is not listed in auth.api_keys or auth.scoped_keys"
		if strings.Count(key, ".") == 2 {
			detail = "this call requires an API key, not a user token"
		}
		p.refuse(ctx, unauthorized(`Bearer realm="kith operator", error="invalid_token"`, detail))
		return
	}
	clock := p.ports.Hub.At(p.cfg.Now())
	most := p.operators.Hold(key, clock)
	defer most.LetGo()
	if wait := most.Requests.Take(clock, edge.Quota{PerS: p.cfg.OperatorPerS, Burst: p.cfg.OperatorMost}, 1); wait > 0 {
		p.refuse(ctx, tooMany(wait))
		return
	}
	if problem := checkScopes(ctx.Operation(), scopes); problem != nil {
		p.refuse(ctx, problem)
		return
	}
	if !p.auth.APIKey(key) {
		ctx = huma.WithContext(ctx, consent.Without(ctx.Context()))
	}
	next(ctx)
}

// asEither lets in requests with a user token or an API key. Of those with a key the
// caller is nobody.
func (p *publicAPI) asEither(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	token, problem := bearer(r, `Bearer realm="kith"`)
	switch {
	case problem != nil:
		p.refuse(ctx, problem)
	case (strings.Count(token, ".") == 2 || model.IsDeviceKey(token)) && p.auth.Scopes(token) == 0:
		p.asUser(ctx, next)
	default:
		p.asOperator(ctx, func(ctx huma.Context) { next(huma.WithValue(ctx, callerKey{}, &caller{})) })
	}
}

// bearer returns the token of the one Authorization header.
func bearer(r *http.Request, challenge string) (string, *edge.Problem) {
	got := r.Header.Values("Authorization")
	if len(got) != 1 {
		return "", unauthorized(challenge, "send one header, Authorization: Bearer TOKEN")
	}
	scheme, token, _ := strings.Cut(got[0], " ")
	if token = strings.TrimSpace(token); token == "" || !strings.EqualFold(scheme, "Bearer") {
		return "", unauthorized(challenge, "send the header as Authorization: Bearer TOKEN")
	}
	return token, nil
}

func unauthorized(challenge, detail string) *edge.Problem {
	return edge.NewProblem(http.StatusUnauthorized, wire.Unauthorized, "%s", detail).With("WWW-Authenticate", challenge)
}

func tooMany(wait time.Duration) *edge.Problem {
	return edge.NewProblem(http.StatusTooManyRequests, wire.TooMany, "too many requests; retry after the time in Retry-After").RetryAfter(wait)
}

// sendLater is tooMany for who brings fixes: apps delete what is answered with 4xx, and
// send again what is answered with 5xx.
func sendLater(wait time.Duration) *edge.Problem {
	return edge.Unavailable("this user is reporting too fast; repeat the request after the time in Retry-After").RetryAfter(wait)
}

// refuse answers from a middleware, where huma writes no headers of errors.
func (p *publicAPI) refuse(ctx huma.Context, problem *edge.Problem) {
	_, w := humago.Unwrap(ctx)
	problem.Write(w)
}

// jsonBody refuses bodies that say they are something else than JSON.
func jsonBody(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	kind, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	if kind = strings.TrimSpace(kind); kind != "" && !strings.EqualFold(kind, "application/json") {
		wrongType().Write(w)
		return
	}
	if coding := r.Header.Get("Content-Encoding"); coding != "" && !strings.EqualFold(coding, "identity") {
		p := edge.NewProblem(http.StatusUnsupportedMediaType, wire.BadField, "compressed bodies are not supported; omit Content-Encoding")
		p.Field = "Content-Encoding"
		p.Write(w)
		return
	}
	r.Header.Set("Content-Type", "application/json") // huma wants it spelt like this
	next(ctx)
}
