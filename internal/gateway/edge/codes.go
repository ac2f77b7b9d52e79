package edge

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/domain/privilege"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

const upgrading = "This feature is unavailable until all nodes of the cluster are upgraded; try again later."

// portErrors says what clients see of the errors that ports return. The first
// that matches counts; what is not listed is an internal error.
var portErrors = []struct {
	err      error
	code     wire.Code
	field    string
	sentence string
}{
	{fence.ErrReplaced, wire.Conflict, "", "A later choice has replaced this one."},
	{fence.ErrReveals, wire.Conflict, "", "This choice arrived late, and would reveal more than the current setting; choose again."},
	{ports.ErrNotInRoom, wire.NotFound, "", "No such room, or you or the other person are not in it."},
	{ports.ErrRoomTaken, wire.Conflict, "room", "A room with this id already exists; choose another id or omit it."},
	{ports.ErrRoomFixed, wire.Conflict, "", "keep and kind are set when a room is created; omit them, or create another room."},
	{ports.ErrRoomKind, wire.BadField, "kind", "This node has no such kind; register it in node.Options.Kinds with the scope node.Room, or omit kind."},
	{ports.ErrNoSeat, wire.TooMany, "", "The room is full."},
	{ports.ErrRoomFull, wire.TooMany, "", "The room has reached its limit of 20 pins or 100 invites."},
	{ports.ErrInvite, wire.Unauthorized, "invite", "The invite has expired, is used up or revoked, or is for another room; ask for a new one."},
	{ports.ErrNoInvite, wire.Forbidden, "", "You need an invite to join this room; ask a member for one."},
	{ports.ErrPast, wire.BadTime, "until", "until is in the past."},
	{ports.ErrTooLate, wire.BadTime, "until", "until is more than 30 days ahead."},
	{ports.ErrNoOwner, wire.BadField, "owner", "owner must be the id of a user."},
	{ports.ErrNoRooms, wire.Unavailable, "", "Rooms are disabled on this server."},
	{ports.ErrNoStrangers, wire.Unavailable, "", "Meeting strangers is disabled on this server."},
	{model.ErrPool, wire.Forbidden, "pool", "The token's claim kith_pools does not list this pool; get a token or an invite that does, or leave the pool with an empty pool."},
	{ports.ErrUpgrading, wire.Unavailable, "", upgrading},
	{ports.ErrNoSuchStranger, wire.NotFound, "", "No such stranger; an id is valid for 48 hours, and only for the user who was shown it."},
	{greeting.ErrUnknown, wire.NotFound, "", "No such greeting; GET /v1/me/greetings lists yours."},
	{greeting.ErrUnanswered, wire.Conflict, "", "You can write again after the other person has replied."},
	{greeting.ErrFull, wire.TooMany, "", "A greeting holds 50 messages; friends can go on in a room."},
	{greeting.ErrNoRequest, wire.Conflict, "", "This greeting has no friend request for you to accept."},
	{greeting.ErrNoReplies, wire.Forbidden, "", "Replies to greetings are turned off on this server."},
	{ports.ErrGreetingLimit, wire.TooMany, "", "You can greet 20 people a day; try again tomorrow."},
	{greeting.ErrReportLimit, wire.TooMany, "id", "The person is blocked, but the report was not stored. You can report 20 people a day; report this one tomorrow from your list of blocks."},
	{ports.ErrLiftLimit, wire.TooMany, "", "You can lift five blocks a day; try again tomorrow."},
	{ports.ErrNotFriend, wire.NotFound, "", "You can introduce only your own friends; GET /v1/me lists them."},
	{ports.ErrNoFriendship, wire.NotFound, "", "You and this user are not friends. A restriction still applies if you become friends."},
	{ports.ErrRevealsMore, wire.Conflict, "share", "share would reveal more than the current one, which only the user can allow; omit it."},
	{ports.ErrNoLink, wire.NotFound, "", "No such link, or it has ended; GET /v1/me/links lists the active ones."},
	{ports.ErrRemoved, wire.Conflict, "", "One of the two users has ended this friendship. If both want it back, repeat the call with ?restore=true."},
	{ports.ErrNotFound, wire.NotFound, "", "No such user or request."},
	{ports.ErrConflict, wire.Conflict, "", ""},
	{ports.ErrTooMany, wire.TooMany, "", "The limit has been reached; remove some first."},
	{ports.ErrSuspended, wire.Forbidden, "", "This account is suspended."},
	{ports.ErrBackendFriends, wire.Forbidden, "", "Clients cannot request or accept friendships on this server; add friends through the app's backend."},
	{ports.ErrForbidden, wire.Forbidden, "", ""},
	{ports.ErrSelf, wire.BadField, "user", "user must not be your own id."},
	{ErrUnauthorized, wire.Unauthorized, "token", ""},
	{ports.ErrHeld, wire.Unavailable, "", "The choice could not be saved; repeat it. Meanwhile, for ten minutes, nobody is shown a new position of yours."},
	{privilege.ErrMissing, wire.Unavailable, "", "The server lacks a database privilege; its operator can find it with kith doctor."},
	{ports.ErrHistoryLeft, wire.Unavailable, "", "The user is erased, and nobody sees them. Their history is still being erased; the operator can repeat the call to wait for that."},
	{ports.ErrFixesQueued, wire.Unavailable, "", "The stored fixes are deleted, but a node may still store recent ones; repeat the call."},
	{credential.ErrEnded, wire.Unavailable, "", ""}, // the client gets the answer of its Pass instead
	{ports.ErrUnavailable, wire.Unavailable, "", ""},
	{context.DeadlineExceeded, wire.Unavailable, "", "The request timed out; try again later."},
	{context.Canceled, wire.Unavailable, "", ""},
}

// PortError is the client's view of what a port returned.
func PortError(err error) *wire.Error {
	if errors.Is(err, ports.ErrTooOften) {
		return wire.NewError(wire.TooMany, "", "")
	}
	if e, ok := errors.AsType[*greeting.UnnamedPoolError](err); ok {
		return wire.NewError(wire.Forbidden, "pool", "Send one of your pools ("+e.Quoted()+") as pool, or an empty pool to be listed in public.")
	}
	for _, row := range portErrors {
		if errors.Is(err, row.err) {
			e := wire.NewError(row.code, row.field, row.sentence)
			// A port's "too many" is a limit that is reached, which waiting does not cure.
			e.Temporary = e.Temporary && row.code != wire.TooMany && row.err != ports.ErrNoRooms && row.err != ports.ErrNoStrangers
			return e
		}
	}
	return wire.NewError(wire.Internal, "", "")
}
