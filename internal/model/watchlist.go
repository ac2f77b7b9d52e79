package model

import (
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/presence"
)

// Watchlist is what a user's actor watches for alerts, with what it last recorded. It crosses
// between nodes, so its fields are never renamed.
type Watchlist struct {
	Rev    uint64
	Fences []Fence
	Near   []NearWatch // in order of Friend
	SOS    bool
	Hides  bool // during the SOS, a share with one friend is not exact for good

	SOSDevice    DeviceID        // that has sent the SOS last; "" = not known
	SOSRequested presence.Millis // when the server received that request; 0 = not known

	AsOf    uint64   // a complete revision; each ShareRev of the list is at most 2³¹ older
	Widened ShareRev // of the last new friendship or share that may have become exact

	Battery     bool // a friend wants to know when it is low
	BatteryFine bool // no friend has been told so since it recovered

	// These are not stored.
	Stop Stop
	// GapFrom and GapTo are the times of the fixes around the latest silence, which a backlog may fill.
	GapFrom, GapTo presence.Millis
	Power          Power // of the leading device's last report
}

// NearWatch is a friend whose approach the user wants to know of.
type NearWatch struct {
	Friend presence.UserID
	Near   bool
}

// Empty reports whether there is nothing to watch.
func (w *Watchlist) Empty() bool { return len(w.Fences)+len(w.Near) == 0 && !w.SOS && !w.Battery }

// Clone returns a copy that shares no memory with w.
func (w *Watchlist) Clone() *Watchlist {
	c := *w
	c.Fences, c.Near = slices.Clone(w.Fences), slices.Clone(w.Near)
	return &c
}

// Observation is a change that a user's actor has seen. The store ignores repeats, decides
// who may know of it, and makes the alerts.
type Observation struct {
	Kind AlertKind
	User presence.UserID
	On   bool // arrived, came near, or the battery is low
	TS   presence.Millis

	// Of PlaceAlert and BatteryAlert.
	Shares     ShareRev
	AsOf       uint64            // a complete revision, at most 2³¹ later than Shares; 0 = the store's latest
	Everywhere bool              // friends may know at any distance
	InRange    []presence.UserID // otherwise only these may, in order

	// Of PlaceAlert.
	Place  PlaceID
	Rev    uint64          // Fence.Rev
	Before presence.Millis // the last fix on the previous side
	Quiet  bool            // the first side of a place is no event
	Stays  bool            // the side has not changed; with Quiet, it is known only up to TS, which may be earlier than stored
	// Pending and Due are those of the Fence, if Stays is set.
	Pending, Due presence.Millis
	// Covered is set if the user crossed a smaller place at the same time, so this one causes no notification.
	Covered bool

	Friend presence.UserID // of NearAlert; of SOSAlert, a new friend

	Fix, Cell *presence.Position // of SOSAlert: as `exact` and `area` friends see the user; nil = unchanged
	Waiting   *presence.Position // of SOSAlert: a jump or a rough fix that waits to replace Fix; nil = none
	Device    DeviceID           // of an SOSAlert that is On: its sender; "" = not known
	Repeat    bool               // of SOSAlert: friends who were told before are told again
	Withdraws bool               // of SOSAlert: friends from whom the user hides lose the position that they were told
}

// Format prints o without positions, whatever the verb.
func (o *Observation) Format(s fmt.State, _ rune) {
	_, _ = fmt.Fprintf(s, "observation(%s user=%d on=%t)", o.Kind, o.User, o.On)
}
