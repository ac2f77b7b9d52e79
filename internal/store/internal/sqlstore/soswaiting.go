package sqlstore

import (
	"encoding/json"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// While a jump or a rough fix waits, an SOS shows the fix before it. A friend whose restriction ends may get
// only the latest fix, so the waiting one is stored too. It shares the column sos.fix with the shown one:
// release 0.10 ignores it there, and removes it with the next position.

// waitingFix is the part of sos.fix that is not a storedFix.
type waitingFix struct {
	Waiting json.RawMessage   `json:",omitempty"` // a storedFix
	Told    []presence.UserID `json:",omitempty"` // the friends who have been sent it
}

func (w *waitingFix) position() *presence.Position { return decodeFix(string(w.Waiting), "") }

// has reports whether a friend has been sent p as the waiting fix. p may be nil.
func (w *waitingFix) has(friend presence.UserID, p *presence.Position) bool {
	if p == nil || !slices.Contains(w.Told, friend) {
		return false
	}
	sent := w.position()
	return sent.At == p.At && sent.TS == p.TS
}

// shownFix returns the column sos.fix without the waiting fix.
func (s *sosRow) shownFix() string { return encodeFix(decodeFix(s.fix, "")) }

func (s *sosRow) waiting() (w waitingFix) {
	if json.Unmarshal([]byte(s.fix), &w) != nil || w.position() == nil {
		return waitingFix{}
	}
	return w
}

// withWaiting returns the column sos.fix for a shown fix, whose own waiting one is replaced by w.
func withWaiting(fix string, w waitingFix) string {
	column := struct {
		storedFix
		waitingFix
	}{waitingFix: w}
	if json.Unmarshal([]byte(fix), &column.storedFix) != nil {
		return fix
	}
	text, _ := json.Marshal(column) // cannot fail on integers
	return string(text)
}

// fixAfter returns the column sos.fix with the fixes of o, unless they are older.
func (s *sosRow) fixAfter(o *model.Observation) string {
	if o.Fix == nil {
		return s.fix
	}
	w := s.waiting()
	// The session that made the fix wait is lost, so nothing else would end the wait.
	if sessionLost := o.Fix.State == presence.Offline && o.Waiting == nil; sessionLost && w.Waiting != nil {
		return later(string(w.Waiting), o.Fix)
	}
	fix := later(s.shownFix(), o.Fix)
	if fix != s.shownFix() {
		w = waitingFix{}
	}
	outdated := decodeFix(fix, "").TS > o.Fix.TS
	if waiting := encodeFix(o.Waiting); waiting != "" && waiting != string(w.Waiting) && !outdated {
		w = waitingFix{Waiting: json.RawMessage(waiting)}
	}
	return withWaiting(fix, w)
}

// noteToldOfWaiting records that some friends have been sent the waiting fix, if there is one.
func (s *sosRow) noteToldOfWaiting(friends []presence.UserID) {
	if w := s.waiting(); w.Waiting != nil {
		w.Told = slices.Compact(slices.Sorted(slices.Values(append(w.Told, friends...))))
		s.fix = withWaiting(s.fix, w)
	}
}
