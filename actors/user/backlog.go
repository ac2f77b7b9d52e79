package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Some apps send each fix of a backlog in a request of its own, and in any order.
const (
	longestLate = position.LongestLate         // places ignore older fixes
	outage      = presence.Millis(10 * 60_000) // without fixes, after which a late one waits for others
	leastGap    = presence.Millis(2 * 60_000)  // a shorter silence has no backlog, and a younger fix is not late
	backlogWait = presence.Millis(15_000)      // for the next fix of a backlog
)

// admitFix follows a fix, or keeps it until the rest of its backlog has come.
func (t *placeTurn) admitFix(fix *model.Fix, b *model.Batch) {
	if t.precedesResumedSide(fix) {
		return
	}
	n, single := len(t.unordered), len(b.Fixes) == 1 && b.Rests == 0 && b.Region == model.NoRegion
	begins := t.now-fix.TS >= leastGap && t.now-t.Stop.Last > outage
	resumes := t.awaitsResend(fix)
	if waits := resumes || single && (n > 0 || begins) || t.GapFrom < fix.TS && fix.TS < t.GapTo; !waits || n == maxFollowed {
		t.followUnordered()
		t.follow(fix, b.Region)
		return
	}
	// Frequent fixes that are in order may be current ones, which must not prolong the wait forever.
	if n == 0 || fix.TS < t.unordered[n-1].TS || fix.TS > t.unordered[n-1].TS+backlogWait {
		t.orderAt = t.now + backlogWait
	}
	if resumes {
		t.orderAt = max(t.orderAt, t.resumeAt())
	}
	t.unordered = append(t.unordered, *fix)
}

func (t *turn) resumeAt() presence.Millis { return presence.Millis(t.cfg.ResumeAt.UnixMilli()) }

// awaitsResend reports whether fix would end a wait that was stored before the node started, while
// the device may still resend earlier fixes that cancel it.
func (t *placeTurn) awaitsResend(fix *model.Fix) bool {
	return t.now < t.resumeAt() && slices.ContainsFunc(t.Fences, func(f model.Fence) bool {
		if t.restsOnWithheld(&f) && fix.TS >= t.lifted().lastEndForFriends() { // a delay would reveal the wait
			return false
		}
		return f.SavedDue != 0 && f.Pending != 0 && (len(t.unordered) > 0 || fix.TS-f.Pending >= min(f.Wait, t.usualWait(&f)))
	})
}

// noteGap records the latest silence, and the shares at its start.
func (t *placeTurn) noteGap(until presence.Millis) {
	if until-t.Stop.Last < leastGap {
		return
	}
	t.GapFrom, t.GapTo = t.Stop.Last, until
	for i := range t.Fences {
		f := &t.Fences[i]
		if f.GapShares = f.Shares; f.Assumed {
			f.GapShares = f.Reported
		}
	}
}

// followUnordered follows the waiting fixes in order. If newer ones have overtaken them, it goes
// back to the start of the gap, and ends with the newest. Other fixes may be duplicates.
func (t *placeTurn) followUnordered() {
	fixes, newest, end := t.unordered, model.Fix{At: t.Stop.At, TS: t.Stop.Last, Accuracy: t.Stop.Best}, t.GapTo
	slices.SortFunc(fixes, func(a, b model.Fix) int { return cmp.Compare(a.TS, b.TS) })
	t.unordered, t.orderAt = nil, 0
	if missed := slices.DeleteFunc(slices.Clone(fixes), func(f model.Fix) bool { return f.TS <= t.GapFrom || f.TS >= end }); len(missed) > 0 {
		for i := range t.Fences {
			f := &t.Fences[i]
			if f.Shares, f.Assumed = f.GapShares, false; f.Pending >= end {
				f.Pending, f.Due = 0, 0
			}
		}
		t.Stop, t.GapTo = model.Stop{Last: t.GapFrom}, 0
		for i := range missed {
			t.follow(&missed[i], model.NoRegion)
		}
		t.passTime(end)
		t.apply(&newest, model.NoRegion)
	}
	for i := range fixes {
		t.follow(&fixes[i], model.NoRegion)
	}
}
