package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/model"
)

const (
	maxUnread   = 64   // reports; one more replaces the oldest
	maxFollowed = 1000 // fixes of one report; earlier ones are skipped
)

// trailState is the reports that alerts have not seen yet. Those that begin a session wait for
// the user's places and devices to be read.
type trailState struct {
	trail *[]*model.Batch // a pointer keeps extra in its size class
}

func (s *trailState) empty() bool { return s.trail == nil }

func (s *trailState) takeTrail() (reports []*model.Batch) {
	if s.trail != nil {
		reports, s.trail = *s.trail, nil
	}
	return reports
}

// noteTrail keeps a report for alerts. One without fixes is a still.
func (t *turn) noteTrail(b *model.Batch) {
	x := t.more()
	earlier := x.takeTrail()
	x.trail = new(append(earlier[max(0, len(earlier)-maxUnread+1):], b))
	// A backlog that does not locate the user causes no read by itself.
	if i := position.LastPrecise(b.Fixes); i >= 0 && t.now-b.Fixes[i].TS < longestLate && !t.marked(listRead) && x.syncing == nil && !x.unread {
		t.sync()
	}
}

// carriedTrail returns the newest of the waiting reports, for the next home.
func (s *State) carriedTrail() (reports []model.Batch) {
	if s.extra == nil || s.extra.trail == nil {
		return nil
	}
	room := maxFollowed // for all reports together
	for _, b := range slices.Backward(*s.extra.trail) {
		if room == 0 {
			break
		}
		report := *b
		report.Fixes = b.Fixes[max(0, len(b.Fixes)-room):]
		room -= len(report.Fixes)
		reports = append(reports, report)
	}
	slices.Reverse(reports)
	return reports
}

// notePosition keeps the present position for places that have not seen its report.
func (t *turn) notePosition(power model.Power) {
	if d := t.set.Leader(); d != nil && !t.jumping() && t.hasPrecise() && !t.marked(restored|late) && t.fresh() {
		t.noteTrail(&model.Batch{Device: d.ID, Fixes: []model.Fix{position.FixOf(t.position)}, Power: power})
		if t.still {
			t.noteTrail(&model.Batch{Device: d.ID, Rests: t.heard})
		}
	}
}

// wantsTrail reports whether alerts may need the user's reports.
func (s *State) wantsTrail() bool {
	a := s.watching()
	return !s.marked(listRead) || a != nil && !a.Empty()
}

// followTrail applies the waiting reports to the places and the battery.
func (t *placeTurn) followTrail() {
	for _, b := range t.extra.takeTrail() {
		if d := t.set.Leader(); d != nil && d.ID == b.Device && len(b.Fixes) > 0 {
			t.Power = b.Power
		}
		guide := t.set.Guide()
		if len(t.Fences) == 0 || guide != nil && guide.ID != b.Device {
			continue
		}
		for i := max(0, len(b.Fixes)-maxFollowed); i < len(b.Fixes); i++ {
			if fix := b.Fixes[i]; t.now-max(fix.TS, b.Rests) < longestLate && !fix.Nowhere() && (!fix.FarAhead() || i == len(b.Fixes)-1) {
				t.admitFix(&fix, b)
			}
		}
		if b.Rests != 0 {
			t.followRest(b.Rests)
		}
	}
	if t.orderAt != 0 && t.now >= t.orderAt {
		t.followUnordered()
	}
	t.wakeBy(t.orderAt)
}
