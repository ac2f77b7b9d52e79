package worlds

import (
	"fmt"
	"maps"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// lastOracle knows, for each user and viewer, what the viewer has been allowed to see.
type lastOracle struct {
	*lastWorld
	shares  map[[2]*lastUser]model.Share // the viewer is nil for everyone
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
				map[[2]*lastUser]model.Share{},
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
		s, key, name := model.Share{Mode: modes[o.Rand.IntN(5)]}, [2]*lastUser{u, other}, other.name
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
			require.NoError(o.t, o.accounts.SetFriends(ending.Restore(ctx), u.name, other.name, !apart))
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
	return model.Tighter(o.shares[[2]*lastUser{u, nil}].At(o.now()), o.shares[[2]*lastUser{u, viewer}].At(o.now()))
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
			if r != nil && viewer != u && !o.apart[key] && mode != presence.None && now < r.ts+model.LongestLasts+2*presence.AreaTick {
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
	for _, n := range o.Ask(viewer.address(), func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} }).(user.Snapshot).Near {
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
