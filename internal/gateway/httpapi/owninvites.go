package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// NewOwnInviteBody asks for an invite on behalf of a browser.
type NewOwnInviteBody struct {
	Name    *string `json:"name,omitempty" example:"Clara" doc:"Creates a user with this name, 1 to 64 characters, who is the caller's friend; needs auth.member_invites. Without it, the link signs another browser in as the caller"`
	BaseURL string  `json:"base_url,omitempty" maxLength:"500" doc:"How browsers reach the node; ignored if node.public_url is set"`

	Introduce []string `json:"introduce,omitempty" maxItems:"20" doc:"With name: friends of the caller. The invite's preview shows their names, and redeeming it sends each a friend request"`
}

// OwnInviteBody is an invite that a browser has created.
type OwnInviteBody struct {
	URL     string            `json:"url" doc:"Signs one browser in. Revoking the caller's key cancels it. A link for another browser ends the earlier ones that the user has created"`
	QR      string            `json:"qr" doc:"The URL as a QR code, in a data: URL"`
	Expires presence.Millis   `json:"expires" doc:"Unix milliseconds: in ten minutes, or for a new user in seven days"`
	User    presence.PublicID `json:"user,omitempty" example:"clara-7f3kq2" doc:"The new user, who is erased unless the invite is used"`
}

// RevokedBody lists the keys that a call has revoked.
type RevokedBody struct {
	Revoked []model.DeviceID `json:"revoked" doc:"Their device names"`
}

// AllDevices keeps a request whose device name is missing from revoking every key.
type AllDevices struct {
	All bool `query:"all" required:"true" doc:"Must be true"`
}

type (
	ownInviteInput struct {
		Browser
		Body *NewOwnInviteBody
	}
	revokeDevicesInput struct {
		UserPath
		AllDevices
	}
	revokedOutput struct{ Body RevokedBody }
)

func (p *publicAPI) registerOwnInvites() {
	supported := func(op huma.Operation) huma.Operation {
		op.Middlewares = append(op.Middlewares, func(ctx huma.Context, next func(huma.Context)) {
			if p.ports.OwnInvites == nil || p.ports.Administration == nil {
				p.refuse(ctx, edge.NewProblem(http.StatusNotFound, wire.NotFound, "this server does not support device keys or invites"))
				return
			}
			next(ctx)
		})
		return op
	}
	mine := func(id, method, path, summary string) huma.Operation {
		return supported(huma.Operation{
			OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"user"},
			Security: needsUser, Middlewares: huma.Middlewares{p.asReader},
		})
	}
	op := mine("add-my-invite", http.MethodPost, "/v1/me/invites", "Invite another browser of mine, or a new user; needs a browser key")
	huma.Register(p.api, withJSON(op, http.StatusCreated), p.addOwnInvite)
	op = mine("revoke-my-devices", http.MethodDelete, "/v1/me/devices", "Sign out all my other devices")
	op.Description = "Ends what a disconnect ends, except the browser key or the token of this call and the sockets that use it. " + laterTokens
	huma.Register(p.api, op, p.revokeOwnDevices)
	op = p.operatorCall("revoke-devices", http.MethodDelete, "/v1/users/{user}/devices", "Revoke all of a user's tokens, keys, invites and follow links")
	op.Description = "A disconnect that also lists the revoked keys. " + laterTokens
	huma.Register(p.api, supported(op), p.revokeDevices)
}

func (p *publicAPI) addOwnInvite(ctx context.Context, in *ownInviteInput) (*struct{ Body OwnInviteBody }, error) {
	c := callerOf(ctx)
	if c.key == nil {
		return nil, edge.NewProblem(http.StatusForbidden, wire.Forbidden, "a user token cannot create invites, because the new sign-in would outlast it; use a browser that was signed in with an invite")
	}
	asked := cmp.Or(in.Body, &NewOwnInviteBody{})
	base, err := p.baseURL(asked.BaseURL)
	if err != nil {
		return nil, err
	}
	card, err := (&CardChangeBody{Name: asked.Name}).change()
	if err != nil {
		return nil, err
	}
	introduced, err := parseIntroduced(asked.Introduce)
	if err != nil {
		return nil, err
	}
	var invite ports.OwnInvite
	switch {
	case card.Name == nil && len(introduced) > 0:
		return nil, edge.BadField("name", "introduce needs name; enter the name of the person to invite")
	case card.Name == nil:
		invite, err = p.ports.OwnInvites.InviteBrowser(ctx, in.key)
	case *card.Name == "": // the link is meant for another person, so it must not sign in the caller
		return nil, edge.BadField("name", "name is empty; enter the name of the person to invite")
	case len(introduced) == 0:
		invite, err = p.ports.OwnInvites.InviteMember(ctx, in.key, c.public, *card.Name)
	default:
		invite, err = p.ports.OwnInvites.InviteIntroducing(ctx, in.key, c.public, *card.Name, introduced)
	}
	if err != nil {
		return nil, p.failOwnInvite(err)
	}
	link := base + "/#signin=" + invite.Secret
	return &struct{ Body OwnInviteBody }{OwnInviteBody{link, apps.QRImage(link), invite.Expires, invite.User}}, nil
}

func (p *publicAPI) failOwnInvite(err error) *edge.Problem {
	switch {
	case errors.Is(err, ports.ErrForbidden) && !errors.Is(err, ports.ErrBackendFriends):
		return edge.NewProblem(http.StatusForbidden, wire.Forbidden, "users cannot invite new users on this server; ask its operator to run kith invite, or to set auth.member_invites")
	case errors.Is(err, ports.ErrTooMany):
		return edge.NewProblem(http.StatusConflict, wire.TooMany, "you have %d unused invites, or too many friends; remove a friend who has not signed in", ports.MaxMemberInvites)
	}
	return p.fail(err)
}

func (p *publicAPI) revokeOwnDevices(ctx context.Context, in *AllDevices) (*revokedOutput, error) {
	c := callerOf(ctx)
	return p.revokeAll(ctx, *in, c.public, &c.claims.Hash)
}

func (p *publicAPI) revokeDevices(ctx context.Context, in *revokeDevicesInput) (*revokedOutput, error) {
	user, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	return p.revokeAll(ctx, in.AllDevices, user, nil)
}

func (p *publicAPI) revokeAll(ctx context.Context, asked AllDevices, user presence.PublicID, spare *[32]byte) (*revokedOutput, error) {
	if !asked.All {
		return nil, edge.BadField("all", "all must be true; to revoke one device, append its name to the path")
	}
	revoked, err := p.ports.Administration.RevokeAll(ctx, user, spare)
	if err != nil {
		return nil, p.failKeys(err)
	}
	return &revokedOutput{RevokedBody{append([]model.DeviceID{}, revoked...)}}, nil
}
