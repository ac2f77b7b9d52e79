package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// farFriends implements ports.Far over the users' actors.
type farFriends struct{ host *host.Host }

// farPort is nil unless presence.far is set.
func (n *Node) farPort() ports.Far {
	if !n.cfg.Presence.Far {
		return nil
	}
	return farFriends{n.host}
}

// Watch implements ports.Far. Like the calls of live, it waits while the shard is overloaded.
func (f farFriends) Watch(user presence.UserID, conn presence.ConnID, on bool) {
	to := actors.User(user)
	_ = f.host.Admit(context.Background(), to)
	f.host.Send(to, &actors.WatchFar{Conn: conn, On: on})
}

// Friends implements ports.Far. A user who is offline sees nobody.
func (f farFriends) Friends(ctx context.Context, user presence.UserID) ([]presence.Near, error) {
	answer, err := f.host.Ask(ctx, actors.User(user), func(ask actors.Ask) actors.Message { return &actors.ListFriends{Ask: ask} })
	if err != nil && !errors.Is(err, host.ErrNoActor) && !errors.Is(err, host.ErrStopped) {
		return nil, fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	}
	friends, _ := answer.([]presence.Near)
	return friends, nil
}
