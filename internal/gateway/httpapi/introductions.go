package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// IntroduceBody names two friends of the caller.
type IntroduceBody struct {
	A string `json:"a" example:"ben" doc:"Is offered a friend request to b"`
	B string `json:"b" example:"clara"`
}

// IntroductionsBody lists the friend requests that the caller is offered.
type IntroductionsBody struct {
	Introductions []PersonBody `json:"introductions" doc:"At most 100, newest first"`
}

const noIntroductions = "introductions are not available on this server"

func (p *publicAPI) registerIntroductions() {
	const path = "/v1/me/introductions"
	call := p.userOperations(p.ports.OwnInvites != nil, noIntroductions)
	huma.Register(p.api, call("introduce", http.MethodPost, path, "Introduce two of my friends; needs auth.member_invites",
		"For 30 days, a sees b's name and id, and is offered a friend request to b. The response is the same whatever stands between the two, "+
			"including a block. A user keeps the 20 newest introductions from each friend."), p.introduce)
	huma.Register(p.api, call("list-introductions", http.MethodGet, path, "List suggested friends",
		"PUT /v1/me/friends/{user} sends the request, which then names the friend in via. The WebSocket's me message reports changes."), p.listIntroductions)
	huma.Register(p.api, call("dismiss-introduction", http.MethodDelete, path+"/{user}", "Dismiss an introduction", "Nobody is told."), p.dismissIntroduction)
}

func (p *publicAPI) introduce(ctx context.Context, in *struct{ Body IntroduceBody }) (*struct{}, error) {
	a, err := parseUser("a", in.Body.A)
	if err != nil {
		return nil, err
	}
	b, err := parseUser("b", in.Body.B)
	if err != nil {
		return nil, err
	}
	if a == b {
		return nil, edge.BadField("b", "a and b are the same user; name two friends")
	}
	if err := p.chargeFriend(ctx); err != nil {
		return nil, err
	}
	switch err := p.ports.OwnInvites.Introduce(ctx, callerOf(ctx).id, a, b); {
	case errors.Is(err, ports.ErrForbidden) && !errors.Is(err, ports.ErrBackendFriends):
		return nil, edge.NewProblem(http.StatusForbidden, wire.Forbidden, "users cannot introduce friends on this server; ask its operator to set auth.member_invites")
	case err != nil:
		return nil, p.fail(err)
	}
	return nil, nil
}

func (p *publicAPI) listIntroductions(ctx context.Context, _ *struct{}) (*struct{ Body IntroductionsBody }, error) {
	all, err := p.ports.OwnInvites.Introductions(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body IntroductionsBody }{IntroductionsBody{persons(all)}}, nil
}

func (p *publicAPI) dismissIntroduction(ctx context.Context, in *UserPath) (*struct{}, error) {
	other, err := p.otherUser(ctx, in)
	if err != nil {
		return nil, err
	}
	return nil, p.failIf(p.ports.OwnInvites.Dismiss(ctx, callerOf(ctx).id, other))
}

// parseIntroduced checks the member introduce of a request.
func parseIntroduced(names []string) (users []presence.PublicID, err error) {
	users = make([]presence.PublicID, len(names))
	for i, name := range names {
		if users[i], err = parseUser(fmt.Sprintf("introduce[%d]", i), name); err != nil {
			return nil, err
		}
	}
	return users, nil
}

// introducedBy returns the people that an invite introduces. Preview must have accepted the invite,
// because only it bounds the lookups that anyone can cause.
func (p *publicAPI) introducedBy(ctx context.Context, invite string) ([]model.Person, error) {
	if p.ports.OwnInvites == nil {
		return nil, nil
	}
	return p.ports.OwnInvites.IntroducedBy(ctx, invite)
}

// answerIntroductions sends the requests of a user who has redeemed an invite. If ticked is nil, they go to all.
func (p *publicAPI) answerIntroductions(ctx context.Context, user presence.UserID, introduced []model.Person, ticked []string) {
	var ask, dismiss []presence.PublicID
	for _, person := range introduced {
		if ticked == nil || slices.Contains(ticked, string(person.User)) {
			ask = append(ask, person.User)
		} else {
			dismiss = append(dismiss, person.User)
		}
	}
	if len(introduced) > 0 {
		p.ports.OwnInvites.Answer(ctx, user, ask, dismiss)
	}
}
