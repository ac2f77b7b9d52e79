package loader

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Counsel implements builtin.Counsel over the store.
type Counsel struct {
	Store store.Database
	Now   func() time.Time
	Flush func(context.Context) error // writes this node's queued positions of kept rooms
	Sync  func(context.Context) error // delivers the committed changes to this node's actors
}

// Consult does what a room wishes.
func (c Counsel) Consult(ctx context.Context, key model.RoomKey, w *protocol.RoomWish) *protocol.Consulted {
	answer, now := &protocol.Consulted{Wish: w}, presence.Millis(c.Now().UnixMilli())
	switch w.What {
	case protocol.ServeRoom:
		var room model.Room
		room, answer.Tenure, answer.Err = c.Store.ServeRoom(ctx, key, now)
		answer.Room = &room
		if answer.Err == nil && (room.Keep || answer.Tenure > 1) { // a drain leaves messages without Keep too
			answer.Messages, answer.Err = c.Store.RoomMessages(ctx, key)
		}
		c.readMembers(ctx, now, answer)
	case protocol.ReadCurbs:
		c.admit(ctx, key, now, answer)
	case protocol.ReadRoster:
		var r store.Roster
		r, answer.Err = c.Store.Roster(ctx, key, now)
		answer.Room, answer.Tenure, answer.Present = &r.Room, r.Tenure, r.Present
		c.readMembers(ctx, now, answer)
	case protocol.ReadMembers:
		answer.Members, answer.Err = c.readSome(ctx, key, now, w)
	case protocol.SaveMessages:
		answer.Tenure, answer.Err = c.Store.SaveRoomMessages(ctx, key, w.Tenure, w.Messages, w.Oldest)
	case protocol.NoteAbsent:
		answer.Err = c.Store.Absent(ctx, key, w.Visits)
	}
	if errors.Is(answer.Err, store.ErrNotFound) {
		return &protocol.Consulted{Wish: w, Gone: true}
	}
	return answer
}

// readMembers completes an answer that has the room.
func (c Counsel) readMembers(ctx context.Context, now presence.Millis, a *protocol.Consulted) {
	if a.Err != nil {
		return
	}
	if a.Room.Keep {
		_ = c.Flush(ctx) // on failure, the room shows older positions
	}
	a.Members, a.Err = c.Store.RoomMembers(ctx, a.Room.Key, a.Wish.Visits, now)
	if a.Err != nil || len(a.Members) < store.MaxListed {
		return
	}
	// The list may be incomplete, and the room takes a named member who is missing to have left.
	var named []model.RoomMember
	named, a.Err = c.Store.SomeRoomMembers(ctx, a.Room.Key, a.Wish.Members, nil, now)
	a.Members = append(slices.DeleteFunc(a.Members, func(m model.RoomMember) bool {
		return slices.ContainsFunc(named, func(n model.RoomMember) bool { return n.User == m.User })
	}), named...)
}

// readSome reads single members. Before a viewer enters, the room must also have heard of all
// withdrawals so far, since it shows the other members as it has read them earlier.
func (c Counsel) readSome(ctx context.Context, key model.RoomKey, now presence.Millis, w *protocol.RoomWish) ([]model.RoomMember, error) {
	if len(w.Viewers) > 0 {
		if err := c.Sync(ctx); err != nil {
			return nil, err
		}
	}
	_ = c.Flush(ctx) // on failure, the room shows older positions
	return c.Store.SomeRoomMembers(ctx, key, w.Members, w.Viewers, now)
}

// admit checks a peer against the store, since a kick can overtake a Join, and reads the
// peer's curbs.
func (c Counsel) admit(ctx context.Context, key model.RoomKey, now presence.Millis, a *protocol.Consulted) {
	// Curbs omit people who have left. The roster is read later, so it omits them too.
	if a.Curbs, a.Err = c.Store.Curbs(ctx, key, a.Wish.User); a.Err != nil {
		return
	}
	roster, err := c.Store.Roster(ctx, key, now)
	if a.Present, a.Err = roster.Present, err; err != nil || roster.Present[a.Wish.User] == a.Wish.Visit {
		return
	}
	a.Stay, a.Err = c.Store.Admit(ctx, key, a.Wish.User, now)
	if a.Outsider, a.Full = errors.Is(a.Err, store.ErrForbidden), errors.Is(a.Err, store.ErrNoSeat); a.Outsider || a.Full {
		a.Err = nil
	}
}

// ResumeStays returns the rooms that a user is still in.
func (c Counsel) ResumeStays(ctx context.Context, r protocol.ResumeStays) ([]model.Stay, error) {
	now := presence.Millis(c.Now().UnixMilli())
	if r.Room != 0 {
		return c.Store.Reseat(ctx, r.User, r.Room, now)
	}
	stays, err := c.Store.Resume(ctx, r.User, now)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	full, err := c.Store.Reseat(ctx, r.User, 0, now)
	return append(stays, full...), err
}
