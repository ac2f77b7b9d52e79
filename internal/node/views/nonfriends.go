package views

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// withGuest explains two people of whom at least one is a guest, and who can therefore meet only in a room.
func (e Explainer) withGuest(ctx context.Context, v, u *party, now presence.Millis) (because string, places []string, err error) {
	g := either(u.User.ID.Guest(), u, v)
	lack, err := e.inRoom(ctx, g.stay.Room, v, u, now)
	if lack != "" {
		return fmt.Sprintf("%s is a guest of room %s, and %s", g.name, g.stay.ID, lack), nil, err
	}
	return g.name + " is a guest", []string{fmt.Sprintf("in room %s", g.stay.ID)}, err
}

// asStrangers says, as a further clause, why the viewer's list of strangers lacks the user.
// It returns "" if the list has the user, or if neither has opted in.
func (e Explainer) asStrangers(ctx context.Context, v, u *party, now presence.Millis) (string, error) {
	own, err := e.Places.Meeting(ctx, v.User.ID)
	if err != nil {
		return "", err
	}
	other, err := e.Places.Meeting(ctx, u.User.ID)
	if err != nil {
		return "", err
	}
	viewerIn, userIn := own.Until > now, other.Until > now
	switch {
	case v.Lists, !viewerIn && !userIn:
		return "", nil
	case !viewerIn || !userIn:
		return ", and " + either(viewerIn, u, v).name + " has not opted in to meet strangers", nil
	case own.Pool != other.Pool:
		return fmt.Sprintf(", and their pools of strangers differ: %s is %s, and %s is %s", v.name, poolOf(own), u.name, poolOf(other)), nil
	}
	return fmt.Sprintf(", and the list of strangers lacks %s, although both are %s", u.name, poolOf(own)), nil
}

func poolOf(m model.Meeting) string {
	return either(m.Pool == "", "public", fmt.Sprintf("in %q", m.Pool))
}
