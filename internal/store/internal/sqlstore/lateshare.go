package sqlstore

import (
	"cmp"
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// shareUpdate returns what becomes of a stored share.
type shareUpdate func(ctx context.Context, tx Tx, was model.Share) (newShare, error)

// newShare is the result of a shareUpdate.
type newShare struct {
	model.Share
	// interrupted says that the user has restricted the share for a time that is over. Friends
	// must then not learn of the visits in a backlog, as if the store had known in time.
	interrupted bool
	expired     bool  // the share that it replaces has run out
	refusal     error // for the caller, after the commit
	ended       []model.Lift
}

// chooseShare returns the context and the update for a share that a user sets. friend is 0 for everyone.
func chooseShare(caller context.Context, user, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (context.Context, shareUpdate) {
	c := &choice{caller: caller, user: user, topic: shareTopic, other: friend, protective: mode != presence.Exact || until != 0, mayReveal: mode != presence.None}
	return c.context(), func(ctx context.Context, tx Tx, was model.Share) (newShare, error) {
		is := newShare{Share: model.NewShare(mode, until, then, was)}
		now := choiceTime(caller)
		expired := until != 0 && until <= now
		switch err := c.admit(ctx, tx); {
		case errors.Is(err, fence.ErrReplaced):
			is.Share, is.refusal = was, err
		case err != nil:
			return is, err
		case expired:
			is.Share, _ = narrow(was, model.NewShare(is.Then, 0, nil, was), now)
			c.late = true
		case c.late:
			is.Share, is.refusal = narrow(was, is.Share, now)
		}
		if is.refusal == nil {
			c.record(tx)
		}
		is.interrupted = c.protective && is.Share == was && was.Mode == presence.Exact && (expired || is.refusal != nil)
		is.ends(was, now)
		if mode != presence.Exact && (expired || is.refusal != nil) {
			is.ended = append(is.ended, model.Lift{Mode: mode, At: min(cmp.Or(until, now), now)})
		}
		return is, nil
	}
}

// restrictOnly returns the update for a share that the operator sets. It refuses one that would reveal more.
func restrictOnly(now presence.Millis, mode presence.Mode, until presence.Millis, then *presence.Mode) shareUpdate {
	return func(_ context.Context, _ Tx, was model.Share) (newShare, error) {
		want := model.NewShare(mode, until, then, was)
		if until == 0 { // apps return to Then when the user ends a hide
			want.Then = model.Tighter(want.Then, model.NewShare(mode, 0, nil, was).Then)
		}
		if intersect(was, want, now) != want {
			return newShare{Share: was, refusal: fence.ErrReveals}, nil
		}
		is := newShare{Share: want}
		is.ends(was, now)
		return is, nil
	}
}

// narrow returns a share that from now on reveals no more than stored or want. If nothing of
// want remains, it returns fence.ErrReveals; a hide of a user who is hidden already succeeds.
func narrow(stored, want model.Share, now presence.Millis) (model.Share, error) {
	both := intersect(stored, want, now)
	loosens := want.Mode == presence.Exact && stored.At(now) != presence.Exact
	switch {
	case both == want, want.Mode == presence.None:
		return both, nil
	case both == stored, loosens:
		return stored, fence.ErrReveals
	}
	return both, nil
}

// intersect returns a share that from now on reveals no more than stored or want. It is want itself
// if that qualifies, and otherwise stored if that does.
func intersect(stored, want model.Share, now presence.Millis) model.Share {
	was := stored.From(now)
	a, b := cmp.Or(was.Until, want.Until, now), cmp.Or(want.Until, was.Until, now)
	first, last := min(a, b), max(a, b)
	phases := func(s model.Share) [3]presence.Mode { return [...]presence.Mode{s.At(now), s.At(first), s.At(last)} }
	tight := phases(was)
	for i, mode := range phases(want) {
		tight[i] = model.Tighter(tight[i], mode)
	}
	switch tight {
	case phases(want):
		return want
	case phases(was):
		return stored
	}
	s := model.Share{Mode: tight[0], Until: first, Then: tight[2]}
	if tight[1] != tight[2] { // a share has only two phases
		s.Mode, s.Until = model.Tighter(tight[0], tight[1]), last
	}
	if s.Mode == s.Then {
		return model.NewShare(s.Mode, 0, nil, was)
	}
	return s
}
