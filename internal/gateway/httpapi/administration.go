package httpapi

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// UsersBody is a page of the list of users.
type UsersBody struct {
	Users   []ListedUserBody `json:"users" doc:"In byte order of id"`
	Next    string           `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
	Partial []string         `json:"partial,omitempty" doc:"Nodes that did not answer; their users appear offline"`
}

// ListedUserBody is a row of the list of users.
type ListedUserBody struct {
	User      presence.PublicID `json:"user" example:"ann"`
	Name      string            `json:"name" example:"Ann" doc:"Empty if the user has none"`
	State     string            `json:"state" enum:"live,idle,stale,offline"`
	LastSeen  presence.Millis   `json:"last_seen" doc:"Unix milliseconds of the last report; 0 = unknown"`
	Suspended bool              `json:"suspended"`
}

type listUsersInput struct {
	Cursor string `query:"cursor" maxLength:"256" doc:"The value of next on the previous page"`
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"Users per page"`
}

const laterTokens = "From then on, tokens with an earlier iat or without one get 401. " +
	"The response is delayed until the next whole second, so a token issued after it is valid."

func (p *publicAPI) registerAdministration() {
	call := func(id, method, path, summary, description string) huma.Operation {
		op := p.operatorCall(id, method, "/v1/users"+path, summary)
		op.Description = description
		if p.ports.Administration == nil {
			op.Middlewares = append(op.Middlewares, func(ctx huma.Context, _ func(huma.Context)) {
				p.refuse(ctx, edge.NewProblem(http.StatusNotFound, wire.NotFound, "this server does not support user administration"))
			})
		}
		return op
	}
	huma.Register(p.api, call("list-users", http.MethodGet, "", "List users", ""), p.listUsers)
	huma.Register(p.api, call("disconnect-user", http.MethodPost, "/{user}/disconnect", "Sign a user out everywhere",
		"Closes the user's sockets with 4001 and revokes their app and browser keys, invites, follow links and push subscriptions. "+laterTokens),
		p.administer(func(ctx context.Context, user presence.PublicID) error {
			return p.ports.Administration.Disconnect(ctx, user)
		}))
	suspend := func(on bool) func(context.Context, *UserPath) (*struct{}, error) {
		return p.administer(func(ctx context.Context, user presence.PublicID) error {
			return p.ports.Administration.SetSuspended(ctx, user, on)
		})
	}
	huma.Register(p.api, call("suspend-user", http.MethodPut, "/{user}/suspension", "Suspend a user",
		"Closes the user's sockets with 4001. All of their tokens, keys and invites get 403, and friends see them offline. Their follow links, room invites and invites for new users end."), suspend(true))
	huma.Register(p.api, call("resume-user", http.MethodDelete, "/{user}/suspension", "Lift a suspension",
		"Tokens, keys and invites that are otherwise valid work again."), suspend(false))
}

// administer returns the handler of a change to the user in the path.
func (p *publicAPI) administer(change func(context.Context, presence.PublicID) error) func(context.Context, *UserPath) (*struct{}, error) {
	return func(ctx context.Context, in *UserPath) (*struct{}, error) {
		user, err := parseUser("user", in.User)
		if err != nil {
			return nil, err
		}
		return p.noContent(change(ctx, user), "no such user")
	}
}

func (p *publicAPI) listUsers(ctx context.Context, in *listUsersInput) (*struct{ Body UsersBody }, error) {
	after, notBase64 := base64.RawURLEncoding.DecodeString(in.Cursor)
	if _, notID := presence.ParseExistingID(string(after)); in.Cursor != "" && (notBase64 != nil || notID != nil) {
		return nil, p.fail(ports.ErrBadCursor)
	}
	users, err := p.ports.Administration.ListUsers(ctx, presence.PublicID(after), in.Limit+1)
	if err != nil {
		return nil, p.fail(err)
	}
	page := UsersBody{Users: []ListedUserBody{}}
	if len(users) > in.Limit {
		users = users[:in.Limit]
		page.Next = base64.RawURLEncoding.EncodeToString([]byte(users[in.Limit-1].User))
	}
	ids := make([]presence.PublicID, len(users))
	for i, u := range users {
		ids[i] = u.User
	}
	states, err := p.ports.Views.Presence(ctx, ids)
	if partial, ok := errors.AsType[*ports.PartialError](err); ok {
		page.Partial = partial.Nodes
	} else if err != nil {
		return nil, p.fail(err)
	}
	for i, u := range users {
		page.Users = append(page.Users, ListedUserBody{u.User, u.Name, states[i].State.String(), max(u.Seen, states[i].LastSeen), u.Suspended})
	}
	return &struct{ Body UsersBody }{page}, nil
}
