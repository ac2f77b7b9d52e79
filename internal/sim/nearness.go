package sim

import "math"

// maxExtension is how far beyond the radius uncertainty may keep a friend in a view, in metres.
const maxExtension = 2000

// estimate is where a fix says that a person is.
type estimate struct {
	vector      vector
	uncertainty float64 // metres; 0 for a precise fix
}

// nearness is what holds for every pair of the positions that two people may have.
type nearness struct {
	within bool // clearly within the radius: the friend must be shown
	beyond bool // clearly beyond it: the friend must not be shown
	stays  bool // a friend who is shown must not leave
	waits  bool // uncertain, and not clearly within: a friend who is not shown must not enter
}

// nearnessOf applies the rule of docs/design/presence.md#who-is-near, for a view with these radii in metres.
func nearnessOf(a, b []estimate, radius, exit float64) nearness {
	all := nearness{within: true, beyond: true, stays: true, waits: true}
	for i := range a {
		for j := range b {
			distance := metres(&a[i].vector, &b[j].vector)
			uncertainty := math.Hypot(a[i].uncertainty, b[j].uncertainty)
			extended := radius + min(uncertainty, maxExtension)
			all.within = all.within && distance+uncertainty <= radius-slop
			all.beyond = all.beyond && distance > max(exit, extended)+slop
			all.stays = all.stays && distance < extended-slop
			all.waits = all.waits && uncertainty > 0 && distance+uncertainty > radius+slop
		}
	}
	return all
}
