package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// DeviceState is one device of a user.
type DeviceState struct {
	Device model.DeviceID
	Conn   model.ConnID    // 0 = not connected
	Last   presence.Millis // time of its newest fix; 0 = none
	Leads  bool            // the user's position follows it
	Rule   string          // the rule that has let it lead, or has last refused it; "" = none has
}

// Standing says how a friend who is online stands to a user.
type Standing uint8

// The standings.
const (
	StandsNear    Standing = iota // in the user's view
	StandsInRange                 // not in the view, but every fix of one is told to the other
	StandsFar                     // out of range
	StandsUnknown                 // has not said where
	StandsHidden                  // one of the two does not share with the other
)

var standingNames = [...]string{
	StandsNear: "near", StandsInRange: "in range", StandsFar: "far", StandsUnknown: "unknown", StandsHidden: "hidden",
}

func (s Standing) String() string { return standingNames[s] }

// FriendState is a friend who is online, as a user's actor knows them. It says
// where nobody is: Distance is a word.
type FriendState struct {
	User     presence.UserID
	Standing Standing
	Mine     presence.Mode   // how the user shares with them
	Heard    presence.Millis // when they last reported; 0 = not known, which it is of those in range only
	Distance string          // in powers of ten, and of those who are far only

	Uncertain bool // their position is within the radius, but not clearly
}

func (t *turn) deviceStates() []DeviceState {
	all := make([]DeviceState, len(t.devices()))
	for i := range all {
		d := &t.devices()[i]
		all[i] = DeviceState{Device: d.ID, Conn: d.Conn, Last: d.Last(), Leads: d == t.set.Leader(), Rule: t.set.Rule(d)}
	}
	return all
}

func (t *turn) friendStates() []FriendState {
	all := make([]FriendState, t.online())
	for i := range t.everyone() {
		f := &t.active[i]
		s := FriendState{User: f.id(), Standing: t.standing(f), Mine: t.modeTo(f)}
		if slot := &f.slot; slot.shown != nil && s.Standing != StandsHidden {
			s.Heard = slot.heard
		}
		if s.Standing == StandsInRange && t.to(f) <= float64(t.radius) {
			s.Uncertain = !t.clearlyWithin(t.radius, f.slot.shown, t.to(f))
		}
		if s.Standing == StandsFar {
			s.Distance = vague(geo.Distance(t.at, f.at))
		}
		all[i] = s
	}
	return all
}

func (t *turn) standing(f *friend) Standing {
	switch {
	case f.has(hides), t.modeTo(f) == presence.None:
		return StandsHidden
	case f.has(near):
		return StandsNear
	case !f.has(knows), !t.located:
		return StandsUnknown
	case f.has(follows | toldFollows):
		return StandsInRange
	}
	return StandsFar
}

// vague is a distance in metres as a word that tells nobody's place.
func vague(metres float64) string {
	switch {
	case metres < 100_000:
		return "tens of km"
	case metres < 1_000_000:
		return "hundreds of km"
	}
	return "thousands of km"
}
