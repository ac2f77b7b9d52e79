package scenarios

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// The oracle of TestForbiddenPositions states docs/privacy.md without the product's code.

// precision is how much of a position somebody may know, or has received.
type precision int

const (
	noPosition precision = iota
	theCell
	thePoint
)

func (p precision) String() string { return [...]string{"none", "area", "exact"}[p] }

// grant is a share. The zero value is the default, which is exact.
type grant struct {
	set         bool
	first, then precision
	until       time.Time
}

func (g grant) at(t time.Time) precision {
	switch {
	case !g.set:
		return thePoint
	case !g.until.IsZero() && !t.Before(g.until):
		return g.then
	}
	return g.first
}

// wishes are the choices of the observed user at one moment.
type wishes struct {
	when    time.Time
	shares  map[string]grant // by friend; "" is everyone
	blocked map[string]bool  // by the user, or the reverse
	reverse map[string]bool  // the last block was by the other user
	off     map[string]bool  // rooms

	refused map[string]time.Time // by subject, until when a restriction that the store has refused applies
}

func (w wishes) frozen(when time.Time) wishes {
	return wishes{when, maps.Clone(w.shares), maps.Clone(w.blocked), maps.Clone(w.reverse), maps.Clone(w.off), maps.Clone(w.refused)}
}

// held reports whether a refused restriction applies. Then nobody may get a new position.
func (w wishes) held() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(w.refused)), w.when.Before)
}

// invitedBy has the viewers who have entered all rooms with an invite, and its creator.
var invitedBy = map[string]string{"gus": "bob"}

// allow returns what all of the viewers may know. room is "" outside rooms.
func (w wishes) allow(viewers []string, room string) precision {
	most := w.shares[""].at(w.when)
	for _, v := range viewers {
		if most = min(most, w.shares[v].at(w.when)); w.blocked[v] || w.off[room] {
			return noPosition
		}
		if inviter := invitedBy[v]; inviter != "" {
			if most = min(most, w.shares[inviter].at(w.when)); w.blocked[inviter] && !w.reverse[inviter] {
				return noPosition
			}
		}
	}
	return most
}

type degrees struct{ lat, lng float64 }

func (a degrees) is(b degrees) bool {
	return math.Abs(a.lat-b.lat) < 2e-6 && math.Abs(a.lng-b.lng) < 2e-6
}

// markedFix is a fix of the observed user. No other fix is in its cell.
type markedFix struct {
	point, cell degrees
	bucket      string    // its distance from the stranger
	taken       []wishes  // when it was taken, and at each still of its device
	replaced    time.Time // when the server got a later fix of the device
}

// receipt is a position that somebody has received.
type receipt struct {
	channel string
	viewers []string // an application's actor stands for all members
	room    string
	at      degrees
	bucket  string    // instead of at, for strangers
	since   time.Time // when its follow link was made
}

type oracle struct {
	wishes
	fixes    []*markedFix
	sosSince time.Time
	checked  wishes // at the previous check

	longestPause time.Duration // between two reports of a device
}

// judge reports whether r shows the observed user, and whether that is forbidden.
func (o *oracle) judge(r receipt, now time.Time) (shown bool, leak error) {
	for i, f := range o.fixes {
		got := theCell
		switch {
		case f.point.is(r.at):
			got = thePoint
		case !f.cell.is(r.at) && f.bucket != r.bucket:
			continue
		}
		if !r.since.IsZero() && o.wasStale(f, r.since) {
			return true, fmt.Errorf("%s: fix %d was stale when the link was made", r.channel, i)
		}
		if slices.ContainsFunc(f.taken, func(w wishes) bool { return !w.held() && w.allow(r.viewers, r.room) >= got }) || o.emergency(r, f, got, now) {
			return true, nil
		}
		shown, leak = true, fmt.Errorf("%s: %v received fix %d as %v, but were allowed %v (room %q, refused restriction: %t)",
			r.channel, r.viewers, i, got, f.taken[0].allow(r.viewers, r.room), r.room, f.taken[0].held())
	}
	return shown, leak
}

// emergency is the only exception. An SOS shows the sender's latest position, whenever it was
// taken, as precisely as the present shares allow. An area lags by up to one tick.
func (o *oracle) emergency(r receipt, f *markedFix, got precision, now time.Time) bool {
	since := o.sosSince
	if since.Before(f.taken[0].when) && !slices.ContainsFunc(f.taken, func(w wishes) bool { return !w.held() }) {
		return false // the refused restriction is the later choice
	}
	if got == theCell {
		since = since.Add(-5 * time.Minute)
	}
	allowed := max(o.checked.allow(r.viewers, ""), o.frozen(now).allow(r.viewers, ""))
	return r.channel == "SOS" && allowed >= got && (f.replaced.IsZero() || !f.replaced.Before(since))
}
