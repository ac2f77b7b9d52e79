package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

func (p *publicAPI) registerOwnFriends() {
	const path, likeSocket = "/v1/me/friends/{user}", "The rules and limits are those of the WebSocket's friend message, so user may be the id of a received greeting. "
	op := p.userOperation("ask-friend", http.MethodPut, path, "Send a friend request, or accept one", true, "")
	op.Description = likeSocket + "GET /v1/me shows the result."
	huma.Register(p.api, op, p.askFriend)
	op = p.userOperation("drop-friend", http.MethodDelete, path, "Withdraw or decline a friend request, or remove a friend", true, "")
	op.Description = likeSocket + "A removal that has waited in an outbox belongs in POST /v1/me/choices, which takes its key and age."
	huma.Register(p.api, op, p.dropFriend)
}

// chargeFriend applies the limit that the caller's sockets have for friend messages.
func (p *publicAPI) chargeFriend(ctx context.Context) error {
	if wait := callerOf(ctx).most.Friends.Take(p.ports.Hub.At(p.cfg.Now()), edge.Befriending, 1); wait > 0 {
		return tooMany(wait)
	}
	return nil
}

// otherUser returns the user in the path of a call that counts as a friend message.
func (p *publicAPI) otherUser(ctx context.Context, in *UserPath) (presence.PublicID, error) {
	other, err := parseUser("user", in.User)
	if err != nil {
		return "", err
	}
	return other, p.chargeFriend(ctx)
}

func (p *publicAPI) askFriend(ctx context.Context, in *UserPath) (*struct{}, error) {
	other, err := p.otherUser(ctx, in)
	if err != nil {
		return nil, err
	}
	return nil, p.failIf(p.ports.Accounts.Friend(ctx, callerOf(ctx).id, ports.OpRequest, other)) // it accepts a request of the other user
}

func (p *publicAPI) dropFriend(ctx context.Context, in *UserPath) (*struct{}, error) {
	other, err := p.otherUser(ctx, in)
	if err != nil {
		return nil, err
	}
	ctx, cancel := p.outliveClient(ctx)
	defer cancel()
	for _, op := range [...]ports.FriendOp{ports.OpRemove, ports.OpDecline} {
		if err := p.ports.Accounts.Friend(ctx, callerOf(ctx).id, op, other); err != nil && !errors.Is(err, ports.ErrNotFound) {
			return nil, p.fail(err)
		}
	}
	return nil, nil
}
