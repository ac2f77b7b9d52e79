package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	signInPath = "/v1/signin/"
	// cookieSeconds is the longest lifetime that browsers accept. Each resume renews it.
	cookieSeconds = 400 * 86_400
)

// RedeemBody presents an invite.
type RedeemBody struct {
	Invite string `json:"invite" doc:"The text after signin= in the link"`
	Device string `json:"device,omitempty" example:"Firefox on Android" doc:"Names the browser in the list of devices; a name that is taken gets a number"`

	Introduce []string `json:"introduce,omitempty" maxItems:"20" doc:"Those of the preview's introduce who are to get a friend request; absent = all"`
}

// PreviewBody says whom an invite signs in.
type PreviewBody struct {
	User    presence.PublicID `json:"user" example:"ann"`
	Name    string            `json:"name,omitempty" example:"Ann"`
	Expires presence.Millis   `json:"expires" doc:"Unix milliseconds"`
	Inviter string            `json:"inviter,omitempty" doc:"The name of the user who invited this new user"`

	Introduce []PersonBody `json:"introduce,omitempty" doc:"Friends of the inviter. Show them, and let the user choose who gets a friend request"`
}

// SignedInBody is a browser's credential.
type SignedInBody struct {
	User   presence.PublicID `json:"user" example:"ann"`
	Device model.DeviceID    `json:"device"`
	Key    string            `json:"key" doc:"Accepted in place of a user token until it is revoked"`
}

// Browser is what a request says about the browser's sign-in. The cookie is a backup of
// the key for browsers that purge local storage; only resume and end accept it.
type Browser struct {
	key    string
	secure bool
}

// Resolve implements huma.Resolver.
func (b *Browser) Resolve(ctx huma.Context) []error {
	r, _ := humago.Unwrap(ctx)
	b.secure = strings.HasPrefix(r.Header.Get("Origin"), "https://") // TLS ends at the proxy
	b.key, _ = bearer(r, "")
	if c, err := r.Cookie(b.cookie("", 0).Name); err == nil && b.key == "" {
		b.key = c.Value
	}
	return nil
}

// cookie uses the __Host- prefix over HTTPS, so that a sibling domain cannot plant another
// user's key. Otherwise it has no Path, which confines it to signInPath under any prefix.
func (b *Browser) cookie(key string, seconds int) *http.Cookie {
	c := &http.Cookie{Name: "kith", Value: key, MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if b.secure {
		c.Name, c.Path, c.Secure = "__Host-kith", "/", true
	}
	return c
}

type (
	redeemInput struct {
		Browser
		Body RedeemBody
	}
	signedInOutput struct {
		Status int
		Cookie string `header:"Set-Cookie"`
		Body   *SignedInBody
	}
	signedOutOutput struct {
		Cookie string `header:"Set-Cookie"`
	}
)

func (b *Browser) signedIn(status int, secret string, key model.DeviceKey) *signedInOutput {
	return &signedInOutput{status, b.cookie(secret, cookieSeconds).String(), &SignedInBody{key.Public, key.Device, secret}}
}

func (p *publicAPI) registerSignIn() {
	step := func(name, summary string) huma.Operation {
		return p.keyCall(huma.Operation{OperationID: "signin-" + name, Method: http.MethodPost, Path: signInPath + name, Summary: summary, Tags: []string{"signin"}})
	}
	huma.Register(p.api, withJSON(step("preview", "Preview an invite without using it"), http.StatusOK), p.previewInvite)
	huma.Register(p.api, withJSON(step("redeem", "Exchange an invite for a browser key"), http.StatusCreated), p.redeemInvite)
	resume := step("resume", "Check the browser key in the Authorization header or the cookie, and renew the cookie")
	resume.Responses = map[string]*huma.Response{"204": {Description: "Not signed in"}, "default": p.errorsOf()}
	huma.Register(p.api, resume, p.resumeSignIn)
	huma.Register(p.api, step("end", "Revoke the browser key in the Authorization header or the cookie"), p.signOut)
}

func (p *publicAPI) failInvite(err error) *edge.Problem {
	if errors.Is(err, ports.ErrNotFound) {
		return unauthorized(`Bearer realm="kith"`, "this invite was already used or replaced, has expired or is incomplete; ask for a new one")
	}
	return p.failKeys(err)
}

func (p *publicAPI) previewInvite(ctx context.Context, in *struct{ Body RedeemBody }) (*struct{ Body PreviewBody }, error) {
	invite, err := p.ports.SignIns.Preview(ctx, in.Body.Invite)
	if err != nil {
		return nil, p.failInvite(err)
	}
	introduced, err := p.introducedBy(ctx, in.Body.Invite)
	var inviter string
	if port := p.ports.OwnInvites; port != nil && err == nil {
		inviter, err = port.InviterName(ctx, in.Body.Invite)
	}
	if err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body PreviewBody }{PreviewBody{invite.User, invite.Name, invite.Expires, inviter, persons(introduced)}}, nil
}

func (p *publicAPI) redeemInvite(ctx context.Context, in *redeemInput) (*signedInOutput, error) {
	device, err := parseKeyName(cmp.Or(in.Body.Device, "browser"))
	if err != nil {
		return nil, err
	}
	if _, err := p.ports.SignIns.Preview(ctx, in.Body.Invite); err != nil {
		return nil, p.failInvite(err)
	}
	introduced, err := p.introducedBy(ctx, in.Body.Invite)
	if err != nil {
		return nil, p.fail(err)
	}
	secret, key, err := p.ports.SignIns.Redeem(ctx, in.Body.Invite, device)
	if err != nil {
		return nil, p.failInvite(err)
	}
	p.answerIntroductions(ctx, key.User, introduced, in.Body.Introduce)
	return in.signedIn(http.StatusCreated, secret, key), nil
}

func (p *publicAPI) browserKey(ctx context.Context, b *Browser) (model.DeviceKey, error) {
	if !strings.HasPrefix(b.key, model.BrowserKeyPrefix) {
		return model.DeviceKey{}, ports.ErrNotFound
	}
	return p.ports.Keys.Check(ctx, b.key)
}

func (p *publicAPI) resumeSignIn(ctx context.Context, in *Browser) (*signedInOutput, error) {
	key, err := p.browserKey(ctx, in)
	switch {
	case errors.Is(err, ports.ErrNotFound):
		return &signedInOutput{Status: http.StatusNoContent}, nil
	case err != nil:
		return nil, p.fail(err)
	case key.Access.Suspended:
		return nil, p.fail(ports.ErrSuspended)
	}
	return in.signedIn(http.StatusOK, in.key, key), nil
}

func (p *publicAPI) signOut(ctx context.Context, in *Browser) (*signedOutOutput, error) {
	key, err := p.browserKey(ctx, in)
	if err == nil {
		err = p.ports.Keys.Revoke(ctx, key.Public, key.Device)
	}
	if err != nil && !errors.Is(err, ports.ErrNotFound) {
		return nil, p.fail(err)
	}
	return &signedOutOutput{in.cookie("", -1).String()}, nil
}
