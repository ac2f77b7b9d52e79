package sqlstore

import (
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// An SOS may show a position from a restriction only if it is the sender's current one. One that was read
// back from history may not be, so it stays withheld from each friend whose restriction ended after it.
// So does a fix that a waiting one is about to replace; see soswaiting.go.

// storedFor returns the position that is stored for friends with a mode, or nil.
func (s *sosRow) storedFor(mode presence.Mode, user presence.PublicID) *presence.Position {
	if mode == presence.Area {
		return decodeFix(s.cell, user)
	}
	return decodeFix(s.fix, user)
}

// fromHistory reports whether a stored position is marked as read back from history.
func (s *sosRow) fromHistory() bool {
	return slices.ContainsFunc([]presence.Mode{presence.Exact, presence.Area}, func(mode presence.Mode) bool {
		p := s.storedFor(mode, "")
		return p != nil && p.State == presence.Offline
	})
}

// mayWithhold reports whether the end of a restriction can affect what a friend gets.
func (s *sosRow) mayWithhold() bool { return s.fromHistory() || s.waiting().Waiting != nil }

// sosViewer is a friend of the sender of an SOS.
type sosViewer struct {
	id       presence.UserID
	all, one model.Share // the sender's, with everyone and with this friend
}

// withholds reports whether the position of the SOS is kept from v.
func (s *sosRow) withholds(v sosViewer, lifts []model.Lift, now presence.Millis) bool {
	mode := sharing(v.all, v.one).Mode(now)
	p := s.storedFor(mode, "")
	if p == nil {
		return false
	}
	replaced := mode == presence.Exact && s.waiting().Waiting != nil
	if current := p.State != presence.Offline && !replaced; current {
		return false
	}
	for _, share := range []model.Share{v.all, v.one} {
		if expired := share.Mode > share.At(now); expired { // a job records that end later
			lifts = append(slices.Clip(lifts), model.Lift{Mode: share.Mode, At: share.Until})
		}
	}
	return slices.ContainsFunc(lifts, func(l model.Lift) bool {
		applies := l.Room == 0 && (l.Viewer == 0 || l.Viewer == v.id)
		return applies && l.Mode > mode && p.TS < l.At
	})
}

// withheld returns a copy of the SOS without its shown fix and its cell. The copy keeps the times.
// A waiting fix becomes its position.
func (s *sosRow) withheld() *sosRow {
	return &sosRow{since: s.since, pressed: s.pressed, fix: string(s.waiting().Waiting)}
}
