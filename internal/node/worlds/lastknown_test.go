package worlds

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/node/loader"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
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
	*worldtest.World
	t        *testing.T
	db       lastDB
	age      *revtest.Age
	cfg      user.Config
	accounts *account.Accounts
	people   []*lastUser
	conns    model.ConnID

	saved        []*model.LastKnown
	reads, sends int
}

type lastUser struct {
	w      *lastWorld
	id     presence.UserID
	name   presence.PublicID
	conn   model.ConnID // 0 = none
	seq    uint64
	screen map[presence.PublicID]model.Near // the far list
	frames []string
}

var lastHome = geo.Point{Lat: 48e7, Lng: 11e7}

func newLastWorld(t *testing.T, db lastDB, seed uint64, people int) *lastWorld {
	w := &lastWorld{World: worldtest.NewWorld(seed, time.Date(2026, 11, 30, 12, 1, 0, 0, time.UTC)), t: t, db: db, cfg: user.Default()}
	w.cfg.Far, w.cfg.LastKnown, w.cfg.MaxSpeed = true, 2*time.Hour, 0
	w.Loader, w.Watch, w.age = w, w.watch, revtest.Begin(seed, db.skipRevisions)
	w.Factory = func(to actors.Address, now time.Time) actors.Core {
		return user.New(&w.cfg, presence.UserID(to.ID), model.Session(now.UnixMicro()))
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

func (w *lastWorld) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	return loader.Loader{Store: w.db}.LoadFriends(w.t.Context(), id)
}

func (w *lastWorld) LoadFriend(id, friend presence.UserID) *protocol.FriendLoaded {
	return loader.Loader{Store: w.db}.LoadFriend(w.t.Context(), id, friend)
}

func (w *lastWorld) watch(from actors.Address, e *actors.Effect) {
	switch request := e.Value.(type) {
	case *model.LastKnown:
		w.saved = append(w.saved, request)
		require.NoError(w.t, w.db.SaveLastKnown(w.t.Context(), []*model.LastKnown{request}))
	case *protocol.ReadLastKnown:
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
		if e.Kind == protocol.PushEffect && protocol.ArgsOf(e).Conn == u.conn && protocol.ArgsOf(e).Change.Far != nil {
			u.apply(protocol.ArgsOf(e).Change.Far)
		}
	}
}

func (u *lastUser) apply(c *model.Change) {
	u.frames = append(u.frames, u.w.Now.Format("15:04:05.000 ")+string(wire.AppendFar(nil, c.Full, c.Near, c.Gone)))
	if c.Full {
		u.screen = map[presence.PublicID]model.Near{}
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

func (u *lastUser) address() actors.Address { return protocol.User(u.id) }

func (u *lastUser) connect() {
	u.w.conns++
	u.conn, u.screen = u.w.conns, nil
	u.w.Start(u.address(), &protocol.Attach{Conn: u.conn, Device: "phone"})
}

func (u *lastUser) disconnect() {
	u.w.Send(u.address(), &protocol.Detach{Conn: u.conn})
	u.conn, u.screen = 0, nil
}

// fix reports a position so many kilometres north of lastHome, and connects if necessary.
func (u *lastUser) fix(km float64) geo.Point { return u.fixAt(km, 1.25) }

func (u *lastUser) fixAt(km float64, speed float32) geo.Point {
	if u.conn == 0 {
		u.connect()
	}
	u.seq++
	fix := model.Fix{At: geo.Offset(lastHome, 1000*km, 0), Seq: u.seq, TS: u.w.now(), Accuracy: 12.3, Speed: speed, Heading: presence.Unset(), Battery: 0.59}
	u.w.Send(u.address(), user.NewReport(&model.Batch{User: u.id, Device: "phone", Conn: u.conn, Fixes: []model.Fix{fix}}))
	u.w.RunFor(0)
	return fix.At
}

func (u *lastUser) look(on bool) { u.w.Send(u.address(), &protocol.WatchFar{Conn: u.conn, On: on}) }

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
	w.Send(bob.address(), &protocol.Resync{})
	w.RunFor(time.Second)
	bob.share("", presence.None, 0, nil)
	ann.fix(0)
	ann.look(true)
	w.RunFor(time.Minute)
	require.Equal(t, map[presence.PublicID]model.Near{}, ann.screen)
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
		stored := func(viewer *lastUser) []model.Sighting {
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
