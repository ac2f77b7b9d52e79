package model

import "github.com/kith-nearby/kith/presence"

// Share is a mode with an optional end. Unless the user says what comes after the
// end, it never shows more than was meant: a share of `exact` or `area` ends in None, and a time of
// None ends in what was to last before it.
type Share struct {
	Mode  presence.Mode
	Until presence.Millis // 0 = no end
	Then  presence.Mode   // the mode from Until on; of None without an end, what the user shared before it
}

// NewShare returns the share that replaces before, from now on. then is the mode
// after until, if the user has said one.
func NewShare(mode presence.Mode, until presence.Millis, then *presence.Mode, before Share) Share {
	s := Share{Mode: mode, Until: until}
	switch {
	case until == 0 && mode != presence.None:
	case then != nil:
		s.Then = *then
	case until == 0:
		s.Then = before.Mode
		if before.Mode == presence.None {
			s.Then = before.Then
		}
	case mode == presence.None:
		s.Then = before.lasting()
	default:
		s.Then = presence.None
	}
	return s
}

// lasting is the mode in which s ends up. Only it may follow a time of None:
// what s is at some moment before its own end would then have no end.
func (s Share) lasting() presence.Mode {
	if s.Until != 0 {
		return s.Then
	}
	return s.Mode
}

// At returns the mode in force at now.
func (s Share) At(now presence.Millis) presence.Mode {
	if s.Until != 0 && now >= s.Until {
		return s.Then
	}
	return s.Mode
}

// From returns s as it stands from now on: without an end that has passed.
func (s Share) From(now presence.Millis) Share {
	if s.Until != 0 && now >= s.Until {
		return Share{Mode: s.Then}
	}
	return s
}

// Tighter returns the less revealing of two modes.
func Tighter(a, b presence.Mode) presence.Mode { return max(a, b) }

// Friendship is one friend of a user, as the store has it.
type Friendship struct {
	Friend presence.UserID
	Public presence.PublicID
	Mine   Share  // how the user shares with the friend
	Theirs Share  // how the friend shares with the user
	Rev    uint64 // rises with every change of this friendship, by either side
}
