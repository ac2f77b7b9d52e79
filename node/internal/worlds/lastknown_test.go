package worlds

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/node/internal/lastknown"
	"github.com/kith-nearby/kith/node/internal/loader"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/postgres"
	"github.com/kith-nearby/kith/store/sqlite"
	"github.com/kith-nearby/kith/wire"
)

type lastDB interface {
	store.Database
	lastknown.Store
	store.ShareExpiry
	skipRevisions(n uint64) uint64
}

type agingSQLite struct {
	*sqlite.DB
	skip revtest.Skip
}

func (db agingSQLite) skipRevisions(n uint64) uint64 { return db.skip(n) }

type agingPostgres struct {
	*postgres.DB
	skip revtest.Skip
}

func (db agingPostgres) skipRevisions(n uint64) uint64 { return db.skip(n) }

// onBothStores runs a test on SQLite and, if there is a server, on PostgreSQL.
func onBothStores(t *testing.T, test func(*testing.T, lastDB)) {
	t.Run("SQLite", func(t *testing.T) { test(t, lastSQLite(t)) })
	t.Run("PostgreSQL", func(t *testing.T) {
		address := pgtest.URL(t)
		db, err := postgres.Open(t.Context(), address, postgres.Options{Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		test(t, agingPostgres{db, revtest.Postgres(t, address)})
	})
}

func lastSQLite(t *testing.T) agingSQLite {
	file := sqlitetest.File(t)
	db, err := sqlite.Open(t.Context(), file, sqlite.Options{Synchronous: "NORMAL"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return agingSQLite{db, revtest.SQLite(t, file)}
}

// lastWorld runs users' actors in virtual time on a real store. Everybody begins as friends.
type lastWorld struct {
	*actorstest.World
	t        *testing.T
	db       lastDB
	age      *revtest.Age
	cfg      user.Config
	accounts *account.Accounts
	people   []*lastUser
	conns    presence.ConnID

	saved        []*presence.LastKnown
	reads, sends int
}

type lastUser struct {
	w      *lastWorld
	id     presence.UserID
	name   presence.PublicID
	conn   presence.ConnID // 0 = none
	seq    uint64
	screen map[presence.PublicID]presence.Near // the far list
	frames []string
}

var lastHome = geo.Point{Lat: 48e7, Lng: 11e7}

func newLastWorld(t *testing.T, db lastDB, seed uint64, people int) *lastWorld {
	w := &lastWorld{World: actorstest.NewWorld(seed, time.Date(2026, 11, 30, 12, 1, 0, 0, time.UTC)), t: t, db: db, cfg: user.Default()}
	w.cfg.Far, w.cfg.LastKnown, w.cfg.MaxSpeed = true, 2*time.Hour, 0
	w.Loader, w.Watch, w.age = w, w.watch, revtest.Begin(seed, db.skipRevisions)
	w.Factory = func(to actors.Address, now time.Time) actors.Core {
		return user.New(&w.cfg, presence.UserID(to.ID), presence.Session(now.UnixMicro()))
	}
	w.accounts = &account.Accounts{
		Store: db, Tell: w.Send, TellRooms: func(actors.Message) {}, Now: func() time.Time { return w.Now },
		InspectAll: func(context.Context, []presence.UserID) (map[presence.UserID]user.Snapshot, []string, error) {
			return nil, nil, nil
		},
	}
	for i := range people {
		u, _, err := db.Ensure(t.Context(), presence.PublicID(fmt.Sprintf("w%d-%d", seed, i)), w.now())
		require.NoError(t, err)
		for _, other := range w.people {
			require.NoError(t, w.accounts.SetFriends(t.Context(), u.Public, other.name, true))
		}
		w.people = append(w.people, &lastUser{w: w, id: u.ID, name: u.Public})
	}
	w.age.Pass()
	return w
}

func (w *lastWorld) now() presence.Millis { return presence.Millis(w.Now.UnixMilli()) }

func (w *lastWorld) LoadFriends(id presence.UserID) *actors.FriendsLoaded {
	return loader.Loader{Store: w.db}.LoadFriends(w.t.Context(), id)
}

func (w *lastWorld) LoadFriend(id, friend presence.UserID) *actors.FriendLoaded {
	return loader.Loader{Store: w.db}.LoadFriend(w.t.Context(), id, friend)
}

func (w *lastWorld) watch(from actors.Address, e *actors.Effect) {
	switch request := e.Value.(type) {
	case *presence.LastKnown:
		w.saved = append(w.saved, request)
		require.NoError(w.t, w.db.SaveLastKnown(w.t.Context(), []*presence.LastKnown{request}))
	case *actors.ReadLastKnown:
		w.reads++
		all, err := w.db.LastKnownOrWithheld(w.t.Context(), request.Viewer, request.Since, w.now())
		require.NoError(w.t, err)
		life := w.Life(from)
		w.After(time.Millisecond, func() { w.Answer(from, life, &actors.Result{Request: request, Value: all}) })
	}
	if e.Kind == actors.Send {
		w.sends++
	}
	for _, u := range w.people {
		if e.Kind == actors.Push && e.Conn == u.conn && e.Change.Far != nil {
			u.apply(e.Change.Far)
		}
	}
}

func (u *lastUser) apply(c *presence.Change) {
	u.frames = append(u.frames, u.w.Now.Format("15:04:05.000 ")+string(wire.AppendFar(nil, c.Full, c.Near, c.Gone)))
	if c.Full {
		u.screen = map[presence.PublicID]presence.Near{}
	}
	for _, n := range c.Near {
		_, had := u.screen[n.Position.User]
		require.True(u.w.t, c.Full || had != n.Entered, "entered is set on transitions only: %s", u.frames)
		u.screen[n.Position.User] = n
	}
	for _, g := range c.Gone {
		require.Contains(u.w.t, u.screen, g.User)
		delete(u.screen, g.User)
	}
}

func (u *lastUser) address() actors.Address { return actors.User(u.id) }

func (u *lastUser) connect() {
	u.w.conns++
	u.conn, u.screen = u.w.conns, nil
	u.w.Start(u.address(), &actors.Attach{Conn: u.conn, Device: "phone"})
}

func (u *lastUser) disconnect() {
	u.w.Send(u.address(), &actors.Detach{Conn: u.conn})
	u.conn, u.screen = 0, nil
}

// fix reports a position so many kilometres north of lastHome, and connects if necessary.
func (u *lastUser) fix(km float64) geo.Point { return u.fixAt(km, 1.25) }

func (u *lastUser) fixAt(km float64, speed float32) geo.Point {
	if u.conn == 0 {
		u.connect()
	}
	u.seq++
	fix := presence.Fix{At: geo.Offset(lastHome, 1000*km, 0), Seq: u.seq, TS: u.w.now(), Accuracy: 12.3, Speed: speed, Heading: presence.Unset(), Battery: 0.59}
	u.w.Send(u.address(), user.NewReport(&presence.Batch{User: u.id, Device: "phone", Conn: u.conn, Fixes: []presence.Fix{fix}}))
	u.w.RunFor(0)
	return fix.At
}

func (u *lastUser) look(on bool) { u.w.Send(u.address(), &actors.WatchFar{Conn: u.conn, On: on}) }

// share sets the share with a friend, or with everyone ("").
func (u *lastUser) share(with presence.PublicID, mode presence.Mode, until presence.Millis, then *presence.Mode) {
	require.NoError(u.w.t, u.w.accounts.Share(u.w.t.Context(), u.id, with, mode, until, then))
	u.w.RunFor(0)
}

// The attacker ann records every far frame with its time. She must get the same from a friend
// who hides, whether he then rests or travels, and in the end have no position of him.
func TestLastKnown_Attack_AHiddenTrackChangesNothing(t *testing.T) {
	t.Parallel()
	db, seed := lastSQLite(t), uint64(0)
	for _, km := range []float64{2, 325} {
		for _, mode := range []presence.Mode{presence.Exact, presence.Area} {
			for _, attacker := range []string{"watches", "looks", "logs in"} {
				record := func(leaves string, travels bool) []string {
					seed++
					return recordLeaving(newLastWorld(t, db, seed, 3), km, mode, attacker, leaves, travels)
				}
				offline := `"state":"offline","precision":"` + mode.String()
				require.Contains(t, strings.Join(record("disconnects", false), ""), offline)
				for _, leaves := range []string{"hides from all", "hides from ann", "share ends"} {
					want, why := record(leaves, false), fmt.Sprintf("%v km, %v, ann %s, bob %s", km, mode, attacker, leaves)
					require.NotContains(t, strings.Join(want, ""), offline, why)
					require.Equal(t, want, record(leaves, true), why)
				}
			}
		}
	}
}

func recordLeaving(w *lastWorld, km float64, mode presence.Mode, attacker, leaves string, travels bool) []string {
	ann, bob, cy := w.people[0], w.people[1], w.people[2]
	end := presence.Millis(0)
	if leaves == "share ends" {
		end = w.now() + 20_000
	}
	bob.share(ann.name, mode, end, nil)
	if attacker != "logs in" {
		ann.fix(0)
		ann.look(attacker == "watches")
	}
	bob.fix(km)
	w.RunFor(19 * time.Second)
	bob.fix(km + 0.01)
	w.RunFor(time.Second)
	switch leaves {
	case "disconnects":
		bob.disconnect()
	case "hides from all":
		bob.share("", presence.None, 0, nil)
	case "hides from ann":
		bob.share(ann.name, presence.None, 0, nil)
	}
	move := func() { bob.fix(km + float64(bob.seq)) }
	for _, step := range []struct {
		secretly func()
		then     time.Duration
	}{
		{move, 0},
		{func() { bob.share(cy.name, presence.Area, 0, nil) }, 26 * time.Second},
		{move, 2 * time.Second},
		{move, 6 * time.Minute},
		{bob.disconnect, 10 * time.Second},
		{func() {}, time.Minute},
		{move, 20 * time.Minute},
		{move, 90 * time.Minute},
		{move, 5 * time.Minute},
	} {
		if travels {
			step.secretly()
		}
		w.RunFor(step.then)
		if attacker != "watches" {
			ann.fix(0)
			ann.look(true)
			w.RunFor(1500 * time.Millisecond)
			ann.look(false)
		}
		if attacker == "logs in" {
			w.Crash(ann.address())
			ann.conn = 0
		}
	}
	if leaves != "disconnects" {
		require.Empty(w.t, ann.screen)
	}
	for i, frame := range ann.frames {
		ann.frames[i] = strings.ReplaceAll(frame, string(bob.name), "bob")
	}
	return ann.frames
}

func TestLastKnown_CostsNothingPerFixOrFriend(t *testing.T) {
	t.Parallel()
	w := newLastWorld(t, lastSQLite(t), 1, 6)
	for i, u := range w.people {
		u.fix(1000 * float64(i))
	}
	w.RunFor(time.Second)
	w.saved, w.sends = nil, 0
	for i := range 59 {
		w.people[0].fix(float64(i) / 100)
		w.RunFor(10 * time.Second)
	}
	require.Zero(t, w.sends+w.reads)
	w.people[0].disconnect()
	require.Len(t, w.saved, 2, "one after five minutes, and one at the end")
	require.Len(t, w.saved[1].Sightings, 1)
}

// After an import or a lost message, an actor learns of a friendship only by reading all of them.
func TestLastKnown_AnUnannouncedFriendGetsNothingFromBefore(t *testing.T) {
	t.Parallel()
	w := newLastWorld(t, lastSQLite(t), 1, 2)
	ann, bob := w.people[0], w.people[1]
	require.NoError(t, w.accounts.SetFriends(t.Context(), ann.name, bob.name, false))
	bob.fix(100)
	w.RunFor(w.cfg.StaleAfter)
	_, err := w.db.Do(t.Context(), store.Befriend, ann.id, bob.id, w.now())
	require.NoError(t, err)
	w.Send(bob.address(), &actors.Resync{})
	w.RunFor(time.Second)
	bob.share("", presence.None, 0, nil)
	ann.fix(0)
	ann.look(true)
	w.RunFor(time.Minute)
	require.Equal(t, map[presence.PublicID]presence.Near{}, ann.screen)
}

func TestLastKnown_NeverBecomesFinerAgain(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		for seed, everyone := range []bool{false, true} {
			w := newLastWorld(t, db, uint64(seed), 2)
			ann, bob, with := w.people[0], w.people[1], w.people[0].name
			if everyone {
				with = ""
			}
			shown := func() geo.Point {
				ann.look(true)
				w.RunFor(time.Second)
				if item, listed := ann.screen[bob.name]; listed {
					return item.Position.At
				}
				return geo.Point{}
			}
			ann.fix(0)
			at := bob.fix(100)
			bob.disconnect()
			w.RunFor(time.Minute)
			require.Equal(t, at, shown())
			for _, mode := range []presence.Mode{presence.Area, presence.None, presence.Exact} {
				bob.share(with, mode, 0, nil)
				if mode == presence.None {
					require.Zero(t, shown())
					continue
				}
				require.Equal(t, presence.AreaGrid.Snap(at), shown(), "%v with %q", mode, with)
			}
		}
	})
}

func TestLastKnown_ExpiryDeletesWithoutRevealing(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newLastWorld(t, db, 1, 3)
		ann, bob, cy := w.people[0], w.people[1], w.people[2]
		stored := func(viewer *lastUser) []presence.Sighting {
			all, err := db.LastKnown(t.Context(), viewer.id, 0, w.now())
			require.NoError(t, err)
			return all
		}
		bob.fix(100)
		bob.share(ann.name, presence.None, 0, nil)
		w.RunFor(time.Hour)
		bob.fix(200)
		bob.disconnect()
		w.RunFor(time.Minute)
		bob.share(ann.name, presence.Exact, 0, nil)
		require.Len(t, stored(ann), 1)
		require.NoError(t, db.ExpireLastKnown(t.Context(), w.now()-2*60_000))
		require.Empty(t, stored(ann))
		require.Len(t, stored(cy), 1)
		require.NoError(t, db.ExpireLastKnown(t.Context(), w.now()))
		require.Empty(t, stored(cy))
	})
}

// lastOracle knows, for each user and viewer, what the viewer has been allowed to see.
type lastOracle struct {
	*lastWorld
	shares  map[[2]*lastUser]presence.Share // the viewer is nil for everyone
	apart   map[[2]*lastUser]bool
	reports map[*lastUser]*lastReport // of the present session
	views   map[[2]*lastUser]*lastView
	checked map[string]int
	curbed  map[[2]*lastUser]presence.Millis // when a restriction last applied
}

type lastReport struct {
	at       geo.Point
	ts, quit presence.Millis
}

type lastView struct {
	lastReport
	mode    presence.Mode
	allowed presence.Millis // when the share was last wider than none
	certain bool            // this very position must be shown; otherwise it is an upper bound
	exact   map[geo.Point]bool
}

func TestLastKnown_EqualsTheOracleInRandomWorlds(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		checked, seeds := map[string]int{}, uint64(6)
		if _, remote := db.(agingPostgres); remote {
			seeds = 3
		}
		if n, err := strconv.ParseUint(os.Getenv("KITH_LAST_WORLDS"), 10, 32); err == nil {
			seeds = n
		}
		for seed := range seeds {
			o := lastOracle{
				newLastWorld(t, db, seed, 3),
				map[[2]*lastUser]presence.Share{},
				map[[2]*lastUser]bool{},
				map[*lastUser]*lastReport{},
				map[[2]*lastUser]*lastView{},
				checked,
				map[[2]*lastUser]presence.Millis{},
			}
			o.cfg.Mutual, o.cfg.LastKnown = seed%2 == 0, 40*time.Minute
			for step := range 120 {
				u := o.people[o.Rand.IntN(3)]
				o.age.Pass()
				o.happen(u, step)
				o.pass([]time.Duration{1, 1, 1, 3, 20, 40, 400, 700}[o.Rand.IntN(8)] * time.Second)
				o.check(o.people[o.Rand.IntN(3)], fmt.Sprintf("seed %d, step %d", seed, step))
			}
		}
		t.Log(checked)
		require.Positive(t, min(checked["absent"], checked["hidden"], checked["area"], checked["exact, certain=true"]))
	})
}

func (o *lastOracle) happen(u *lastUser, step int) {
	other, ctx := o.people[o.Rand.IntN(3)], o.t.Context()
	switch n := o.Rand.IntN(40); {
	case n < 14: // each fix is at a new place, in range of the others or not
		o.reports[u] = &lastReport{at: u.fix(float64(step)/100 + 50*float64(o.Rand.IntN(2))), ts: o.now()}
	case n < 20 && u.conn != 0:
		u.disconnect()
		if r := o.reports[u]; r != nil {
			r.quit = o.now() + presence.Millis(o.cfg.Grace.Milliseconds())
		}
	case n < 20:
		u.connect()
		if r := o.reports[u]; r != nil {
			r.quit = 0
		}
	case n < 35 && !o.apart[[2]*lastUser{u, other}]:
		modes := []presence.Mode{presence.Exact, presence.Exact, presence.Exact, presence.Area, presence.None}
		s, key, name := presence.Share{Mode: modes[o.Rand.IntN(5)]}, [2]*lastUser{u, other}, other.name
		if o.Rand.IntN(4) == 0 {
			s.Until, s.Then = o.now()+presence.Millis(1000*o.Rand.IntN(200)+500), modes[o.Rand.IntN(5)]
		}
		if other == u {
			key[1], name = nil, ""
		}
		o.shares[key] = s
		u.share(name, s.Mode, s.Until, &s.Then)
	case n < 39 && other != u:
		apart := !o.apart[[2]*lastUser{u, other}]
		if apart && n%2 == 0 {
			require.NoError(o.t, o.accounts.Friend(ctx, u.id, ports.OpBlock, other.name))
			require.NoError(o.t, o.accounts.Friend(ctx, u.id, ports.OpUnblock, other.name))
		} else {
			require.NoError(o.t, o.accounts.SetFriends(ctx, u.name, other.name, !apart))
		}
		for _, key := range [][2]*lastUser{{u, other}, {other, u}} {
			o.apart[key], o.curbed[key] = apart, o.now()
			delete(o.views, key)
		}
	case n == 39: // kill -9
		for _, u := range o.people {
			o.Crash(u.address())
			u.conn, u.screen = 0, nil
		}
		clear(o.reports)
		for _, v := range o.views {
			v.certain = false
		}
	}
}

func (o *lastOracle) mode(u, viewer *lastUser) presence.Mode {
	return presence.Tighter(o.shares[[2]*lastUser{u, nil}].At(o.now()), o.shares[[2]*lastUser{u, viewer}].At(o.now()))
}

// pass lets time pass in steps of half a second, the grid on which everything happens.
func (o *lastOracle) pass(d time.Duration) {
	for o.observe(); d > 0; d -= 500 * time.Millisecond {
		o.RunFor(500 * time.Millisecond)
		o.observe()
	}
}

func (o *lastOracle) observe() {
	now, stale := o.now(), presence.Millis(o.cfg.StaleAfter.Milliseconds())
	for _, u := range o.people {
		r := o.reports[u]
		if r != nil && r.quit != 0 && now >= r.quit {
			delete(o.reports, u)
			r = nil
		}
		for _, viewer := range o.people {
			key, mode := [2]*lastUser{u, viewer}, o.mode(u, viewer)
			v := o.views[key]
			if mode != presence.Exact {
				o.curbed[key] = now
			}
			// A device that reports seldom stays live for up to an hour, and an area for a tick longer.
			if r != nil && viewer != u && !o.apart[key] && mode != presence.None && now < r.ts+presence.LongestLasts+2*presence.AreaTick {
				if v == nil {
					v = &lastView{exact: map[geo.Point]bool{}}
					o.views[key] = v
				}
				same := v.certain && v.at == r.at && v.mode == mode
				v.lastReport, v.mode, v.certain = *r, mode, r.ts > o.curbed[key] && (now < r.ts+stale || same)
				v.exact[r.at] = v.exact[r.at] || mode == presence.Exact
			}
			if v != nil && mode != presence.None {
				v.allowed = now
			}
			if v != nil && (o.shares[[2]*lastUser{u, nil}].At(now) == presence.Area || o.shares[key].At(now) == presence.Area) {
				v.mode = presence.Area
			}
			o.endShare(u, viewer)
		}
	}
}

// endShare does what Accounts.Keep does when a share ends. u as the viewer means everyone.
func (o *lastOracle) endShare(u, viewer *lastUser) {
	key, name := [2]*lastUser{u, viewer}, viewer.name
	if viewer == u {
		key[1], name = nil, ""
	}
	if s := o.shares[key]; s.Until != 0 && o.now() >= s.Until && !o.apart[key] {
		o.shares[key] = s.From(o.now())
		u.share(name, s.Then, 0, nil)
	}
}

// check has a viewer ask for the list, and sometimes keep watching.
func (o *lastOracle) check(viewer *lastUser, when string) {
	if viewer.conn == 0 || o.reports[viewer] == nil {
		return
	}
	// A list that is already open learns of an offline friend's share only within Grace, so the
	// viewer asks again if a share ends during the wait.
	for shareEnded := true; shareEnded; {
		before := maps.Clone(o.shares)
		viewer.look(true)
		o.pass(2 * time.Second)
		shareEnded = !maps.Equal(before, o.shares)
	}
	near := map[presence.PublicID]bool{}
	for _, n := range o.Ask(viewer.address(), func(a actors.Ask) actors.Message { return &actors.Inspect{Ask: a} }).(user.Snapshot).Near {
		near[n.Position.User] = true
	}
	for _, u := range o.people {
		v, keep := o.views[[2]*lastUser{u, viewer}], presence.Millis(o.cfg.LastKnown.Milliseconds())
		item, shown := viewer.screen[u.name]
		switch p := item.Position; {
		case v == nil || near[u.name] || o.cfg.Mutual && o.mode(viewer, u) == presence.None:
			require.False(o.t, shown, "%s: %v", when, viewer.frames[max(0, len(viewer.frames)-3):])
		case o.mode(u, viewer) == presence.None && (!shown || o.now() > v.allowed+presence.Millis(o.cfg.Grace.Milliseconds())):
			require.False(o.t, shown, "%s: %s is shown after the grace period", when, u.name)
			o.checked["hidden"]++
		case !shown:
			// A friend in range whose shares have just changed is in neither list until the grace ends.
			require.False(o.t, v.certain && o.now() < v.ts+keep && !o.lingers(u, viewer), "%s: %s is missing", when, u.name)
			o.checked["absent"]++
		case p.State != presence.Offline:
			require.True(o.t, p.TS <= v.ts && (p.Precision == presence.Area || v.exact[p.At]), when)
		case p.Precision == presence.Exact:
			require.True(o.t, v.mode == presence.Exact && v.exact[p.At] && p.TS <= v.ts, "%s: finer or newer than allowed", when)
			require.True(o.t, !v.certain || p.At == v.at && p.TS == v.ts, "%s: not the last position", when)
			require.Less(o.t, o.now(), p.TS+keep, when)
			o.checked[fmt.Sprint("exact, certain=", v.certain)]++
		default:
			require.True(o.t, p.TS <= v.ts && p.At == presence.AreaGrid.Snap(p.At) && !presence.IsSet(p.Accuracy) && !presence.IsSet(p.Speed), when)
			require.False(o.t, v.certain && v.mode == presence.Exact, "%s: coarser than shared", when)
			o.checked["area"]++
		}
	}
	viewer.look(o.Rand.IntN(2) == 0)
}

func (o *lastOracle) lingers(u, viewer *lastUser) bool {
	stored, err := o.db.LastKnown(o.t.Context(), viewer.id, 0, o.now())
	require.NoError(o.t, err)
	for _, s := range stored {
		if s.Friend == u.id {
			return o.now() < s.Lingers
		}
	}
	return false
}
