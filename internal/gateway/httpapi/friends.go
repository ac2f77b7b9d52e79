package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// FriendBody is one friend of a user, as the operator sees it.
type FriendBody struct {
	User  presence.PublicID `json:"user" example:"bob"`
	Share ShareBody         `json:"share" doc:"How the user in the path shares with this friend"`
}

// FriendsBody is all friends of a user.
type FriendsBody struct {
	Friends []FriendBody `json:"friends"`
}

// PairPath names two users in a path.
type PairPath struct {
	A string `path:"a" example:"ann" doc:"A user's id"`
	B string `path:"b" example:"bob" doc:"Another user's id"`
}

// RestoreQuery is the parameter of the calls that make friendships.
type RestoreQuery struct {
	Restore bool `query:"restore" doc:"Also restore friendships that one of the two users has ended"`
}

func (q RestoreQuery) context(ctx context.Context) context.Context {
	if q.Restore {
		return ending.Restore(ctx)
	}
	return ctx
}

type makeFriendsInput struct {
	PairPath
	RestoreQuery
}

type friendsInput struct {
	A string `path:"a" example:"ann" doc:"A user's id"`
}

// FriendListBody is all friends that a user is to have.
type FriendListBody struct {
	Friends []string `json:"friends" maxItems:"5000" doc:"User ids; duplicates are ignored, and an empty list ends all friendships"`
}

// ReplacedBody is the result of replacing a friend list.
type ReplacedBody struct {
	Added   int                 `json:"added"`
	Removed int                 `json:"removed"`
	Skipped []presence.PublicID `json:"skipped" doc:"Entries that did not become friends: the user does not exist or has 5,000 friends, or one of the two blocks the other, or has ended their friendship and restore is not set"`
}

type friendsOutput struct {
	ETag string `header:"ETag" doc:"For If-Match when the list is replaced. It changes with the friends and their shares"`
	Body FriendsBody
}

type replaceFriendsInput struct {
	A string `path:"a" example:"ann" doc:"A user's id"`
	RestoreQuery
	Body FriendListBody
}

func (p *publicAPI) registerFriends() {
	op := p.operatorCall("replace-friends", http.MethodPut, "/v1/users/{a}/friends", "Replace a user's friends, in one transaction")
	op.Middlewares = append(op.Middlewares, jsonBody, ifFriendsMatch)
	op.Parameters = append(op.Parameters, &huma.Param{
		Name: "If-Match", In: "header", Schema: &huma.Schema{Type: huma.TypeString},
		Description: "The ETag of the list that was read. If the list has changed since, the answer is 412 and nothing changes",
	})
	op.MaxBodyBytes, op.BodyReadTimeout = 1<<20, bodyWithin // 5,000 ids of 128 characters take 655 kB
	huma.Register(p.api, op, p.replaceFriends)
	huma.Register(p.api, p.operatorCall("make-friends", http.MethodPut, "/v1/users/{a}/friends/{b}", "Make two users friends"),
		func(ctx context.Context, in *makeFriendsInput) (*struct{}, error) {
			return nil, p.setFriends(in.context(ctx), &in.PairPath, true)
		})
	huma.Register(p.api, p.operatorCall("end-friends", http.MethodDelete, "/v1/users/{a}/friends/{b}", "End the friendship of two users"),
		func(ctx context.Context, in *PairPath) (*struct{}, error) { return nil, p.setFriends(ctx, in, false) })
	huma.Register(p.api, p.operatorCall("list-friends", http.MethodGet, "/v1/users/{a}/friends", "List a user's friends"), p.friends)
}

func (p *publicAPI) setFriends(ctx context.Context, in *PairPath, friends bool) error {
	a, err := p.existingUser(ctx, "a", in.A)
	if err != nil {
		return err
	}
	b, err := p.existingUser(ctx, "b", in.B)
	if err != nil {
		return err
	}
	if a == b {
		return edge.BadField("b", "the two users are the same; a user cannot be their own friend")
	}
	return p.failIf(p.ports.Operator.SetFriends(ctx, a, b, friends))
}

func (p *publicAPI) friends(ctx context.Context, in *friendsInput) (*friendsOutput, error) {
	a, err := p.existingUser(ctx, "a", in.A)
	if err != nil {
		return nil, err
	}
	list, err := p.ports.Operator.Friends(ctx, a)
	if err != nil {
		return nil, p.fail(err)
	}
	out := &friendsOutput{Body: FriendsBody{Friends: make([]FriendBody, 0, len(list))}}
	shares := make(map[presence.PublicID]model.Share, len(list))
	for _, f := range list {
		out.Body.Friends = append(out.Body.Friends, FriendBody{User: f.User, Share: shareBody(f.Share)})
		shares[f.User] = f.Share
	}
	out.ETag = friendsETag(shares)
	return out, nil
}

func (p *publicAPI) replaceFriends(ctx context.Context, in *replaceFriendsInput) (*struct{ Body ReplacedBody }, error) {
	user, err := p.existingUser(ctx, "a", in.A)
	if err != nil {
		return nil, err
	}
	if in.Body.Friends == nil { // null must not end all friendships
		return nil, missingField("friends")
	}
	friends := make([]presence.PublicID, len(in.Body.Friends))
	for i, s := range in.Body.Friends {
		field := fmt.Sprintf("friends[%d]", i)
		if friends[i], err = parseUser(field, s); err != nil {
			return nil, err
		}
		if friends[i] == user {
			return nil, edge.BadField(field, "%s: a user cannot be their own friend; remove this entry", field)
		}
	}
	if p.ports.FriendLists == nil {
		return nil, edge.Unavailable("this server cannot replace friend lists; change each friendship separately")
	}
	r, err := p.ports.FriendLists.ReplaceFriends(in.context(ctx), user, friends)
	if errors.Is(err, fence.ErrOutdated) {
		return nil, edge.NewProblem(http.StatusPreconditionFailed, wire.Conflict, "If-Match is not the current ETag of the friend list; read the list again, and send its ETag with the quotes")
	}
	if err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body ReplacedBody }{ReplacedBody{Added: r.Added, Removed: r.Removed, Skipped: append([]presence.PublicID{}, r.Skipped...)}}, nil
}
