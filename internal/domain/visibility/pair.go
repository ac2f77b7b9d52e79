package visibility

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Shares is how one user shares with another.
type Shares struct {
	All model.Share // with everyone
	One model.Share // with the other user
}

func (s Shares) at(t presence.Millis) presence.Mode {
	return model.Tighter(s.All.At(t), s.One.At(t))
}

// Pair describes a user and a viewer. A zero field restricts nothing, so a caller omits
// the rules that do not apply to it, or that its query has already applied.
type Pair struct {
	User, Viewer Shares
	// Limits are further restrictions of the user toward the viewer, in the form of model.Curb.
	// A past restriction (a lift) is a share that became exact at the time of its end.
	Limits []model.Share

	Mutual     bool // Viewer counts only if this is set
	Suspended  bool // either of the two
	NotFriends bool // rooms need no friendship, and do not set it
	Blocks     bool // the user blocks the viewer
	// BlockedBy is set if the viewer blocks the user by name. The block of a stranger must not
	// hide that stranger, or the viewer would learn who it is.
	BlockedBy bool
}

// Reason says why a viewer may not see a user.
type Reason string

// The reasons, in order of precedence.
const (
	Suspended    Reason = "suspended"
	Blocked      Reason = "blocked"
	NotFriends   Reason = "not_friends"
	Hidden       Reason = "hidden"
	ViewerHidden Reason = "viewer_hidden"
	Visible      Reason = "visible"
)

// Earliest stands for a time before the end of every timed share. With it, a restriction
// that has run out applies until the store has recorded its end.
const Earliest = presence.Millis(0)

// Mode returns how precisely the viewer may see a position that is taken now.
func (p Pair) Mode(now presence.Millis) presence.Mode { return p.ModeOf(now, now) }

// ModeOf returns how precisely the viewer may now see a position of the time taken.
func (p Pair) ModeOf(taken, now presence.Millis) presence.Mode {
	mode, _ := p.decide(taken, now)
	return mode
}

// Why returns the first reason for which ModeOf is None, or else Visible.
func (p Pair) Why(taken, now presence.Millis) Reason {
	_, why := p.decide(taken, now)
	return why
}

func (p *Pair) decide(taken, now presence.Millis) (presence.Mode, Reason) {
	mode := model.Tighter(p.User.at(taken), p.User.at(now))
	for _, limit := range p.Limits {
		mode = Tightest(mode, limit.At(taken), limit.At(now))
	}
	switch {
	case p.Suspended:
		return presence.None, Suspended
	case p.Blocks, p.BlockedBy:
		return presence.None, Blocked
	case p.NotFriends:
		return presence.None, NotFriends
	case mode == presence.None:
		return presence.None, Hidden
	case p.Mutual && p.Viewer.at(now) == presence.None:
		return presence.None, ViewerHidden
	}
	return mode, Visible
}

// Tightest combines decisions that must all hold, such as those for several viewers.
func Tightest(modes ...presence.Mode) (tightest presence.Mode) {
	for _, mode := range modes {
		tightest = model.Tighter(tightest, mode)
	}
	return tightest
}

// DuringGrace returns how precisely the viewer may see a position from before a hide while its grace
// period runs. The hide does not count yet, but a share of an area does.
func (p Pair) DuringGrace(now presence.Millis) presence.Mode {
	shares := p.User
	p.User, p.Viewer, p.Limits = Shares{}, Shares{}, nil
	if overridden := p.Mode(now) == presence.None; overridden { // Y2
		return presence.None
	}
	if shares.All.At(now) == presence.Area || shares.One.At(now) == presence.Area {
		return presence.Area
	}
	return presence.Exact
}
