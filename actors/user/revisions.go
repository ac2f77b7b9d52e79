package user

import (
	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
)

// State.asOf is the only complete revision of a user's actor. All others are kept in 32 bits, as
// package revision describes, and messages bring complete ones (U27).

// learn notes that the store has reached rev. If that moves the floor, it converts all kept revisions.
func (s *State) learn(rev uint64) {
	was := s.asOf
	if rev <= was {
		return
	}
	s.asOf = rev
	if revision.Floor(rev) == revision.Floor(was) {
		return
	}
	convert := func(low *uint32) { *low = revision.Low(revision.Full(*low, was), rev) }
	convert(&s.read) // it is also the revision of all dormant friends
	convert(&s.allRev)
	for i := range s.active {
		convert(&s.active[i].rev)
	}
	if a := s.watching(); a != nil {
		convertShares(&a.Watchlist, was, rev)
	}
}

// convertShares converts the revisions of a list from one value of asOf to a later one.
func convertShares(w *model.Watchlist, from, to uint64) {
	widened := max(revision.Full(uint32(w.Widened), from), revision.Floor(from))
	w.Widened = revision.Shares(widened, 0, to)
	for i := range w.Fences {
		f := &w.Fences[i]
		for _, r := range [...]*model.ShareRev{&f.Shares, &f.Saved, &f.GapShares, &f.Reported} {
			*r = revision.Shares(revision.Full(uint32(*r), from), widened, to)
		}
	}
}

// keepRev learns rev, and returns its kept form.
func (s *State) keepRev(rev uint64) uint32 {
	s.learn(rev)
	return revision.Low(rev, s.asOf)
}

// fullRev returns a kept revision, or 0 if it is before the floor.
func (s *State) fullRev(low uint32) uint64 { return revision.Full(low, s.asOf) }

// newer reports whether rev comes after the revision that f has.
func (s *State) newer(rev uint64, f *friend) bool { return rev > s.fullRev(f.rev) }

// shareRev is the latest revision that the actor knows. All earlier changes are committed.
func (s *State) shareRev() model.ShareRev { return model.ShareRev(s.asOf) }

// verifyOld follows a change that was applied. One from before the floor may have replaced a later
// one from before the floor, so the store must decide.
func (t *turn) verifyOld(rev uint64) {
	if rev < revision.Floor(t.asOf) {
		t.onResync()
	}
}
