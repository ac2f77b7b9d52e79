package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// ShareBody is how one user shares with another.
type ShareBody struct {
	Mode  string          `json:"mode" enum:"exact,area,none"`
	Until presence.Millis `json:"until,omitempty" doc:"When this mode ends, in Unix milliseconds; absent if it has no end"`
	Then  string          `json:"then,omitempty" enum:"exact,area,none" doc:"The mode after until. For none without an end, the previous mode, which is exact if absent"`
}

func shareBody(s model.Share) ShareBody {
	b := ShareBody{Mode: s.Mode.String(), Until: s.Until}
	if s.Until != 0 || s.Then != presence.Exact {
		b.Then = s.Then.String()
	}
	return b
}

// choice reads a share that the schema has accepted.
func (b *ShareBody) choice(now presence.Millis) (*ports.ShareChoice, error) {
	if b.Until != 0 && b.Until <= now {
		return nil, edge.WireProblem(wire.NewError(wire.BadTime, "share.until", "share.until is in the past; send Unix milliseconds."))
	}
	c := &ports.ShareChoice{Until: b.Until}
	for _, mode := range [...]presence.Mode{presence.Exact, presence.Area, presence.None} {
		if b.Mode == mode.String() {
			c.Mode = mode
		}
		if b.Then == mode.String() {
			c.Then = &mode
		}
	}
	return c, nil
}

// restricts reports whether b is anything but a lasting exact share, which is the default.
func (b *ShareBody) restricts() bool {
	return b != nil && (b.Mode != presence.Exact.String() || b.Until != 0)
}

// UserChangeBody is what the operator sets of a user.
type UserChangeBody struct {
	CardChangeBody
	Share *ShareBody `json:"share,omitempty" doc:"How the user shares with everyone; exact for a new user if absent. One that would reveal more than the current one gets 409"`
}

func (b *UserChangeBody) change(now presence.Millis) (c ports.UserChange, err error) {
	c.Card, err = b.CardChangeBody.change()
	if err == nil && b.Share != nil {
		c.Share, err = b.Share.choice(now)
	}
	return c, err
}

// UserPutBody creates or changes a user.
type UserPutBody struct {
	UserChangeBody
	Suspended bool `json:"suspended,omitempty" doc:"true suspends the user; false lifts no suspension"`
}

// UserBody is a user as the operator sees it.
type UserBody struct {
	User presence.PublicID `json:"user" example:"ann"`
	CardBody
	Created presence.Millis `json:"created" doc:"Unix milliseconds"`
	Share   ShareBody       `json:"share" doc:"How the user shares with everyone"`

	Suspended bool `json:"suspended,omitempty" doc:"Absent unless the user is suspended"`
}

// PutBody answers the creation of a user.
type PutBody struct {
	User    presence.PublicID `json:"user" example:"ann"`
	Created bool              `json:"created" doc:"Whether the user is new"`
}

// StatusBody is where a user stands.
type StatusBody struct {
	User     presence.PublicID `json:"user" example:"ann"`
	State    string            `json:"state" enum:"live,idle,stale,offline"`
	LastSeen presence.Millis   `json:"last_seen" doc:"Unix milliseconds; 0 if unknown"`
	Node     string            `json:"node" example:"n1" doc:"Empty when offline"`
}

// UserPath names a user in a path.
type UserPath struct {
	User string `path:"user" example:"ann" doc:"1 to 128 characters of A-Z a-z 0-9 . _ ~ @ | + : = ' -, percent-encoded"`
}

type presenceOutput struct {
	Partial string `header:"Kith-Partial" doc:"Nodes that did not answer, separated by commas; their users appear offline. Absent = the answer is complete"`
	Body    []StatusBody
}

type presenceInput struct {
	Body struct {
		Users []string `json:"users" maxItems:"1000" doc:"User ids; unknown users are reported as offline"`
	}
}

func (p *publicAPI) registerUsers() {
	op := p.operatorCall("put-user", http.MethodPut, "/v1/users/{user}", "Create a user, or update the name, colour and share")
	op.Responses = putResponses[PutBody](p, "The user already existed", "The user was created")
	huma.Register(p.api, withBody(op, cardBytes), p.putUser)
	huma.Register(p.api, p.operatorCall("get-user", http.MethodGet, "/v1/users/{user}", "Read a user"), p.getUser)
	huma.Register(p.api, p.operatorCall("erase-user", http.MethodDelete, "/v1/users/{user}", "Erase a user with friendships and history"), p.eraseUser)
	op = p.operatorCall("presence", http.MethodPost, "/v1/presence", "Read the presence of up to 1,000 users, in the order given")
	op = withBody(op, 1<<20) // 1 000 ids of 128 characters, each as \u0027 if the caller likes
	huma.Register(p.api, op, p.presence)
}

func (p *publicAPI) operatorCall(id, method, path, summary string) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary,
		Tags: []string{"operator"}, Security: needsKey, Middlewares: huma.Middlewares{p.asOperator},
	}
}

func parseUser(field, s string) (presence.PublicID, error) {
	id, err := presence.ParseExistingID(s)
	if err != nil {
		return "", edge.BadField(field, "%s: %v", field, err)
	}
	return id, nil
}

// existingUser is parseUser, but accepts a reserved id only if that user is stored.
func (p *publicAPI) existingUser(ctx context.Context, field, s string) (presence.PublicID, error) {
	id, err := parseUser(field, s)
	if err != nil || !id.Reserved() {
		return id, err
	}
	switch _, err := p.ports.Operator.GetUser(ctx, id); {
	case errors.Is(err, ports.ErrNotFound):
		return "", edge.BadField(field, "%s: %v", field, presence.ErrPublicID)
	case err != nil:
		return "", p.fail(err)
	}
	return id, nil
}

type putInput struct {
	UserPath
	Body *UserPutBody
}

func (p *publicAPI) putUser(ctx context.Context, in *putInput) (*putOutput[PutBody], error) {
	user, err := p.existingUser(ctx, "user", in.User)
	if err != nil {
		return nil, err
	}
	body := cmp.Or(in.Body, &UserPutBody{})
	change, err := body.change(p.millis())
	if err != nil {
		return nil, err
	}
	if body.Suspended && p.ports.Administration == nil {
		return nil, edge.BadField("suspended", "this server cannot suspend users; omit suspended")
	}
	created, err := p.ports.Operator.PutUser(ctx, user, change)
	if err == nil && body.Suspended {
		err = p.ports.Administration.SetSuspended(ctx, user, true)
	}
	if err != nil {
		return nil, p.fail(err)
	}
	return putResult(PutBody{User: user, Created: created}, created), nil
}

func (p *publicAPI) getUser(ctx context.Context, in *UserPath) (*struct{ Body UserBody }, error) {
	user, err := p.existingUser(ctx, "user", in.User)
	if err != nil {
		return nil, err
	}
	info, err := p.ports.Operator.GetUser(ctx, user)
	if err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body UserBody }{UserBody{User: info.User, CardBody: CardBody(info.Card), Created: info.Created, Share: shareBody(info.Share), Suspended: info.Access.Suspended}}, nil
}

func (p *publicAPI) eraseUser(ctx context.Context, in *UserPath) (*struct{}, error) {
	user, err := p.existingUser(ctx, "user", in.User)
	if err != nil {
		return nil, err
	}
	return nil, p.failIf(p.ports.Operator.EraseUser(ctx, user))
}

func (p *publicAPI) presence(ctx context.Context, in *presenceInput) (*presenceOutput, error) {
	users := make([]presence.PublicID, len(in.Body.Users))
	for i, s := range in.Body.Users {
		user, err := p.existingUser(ctx, fmt.Sprintf("users[%d]", i), s)
		if err != nil {
			return nil, err
		}
		users[i] = user
	}
	out := &presenceOutput{Body: make([]StatusBody, 0, len(users))}
	if len(users) == 0 {
		return out, nil
	}
	got, err := p.ports.Views.Presence(ctx, users)
	if partial := (*ports.PartialError)(nil); errors.As(err, &partial) {
		out.Partial = strings.Join(partial.Nodes, ", ")
	} else if err != nil {
		return nil, p.fail(err)
	}
	for _, s := range got {
		out.Body = append(out.Body, StatusBody{User: s.User, State: s.State.String(), LastSeen: s.LastSeen, Node: s.Node})
	}
	return out, nil
}
