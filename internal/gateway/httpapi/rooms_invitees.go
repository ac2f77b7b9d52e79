package httpapi

import (
	"context"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// InviteesBody lists a peer's invitees. A kick of that peer removes them too.
type InviteesBody struct {
	Invitees []InviteeBody `json:"invitees" doc:"In the order of their entry"`
}

// InviteeBody is a person in a room.
type InviteeBody struct {
	User presence.PublicID `json:"user" example:"bob" doc:"The id of a user or a guest"`
	Name string            `json:"name,omitempty"`
}

type listInviteesInput struct {
	RoomPath
	User string `path:"user" example:"ann" doc:"The person to be kicked"`
}

func (p *publicAPI) listInvitees(ctx context.Context, in *listInviteesInput) (*struct{ Body InviteesBody }, error) {
	rooms, id, err := p.keeper(&in.RoomPath)
	if err != nil {
		return nil, err
	}
	who, err := model.ParseGuestID(in.User)
	if err != nil {
		return nil, edge.BadField("user", "user: %v", err)
	}
	all, err := rooms.Invitees(ctx, callerOf(ctx).id, id, presence.PublicID(who))
	if err != nil {
		return nil, p.failRoom(err)
	}
	body := InviteesBody{Invitees: make([]InviteeBody, len(all))}
	for i := range all {
		body.Invitees[i] = InviteeBody{User: all[i].Public, Name: all[i].Name}
	}
	return &struct{ Body InviteesBody }{body}, nil
}
