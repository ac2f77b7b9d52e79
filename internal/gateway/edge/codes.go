package edge

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/wire"
)

// portErrors says what clients see of the errors that ports return. The first
// that matches counts; what is not listed is an internal error.
var portErrors = []struct {
	err      error
	code     wire.Code
	field    string
	sentence string
}{
	{ports.ErrNotInRoom, wire.NotFound, "", "There is no such room, or you are not in it, or the peer is not."},
	{ports.ErrRoomTaken, wire.Conflict, "room", "A room has this id already; choose another, or leave it out."},
	{ports.ErrNoSeat, wire.TooMany, "", "The room is full."},
	{ports.ErrRoomFull, wire.TooMany, "", "The room has reached its limit of 20 pins or 100 invites."},
	{ports.ErrInvite, wire.Unauthorized, "invite", "The invite has ended or was used up, or is not for this room; ask for a new one."},
	{ports.ErrPast, wire.BadTime, "until", "until has passed."},
	{ports.ErrTooLate, wire.BadTime, "until", "until is more than 30 days ahead."},
	{ports.ErrNoOwner, wire.BadField, "owner", "owner must be the id of a user."},
	{ports.ErrNoRooms, wire.Unavailable, "", "This node does not serve rooms."},
	{ports.ErrNoStrangers, wire.Unavailable, "", "This node does not serve strangers."},
	{ports.ErrNotFound, wire.NotFound, "", "There is no such user, or nothing to answer."},
	{ports.ErrConflict, wire.Conflict, "", ""},
	{ports.ErrTooMany, wire.TooMany, "", "There can be no more of these; remove some first."},
	{ports.ErrForbidden, wire.Forbidden, "", ""},
	{ports.ErrSelf, wire.BadField, "user", "user is the user of this connection; name another."},
	{ErrUnauthorized, wire.Unauthorized, "token", ""},
	{ports.ErrUnavailable, wire.Unavailable, "", ""},
	{context.DeadlineExceeded, wire.Unavailable, "", "This took too long; try again later."},
	{context.Canceled, wire.Unavailable, "", ""},
}

// PortError is the client's view of what a port returned.
func PortError(err error) *wire.Error {
	if errors.Is(err, ports.ErrTooOften) {
		return wire.NewError(wire.TooMany, "", "")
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
