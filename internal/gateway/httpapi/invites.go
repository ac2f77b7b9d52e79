package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// NewSignInBody asks for an invite.
type NewSignInBody struct {
	UserChangeBody
	Friends []string  `json:"friends,omitempty" maxItems:"100" doc:"Become the user's friends at once, and are created unless they were erased. The user's own id is skipped"`
	Pools   *[]string `json:"pools,omitempty" maxItems:"20" doc:"Replaces the pools of strangers that the user's browsers may join; absent = they stay"`
	Bulk    bool      `json:"bulk,omitempty" doc:"Set this when you invite everybody on a list, which may be repeated. The user's unused links then stay valid, and an erased user gets 410 instead of being created again"`
}

// SignInLinkBody is a new invite.
type SignInLinkBody struct {
	User    presence.PublicID   `json:"user" example:"ann"`
	URL     string              `json:"url" doc:"Signs one browser in; the invite is in the fragment, after signin="`
	QR      string              `json:"qr" doc:"The URL as a QR code, in a data: URL"`
	Expires presence.Millis     `json:"expires" doc:"Unix milliseconds"`
	Created []presence.PublicID `json:"created,omitempty" doc:"The users who did not exist before"`
	Blocked []presence.PublicID `json:"blocked,omitempty" doc:"Did not become friends, because one of the two blocks the other"`
	Ended   []presence.PublicID `json:"ended,omitempty" doc:"Did not become friends, because one of the two has ended their friendship and restore is not set"`
	Erased  []presence.PublicID `json:"erased,omitempty" doc:"Did not become friends, because they were erased"`

	Replaced int  `json:"replaced,omitempty" doc:"How many unused links of the user this one has ended"`
	Renamed  bool `json:"renamed,omitempty" doc:"Only with bulk: the user existed, and this call has changed the name"`

	Similar map[presence.PublicID]presence.PublicID `json:"similar,omitempty" doc:"For each created user, an existing user whose id differs only in case"`
}

type inviteUserInput struct {
	UserPath
	RestoreQuery
	Body *NewSignInBody
}

func (p *publicAPI) registerInvites() {
	const path = "/v1/users/{user}/invites"
	op := p.operatorCall("invite-user", http.MethodPost, path, "Create a link that signs one browser in, and the user if necessary")
	huma.Register(p.api, withJSON(p.keyCall(op), http.StatusCreated), p.inviteUser)
	op = p.operatorCall("cancel-invites", http.MethodDelete, path, "Cancel a user's unused invites")
	huma.Register(p.api, p.keyCall(op), p.cancelInvites)
}

func (p *publicAPI) inviteUser(ctx context.Context, in *inviteUserInput) (*struct{ Body SignInLinkBody }, error) {
	user, err := p.existingUser(ctx, "user", in.User)
	if err != nil {
		return nil, err
	}
	asked := cmp.Or(in.Body, &NewSignInBody{})
	change, err := asked.change(p.millis())
	if err != nil {
		return nil, err
	}
	friends := make([]presence.PublicID, len(asked.Friends))
	for i, s := range asked.Friends {
		if friends[i], err = p.existingUser(ctx, fmt.Sprintf("friends[%d]", i), s); err != nil {
			return nil, err
		}
	}
	if problem := p.checkPools(asked.Pools); problem != nil {
		return nil, problem
	}
	link := SignInLinkBody{User: user, Similar: map[presence.PublicID]presence.PublicID{}}
	if asked.Bulk {
		ctx = ending.SkipErased(ctx)
		if link.Renamed, err = p.renames(ctx, user, change.Card); err != nil {
			return nil, p.fail(err)
		}
	}
	if problem := p.enroll(in.context(ctx), &link, change, friends); problem != nil {
		return nil, problem
	}
	if asked.Pools != nil {
		if err := p.ports.Pools.SetPools(ctx, user, model.NewPools(*asked.Pools)); err != nil {
			return nil, p.fail(err)
		}
	}
	invite, err := p.ports.SignIns.Invite(ctx, user, ports.InviteOptions{KeepEarlier: asked.Bulk})
	if err != nil {
		return nil, p.failKeys(err)
	}
	// Browsers do not send the fragment, so proxies and link previews cannot log it.
	link.URL, link.Expires, link.Replaced = p.cfg.BaseURL+"/#signin="+invite.Secret, invite.Expires, invite.Replaced
	link.QR = apps.QRImage(link.URL)
	return &struct{ Body SignInLinkBody }{link}, nil
}

// renames reports whether a change gives an existing user another name.
func (p *publicAPI) renames(ctx context.Context, user presence.PublicID, change model.CardChange) (bool, error) {
	if change.Name == nil {
		return false, nil
	}
	switch info, err := p.ports.Operator.GetUser(ctx, user); {
	case errors.Is(err, ports.ErrNotFound):
		return false, nil
	case err != nil:
		return false, err
	default:
		return info.Card.Name != *change.Name, nil
	}
}

func (p *publicAPI) checkPools(pools *[]string) *edge.Problem {
	if pools == nil {
		return nil
	}
	if p.ports.Pools == nil {
		return p.fail(ports.ErrNoStrangers)
	}
	for i, pool := range *pools {
		if !model.ValidPool(pool) {
			return edge.BadField(fmt.Sprintf("pools[%d]", i), "the name of a pool must be a single line of 1 to 64 characters")
		}
	}
	return nil
}

// enroll creates the users and friendships of an invite. It can be repeated after a failure.
func (p *publicAPI) enroll(ctx context.Context, link *SignInLinkBody, change ports.UserChange, friends []presence.PublicID) *edge.Problem {
	put := func(ctx context.Context, user presence.PublicID, change ports.UserChange) error {
		if err := p.noteSimilar(ctx, link, user); err != nil {
			return err
		}
		created, err := p.ports.Operator.PutUser(ctx, user, change)
		if created {
			link.Created = append(link.Created, user)
		}
		return err
	}
	switch err := put(ctx, link.User, change); {
	case errors.Is(err, ports.ErrErased):
		return edge.NewProblem(http.StatusGone, wire.NotFound, "this user was erased; to create the id again, repeat the call without bulk")
	case err != nil:
		return p.fail(err)
	}
	for _, friend := range friends {
		err := put(ending.SkipErased(ctx), friend, ports.UserChange{})
		if err == nil && friend != link.User {
			err = p.ports.Operator.SetFriends(ctx, link.User, friend, true)
		}
		switch {
		case errors.Is(err, ports.ErrConflict):
			link.Blocked = append(link.Blocked, friend)
		case errors.Is(err, ports.ErrErased):
			link.Erased = append(link.Erased, friend)
		case errors.Is(err, ports.ErrRemoved):
			link.Ended = append(link.Ended, friend)
		case err != nil:
			return p.fail(err)
		}
	}
	return nil
}

func (p *publicAPI) noteSimilar(ctx context.Context, link *SignInLinkBody, user presence.PublicID) error {
	if p.ports.Administration == nil {
		return nil
	}
	other, err := p.ports.Administration.SimilarUser(ctx, user)
	if other != "" {
		link.Similar[user] = other
	}
	return err
}

func (p *publicAPI) cancelInvites(ctx context.Context, in *UserPath) (*struct{}, error) {
	user, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	if err := p.ports.SignIns.CancelInvites(ctx, user); err != nil {
		return nil, p.failKeys(err)
	}
	return nil, nil
}
