package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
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
	events func(fences []presence.Fence, reports []report) []event
}

var rules = []rule{
	{"Kith", kith},
	{"Rule of 5602c1a", previous},
	{"Point in circle", circle(0)},
	{"Circle + accuracy", circle(1)},
}

func circle(widening float32) func([]presence.Fence, []report) []event {
	return func(fences []presence.Fence, reports []report) (all []event) {
		for _, r := range reports {
			for _, fix := range r.Fixes {
				for i := range fences {
					f := &fences[i]
					in := float32(geo.Distance(f.At, fix.At)) <= f.Radius+widening*fix.Accuracy
					side := map[bool]presence.Side{false: presence.Outside, true: presence.Inside}[in]
					if r.Device == phone && !fix.Coarse() && side != f.Side {
						all, f.Side = append(all, event{i, in, f.Side == presence.UnknownSide, fix.TS, r.at}), side
					}
				}
			}
		}
		return all
	}
}

// previous sees only the newest fix of a report, unless that is stale.
func previous(fences []presence.Fence, reports []report) (all []event) {
	for _, r := range reports {
		for i := range fences {
			f := &fences[i]
			cross := func(at presence.Millis) {
				o := f.Cross(0)
				all = append(all, event{i, o.On, o.Quiet, o.TS, at})
			}
			if f.Confirmed(false, r.at) {
				cross(f.Due)
			}
			if r.Device != phone || r.hangUp {
				continue
			}
			crossed := false
			if n := len(r.Fixes); n > 0 && r.at-max(r.Fixes[n-1].TS, r.Rests) < 10*minute {
				fix := &r.Fixes[n-1]
				crossed = f.Observe(&presence.Position{At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy}, 0, r.at)
			}
			if crossed || f.Confirmed(r.Rests != 0 || len(r.Fixes) == 0, r.at) {
				cross(r.at)
			}
		}
	}
	return all
}

// account is what a store keeps of the one user of a world.
type account struct {
	*actorstest.World
	fences  []presence.Fence
	lead    presence.Lead
	history map[presence.DeviceID][]presence.Fix
	events  []event
}

func (a *account) LoadFriend(_, _ presence.UserID) *actors.FriendLoaded {
	return &actors.FriendLoaded{}
}

func (a *account) LoadFriends(presence.UserID) *actors.FriendsLoaded {
	lead := &presence.Lead{Devices: slices.Clone(a.lead.Devices)}
	for i := range lead.Devices {
		d := &lead.Devices[i]
		for _, fix := range slices.Backward(a.history[d.ID]) {
			if len(lead.Devices) == 1 || fix.TS < d.AnchorTS {
				break
			}
			if i == 0 && d.Last == nil && !fix.Coarse() {
				d.Last = &fix
			}
			if fix.TS == d.AnchorTS {
				d.Anchor = &fix
			}
		}
	}
	return &actors.FriendsLoaded{Self: "clara", Lead: lead, Watchlist: &presence.Watchlist{Rev: 1, Fences: a.fences}}
}

func (a *account) watch(_ actors.Address, e *actors.Effect) {
	switch v := e.Value.(type) {
	case *presence.Lead:
		a.lead = *v
	case *presence.Observation:
		i := slices.IndexFunc(a.fences, func(f presence.Fence) bool { return f.ID == v.Place })
		f := &a.fences[i]
		if f.TS, f.Doubts, f.SavedDoubts, f.Side = v.TS, v.Doubts, v.Doubts, presence.Outside; v.On {
			f.Side = presence.Inside
		}
		if !v.Stays {
			a.events = append(a.events, event{i, v.On, v.Quiet, v.TS, presence.Millis(a.Now.UnixMilli())})
		}
	}
}

// kith runs the user's actor with default settings. Its sessions end and begin as they do on a node.
func kith(fences []presence.Fence, reports []report) []event {
	cfg, to := user.Default(), actors.User(1)
	a := &account{World: actorstest.NewWorld(1, time.UnixMilli(int64(start))), fences: fences, history: map[presence.DeviceID][]presence.Fix{}}
	a.Loader, a.Watch = a, a.watch
	a.Factory = func(_ actors.Address, now time.Time) actors.Core {
		return user.New(&cfg, 1, presence.Session(now.UnixMicro()))
	}
	conns := map[presence.DeviceID]presence.ConnID{}
	for i, r := range reports {
		a.RunFor(time.UnixMilli(int64(r.at)).Sub(a.Now))
		if r.socket && conns[r.Device] == 0 {
			conns[r.Device] = presence.ConnID(i + 1)
			a.Start(to, &actors.Attach{Conn: conns[r.Device], Device: r.Device})
		}
		switch r.Conn, r.Received = conns[r.Device], presence.Micros(r.at)*1000; {
		case r.hangUp:
			a.Send(to, &actors.Detach{Conn: r.Conn})
			delete(conns, r.Device)
		case len(r.Fixes) == 0:
			a.Send(to, &actors.Rest{Device: r.Device, Conn: r.Conn})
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

func fencesOf(l *life) (all []presence.Fence) {
	for i, s := range l.places {
		all = append(all, presence.Fence{ID: presence.PlaceID(fmt.Sprint(i)), At: s.point(), Radius: radius, Rev: uint64(i + 1)})
	}
	return all
}
