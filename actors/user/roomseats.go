package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// seatWait lists the full rooms that the user belongs to and waits to enter.
type seatWait struct {
	rooms []model.RoomKey // at most model.MaxRooms, which the store enforces
	at    presence.Millis // when to try again
}

// awaitSeat has the user enter a full room once it has a seat.
func (t *turn) awaitSeat(room model.RoomKey) {
	if t.cfg.RoomCheck == 0 {
		return
	}
	c := t.roomCalls()
	if c.seats == nil {
		c.seats = &seatWait{at: t.now + millis(t.cfg.RoomCheck)}
	}
	if !slices.Contains(c.seats.rooms, room) {
		c.seats.rooms = append(c.seats.rooms, room)
	}
	t.wakeBy(c.seats.at)
}

// checkSeats asks the store for the seats, if it is time and a device still wants them.
func (t *turn) checkSeats(c *roomCalls) {
	if c.seats == nil || t.now < c.seats.at {
		return
	}
	if t.conns > 0 || t.marked(tracked) {
		for _, room := range c.seats.rooms {
			t.out.Call(protocol.ResumeStays{User: t.id, Room: room})
		}
	}
	c.seats = nil
}

// onSeats takes in the result of a ResumeStays for one room, or a successful one for all.
func (t *turn) onSeats(request protocol.ResumeStays, m *actors.Result) {
	if m.Err != nil {
		t.awaitSeat(request.Room)
		return
	}
	for _, stay := range m.Value.([]model.Stay) {
		t.onJoin(&protocol.Join{Stay: stay, Full: stay.Visit == 0})
	}
}
