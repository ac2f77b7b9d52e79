package model

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Side says whether a user is at a place. Its values are stored.
type Side uint8

// The values of Side.
const (
	UnknownSide Side = iota // no fix has decided it since the place was set
	Outside
	Inside
)

// The rules of Fence.Observe.
const (
	leastError   = 10  // metres; phones understate their error, or do not state it
	goodAccuracy = 100 // metres; a worse fix never counts alone
	passingSpeed = 2   // m/s; a fix this fast does not put the user inside a new place

	// ClearDepth is a Depth of 4.5 standard deviations, since an accuracy is a 68 % radius.
	ClearDepth = 3
	restDepth  = 2 // suffices if the device then rests

	// DepartureDelay is how long a departure waits for a fix that contradicts it. It is longer
	// than the usual interval between fixes.
	DepartureDelay = presence.Millis(45_000)
)

// ShareRev is the low bits of the latest revision that an actor knew at some moment. A friend
// whose share became exact later must not learn where the user was then.
type ShareRev uint32

// Before compares revisions as serial numbers (RFC 1982).
func (r ShareRev) Before(other ShareRev) bool { return int32(r-other) < 0 }

// Depth is the distance of p inside a circle, in units of its accuracy.
func Depth(centre geo.Point, radius float32, p *presence.Position) float32 {
	inside := radius - float32(geo.Distance(centre, p.At))
	if p.Accuracy > leastError {
		return inside / p.Accuracy
	}
	return inside / leastError
}

// Fence is a user's side of one geofence. It crosses between nodes, so its fields are never renamed.
//
// The server uses Observe only for the first side of a place, and neither Confirmed nor Stay.
type Fence struct {
	ID     PlaceID
	At     geo.Point
	Radius float32
	Rev    uint64 // changes with At and Radius

	Side   Side
	TS     presence.Millis // of the fix that decided Side; earlier fixes are ignored
	Last   presence.Millis // of the last fix that was on Side
	Shares ShareRev        // when the user was last known to be on Side
	Saved  ShareRev        // the value of Shares in the store

	Pending  presence.Millis // of the first of the consecutive fixes on the other side; 0 = none
	Wait     presence.Millis // how long after Pending the crossing counts, by the device's clock
	Due      presence.Millis // when it counts, by the server's clock; 0 = never
	SavedDue presence.Millis // the value of Due in the store

	Score  float32   // for Observe: the sum of the squared depths of consecutive fixes inside
	Rests  bool      // for Confirmed: a rest confirms the pending fix
	SeenAt geo.Point // the last fix given to Observe, which must not confirm itself
	SeenTS presence.Millis

	GapShares ShareRev // the value of Shares at Watchlist.GapFrom
	Assumed   bool     // Shares has advanced since the last report
	Reported  ShareRev // its value at that report, if so
}

// Format prints f without its position, whatever the verb.
func (f Fence) Format(s fmt.State, _ rune) { _, _ = fmt.Fprintf(s, "fence(side=%d)", f.Side) }

// Observe takes the user's position, and reports whether Cross must be called now.
func (f *Fence) Observe(p *presence.Position, shares ShareRev, now presence.Millis) (crossed bool) {
	if p.TS < f.TS || p.Coarse() {
		f.Rests = false // a rest would be at p, not at the pending fix
		return false
	}
	depth, good := Depth(f.At, f.Radius, p), !(p.Accuracy > goodAccuracy) // also if it is unknown
	if (depth >= 0) == (f.Side == Inside) {
		f.Last, f.Shares = p.TS, shares
	}
	if p.TS == f.SeenTS && p.At == f.SeenAt {
		return false
	}
	f.SeenTS, f.SeenAt = p.TS, p.At
	switch {
	case f.Side == UnknownSide && depth >= 0 && p.Speed >= passingSpeed:
	case f.Side == UnknownSide && (depth >= 1 || depth <= -ClearDepth || depth < 0 && good):
		f.Pending = p.TS
		return true
	case f.Side == Outside && depth >= 1:
		first := f.Pending == 0
		f.Pending, f.Score = p.TS, f.Score+depth*depth
		f.Rests = good && f.Score >= restDepth*restDepth
		return f.Score >= ClearDepth*ClearDepth && (good || !first)
	case f.Side != Inside || depth > -ClearDepth:
		f.Pending, f.Score, f.Due = 0, 0, 0
	case f.Pending != 0:
		return true
	default:
		if f.Pending, f.Rests = p.TS, good; good {
			f.Due = now + DepartureDelay
		}
	}
	return false
}

// Confirmed reports whether Cross must be called although no second fix has come: the device
// rests at the pending fix, or a departure was not contradicted in time.
func (f *Fence) Confirmed(rests bool, now presence.Millis) bool {
	return f.Pending != 0 && (rests && f.Rests || f.Due != 0 && now >= f.Due)
}

// Cross moves the user to the side of the pending fix, and returns what is to be recorded.
func (f *Fence) Cross(shares ShareRev) *Observation {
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
	f.Saved = shares
	f.TS, f.Last, f.Shares, f.Pending, f.Score, f.Due = f.Pending, f.Pending, shares, 0, 0, 0
	f.Wait, f.SavedDue = 0, 0
	return o
}

// Stay returns what is to be recorded if the user has been at the place since a share was
// widened, or nil. The next session needs that to tell those friends of the departure.
func (f *Fence) Stay(widened ShareRev) *Observation {
	if f.Side != Inside || !f.Saved.Before(widened) || f.Shares.Before(widened) {
		return nil
	}
	f.Saved = f.Shares
	return &Observation{Kind: PlaceAlert, Place: f.ID, Rev: f.Rev, TS: f.Last, Shares: f.Shares, Stays: true}
}
