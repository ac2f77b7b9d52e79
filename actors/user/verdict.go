package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// What one fix says about a place: its side, and how long a crossing waits for another fix.
const (
	overhang    = 100 // metres that the circle of a fix inside a place may extend beyond the edge
	exitMargin  = 50  // metres beyond the edge within which a user has not left, at least
	townSpeed   = 17  // m/s; a faster device is not about to stop
	strayFactor = 30  // by which a departure waits longer while its only fix may be a stray

	// forever is the wait of a crossing that silence does not confirm. It is stored like any other.
	forever = presence.Millis(10 * 365 * 24 * 3_600_000)
)

// endless allows for the difference between the clocks, which is part of a stored wait.
func endless(f *model.Fence) bool { return f.Pending != 0 && f.Wait > forever/2 }

// longer is the wait that lets a device send one more rare report.
func longer(wait presence.Millis) presence.Millis { return wait * 5 / 3 }

// within reports whether a fix that is out metres beyond an edge is inside. It tolerates an overhang,
// since fixes indoors are often about as vague as a place is wide.
func within(out float64, fix *model.Fix) bool {
	return out <= 0 && out+position.AccuracyOf(fix) <= overhang
}

// verdict returns the side of a place that a fix is on, or UnknownSide if its circle of accuracy
// leaves that undecided. The app's own regions and the user's other places can decide such a fix.
func (t *placeTurn) verdict(f *model.Fence, fix *model.Fix, region model.Region) model.Side {
	out, reach, margin := beyond(f, fix.At), position.AccuracyOf(fix), 0.0
	if f.Side == model.Inside {
		reach, margin = 2*reach, exitMargin
	}
	if fix.Accuracy > position.UsableAccuracy || f.Side == model.Outside && t.named != "" && t.named != f.ID {
		region = model.NoRegion
	}
	switch {
	case out > max(reach, margin), out > 0 && (position.ByHand(fix) || region == model.LeftRegion || t.nextDoor(f, fix)):
		return model.Outside
	case within(out-margin, fix), region == model.InRegion && f.Side == model.Inside, t.enters(f, region):
		return model.Inside
	}
	return model.UnknownSide
}

// enters reports whether the app has entered the region of a place that the user is not in yet.
func (t *placeTurn) enters(f *model.Fence, region model.Region) bool {
	return region == model.InRegion && f.ID == t.named && f.Side == model.Outside
}

// nextDoor reports whether a fix is in a place beside f. One that surrounds f does not count, nor
// one that the user is in together with f.
func (t *placeTurn) nextDoor(f *model.Fence, fix *model.Fix) bool {
	return slices.ContainsFunc(t.Fences, func(other model.Fence) bool {
		return (f.Side == model.Outside || other.Side == model.Outside) && within(beyond(&other, fix.At), fix) && beyond(&other, f.At) > 0
	})
}

// decides reports whether a fix says more than that the user is still outside. A rough fix that
// does not is skipped, so that it cannot take the place of the last good one.
func (t *placeTurn) decides(fix *model.Fix) bool {
	return slices.ContainsFunc(t.Fences, func(f model.Fence) bool {
		if t.resumes(&f, fix, model.NoRegion) {
			return true
		}
		side := t.verdict(&f, fix, model.NoRegion)
		return side == model.Inside || side == model.Outside && (f.Side != model.Outside || f.Pending != 0)
	})
}

// waitAfter returns the wait for a crossing, given a fix on the other side.
func (t *placeTurn) waitAfter(f *model.Fence, fix *model.Fix, region model.Region) presence.Millis {
	wait, interval := t.usualWait(f), fix.TS-t.Stop.Last
	leaves, lone := f.Side == model.Inside, f.Pending == 0
	switch {
	case wait == 0, position.ByHand(fix):
		return 0
	case t.unconfirmedAt(fix.At):
		return forever
	case !lone && (leaves || fix.TS-f.Pending >= wait):
	case t.outOfReach(fix), !leaves && fix.Speed > townSpeed:
		return forever
	case !lone:
	case leaves && mayStray(f, fix, region), !leaves && interval <= wait && t.travels(fix) && t.straysFromPlace(fix, region):
		return wait * strayFactor
	case !leaves && wait < interval && interval <= 2*wait && t.travels(fix):
		return longer(wait) // the device travels and reports rarely, so its next fix should decide
	}
	return wait
}

// mayStray reports whether a lone fix outside a place looks like a wrong cell or Wi-Fi position.
func mayStray(f *model.Fence, fix *model.Fix, region model.Region) bool {
	return fix.Accuracy > position.UsableAccuracy || region != model.LeftRegion && !(fix.Speed >= position.WalkingSpeed) && beyond(f, fix.At) <= position.BeyondStray
}

// straysFromPlace reports whether a fix is the first outside a place of the user's, and doubted there.
func (t *placeTurn) straysFromPlace(fix *model.Fix, region model.Region) bool {
	return region != model.InRegion && slices.ContainsFunc(t.Fences, func(f model.Fence) bool {
		return f.Side == model.Inside && beyond(&f, t.Stop.At) <= 0 && beyond(&f, fix.At) > 0 && mayStray(&f, fix, region)
	})
}

// travels reports whether the way from the previous fix is too long for a walk.
func (t *placeTurn) travels(fix *model.Fix) bool {
	return t.afterGoodFix() && geo.Distance(t.Stop.At, fix.At) > position.TravelSpeed*position.Seconds(fix.TS-t.Stop.Last)
}

// afterGoodFix reports whether the previous fix is known, and good enough to measure a way from.
func (t *placeTurn) afterGoodFix() bool {
	return t.Stop.At != geo.Point{} && t.Stop.Best <= position.UsableAccuracy
}

// outOfReach reports whether the way from the previous fix is too long for the speed that a fix
// states. The device may have been faster in between, and more so in a long interval.
func (t *placeTurn) outOfReach(fix *model.Fix) bool {
	if t.cfg.MaxSpeed == 0 || !t.afterGoodFix() {
		return false
	}
	const braking = 0.5 // m/s²
	speed, elapsed := float64(townSpeed), position.Seconds(fix.TS-t.Stop.Last)
	if fix.Speed > townSpeed {
		speed = float64(fix.Speed)
	}
	way := geo.Distance(t.Stop.At, fix.At) - position.AccuracyOf(fix) - float64(t.Stop.Best)
	return way > min(speed+braking*elapsed/2, t.cfg.MaxSpeed)*elapsed
}
