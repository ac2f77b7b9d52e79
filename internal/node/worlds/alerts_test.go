package worlds

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type alertDB interface {
	lastDB
	alerts.Store
	store.Alerts
	store.ChangeLog
	store.PendingCrossings
	store.Push
}

// alertWorld is a lastWorld with alerts. Every user has one push subscription.
type alertWorld struct {
	*lastWorld
	db     alertDB
	log    store.LogPosition
	frames map[presence.UserID][]model.Alert
	calls  int  // for alerts, by actors
	lose   bool // observations do not reach the store
}

func newAlertWorld(t *testing.T, db lastDB, seed uint64, people int) *alertWorld {
	w := &alertWorld{lastWorld: newLastWorld(t, db, seed, people), db: db.(alertDB), frames: map[presence.UserID][]model.Alert{}}
	w.cfg.LastKnown, w.cfg.MaxSpeed, w.cfg.Notifies, w.accounts.Mutual, w.Watch = 0, 100, true, true, w.watch
	w.cfg.Dwell = 30 * time.Second
	w.accounts.InspectAll = func(_ context.Context, ids []presence.UserID) (map[presence.UserID]user.Snapshot, []string, error) {
		states := map[presence.UserID]user.Snapshot{}
		for _, id := range ids {
			if s, ok := w.Ask(protocol.User(id), func(ask actors.Ask) actors.Message { return &protocol.Inspect{Ask: ask} }).(user.Snapshot); ok {
				states[id] = s
			}
		}
		return states, nil, nil
	}
	w.accounts.Committed = func(ctx context.Context, c *store.Change, messages []transit.Delivery) error {
		for _, d := range messages {
			w.Send(d.To, d.Message)
		}
		w.After(0, w.follow)
		return w.db.Observe(ctx, alerts.Consequences(c), w.rules())
	}
	for _, u := range w.people {
		require.NoError(t, w.db.AddPushSubscription(t.Context(), store.PushSubscription{ID: string(u.name), User: u.id}, w.now()))
	}
	var err error
	w.log, err = w.db.LastChange(t.Context())
	require.NoError(t, err)
	return w
}

func (w *alertWorld) rules() store.AlertRules {
	return store.AlertRules{Now: w.now(), Mutual: true, Push: true, MaxWaiting: 100}
}

func (w *alertWorld) watch(from actors.Address, e *actors.Effect) {
	switch request := e.Value.(type) {
	case *model.Observation:
		if w.calls++; !w.lose {
			require.NoError(w.t, w.db.Observe(w.t.Context(), []*model.Observation{request}, w.rules()))
			w.After(0, w.follow)
		}
	case protocol.ReadWatchlist:
		w.calls++
		list, err := w.db.Watchlist(w.t.Context(), request.User)
		life := w.Life(from)
		w.After(0, func() { w.Answer(from, life, &actors.Result{Request: request, Value: list, Err: err}) })
	}
	if e.Kind == protocol.NotifyEffect && protocol.ArgsOf(e).Notice.Kind == model.Alerted {
		w.frames[presence.UserID(from.ID)] = append(w.frames[presence.UserID(from.ID)], *protocol.ArgsOf(e).Notice.Alert)
	}
}

// follow delivers the change log's alerts. Accounts delivers the other changes itself.
func (w *alertWorld) follow() {
	for more := true; more; {
		entries, rest, err := w.db.Changes(w.t.Context(), w.log)
		require.NoError(w.t, err)
		for _, e := range entries {
			w.log = e.LogPosition
			for i := range e.Changes {
				if c := &e.Changes[i]; c.Alerted != nil || c.Watchlist != 0 {
					for _, d := range w.accounts.Replay(c) {
						w.Send(d.To, d.Message)
					}
				}
			}
		}
		more = rest
	}
}

func (w *alertWorld) done(err error) {
	w.t.Helper()
	require.NoError(w.t, err)
	w.follow()
	w.RunFor(0)
}

func (w *alertWorld) put(u *lastUser, g model.Geofence) {
	_, _, err := w.db.PutGeofence(w.t.Context(), u.id, g, &model.Fence{}, w.now())
	w.done(err)
}

func (w *alertWorld) place(u *lastUser, name string, km float64) {
	w.put(u, model.Geofence{ID: model.PlaceID(name), Name: name, At: geo.Offset(lastHome, 1000*km, 0), Radius: 100})
}

func (w *alertWorld) choose(u *lastUser, c model.AlertChoice) {
	w.done(w.db.Choose(w.t.Context(), u.id, c))
}

func (w *alertWorld) sos(u *lastUser, on bool) int {
	p, _ := w.Ask(u.address(), func(ask actors.Ask) actors.Message { return &protocol.AskPosition{Ask: ask} }).(protocol.OwnPosition)
	friends, err := w.db.SetSOS(w.t.Context(), &model.Observation{User: u.id, On: on, Fix: p.Fix, Cell: p.Cell}, w.rules())
	w.done(err)
	return friends
}

func (w *alertWorld) report(u *lastUser, fix model.Fix) {
	if u.conn == 0 {
		u.connect()
	}
	w.Send(u.address(), user.NewReport(&model.Batch{User: u.id, Device: "phone", Conn: u.conn, Fixes: []model.Fix{fix}}))
	w.RunFor(0)
}

// stay has u report twice from a point, after enough time to get there.
func (w *alertWorld) stay(u *lastUser, km float64) {
	w.age.Pass()
	w.RunFor(4 * time.Minute)
	u.fix(km)
	w.RunFor(30 * time.Second)
	u.fix(km)
	w.RunFor(time.Second)
}

func describeAlerts(all []model.Alert) string {
	var lines []string
	for _, a := range all {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %t %s", a.Kind, a.On, a.Name)))
	}
	return strings.Join(lines, ", ")
}

// heard returns the frames since the last call.
func (w *alertWorld) heard(u *lastUser) string {
	defer delete(w.frames, u.id)
	return describeAlerts(w.frames[u.id])
}

// visits returns the places of all friends of a viewer.
func (w *alertWorld) visits(viewer presence.UserID) ([]store.Visit, error) {
	r, err := w.db.Friends(w.t.Context(), viewer)
	require.NoError(w.t, err)
	var names []presence.PublicID
	for _, f := range r.Friends {
		names = append(names, f.Public)
	}
	return w.db.VisitsOf(w.t.Context(), viewer, names, w.now())
}

// pushed empties the push queues, and returns their alerts by receiver.
func (w *alertWorld) pushed() map[presence.UserID][]model.Alert {
	all := map[presence.UserID][]model.Alert{}
	for _, sos := range []bool{false, true} {
		for more := true; more; {
			by := store.PushSender{Sender: 1, SOS: sos}
			due, err := w.db.ClaimPush(w.t.Context(), store.PushClaim{PushSender: by, Now: w.now(), PerService: 100, Limit: 100})
			require.NoError(w.t, err)
			for _, m := range due {
				all[m.To.User] = append(all[m.To.User], *m.Alert)
				_, err := w.db.FinishPush(w.t.Context(), by, map[string]store.PushOutcome{m.To.ID: {Message: m.ID}})
				require.NoError(w.t, err)
			}
			more = len(due) > 0
		}
	}
	return all
}

func (w *alertWorld) pushedTo(u *lastUser) string { return describeAlerts(w.pushed()[u.id]) }

func TestAlerts_OnlyWitnessesLearnOfPlaces(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		for seed, far := range []bool{true, false} {
			w := newAlertWorld(t, db, uint64(seed), 8)
			w.cfg.Far = far
			bob, names := w.people[0], []string{"exact", "distant", "area", "none", "blocked", "hiding", "ended"}
			friends := map[string]*lastUser{}
			for i, name := range names {
				friends[name] = w.people[i+1]
				w.choose(friends[name], model.AlertChoice{Friend: bob.name, Places: true, Battery: true})
				friends[name].fix(map[string]float64{"distant": 30}[name])
			}
			w.place(bob, "School", 2)
			bob.fix(0)
			bob.share(friends["area"].name, presence.Area, 0, nil)
			bob.share(friends["none"].name, presence.None, 0, nil)
			bob.share(friends["ended"].name, presence.Exact, w.now()+60_000, nil)
			friends["hiding"].share("", presence.None, 0, nil)
			w.done(w.accounts.Friend(t.Context(), bob.id, "block", friends["blocked"].name))

			w.stay(bob, 2)
			for name, u := range friends {
				visits, err := w.visits(u.id)
				require.NoError(t, err)
				told := len(visits) == 1 && visits[0].Since != 0
				require.Equal(t, name == "exact" || far && name == "distant", told, name)
			}
			w.stay(bob, 0)
			w.report(bob, model.Fix{At: lastHome, Seq: 100, TS: w.now(), Battery: 0.1})
			pushed := w.pushed()
			for name, u := range friends {
				want, battery := "", ""
				if name == "exact" || far && name == "distant" {
					want, battery = "place true School, place false School", ", battery true"
				}
				require.Equal(t, want, w.heard(u), name)
				require.Equal(t, want+battery, describeAlerts(pushed[u.id]), name)
				for _, want := range []string{want, ""} { // each device gets them once
					crossings, err := w.db.TakeCrossings(t.Context(), u.id, "phone", 0)
					require.NoError(t, err)
					var all []model.Alert
					for _, c := range crossings {
						all = append(all, c.Alert)
					}
					require.Equal(t, want, describeAlerts(all), name)
				}
			}
			require.Equal(t, "place true School, place false School", w.heard(bob), "his own devices")
		}
	})
}

func TestAlerts_AStayWhileHidingIsNotRevealedLater(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		seed := uint64(0)
		for _, mode := range []presence.Mode{presence.None, presence.Area} {
			for _, fromAll := range []bool{true, false} {
				seed++
				w := newAlertWorld(t, db, seed, 2)
				ann, bob, with := w.people[0], w.people[1], w.people[0].name
				if fromAll {
					with = ""
				}
				ann.fix(0)
				w.place(bob, "Clinic", 2)
				bob.fix(0)
				bob.share(with, mode, 0, nil)
				w.stay(bob, 2)
				bob.disconnect()
				w.RunFor(time.Minute)
				bob.share(with, presence.Exact, 0, nil)
				w.stay(bob, 0)
				require.Empty(t, w.heard(ann), "%v %v", mode, fromAll)

				bob.share(with, mode, 0, nil)
				w.stay(bob, 2)
				bob.share(with, presence.Exact, 0, nil)
				w.stay(bob, 2)
				ann.share(bob.name, presence.Area, 0, nil) // her own changes do not matter
				w.stay(bob, 0)
				require.Equal(t, "place false Clinic", w.heard(ann), "she has seen him there")
			}
		}
	})
}

func TestAlerts_SurviveTheLossOfAnObservation(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newAlertWorld(t, db, 1, 2)
		ann, bob := w.people[0], w.people[1]
		ann.fix(0)
		w.place(bob, "Work", 2)
		w.stay(bob, 0)
		w.stay(bob, 2)
		w.lose = true
		w.stay(bob, 0)
		w.lose = false
		w.stay(bob, 2)
		require.Equal(t, "place true Work, place true Work", w.heard(ann))

		w.lose = true
		w.stay(bob, 0)
		w.Crash(bob.address())
		w.lose, bob.conn = false, 0
		w.stay(bob, 0)
		require.Equal(t, "place false Work", w.heard(ann), "the next session finds it")
	})
}

func TestAlerts_ARestoredPositionCausesNoEvent(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t, lastSQLite(t), 1, 2)
	ann, bob := w.people[0], w.people[1]
	ann.fix(0)
	w.place(bob, "Abroad", 900)
	w.stay(bob, 0)
	jump := model.Fix{At: bob.fix(900), Seq: bob.seq, TS: w.now()}
	w.RunFor(5 * time.Second)
	for _, restore := range []actors.Message{
		&protocol.Claimed{User: bob.name, Resume: &protocol.Checkpoint{Fixes: []model.Fix{jump}, Heard: jump.TS, Until: jump.TS + 600_000}},
		&protocol.Report{Heard: jump.TS, Batch: &model.Batch{User: bob.id, Device: "phone", Fixes: []model.Fix{jump}}},
	} {
		w.Crash(bob.address())
		w.Start(bob.address(), restore)
		w.RunFor(time.Minute)
		require.True(t, w.Running(bob.address()))
		require.Empty(t, w.heard(ann), "%T", restore)
	}
	bob.conn = 0
	w.stay(bob, 900)
	require.Equal(t, "place true Abroad", w.heard(ann), "new fixes from there do")
}

func TestAlerts_AnAppThatConnectsForEachFixArrivesAndLeaves(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t, lastSQLite(t), 1, 2)
	ann, bob := w.people[0], w.people[1]
	ann.fix(0)
	w.place(bob, "Work", 2)
	for _, km := range []float64{0, 2, 2, 0} {
		bob.fixAt(km, 0)
		bob.disconnect()
		w.RunFor(5 * time.Minute)
		_, err := w.db.ConfirmCrossings(t.Context(), w.now(), w.rules())
		w.done(err)
	}
	require.Equal(t, "place true Work, place false Work", w.heard(ann))
}

func TestAlerts_CostNothingWithoutAWatchlist(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t, lastSQLite(t), 1, 3)
	for _, km := range []float64{0, 2, 20} {
		for _, u := range w.people {
			w.stay(u, km)
		}
	}
	require.Zero(t, w.calls)
	require.Nil(t, w.LoadFriends(w.people[0].id).Watchlist)
}

func TestAlerts_NearAndBatteryAreToldOnce(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newAlertWorld(t, db, 1, 2)
		ann, bob := w.people[0], w.people[1]
		w.choose(ann, model.AlertChoice{Friend: bob.name, Near: true, Battery: true})
		visit := func(km float64) string {
			w.stay(ann, 0)
			w.stay(bob, km)
			return w.pushedTo(ann)
		}
		require.Empty(t, visit(20))
		bob.fix(1) // a jump
		w.RunFor(10 * time.Second)
		require.Empty(t, visit(20))
		require.Equal(t, "near true", visit(8))
		require.Empty(t, visit(8.3)+visit(8), "at the edge")
		for _, u := range []*lastUser{ann, bob} {
			u.disconnect()
			w.RunFor(time.Minute)
			require.Empty(t, visit(8), "after a reconnect")
		}
		require.Empty(t, visit(20))
		bob.share("", presence.None, 0, nil)
		require.Empty(t, visit(1))
		bob.share("", presence.Exact, 0, nil)
		require.Equal(t, "near true", visit(1))

		levels := func(all ...float32) string {
			for _, level := range all {
				w.RunFor(time.Second)
				bob.seq++
				w.report(bob, model.Fix{At: geo.Offset(lastHome, 1000, 0), Seq: bob.seq, TS: w.now(), Battery: level})
			}
			w.RunFor(time.Second)
			return w.pushedTo(ann)
		}
		require.Equal(t, "battery true", levels(0.16, 0.15, 0.16, presence.Unset(), 0.14))
		w.Crash(bob.address())
		bob.conn = 0
		require.Empty(t, levels(0.1, 0.1, 0.29, 0.1))
		require.Equal(t, "battery true", levels(0.3, 0.05))
	})
}

// Ann records her notifications with their times. They must not depend on why bob is silent.
func TestAlerts_Attack_SilenceDoesNotRevealHiding(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		seed := uint64(0)
		record := func(mode presence.Mode, how string) (got []string) {
			seed++
			w := newAlertWorld(t, db, seed, 2)
			ann, bob := w.people[0], w.people[1]
			bob.share(ann.name, mode, 0, nil)
			w.choose(ann, model.AlertChoice{Friend: bob.name, Silent: true})
			defer w.choose(ann, model.AlertChoice{Friend: bob.name}) // the store is shared
			for minute := range 100 {
				if minute <= 23 || how != "dies" {
					bob.fix(0)
				}
				switch {
				case minute != 23:
				case how == "dies":
					bob.disconnect()
					w.accounts.Leaves(bob.id, 0)
					require.NoError(t, w.accounts.Flush(t.Context()))
				case how == "hides from all":
					bob.share("", presence.None, 0, nil)
				case how == "hides from ann":
					bob.share(ann.name, presence.None, 0, nil)
				case how == "is hidden from":
					ann.share("", presence.None, 0, nil)
				case how == "blocks":
					w.done(w.accounts.Friend(t.Context(), bob.id, "block", ann.name))
					w.done(w.accounts.Friend(t.Context(), bob.id, "unblock", ann.name))
					w.done(w.accounts.SetFriends(ending.Restore(t.Context()), bob.name, ann.name, true))
					bob.share("", presence.None, 0, nil)
				}
				_, err := w.accounts.CheckSilences(t.Context(), w.db)
				require.NoError(t, err)
				for _, a := range w.pushed()[ann.id] {
					got = append(got, fmt.Sprint(w.Now.Format("15:04 "), a.Kind, time.UnixMilli(int64(a.TS)).UTC().Format(" since 15:04")))
				}
				w.RunFor(time.Minute)
			}
			return got
		}
		for _, mode := range []presence.Mode{presence.Exact, presence.Area} {
			for _, how := range []string{"dies", "hides from all", "hides from ann"} {
				require.Equal(t, []string{"13:20 silent since 12:20"}, record(mode, how), "%v: bob %s", mode, how)
			}
		}
		for _, how := range []string{"reports", "is hidden from", "blocks"} {
			require.Empty(t, record(presence.Exact, how), "bob %s", how)
		}
	})
}

func TestAlerts_SOSMovesEvery10Seconds(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newAlertWorld(t, db, 1, 2)
		bob, ann := w.people[0], w.people[1]
		ann.fix(500)
		at := bob.fix(0.123)
		w.RunFor(time.Second)
		require.Equal(t, 1, w.sos(bob, true))
		clear(w.frames)
		for i := range 30 {
			w.RunFor(time.Second)
			at = bob.fix(0.123 + float64(i)/1000)
		}
		w.RunFor(10 * time.Second)
		require.Len(t, w.frames[ann.id], 4)
		require.Equal(t, at, w.frames[ann.id][3].At)
	})
}

func TestAlerts_SOSFollowsTheShares(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newAlertWorld(t, db, 1, 5)
		w.cfg.Far = false
		bob, exact, area, none, blocked := w.people[0], w.people[1], w.people[2], w.people[3], w.people[4]
		for _, u := range w.people[1:] {
			u.fix(500)
		}
		bob.share(area.name, presence.Area, 0, nil)
		bob.share(none.name, presence.None, 0, nil)
		w.done(w.accounts.Friend(t.Context(), bob.id, "block", blocked.name))
		at := bob.fix(0.123)
		w.RunFor(time.Second)
		require.Equal(t, 2, w.sos(bob, true))
		require.Equal(t, 2, w.sos(bob, true))
		active := func(u *lastUser) []model.Alert {
			all, err := w.db.ActiveSOS(t.Context(), u.id, w.now())
			require.NoError(t, err)
			return all
		}
		pushed := w.pushed()
		for u, want := range map[*lastUser]geo.Point{bob: at, exact: at, area: presence.AreaGrid.Snap(at)} {
			require.Equal(t, active(u), w.frames[u.id])
			require.Len(t, active(u), 1)
			require.Equal(t, want, active(u)[0].At)
			require.Equal(t, u != bob, len(pushed[u.id]) == 1)
		}
		require.Zero(t, active(area)[0].Accuracy)
		require.Len(t, pushed, 2)
		for _, u := range []*lastUser{none, blocked} {
			require.Empty(t, active(u))
			require.Empty(t, w.heard(u))
		}

		clear(w.frames)
		for i := range 30 {
			w.RunFor(time.Second)
			at = bob.fix(0.123 + float64(i)/1000)
		}
		w.RunFor(10 * time.Second)
		require.Len(t, w.frames[exact.id], 30, "every fix, because a wider share must find the current one")
		require.Equal(t, at, w.frames[exact.id][29].At)
		require.Empty(t, w.heard(area), "single fixes would reveal more than the cell")
		require.Empty(t, w.pushed())

		bob.share(none.name, presence.Exact, 0, nil)
		require.Equal(t, "sos true", w.heard(none))
		require.Equal(t, "sos true", w.pushedTo(none))
		bob.share(exact.name, presence.None, 0, nil)
		clear(w.frames)
		w.Crash(bob.address())
		bob.conn = 0
		w.stay(bob, 3)
		require.Empty(t, w.heard(exact))
		require.Empty(t, active(exact))
		require.Equal(t, geo.Offset(lastHome, 3000, 0), active(none)[0].At, "a new session continues it")

		clear(w.frames)
		w.sos(bob, false)
		w.sos(bob, false)
		for _, u := range w.people {
			require.Equal(t, map[bool]string{true: "sos false"}[u != blocked], w.heard(u))
			require.Empty(t, active(u))
		}
	})
}

func TestAlerts_PlacesAreLimitedEditedAndErased(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w, ctx := newAlertWorld(t, db, 1, 2), t.Context()
		ann, bob := w.people[0], w.people[1]
		ann.fix(0)
		w.choose(ann, model.AlertChoice{Friend: bob.name, Places: true})
		w.choose(bob, model.AlertChoice{Friend: ann.name, Near: true})
		for i := range model.MaxGeofences {
			w.place(bob, fmt.Sprint("p", i), float64(i+1))
		}
		_, _, err := w.db.PutGeofence(ctx, bob.id, model.Geofence{ID: "more"}, &model.Fence{}, w.now())
		require.ErrorIs(t, err, store.ErrTooMany)
		w.stay(bob, 0)
		w.stay(bob, 1)
		w.put(bob, model.Geofence{ID: "p0", Name: "Renamed", At: geo.Offset(lastHome, 1000, 0), Radius: 100})
		w.RunFor(time.Minute)
		w.stay(bob, 2)
		require.Equal(t, "place true p0, place false Renamed, place true p1", w.heard(ann))
		w.place(bob, "p1", 60)
		w.place(bob, "p2", 2)
		w.done(w.db.DeleteGeofence(ctx, bob.id, "p3"))
		require.ErrorIs(t, w.db.DeleteGeofence(ctx, bob.id, "p3"), store.ErrNotFound)
		require.Empty(t, w.heard(ann), "moving a place is no arrival")
		w.stay(bob, 4)
		require.Equal(t, "place false p2", w.heard(ann))

		w.sos(bob, true)
		_, err = w.db.Erase(ctx, bob.id)
		require.NoError(t, err)
		w.stay(bob, 5) // his actor has not heard of it yet
		for _, rows := range []func() (any, error){
			func() (any, error) { return w.db.Geofences(ctx, bob.id) },
			func() (any, error) { return w.db.Choices(ctx, ann.id) },
			func() (any, error) { return w.db.ActiveSOS(ctx, ann.id, w.now()) },
			func() (any, error) { return w.db.TakeCrossings(ctx, ann.id, "phone", 0) },
			func() (any, error) { return w.pushed(), nil },
		} {
			left, err := rows()
			require.NoError(t, err)
			require.Empty(t, left)
		}
		require.ErrorIs(t, w.db.DeletePushSubscription(ctx, bob.id, string(bob.name)), store.ErrNotFound)
	})
}
