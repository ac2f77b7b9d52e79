package main

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// event is an arrival or a departure, or with quiet the first side of a place.
type event struct {
	place     int
	on, quiet bool
	ts, at    presence.Millis // its own time, and when it was announced
}

// rule turns reports into events. The baselines get only the phone's reports.
type rule struct {
	name   string
	events func(fences []model.Fence, reports []report) []event
}

var rules = []rule{
	{"Kith", kith},
	{"Dwell timer", timer{arrive: 3 * minute, leave: 2 * minute, margin: 50, worst: 200}.events},
	{"Point in circle", timer{worst: presence.CoarseAccuracy}.events},
}

// timer changes sides when the fixes have been on the other side for a time; silence counts.
type timer struct {
	arrive, leave presence.Millis
	margin        float64 // metres beyond the edge, for leaving
	worst         float32 // accuracy of the fixes that it uses
}

func (t timer) events(fences []model.Fence, reports []report) (all []event) {
	for i, f := range fences {
		var inside, begun bool
		var since, due presence.Millis
		expire := func(now presence.Millis) {
			if due != 0 && due < now {
				all, inside, due = append(all, event{i, !inside, false, since, due}), !inside, 0
			}
		}
		for _, r := range reports {
			for _, fix := range r.Fixes {
				if r.Device != phone || fix.Accuracy > t.worst {
					continue
				}
				expire(r.at)
				switch beyond := geo.Distance(f.At, fix.At) - float64(f.Radius); {
				case !begun:
					all, inside, begun = append(all, event{i, beyond <= 0, true, fix.TS, r.at}), beyond <= 0, true
				case inside && beyond <= t.margin, !inside && beyond > 0:
					due = 0
				case due == 0 && inside:
					since, due = fix.TS, r.at+t.leave
				case due == 0:
					since, due = fix.TS, r.at+t.arrive
				}
			}
		}
		expire(math.MaxInt64)
	}
	return all
}

// account is what a store keeps of the one user of a world.
type account struct {
	*worldtest.World
	fences  []model.Fence
	lead    model.Lead
	history map[model.DeviceID][]model.Fix
	events  []event
}

func (a *account) LoadFriend(_, _ presence.UserID) *protocol.FriendLoaded {
	return &protocol.FriendLoaded{}
}

func (a *account) LoadFriends(presence.UserID) *protocol.FriendsLoaded {
	lead := &model.Lead{Devices: slices.Clone(a.lead.Devices), Horizon: a.lead.Horizon}
	for i := range lead.Devices {
		d := &lead.Devices[i]
		for _, fix := range slices.Backward(a.history[d.ID]) {
			if len(lead.Devices) == 1 || fix.TS < d.AnchorTS {
				break
			}
			if i == 0 && d.Last == nil {
				d.Last = &fix
			}
			if fix.TS == d.AnchorTS {
				d.Anchor = &fix
			}
		}
	}
	return &protocol.FriendsLoaded{Self: "clara", Lead: lead, Watchlist: &model.Watchlist{Rev: 1, Fences: a.fences}}
}

func (a *account) watch(from actors.Address, e *actors.Effect) {
	switch v := e.Value.(type) {
	case *model.Lead:
		a.lead = *v
	case *model.Observation:
		i := slices.IndexFunc(a.fences, func(f model.Fence) bool { return f.ID == v.Place })
		f := &a.fences[i]
		if !v.Stays && v.TS == f.TS && v.On == (f.Side == model.Inside) { // a repeat
			return
		}
		if f.TS, f.Pending, f.Due, f.SavedDue, f.Side = v.TS, v.Pending, v.Due, v.Due, model.Outside; v.On {
			f.Side = model.Inside
		}
		if !v.Stays {
			a.events = append(a.events, event{i, v.On, v.Quiet, v.TS, presence.Millis(a.Now.UnixMilli())})
		} else if v.Due != 0 {
			a.After(time.UnixMilli(int64(v.Due+second)).Sub(a.Now), func() {
				if f.Due == v.Due { // as the job that confirms crossings does
					a.watch(from, &actors.Effect{Value: &model.Observation{Place: f.ID, On: !v.On, TS: v.Pending}})
				}
			})
		}
	}
}

// kith runs the user's actor with default settings. Its sessions end and begin as they do on a node.
func kith(fences []model.Fence, reports []report) []event {
	cfg, to := user.Default(), protocol.User(1)
	a := &account{World: worldtest.NewWorld(1, time.UnixMilli(int64(reports[0].at))), fences: fences, history: map[model.DeviceID][]model.Fix{}}
	a.Loader, a.Watch = a, a.watch
	a.Factory = func(_ actors.Address, now time.Time) actors.Core {
		return user.New(&cfg, 1, model.Session(now.UnixMicro()))
	}
	conns := map[model.DeviceID]model.ConnID{}
	for i, r := range reports {
		a.RunFor(time.UnixMilli(int64(r.at)).Sub(a.Now))
		if r.socket && conns[r.Device] == 0 {
			conns[r.Device] = model.ConnID(i + 1)
			a.Start(to, &protocol.Attach{Conn: conns[r.Device], Device: r.Device})
		}
		switch r.Conn, r.Received = conns[r.Device], presence.Micros(r.at)*1000; {
		case r.hangUp:
			a.Send(to, &protocol.Detach{Conn: r.Conn})
			delete(conns, r.Device)
		case len(r.Fixes) == 0:
			a.Send(to, &protocol.Rest{Device: r.Device, Conn: r.Conn})
		default:
			a.Start(to, user.NewReport(&r.Batch))
			if r.Rests == 0 {
				a.history[r.Device] = append(a.history[r.Device], r.Fixes...)
			}
		}
	}
	a.RunFor(2 * time.Hour)
	return a.events
}

func fencesAt(centres []geo.Point) (all []model.Fence) {
	for i, at := range centres {
		all = append(all, model.Fence{ID: model.PlaceID(fmt.Sprint(i)), At: at, Radius: radius, Rev: uint64(i + 1)})
	}
	return all
}
