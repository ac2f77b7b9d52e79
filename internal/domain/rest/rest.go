// Package rest decides how rarely a device at rest reports. The Go client applies it, and
// sdk/js/stills.js has the same rules.
package rest

import (
	"math"
	"time"
)

// Interval returns the time between a report and the next `still`. It starts at the server's
// fix interval, so that an arrival is confirmed soon, and grows with the time since the last fix.
// At its longest, two stills in a row can be lost before the position goes stale.
func Interval(sinceFix, fixInterval, staleAfter time.Duration) time.Duration {
	return max(fixInterval, min(sinceFix, staleAfter*3/10))
}

// Fix is what a device has measured. NaN stands for an unknown value.
type Fix struct {
	Lat, Lng float64 // degrees
	Accuracy float64 // metres
	Speed    float64 // m/s
	Battery  float64 // 0 to 1
}

const (
	settleMS    = 120_000 // a device is at rest after this long at one place
	walking     = 0.7     // m/s
	batteryStep = 0.05

	// A fix is at the same place within its accuracy, but between these bounds, in metres.
	leastNoise = 20
	mostNoise  = 100
)

// Filter finds the fixes that say nothing new. Its zero value is ready for use.
type Filter struct {
	anchor, sent Fix
	since        int64 // unix ms of the anchor; 0 = there is none
}

// Skip reports whether a fix is left out. It must see every fix, also while allowed is false.
func (f *Filter) Skip(fix Fix, nowMS int64, allowed bool) bool {
	if f.since == 0 || nowMS < f.since || fix.Speed >= walking || moved(f.anchor, fix) {
		f.anchor, f.since = fix, nowMS
	}
	sharper := f.sent.Accuracy > leastNoise && fix.Accuracy < f.sent.Accuracy/2
	news := sharper || math.Abs(fix.Battery-f.sent.Battery) >= batteryStep || moved(f.sent, fix)
	if allowed && !news && nowMS-f.since >= settleMS {
		return true
	}
	f.sent = fix
	return false
}

func moved(from, to Fix) bool {
	const metresPerDegree = 111_195
	noise := float64(leastNoise)
	if to.Accuracy > noise {
		noise = min(to.Accuracy, mostNoise)
	}
	east := math.Remainder(to.Lng-from.Lng, 360) * math.Cos(from.Lat*math.Pi/180)
	return math.Hypot(to.Lat-from.Lat, east)*metresPerDegree > noise
}
