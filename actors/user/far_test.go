package user_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// farTown has ann and bob 325 km apart.
type farTown struct {
	*town
	home, away geo.Point
	screen     client       // ann's far view
	gone       []model.Gone // from it
	pushes     int          // to it
	sent       int          // messages between actors
}

func newFarTown(t *testing.T) *farTown {
	tw := &farTown{town: newTown(t, 8047, "ann", "bob"), home: point(t, 52.52, 13.405), screen: client{welcome: true}}
	tw.cfg.Far, tw.away = true, geo.Offset(tw.home, 325_000, 200)
	tw.world.Watch = func(_ actors.Address, e *actors.Effect) {
		switch {
		case e.Kind == actors.Send:
			tw.sent++
		case e.Kind == protocol.PushEffect && protocol.ArgsOf(e).Change.Far != nil:
			tw.screen.push(protocol.ArgsOf(e).Change.Far)
			tw.gone = append(tw.gone, protocol.ArgsOf(e).Change.Far.Gone...)
			tw.pushes++
		}
	}
	tw.connect("ann", "phone")
	tw.connect("bob", "phone")
	tw.fix("ann", tw.home)
	tw.fix("bob", tw.away)
	t.Cleanup(func() { require.Empty(t, tw.screen.faults) })
	return tw
}

func (tw *farTown) look(on bool) {
	tw.world.Send(tw.at("ann"), &protocol.WatchFar{Conn: tw.phones["ann"], On: on})
	tw.wait(2 * time.Second)
}

// drive has bob report for five minutes, and returns how many messages that took.
func (tw *farTown) drive() int {
	tw.sent = 0
	for range 10 {
		tw.away = geo.Offset(tw.away, 800, 90)
		tw.fix("bob", tw.away)
		tw.wait(30 * time.Second)
	}
	return tw.sent
}

func TestU19_NoMessagesWhileNobodyLooks(t *testing.T) {
	for name, stop := range map[string]func(*farTown){
		"off":      func(tw *farTown) { tw.look(false) },
		"replaced": func(tw *farTown) { tw.connect("ann", "phone") },
		"closed": func(tw *farTown) {
			tw.connect("ann", "desk")
			tw.disconnect("ann", tw.phones["ann"])
		},
		"crashed": func(tw *farTown) {
			tw.world.Crash(tw.at("ann"))
			tw.wait(150 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			tw := newFarTown(t)
			require.Zero(t, tw.drive())
			tw.look(true)
			require.Equal(t, 1, tw.pushes, "the first list is complete")
			require.Equal(t, tw.away, tw.screen.view["bob"].Position.At)
			require.Equal(t, 10+2*5, tw.drive(), "one per fix and two per minute")
			require.Equal(t, tw.away, tw.screen.view["bob"].Position.At)
			stop(tw)
			tw.wait(time.Second)
			require.Zero(t, tw.drive())
		})
	}
}

func TestU19_PinsAreRemovedAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		reason model.Reason
		cause  func(*farTown)
	}{
		"viewer hides": {model.Hidden, func(tw *farTown) { tw.share("ann", "bob", presence.None, 0) }},
		"comes near":   {model.Away, func(tw *farTown) { tw.fix("bob", tw.home) }},
		"unfriended": {model.Unfriended, func(tw *farTown) {
			tw.world.Send(tw.at("ann"), &protocol.FriendChanged{Friendship: model.Friendship{Friend: tw.id("bob"), Rev: 9}, Reason: model.Unfriended})
		}},
		"stale": {model.Silent, func(tw *farTown) {
			tw.still("bob")
			tw.wait(tw.cfg.StaleAfter - time.Second)
			require.Equal(tw.t, presence.Idle, tw.screen.view["bob"].Position.State)
			tw.wait(time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			tw := newFarTown(t)
			tw.look(true)
			c.cause(tw)
			require.Equal(t, []model.Gone{{User: "bob", Reason: c.reason}}, tw.gone)
			require.Empty(t, tw.screen.view)
		})
	}
}

func TestU19_HidingLooksLikeGoingOffline(t *testing.T) {
	for name, leave := range map[string]func(*farTown){
		"disconnects": func(tw *farTown) { tw.disconnect("bob", tw.phones["bob"]) },
		"hides": func(tw *farTown) {
			tw.share("bob", "", presence.None, 0)
			tw.fix("bob", tw.home)
		},
		"share ends": func(tw *farTown) {
			tw.share("bob", "ann", presence.Exact, presence.Millis(tw.world.Now.UnixMilli())+1)
			tw.fix("bob", tw.home)
		},
	} {
		t.Run(name, func(t *testing.T) {
			tw := newFarTown(t)
			tw.look(true)
			end := tw.world.Now.Add(tw.cfg.Grace)
			leave(tw)
			tw.wait(end.Sub(tw.world.Now) - 5*time.Millisecond)
			require.Equal(t, 1, tw.pushes)
			tw.wait(10 * time.Millisecond)
			require.Equal(t, []model.Gone{{User: "bob", Reason: model.Left}}, tw.gone)
		})
	}
}

func TestU19_AreasChangeOnlyAtTicks(t *testing.T) {
	tw := newFarTown(t)
	tw.look(true)
	tw.share("bob", "ann", presence.Area, 0)
	require.Equal(t, presence.AreaGrid.Snap(tw.away), tw.screen.view["bob"].Position.At)
	tw.pushes = 0
	tw.drive()
	require.Equal(t, 1, tw.pushes)
	require.Equal(t, presence.Area, tw.screen.view["bob"].Position.Precision)
}

func TestU19_TheFriendsNodeMustAllowIt(t *testing.T) {
	tw := newFarTown(t)
	off := tw.cfg
	off.Far = false
	tw.world.Crash(tw.at("bob"))
	tw.world.Factory = func(to actors.Address, now time.Time) actors.Core {
		return user.New(&off, presence.UserID(to.ID), model.Session(now.UnixMicro()))
	}
	tw.look(true)
	tw.fix("bob", tw.away) // the greeting carries a position
	tw.drive()
	require.Equal(t, 1, tw.pushes)
	require.Empty(t, tw.screen.view)
}

// farScene adds clients who watch far friends to a random world.
type farScene struct {
	*scene
	screens map[model.ConnID]*client
	checked map[presence.Mode]int         // pins compared; under None, friends who hide
	faded   map[fadingPin]presence.Millis // when it was first seen although the friend hides
}

type fadingPin struct {
	conn   model.ConnID
	friend presence.UserID
}

func TestU19_PinsEqualTheTwinsInRandomWorlds(t *testing.T) {
	first, count := worlds(t)
	checked := map[presence.Mode]int{}
	for seed := first; seed < first+(count+9)/10; seed++ {
		s := farScene{newScene(seed), map[model.ConnID]*client{}, checked, map[fadingPin]presence.Millis{}}
		s.cfg.Far, s.world.Tracing = true, count == 1
		s.world.Faults.Drop /= 10 // each loss causes two resyncs, which lose more
		if seed%2 == 0 {
			s.useCache()
			s.useNodes()
		}
		watch := s.world.Watch
		s.world.Watch = func(from actors.Address, e *actors.Effect) {
			watch(from, e)
			if screen := s.screens[protocol.ArgsOf(e).Conn]; e.Kind == protocol.PushEffect && protocol.ArgsOf(e).Change.Far != nil && screen != nil {
				screen.push(protocol.ArgsOf(e).Change.Far)
			}
		}
		s.alsoHappens, s.alsoCompare = s.toggle, s.comparePins
		if !s.play() {
			t.Fatalf("%s\nseed %d: %s\nrun again with KITH_SEED=%d", s.world.Story(), seed, s.failure, seed)
		}
	}
	t.Logf("checked: %v", checked)
	if count >= 100 {
		require.Len(t, checked, 3, "every mode occurs")
	}
}

func (s farScene) toggle(p *person) {
	for _, device := range devices {
		c, on := p.conns[device], s.rng.IntN(8) > 0
		if c == nil || on == (s.screens[c.conn] != nil) {
			continue
		}
		delete(s.screens, c.conn)
		if on {
			s.screens[c.conn] = &client{welcome: true}
		}
		s.world.Send(protocol.User(p.id), &protocol.WatchFar{Conn: c.conn, On: on})
	}
}

// comparePins requires that near and far friends together are what the twin shows to a
// viewer whose radius spans the earth.
func (s farScene) comparePins(viewer *person, near map[presence.PublicID]bool) {
	viewer = s.shown(viewer, s.now())
	everywhere := *viewer
	everywhere.located, everywhere.radius = true, 30_000_000 // the list needs no position
	lapsed := s.cfg.Cached && s.now()-viewer.heard >= presence.Millis(s.cfg.StaleAfter.Milliseconds())
	for _, c := range viewer.conns {
		screen := s.screens[c.conn]
		if screen == nil {
			continue
		}
		if screen.view == nil || len(screen.faults) > 0 {
			s.fail("%s has no list, or a faulty one: %v", viewer.public, screen.faults)
		}
		for _, friend := range s.people {
			friend = s.shown(friend, s.now())
			pin, shown := screen.view[friend.public]
			v := s.verdict(&everywhere, friend, s.now())
			if v == either && friend.located && s.mode(friend, viewer, s.now()) == presence.None {
				s.checked[presence.None]++
			}
			s.checkFading(c.conn, viewer, friend, shown)
			switch {
			case shown && (v == mustNot || near[friend.public]), !shown && v == must && !near[friend.public] && !lapsed:
				s.fail("%s has a pin of %s: %t; the twin disagrees", viewer.public, friend.public, shown)
			case shown && v == must && !lapsed:
				s.comparePin(viewer, friend, &pin)
			}
		}
	}
}

// checkFading requires that the pin of a friend who hides lasts no longer than the grace.
func (s farScene) checkFading(conn model.ConnID, viewer, friend *person, shown bool) {
	key, now := fadingPin{conn, friend.id}, s.now()
	switch first, known := s.faded[key]; {
	case !shown || !friend.located || s.mode(friend, viewer, now) != presence.None:
		delete(s.faded, key)
	case !known || first <= s.hidden(friend, viewer, now):
		s.faded[key] = now
	case now-first > presence.Millis(s.cfg.Grace.Milliseconds()):
		s.fail("%s still has a pin of %s, who hides", viewer.public, friend.public)
	}
}

func (s farScene) comparePin(viewer, friend *person, pin *model.Near) {
	mode, at := s.mode(friend, viewer, s.now()), friend.at
	if mode == presence.Area {
		at, _ = s.cores[friend.id].ToldCell()
	}
	s.checked[mode]++
	if pin.Position.Precision != mode || pin.Position.At != at {
		s.fail("%s has %s as %v, %.0f m off", viewer.public, friend.public, pin.Position.Precision, geo.Distance(pin.Position.At, at))
	}
	from := func(p geo.Point) bool {
		return math.Abs(geo.Distance(p, at)-float64(pin.Distance)) <= 0.011*float64(pin.Distance)
	}
	if viewer.located != presence.IsSet(pin.Distance) || viewer.located && !from(viewer.at) {
		s.fail("%s is %.0f m from %s, not %.0f m", viewer.public, geo.Distance(viewer.at, at), friend.public, pin.Distance)
	}
}
