package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// RoomBody is a room.
type RoomBody struct {
	Room     presence.RoomID   `json:"room" example:"ride"`
	Name     string            `json:"name,omitempty" example:"Sunday ride"`
	Owner    presence.PublicID `json:"owner,omitempty" example:"ann" doc:"Absent if all members have left"`
	Role     string            `json:"role,omitempty" enum:"owner,member,guest" doc:"The caller's role"`
	Left     bool              `json:"left,omitempty" doc:"The caller has left the room, and owns it until a member joins"`
	Open     bool              `json:"open" doc:"Whether anyone who knows the id may join"`
	Capacity int               `json:"capacity" doc:"Maximum number of people present"`
	Created  presence.Millis   `json:"created" doc:"Unix milliseconds"`
	Until    presence.Millis   `json:"until" doc:"When the room ends, in Unix milliseconds"`
	Peers    int               `json:"peers" doc:"Number of people present"`
	Pins     []PinBody         `json:"pins" doc:"The room's pins, such as a meeting point"`
	Keep     bool              `json:"keep,omitempty" doc:"Whether the room stores its last messages and its members' last positions"`
	Kind     string            `json:"kind,omitempty" doc:"The kind of the room's actor"`
}

// PinBody is a point that belongs to a room.
type PinBody struct {
	Key  string  `json:"key"`
	Lat  float64 `json:"lat"`
	Lng  float64 `json:"lng"`
	Name string  `json:"name,omitempty"`
}

// RoomPutBody says what a room is to be.
type RoomPutBody struct {
	Owner    *string          `json:"owner,omitempty" example:"ann" doc:"The owner of a new room; required with an API key, and not allowed otherwise"`
	Name     *string          `json:"name,omitempty" doc:"At most 64 characters"`
	Open     *bool            `json:"open,omitempty" doc:"Whether anyone who knows the id may join; false by default for a new room"`
	Capacity *int             `json:"capacity,omitempty" doc:"2 to 1,000; 100 by default"`
	Until    *presence.Millis `json:"until,omitempty" doc:"When the room ends, in Unix milliseconds: at most 30 days ahead; by default in 24 hours"`
	Keep     *bool            `json:"keep,omitempty" doc:"Store the last 100 messages and each member's last position until the room ends. Only at creation"`
	Kind     *string          `json:"kind,omitempty" doc:"A kind of room actor that the embedding program has registered. Only at creation, and with an API key"`
}

// InviteBody is an invite to be made.
type InviteBody struct {
	Role  string          `json:"role,omitempty" enum:"member,guest" doc:"The role of users who join a private room with this invite; guest by default"`
	Until presence.Millis `json:"until,omitempty" doc:"Unix milliseconds; absent = until the room ends"`
	Uses  int             `json:"uses,omitempty" doc:"Maximum number of uses; unlimited if absent"`
}

// InvitedBody is a new invite.
type InvitedBody struct {
	Invite string `json:"invite"`
	URL    string `json:"url" doc:"Opens the map page in the room. With until or uses, it does not contain the room's id"`
}

// RoomsBody is a page of rooms.
type RoomsBody struct {
	Rooms []RoomBody `json:"rooms"`
	Next  string     `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
}

// RoomPath names a room in a path.
type RoomPath struct {
	Room string `path:"room" example:"ride" doc:"1 to 64 characters of A-Z a-z 0-9 . _ ~ @ -"`
}

var needsEither = []map[string][]string{needsUser[0], needsKey[0]}

const roomBytes = 8 << 10 // more than any body of these calls takes

func (p *publicAPI) registerRooms() {
	call := func(id, method, path, summary string) huma.Operation {
		return huma.Operation{
			OperationID: id, Method: method, Path: path, Summary: summary,
			Tags: []string{"rooms"}, Security: needsEither, Middlewares: huma.Middlewares{p.asEither},
		}
	}
	op := withBody(call("put-room", http.MethodPut, "/v1/rooms/{room}", "Create or update a room"), roomBytes)
	op.Description = "The token's user owns the room; with an API key, set owner. If a scoped key creates the room, the owner's position is off there until the owner joins or turns it on. In an update, absent fields are unchanged."
	op.Responses = putResponses[RoomBody](p, "The room already existed", "The room was created")
	huma.Register(p.api, op, p.putRoom)
	huma.Register(p.api, call("get-room", http.MethodGet, "/v1/rooms/{room}", "Read a room"), p.getRoom)
	huma.Register(p.api, call("close-room", http.MethodDelete, "/v1/rooms/{room}", "End a room"), p.closeRoom)
	op = withBody(call("invite-to-room", http.MethodPost, "/v1/rooms/{room}/invites", "Create an invite to a room"), roomBytes)
	op.DefaultStatus = http.StatusCreated
	huma.Register(p.api, op, p.inviteToRoom)
	op = call("list-room-invitees", http.MethodGet, "/v1/rooms/{room}/peers/{user}/invitees", "List the people whom a kick would also remove")
	op.Description = "They are in the room only through this user's invites, directly or through each other's. With a user token, only the room's owner may ask."
	huma.Register(p.api, op, p.listInvitees)
	huma.Register(p.api, call("list-rooms", http.MethodGet, "/v1/rooms", "List my rooms, or all rooms with an API key"), p.listRooms)
}

// keeper returns who keeps rooms here, and the room that is meant.
func (p *publicAPI) keeper(path *RoomPath) (ports.RoomKeeper, presence.RoomID, error) {
	id, err := presence.ParseRoomID(path.Room)
	if err != nil {
		return nil, "", edge.BadField("room", "room: %v", err)
	}
	if p.ports.Rooms == nil {
		return nil, "", p.fail(ports.ErrNoRooms)
	}
	return p.ports.Rooms, id, nil
}

// failRoom is fail for calls about rooms.
func (p *publicAPI) failRoom(err error) *edge.Problem {
	if e := edge.PortError(err); e.Code == wire.TooMany { // not 429: waiting does not help
		return edge.NewProblem(http.StatusConflict, wire.TooMany, "a user can own at most %d rooms and join at most %d, and a room can have at most %d invites", model.MaxRooms, model.MaxRooms, model.MaxInvites)
	}
	return p.fail(err)
}

type putRoomInput struct {
	RoomPath
	Body *RoomPutBody
}

func (p *publicAPI) putRoom(ctx context.Context, in *putRoomInput) (*putOutput[RoomBody], error) {
	rooms, id, err := p.keeper(&in.RoomPath)
	if err != nil {
		return nil, err
	}
	by := callerOf(ctx).id
	put, err := in.Body.room(by)
	if err != nil {
		return nil, err
	}
	info, created, err := rooms.PutRoom(ctx, by, id, put)
	if err != nil {
		return nil, p.failRoom(err)
	}
	return putResult(roomBody(&info, by), created), nil
}

func (b *RoomPutBody) room(by presence.UserID) (put ports.RoomPut, err error) {
	if b == nil {
		return put, nil
	}
	put = ports.RoomPut{Open: b.Open, Capacity: b.Capacity, Until: b.Until, Keep: b.Keep, Kind: b.Kind}
	if b.Kind != nil && by != 0 {
		return put, edge.BadField("kind", "kind requires an API key")
	}
	if b.Name != nil {
		name, bad := wire.RoomName(*b.Name)
		if bad != nil {
			return put, edge.WireProblem(bad)
		}
		put.Name = &name
	}
	if c := b.Capacity; c != nil && (*c < model.MinCapacity || *c > model.MaxCapacity) {
		return put, edge.BadField("capacity", "capacity must be from %d to %d", model.MinCapacity, model.MaxCapacity)
	}
	if b.Until != nil && *b.Until < wire.MinTime {
		return put, edge.WireProblem(wire.NewError(wire.BadTime, "until", "until is out of range; send Unix milliseconds."))
	}
	if b.Owner == nil {
		return put, nil
	}
	if by != 0 {
		return put, edge.BadField("owner", "owner requires an API key; with a user token, that user owns the room")
	}
	put.Owner, err = parseUser("owner", *b.Owner)
	return put, err
}

func roomBody(r *ports.RoomInfo, by presence.UserID) RoomBody {
	b := RoomBody{
		Room: r.Room.ID, Name: r.Room.Name, Owner: r.Owner, Open: r.Room.Open, Capacity: r.Room.Capacity,
		Created: r.Room.Created, Until: r.Room.Until, Peers: r.Peers, Pins: make([]PinBody, len(r.Room.Spots)),
		Keep: r.Room.Keep, Kind: r.Room.Kind,
	}
	if by != 0 {
		b.Role, b.Left = r.Role.String(), r.Left
	}
	for i, s := range r.Room.Spots {
		lat, lng := s.At.Degrees()
		b.Pins[i] = PinBody{Key: s.Key, Lat: lat, Lng: lng, Name: s.Name}
	}
	return b
}

func (p *publicAPI) getRoom(ctx context.Context, in *RoomPath) (*struct{ Body InspectedRoomBody }, error) {
	rooms, id, err := p.keeper(in)
	if err != nil {
		return nil, err
	}
	by := callerOf(ctx).id
	info, err := rooms.Room(ctx, by, id)
	if err != nil {
		return nil, p.failRoom(err)
	}
	body := InspectedRoomBody{RoomBody: roomBody(&info, by)}
	if by == 0 && info.Room.Kind != "" && p.ports.RoomActors != nil {
		actor, err := p.ports.RoomActors.InspectActor(ctx, &info.Room)
		if err != nil {
			return nil, p.failRoom(err)
		}
		body.Actor = roomActorBody(&actor)
	}
	return &struct{ Body InspectedRoomBody }{body}, nil
}

func (p *publicAPI) closeRoom(ctx context.Context, in *RoomPath) (*struct{}, error) {
	rooms, id, err := p.keeper(in)
	if err != nil {
		return nil, err
	}
	if err := rooms.CloseRoom(ctx, callerOf(ctx).id, id); err != nil {
		return nil, p.failRoom(err)
	}
	return nil, nil
}

type inviteInput struct {
	RoomPath
	Body *InviteBody
}

func (p *publicAPI) inviteToRoom(ctx context.Context, in *inviteInput) (*struct{ Body InvitedBody }, error) {
	rooms, id, err := p.keeper(&in.RoomPath)
	if err != nil {
		return nil, err
	}
	var i ports.RoomInvite
	if b := in.Body; b != nil {
		if b.Uses < 0 || b.Uses > wire.MaxInviteUses {
			return nil, edge.BadField("uses", "uses must be from 1 to %d", wire.MaxInviteUses)
		}
		i = ports.RoomInvite{Until: b.Until, Uses: b.Uses}
		if b.Role == presence.MemberRole.String() {
			i.Role = presence.MemberRole
		}
	}
	done, err := rooms.InviteTo(ctx, callerOf(ctx).id, id, i)
	if err != nil {
		return nil, p.failRoom(err)
	}
	return &struct{ Body InvitedBody }{InvitedBody{Invite: done.Invite, URL: done.URL}}, nil
}

type listRoomsInput struct {
	Cursor string `query:"cursor" doc:"The value of next on the previous page"`
}

func (p *publicAPI) listRooms(ctx context.Context, in *listRoomsInput) (*struct{ Body RoomsBody }, error) {
	if p.ports.Rooms == nil {
		return nil, p.fail(ports.ErrNoRooms)
	}
	by := callerOf(ctx).id
	all, next, err := p.ports.Rooms.ListRooms(ctx, by, in.Cursor)
	if err != nil {
		return nil, p.failRoom(err)
	}
	body := RoomsBody{Rooms: make([]RoomBody, len(all)), Next: next}
	for i := range all {
		body.Rooms[i] = roomBody(&all[i], by)
	}
	return &struct{ Body RoomsBody }{body}, nil
}
