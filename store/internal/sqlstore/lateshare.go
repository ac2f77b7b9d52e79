package sqlstore

import (
	"cmp"
	"context"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/presence"
)

// shareUpdate returns the share that replaces was.
type shareUpdate func(ctx context.Context, tx Tx, was presence.Share) (presence.Share, error)

// chooseShare returns the context and the update for a share that a user sets.
func chooseShare(caller context.Context, about subject, mode presence.Mode, until presence.Millis, then *presence.Mode) (context.Context, shareUpdate) {
	c := choice{caller: caller, about: about, protective: mode != presence.Exact || until != 0}
	return c.context(), func(ctx context.Context, tx Tx, was presence.Share) (presence.Share, error) {
		want := presence.NewShare(mode, until, then, was)
		switch late, err := c.admit(ctx, tx); {
		case err != nil:
			return was, err
		case late:
			made, _ := fence.Made(caller)
			return narrow(was, want, presence.Millis(made.UnixMilli()))
		}
		logChoice(caller, tx, about)
		return want, nil
	}
}

// narrow returns a share that from now on reveals no more than was or want. It refuses a want
// that is no protective choice.
func narrow(was, want presence.Share, now presence.Millis) (presence.Share, error) {
	was, want = was.From(now), want.From(now)
	a, b := cmp.Or(was.Until, want.Until, now), cmp.Or(want.Until, was.Until, now)
	first, last := min(a, b), max(a, b)
	phases := func(s presence.Share) [3]presence.Mode { return [...]presence.Mode{s.At(now), s.At(first), s.At(last)} }
	tight := phases(was)
	for i, mode := range phases(want) {
		tight[i] = presence.Tighter(tight[i], mode)
	}
	switch {
	case tight == phases(want):
		return want, nil
	case tight == phases(was), want.Mode == presence.Exact && was.Mode != presence.Exact:
		return was, errStale
	}
	s := presence.Share{Mode: tight[0], Until: first, Then: tight[2]}
	if tight[1] != tight[2] { // a share has only two phases
		s.Mode, s.Until = presence.Tighter(tight[0], tight[1]), last
	}
	if s.Mode == s.Then {
		return presence.NewShare(s.Mode, 0, nil, was), nil
	}
	return s, nil
}
