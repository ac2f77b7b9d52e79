package sim

import (
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// viewer checks each frame that one person receives. It belongs to the goroutine that
// reads that person's connection.
type viewer struct {
	oracle *oracle
	person int32
	last   map[int32]int // by friend, the mark that was shown last
	quiet  time.Duration // since when this person has neither connected nor reported
	before time.Duration // since when what was sent may be under way
	wait   time.Duration
	radius float64 // metres
	exit   float64 // metres
	mine   []estimate
	other  []estimate
}

func newViewer(o *oracle, person int32) *viewer {
	return &viewer{oracle: o, person: person, last: map[int32]int{}}
}

// receive checks one change of the view. push is called with the time that a
// position took, from being reported to being shown.
func (v *viewer) receive(m kith.Friends, now time.Duration, push func(time.Duration)) {
	o := v.oracle
	t := o.tracks[v.person]
	// A frame can be checked only once, so the check allows for more delay.
	v.wait = o.lag.allow(now)
	v.before = now - 3*v.wait
	t.mu.Lock()
	v.mine = v.mine[:0]
	if t.settled(now-v.wait, moving) >= 0 { // else it may be where it was before the run
		v.mine = t.possible(v.before, v.mine)
	}
	unsure := t.unsure
	v.radius, v.exit = t.radius, t.exit
	v.quiet = t.since
	if t.n > 0 {
		v.quiet = max(v.quiet, t.at(t.n-1).sent)
	}
	t.mu.Unlock()
	if m.Full {
		clear(v.last)
	}
	for i := range m.Gone {
		if b, ok := v.friend(m.Gone[i].User, now); ok && !unsure {
			v.gone(b, m.Gone[i].Reason, now)
		}
	}
	for i := range m.Near {
		if b, ok := v.friend(m.Near[i].User, now); ok {
			v.near(b, &m.Near[i], m.Full, now, push)
		}
	}
}

// friend finds the simulated friend with this name. A name that is no friend's is a fault.
func (v *viewer) friend(name string, now time.Duration) (int32, bool) {
	o := v.oracle
	b, known := o.index[name]
	if !known && o.outsiders[name] {
		return 0, false
	}
	if known {
		if _, is := slices.BinarySearch(o.people.People[v.person].Friends, b); is {
			return b, true
		}
	}
	o.fault(ghost, "is not a friend", v.person, name, now)
	return 0, false
}

// near checks what is shown of a friend: a position that the friend reported
// and nothing older than before, at the right distance, not beyond the radius.
func (v *viewer) near(b int32, f *kith.Friend, full bool, now time.Duration, push func(time.Duration)) {
	o := v.oracle
	at := spotAt(f.Lat, f.Lng)
	t := o.tracks[b]
	t.mu.Lock()
	i, known := t.find(f.TS, at, o.began)
	var m mark
	if i >= 0 {
		m = *t.at(i)
	}
	atOnce := m.socket != 0 && m.socket == t.socket // else it may have waited for a connection
	t.mu.Unlock()
	last, before := v.last[b]
	var surely nearness
	if len(v.mine) > 0 {
		surely = nearnessOf(v.mine, []estimate{m.estimate}, v.radius, v.exit)
	}
	switch {
	case i < 0 && known:
		o.fault(wrong, "is shown at a position that was never reported", v.person, f.User, now)
		return
	case i < 0: // so old that it is forgotten
		return
	case m.is == late:
		o.fault(wrong, "is shown at the position of a late fix", v.person, f.User, now)
		return
	case before && i < last:
		o.fault(wrong, "moved back to an earlier position", v.person, f.User, now)
	case !v.distance(&m.vector, f):
		o.fault(wrong, "is shown at the wrong distance", v.person, f.User, now)
	case surely.beyond, f.DistanceM > max(v.exit, v.radius+maxExtension)+slop:
		o.fault(ghost, "is shown beyond the radius", v.person, f.User, now)
	case surely.waits && f.Entered && !full:
		o.fault(ghost, "enters without being clearly within the radius", v.person, f.User, now)
	}
	// A friend may enter because the viewer moved.
	caused := before && i > last && !f.Entered || f.Entered && m.sent > v.quiet
	if caused && atOnce && m.is == live {
		push(now - m.sent)
	}
	v.last[b] = max(i, last)
}

// distance reports whether the distance and the direction are those from
// somewhere that the viewer may be.
func (v *viewer) distance(at *vector, f *kith.Friend) bool {
	for i := range v.mine {
		d := metres(&v.mine[i].vector, at)
		if math.Abs(d-f.DistanceM) > slop+1e-6*d {
			continue
		}
		// Rounding moves a direction the more, the nearer a friend is.
		turn := math.Abs(math.Mod(bearing(&v.mine[i].vector, at)-f.Bearing+540, 360) - 180)
		if turn <= 0.1+degreesOf(slop, d) {
			return true
		}
	}
	return len(v.mine) == 0
}

// degreesOf is how much a step sideways turns the direction of somebody at a
// distance.
func degreesOf(step, distance float64) float64 {
	if distance <= step {
		return 180
	}
	return math.Asin(step/distance) * 180 / math.Pi
}

// gone checks the reason for which a friend leaves the view.
func (v *viewer) gone(b int32, reason string, now time.Duration) {
	o := v.oracle
	before := v.before
	t := o.tracks[b]
	t.mu.Lock()
	sure, open, since := t.surely(before), t.open, t.since
	early := !open && t.steady && !t.unsure && now-since < o.grace-v.wait
	v.other = t.possible(before, v.other[:0])
	t.mu.Unlock()
	delete(v.last, b)
	name := o.people.People[b].Name
	switch reason {
	case "away":
		if sure && len(v.mine) > 0 && nearnessOf(v.mine, v.other, v.radius, v.exit).stays {
			o.fault(wrong, "is reported as away but is in range", v.person, name, now)
		}
	case "offline":
		if sure || early {
			o.fault(wrong, "is reported as offline but is online", v.person, name, now)
		}
	case "stale":
		if sure {
			o.fault(wrong, "is reported as stale but is sending fixes", v.person, name, now)
		}
	default:
		o.fault(wrong, "is reported as "+reason, v.person, name, now)
	}
}
