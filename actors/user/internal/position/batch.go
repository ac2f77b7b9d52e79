package position

import (
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Candidates returns the last fix of a backlog. If the device's clock was set back within
// it, the fix of the latest time comes before that: which of the two is newer depends on
// what the device reported earlier. The last good fix and the last precise one are kept too.
func Candidates(backlog []model.Fix) (few []model.Fix) {
	var picked []int
	for i, fix := range slices.Backward(backlog) {
		switch {
		case fix.Nowhere():
		case len(picked) == 0:
			picked = append(picked, i)
		case fix.TS > backlog[picked[len(picked)-1]].TS && !fix.FarAhead():
			picked = append(picked[:1], i)
		}
	}
	for _, i := range [...]int{lastWithin(backlog, roughAccuracy), LastPrecise(backlog)} {
		if i >= 0 && !slices.Contains(picked, i) {
			picked = append(picked, i)
		}
	}
	slices.Sort(picked)
	for _, i := range picked {
		few = append(few, backlog[i])
	}
	return few
}

// LastPrecise returns the index of the latest fix that is not coarse and whose time is known, or -1.
func LastPrecise(backlog []model.Fix) int { return lastWithin(backlog, presence.CoarseAccuracy) }

func lastWithin(backlog []model.Fix, accuracy float32) int {
	best := -1
	for i := range backlog {
		if f := &backlog[i]; !(f.Accuracy > accuracy) && !f.Nowhere() && !f.FarAhead() && (best < 0 || f.TS >= backlog[best].TS) {
			best = i
		}
	}
	return best
}

// Receipt is what a batch contributes.
type Receipt struct {
	reports [2]Report
	n       int

	Duplicates, Outdated int  // fixes that are not live
	Late                 bool // even the newest fix is older than StaleAfter
}

// Reports returns what must be passed to Set.Report, in this order.
func (r *Receipt) Reports() []Report { return r.reports[len(r.reports)-r.n:] }

// Receive notes that a device has sent b, and selects the fixes that count. A still is a batch without
// fixes. overHTTP is set if b did not come through a socket.
func (s *Set) Receive(c *Context, b *model.Batch, overHTTP bool, r *Receipt) {
	i := s.add(c, b.Device)
	d := &s.All()[i]
	report := &r.reports[1]
	report.rests, report.power, report.device, report.previous = min(b.Rests, c.Now), b.Power, i, d.reported
	if d.learnInterval(c.Now, b.Every, overHTTP); overHTTP {
		d.Mark(closed, false)
	}
	at := s.sightedAt(c, i)
	sighted := at != geo.Point{}
	if n := len(b.Fixes); s.more != nil && n > 0 && b.Fixes[n-1].At == at {
		// A fix from history shows nobody. Its repetition must, as it does when it precedes the record.
		h := &s.more.histories[i]
		showsUser := h.recalled && c.Position == nil && b.Rests == 0
		sighted, h.recalled = sighted && !showsUser, false
	}
	if report.fix = d.newest(c.Now, b, sighted, r); report.fix == nil {
		if n := len(b.Fixes); report.rests == 0 || n > 0 && !vouchesFor(&b.Fixes[n-1], at) {
			return
		}
	} else if fix := c.betterThan(report.fix, b.Fixes); fix != nil && d.last < fix.TS && fix.TS <= min(report.fix.TS, c.Now) && c.Now-fix.TS < c.StaleAfter {
		r.reports[0], r.n = Report{fix: fix, device: i, previous: report.previous}, 1
	}
	if r.Late = report.fix != nil && c.Now-max(report.fix.TS, b.Rests) >= c.StaleAfter; r.Late {
		r.Outdated++
	}
	r.n++
}

// sightedAt returns where the sighting of a device is, or zero.
func (s *Set) sightedAt(c *Context, i int) geo.Point {
	switch {
	case s.more != nil:
		return s.more.histories[i].fix.At
	case s.first[0].Is(shown):
		return c.Position.At
	}
	return geo.Point{}
}

// unmeasured is Device.pause while Device.reported is not known to be the time of the last report.
const unmeasured = -1

// learnInterval learns how often d reports by itself. One long pause may be a tunnel, so the
// shorter of two in a row counts. It is forgotten over a day, since a device reports more often
// while it travels. Over HTTP the first pause counts too, because no connection keeps
// the user present until there is a second.
func (d *Device) learnInterval(now, every presence.Millis, overHTTP bool) {
	pause := int32(0)
	if d.reported != 0 && d.pause != unmeasured {
		pause = int32(min(max(now-d.reported, 0), model.LongestLasts))
	}
	usual := min(pause, max(d.pause, 0))
	if overHTTP && d.every == 0 {
		usual = pause
	}
	d.every = max(int32(every), usual, d.every-pause/64)
	d.pause, d.reported = pause, now
}

// betterThan returns a fix that counts although it is older than newest, or nil: a good
// one that may defer it, or a precise one if newest cannot decide a cell.
func (c *Context) betterThan(newest *model.Fix, backlog []model.Fix) *model.Fix {
	if !rough(newest) {
		return nil
	}
	if i := lastWithin(backlog, roughAccuracy); i >= 0 && c.betterUntil(&backlog[i], newest, assumedResting) > c.Now {
		return &backlog[i]
	}
	if i := LastPrecise(backlog); i >= 0 && newest.Coarse() {
		return &backlog[i]
	}
	return nil
}

// newest returns the fix of b that is newer than all from this device, or nil. A clock that runs
// ahead is taken at the server's time. A fix is then still not newer if neither its seq nor its
// own time is, until a fix shows that the clock was corrected. The server's clock may have been set
// back, which must not make all fixes old. A device without a sighting may repeat its last fix.
func (d *Device) newest(now presence.Millis, b *model.Batch, sighted bool, r *Receipt) (best *model.Fix) {
	last, seq, sent := min(d.last, now), d.seq, d.sent
	right := len(b.Fixes) > 0 && !b.Fixes[len(b.Fixes)-1].FarAhead()
	if !sighted || right && sent > last+model.Ahead {
		seq, sent = 0, 0 // many apps take their seq from the clock too
	}
	for i := range b.Fixes {
		fix := &b.Fixes[i]
		order := min(fix.TS, now)
		again := fix.Sent != 0 && fix.Sent <= sent && fix.Seq <= seq
		switch {
		case again && fix.Sent == sent && fix.Seq == seq, order == last && fix.Seq == seq && (sighted || best != nil):
			r.Duplicates++
		case right && fix.FarAhead(), fix.Nowhere(), again, order < last, order == last && fix.Seq < seq:
			r.Outdated++
		default:
			if best != nil {
				r.Outdated++
			}
			best, last, seq, sent = fix, order, fix.Seq, fix.Sent
		}
	}
	return best
}
