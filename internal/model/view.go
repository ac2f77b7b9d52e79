package model

import (
	"fmt"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// LongestLasts is the longest that a report of a device that reports seldom holds.
const LongestLasts = presence.Millis(3600 * 1000)

// Lasts is how long a report holds of a device that usually reports after every:
// two may be lost. It counts where it is longer than stale_after.
func Lasts(every presence.Millis) presence.Millis { return min(3*every, LongestLasts) }

// StateAt is the one rule of expiry, used by every view: what a user who
// reported last at heard is at now, by the server's clock. still says that the
// last report was a Still; lasts is what Lasts says of the device.
func StateAt(now, heard presence.Millis, still bool, staleAfter, lasts presence.Millis) presence.State {
	switch {
	case now >= StaleAt(heard, staleAfter, lasts):
		return presence.Stale
	case still:
		return presence.Idle
	}
	return presence.Live
}

// StaleAt is when StateAt turns Stale.
func StaleAt(heard, staleAfter, lasts presence.Millis) presence.Millis {
	return heard + max(staleAfter, lasts)
}

// Reason says why a friend left a view.
type Reason uint8

// The reasons.
const (
	Away       Reason = iota // farther than the exit radius
	Silent                   // no report for stale_after ("stale")
	Left                     // the last connection closed ("offline")
	Hidden                   // the viewer hides, and so does not see them
	Unfriended               // no longer friends
)

var reasonNames = [...]string{Away: "away", Silent: "stale", Left: "offline", Hidden: "hidden", Unfriended: "unfriended"}

func (r Reason) String() string { return reasonNames[r] }

// Reasons lists every Reason, for metrics.
func Reasons() []Reason { return []Reason{Away, Silent, Left, Hidden, Unfriended} }

// Near is one friend in a view, as pushed to a client.
type Near struct {
	Position *presence.Position
	Distance float32 // metres
	Bearing  float32 // degrees in [0, 360)
	Entered  bool    // true only on the transition
}

// Gone is one friend who left a view.
type Gone struct {
	User   presence.PublicID
	Reason Reason
}

// Change is what a client must change in its view. Full replaces all before.
type Change struct {
	Full bool
	Near []Near
	Gone []Gone
	Self *Self // nil = unchanged
	// Exposure is for connections that watch what their user allows; nil = unchanged.
	Exposure *Exposure
	// Far changes the list of friends beyond the radius; nil = unchanged. In it, Away
	// means that the friend has crossed the radius inwards.
	Far *Change
}

// Welcome answers a new connection.
type Welcome struct {
	Session    Session
	Radius     float32 // metres within which a friend enters the view
	ExitRadius float32 // metres beyond which a friend leaves it
}

// ExitRadius is how far a friend who is in a view of the given radius may go
// before leaving it: farther than the radius, so that one on the edge does not
// flicker.
func ExitRadius(radius float32) float32 {
	if wider := 1.05 * radius; wider > radius+50 { // max is slower, because of its rules for NaN and -0
		return wider
	}
	return radius + 50
}

// String counts the change without positions.
func (c *Change) String() string {
	var b strings.Builder
	if c.Full {
		b.WriteString("full")
	}
	for _, n := range c.Near {
		fmt.Fprintf(&b, " near(%s %s %s", n.Position.User, n.Position.State, n.Position.Precision)
		if n.Entered {
			b.WriteString(" entered")
		}
		b.WriteByte(')')
	}
	for _, g := range c.Gone {
		fmt.Fprintf(&b, " gone(%s %s)", g.User, g.Reason)
	}
	return strings.TrimSpace(b.String())
}

// Notice tells a client of something that happened between two users.
type Notice struct {
	Kind NoticeKind
	User presence.PublicID
	Me   *Me // of Changed, which has no User

	Lookout  *Lookout // of Looked, which has no User
	Stranger bool     // of Requested: they met as strangers
	Alert    *Alert   // of Alerted: a PlaceAlert or an SOSAlert about User

	Greeting *Greeting         `cbor:",omitempty"` // of Requested by a stranger; may be nil
	Via      presence.PublicID `cbor:",omitempty"` // of Requested: the friend who has introduced them; "" = none
}

// NoticeKind says which.
type NoticeKind uint8

// The notices.
const (
	Requested NoticeKind = iota // a friend request has arrived
	Accepted                    // a friend request of mine was accepted
	Removed                     // a friend removed me
	Changed                     // my own settings or people have changed
	Renamed                     // somebody whom I see has another name or colour
	Looked                      // what I am shown of strangers has changed, or is due
	Alerted                     // a friend arrived or left, or an SOS has changed
	Offered                     // the places that friends offer me have changed
)
