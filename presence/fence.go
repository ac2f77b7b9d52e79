package presence

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
)

// Side says whether a user is at a place. Its values are stored.
type Side uint8

// The values of Side.
const (
	UnknownSide Side = iota // no fix has decided it since the place was set
	Outside
	Inside
)

// The rules of a Fence; see docs/alerts.md.
const (
	leastError   = 10  // metres; phones understate their error, or do not state it
	goodAccuracy = 100 // metres; a worse fix counts only together with a second one
	clearErrors  = 3   // 4.5 standard deviations, since an accuracy is a 68 % radius

	// DepartureDelay is how long a departure waits for a fix that contradicts it. It is longer
	// than the usual interval between fixes.
	DepartureDelay = Millis(45_000)
)

// ShareRevs are the revisions up to which an actor knew its user's shares at some moment.
// A friend whose share became exact later must not learn where the user was then.
type ShareRevs struct {
	All  uint64 // of the share with everyone
	AsOf uint32 // low bits
}

// Fence follows a user's fixes across the edge of one geofence. It crosses between nodes, so
// its fields are never renamed.
type Fence struct {
	ID     PlaceID
	At     geo.Point
	Radius float32
	Rev    uint64 // changes with At and Radius

	Side   Side
	TS     Millis    // of the fix that decided Side; earlier fixes are ignored
	Last   Millis    // of the last fix that was on Side
	Shares ShareRevs // when the user was last known to be on Side

	Pending Millis // of a fix on the other side that awaits confirmation; 0 = none
	Good    bool   // that fix is accurate enough for a rest to confirm it
	Due     Millis // when it counts without confirmation; 0 = never

	SeenAt geo.Point // the last fix, which must not confirm itself
	SeenTS Millis
}

// Format prints f without its position, whatever the verb.
func (f Fence) Format(s fmt.State, _ rune) { _, _ = fmt.Fprintf(s, "fence(side=%d)", f.Side) }

// Observe takes the user's position, and reports whether Cross must be called now.
func (f *Fence) Observe(p *Position, shares ShareRevs, now Millis) (crossed bool) {
	if p.TS < f.TS || p.Coarse() {
		return false
	}
	depth := float64(f.Radius) - geo.Distance(f.At, p.At)
	if (depth >= 0) == (f.Side == Inside) {
		f.Last, f.Shares = p.TS, shares
	}
	if p.TS == f.SeenTS && p.At == f.SeenAt {
		return false
	}
	f.SeenTS, f.SeenAt = p.TS, p.At
	side, clear := f.judge(depth, p.Accuracy)
	if side == UnknownSide || side == f.Side {
		f.Pending, f.Due = 0, 0
		return false
	}
	if f.Pending != 0 {
		return true
	}
	f.Pending, f.Good = p.TS, !(p.Accuracy > goodAccuracy)
	if f.Good && side == Outside {
		f.Due = now + DepartureDelay
	}
	return f.Side == UnknownSide || f.Good && clear && side == Inside
}

// judge returns the side that a fix speaks for, if any. depth is its distance inside the edge.
func (f *Fence) judge(depth float64, accuracy float32) (side Side, clear bool) {
	err, radius := float64(leastError), float64(f.Radius)
	if accuracy > leastError {
		err = float64(accuracy)
	}
	switch margin := clearErrors * err; {
	case depth >= margin:
		return Inside, true
	case depth >= radius/2 && err <= radius:
		return Inside, false
	case -depth >= margin, f.Side == UnknownSide && depth < 0 && err <= goodAccuracy:
		return Outside, true
	}
	return UnknownSide, false
}

// Confirmed reports whether Cross must be called although no second fix has come: the device
// rests at the pending fix, or a departure was not contradicted in time.
func (f *Fence) Confirmed(rests bool, now Millis) bool {
	return f.Pending != 0 && (rests && f.Good || f.Due != 0 && now >= f.Due)
}

// Cross moves the user to the side of the pending fix, and returns what is to be recorded.
func (f *Fence) Cross(shares ShareRevs) *Observation {
	o := &Observation{Kind: PlaceAlert, Place: f.ID, Rev: f.Rev, TS: f.Pending, Before: f.Last, Shares: shares}
	switch f.Side {
	case UnknownSide:
		o.On, o.Quiet = geo.Distance(f.At, f.SeenAt) <= float64(f.Radius), true
	case Outside:
		o.On = true
	case Inside:
		o.Shares = f.Shares // a departure reveals the stay
	}
	if f.Side = Outside; o.On {
		f.Side = Inside
	}
	f.TS, f.Last, f.Shares, f.Pending, f.Due = f.Pending, f.Pending, shares, 0, 0
	return o
}
