package user

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// reviewedEveryTurn lists the deadlines that are not in eachDeadline, by the function of finish
// that handles them and calls wakeBy.
var reviewedEveryTurn = map[string]string{
	"tellRooms":     "extra.rooms.cell.next extra.rooms.saveAt extra.calls.query.by",
	"keepLastKnown": "last.nextEnd last.saveAt",
	"finishAlerts":  "extra.alerts.Fences.Due extra.alerts.sos.nextAt extra.alerts.orderAt extra.alerts.resuming.due",
	"finishFar": `extra.far.settleBy extra.far.renewAt extra.subscribers.sweepAt
		extra.far.pins.heard extra.far.pins.confirmedUntil extra.far.pins.fadesAt
		extra.far.last.readAt extra.far.last.byFriend.Heard extra.far.last.byFriend.Lingers`,
}

// neverDue lists the times that need no Tick, by the reason. A star stands for the fields of a struct.
var neverDue = map[string]string{
	"It is the timer.":             "wake",
	"It is the storage of active.": "firstFriends.slot.heard",
	"It records the past.": `origin heard area.heard area.taken area.where.since
		set.first.* set.first.anchor.ts
		last.cellSince last.shared.taken last.shared.heard
		extra.rooms.linkFrom extra.rooms.since
		extra.meeting.said extra.meeting.lastAt extra.meeting.since extra.meeting.looked extra.meeting.retried extra.meeting.changed
		extra.far.pins.liveHeard extra.far.last.held extra.subscribers.heard
		extra.alerts.Fences.TS extra.alerts.Fences.Last extra.alerts.Fences.Pending extra.alerts.Fences.SeenTS
		extra.alerts.Stop.* extra.alerts.GapFrom extra.alerts.GapTo
		extra.alerts.SOSRequested extra.alerts.sos.newest extra.alerts.sos.waiting extra.alerts.sos.lifted
		extra.alerts.unordered.* extra.alerts.resuming.since extra.alerts.resuming.last
		extra.lifts.past.At extra.lifts.spared.At extra.lifts.newcomers.by extra.lifts.held.TS
		extra.lifts.lastLate extra.lifts.precise.taken extra.lifts.plausible`,
	"It is a duration.":    "extra.alerts.Fences.Wait extra.alerts.resuming.wait",
	"It is for the store.": "last.shared.stale extra.alerts.Fences.SavedDue",
	"It is compared with the time when it matters.": `extra.rooms.askAt extra.far.last.late extra.subscribers.list.until
		extra.alerts.lowAt extra.lifts.held.Until`,
	"The end of a share has its own deadline.": `extra.lifts.due.At
		last.audience.All.Until last.audience.Except.Mine.Until last.audience.Except.Theirs.Until`,
	"A last known pin has no subscription.": "extra.far.last.byFriend.pin.*",
}

// A new time in State fails this test until eachDeadline finds it, or one of the lists above names it.
func TestEveryTimeIsADeadlineOrExplained(t *testing.T) {
	const due = presence.Millis(1_800_000_000_000)
	cfg := Default()
	cfg.StaleAfter = 0 // so that the deadline of a friend's report is its time
	var listed []string
	for _, list := range []map[string]string{reviewedEveryTurn, neverDue} {
		for _, paths := range list {
			listed = append(listed, strings.Fields(paths)...)
		}
	}
	unused := slices.Clone(listed)
	s := &State{cfg: &cfg}
	eachTime("", reflect.ValueOf(s).Elem(), func(path string, set func(presence.Millis)) {
		for i := range s.active {
			s.active[i].put(near, true)
			s.active[i].slot.shown = new(presence.Position)
		}
		set(due)
		defer set(0)
		s.wake = 0
		(&turn{State: s, out: new(actors.Outbox)}).rearm()
		names := func(entry string) bool { return entry == path || entry == path[:strings.LastIndex(path, ".")+1]+"*" }
		if slices.ContainsFunc(listed, names) {
			assert.NotEqual(t, due, s.wake, "%s is in eachDeadline: remove it from the lists of this test", path)
		} else {
			assert.Equal(t, due, s.wake, "no Tick follows %s: add it to eachDeadline, reviewedEveryTurn or neverDue", path)
		}
		unused = slices.DeleteFunc(unused, names)
	})
	require.Empty(t, unused, "the lists name fields that do not exist")

	s.wake, s.more().offerEnds = 0, uint32(due/1000)
	(&turn{State: s, out: new(actors.Outbox)}).rearm()
	require.Equal(t, due, s.wake, "the end of an offer, which is in seconds")
}

// eachTime visits the times in v, with one element in each pointer, slice and map on the way.
// It follows no pointer to a type of another package: those are messages and positions.
func eachTime(path string, v reflect.Value, visit func(path string, set func(presence.Millis))) {
	if v.Type() == reflect.TypeFor[presence.Millis]() {
		visit(strings.TrimPrefix(path, "."), func(at presence.Millis) { v.SetInt(int64(at)) })
		return
	}
	if strings.Count(path, ".") > 10 {
		panic(path + " is part of a cycle: list its type in notOwned")
	}
	if v.Kind() == reflect.Struct {
		for field, f := range v.Fields() {
			inner := path + "." + field.Name
			if field.Anonymous {
				inner = path
			}
			eachTime(inner, reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem(), visit) // NewAt makes an unexported field settable
		}
		return
	}
	if v.Kind() == reflect.Array {
		eachTime(path, v.Index(0), visit)
		return
	}
	if !ownsElements(v.Type()) {
		return
	}
	defer v.SetZero()
	switch element := reflect.New(v.Type().Elem()); v.Kind() {
	case reflect.Pointer:
		v.Set(element)
		eachTime(path, v.Elem(), visit)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		eachTime(path, v.Index(0), visit)
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		eachTime(path, element.Elem(), func(path string, set func(presence.Millis)) {
			visit(path, func(at presence.Millis) {
				set(at)
				v.SetMapIndex(reflect.Zero(v.Type().Key()), element.Elem())
			})
		})
	}
}

// notOwned are the types that many users share.
var notOwned = []reflect.Type{reflect.TypeFor[Config](), reflect.TypeFor[slab]()}

// ownsElements reports whether a value is a slice, a map, or a pointer to state that this package declares.
func ownsElements(t reflect.Type) bool {
	if t.Kind() != reflect.Pointer {
		return t.Kind() == reflect.Slice || t.Kind() == reflect.Map
	}
	if slices.Contains(notOwned, t.Elem()) {
		return false
	}
	declaredHere := t.Elem().PkgPath() == reflect.TypeFor[State]().PkgPath()
	return declaredHere || ownsElements(t.Elem())
}

func TestATickDoesNotAllocate(t *testing.T) {
	cfg, now := Default(), time.UnixMilli(1_800_000_000_000)
	s, out, tick := New(&cfg, 1, 1), new(actors.Outbox), new(actors.Tick)
	s.conns, s.more().radiusUntil = 1, presence.Millis(now.Add(time.Hour).UnixMilli())
	require.Zero(t, testing.AllocsPerRun(100, func() {
		s.Step(now, tick, out)
		out.Reset()
	}))
	require.Equal(t, s.extra.radiusUntil, s.wake)
}
