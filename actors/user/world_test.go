package user_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// worlds is how many random worlds a run tries: few in the inner loop, the
// 10 000 of the promise when KITH_WORLDS says so.
func worlds(t *testing.T) (first, count uint64) {
	count = 200
	if s := os.Getenv("KITH_WORLDS"); s != "" {
		n, err := strconv.ParseUint(s, 10, 32)
		require.NoError(t, err, "KITH_WORLDS is a number of worlds")
		count = n
	}
	if s := os.Getenv("KITH_SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 64)
		require.NoError(t, err, "KITH_SEED is a number")
		if os.Getenv("KITH_WORLDS") == "" {
			count = 1
		}
		return n, count
	}
	return 1, count
}

// At rest, every user's view is the twin's, whatever happened on the way; and on
// the way nobody is told more than they may know (U1 to U5, U9 to U12).
func TestU1_ViewsEqualTheTwinsInRandomWorlds(t *testing.T) {
	first, count := worlds(t)
	var sum [protocol.Counters]uint64
	for seed := first; seed < first+count; seed++ {
		s := newScene(seed)
		s.world.Tracing = count == 1
		if !s.play() {
			if count == 1 {
				t.Log(s.world.Story())
			}
			t.Fatalf("seed %d: %s\nrun again with KITH_SEED=%d", seed, s.failure, seed)
		}
		for i := range sum {
			sum[i] += s.world.Counts[i]
		}
	}
	t.Logf("%d worlds: entered %d, owed %d, avoided %d, held %d, late told %d",
		count, sum[protocol.Entered], sum[protocol.Owed], sum[protocol.Avoided], sum[protocol.FixHeld], sum[protocol.ToldLate])
	if count >= 100 {
		for _, c := range []protocol.Counter{protocol.Entered, protocol.Owed, protocol.Avoided, protocol.FixHeld, protocol.FixLate, protocol.FixCoarse, protocol.ToldLate, protocol.GoneFor(model.Away), protocol.GoneFor(model.Silent), protocol.GoneFor(model.Left), protocol.GoneFor(model.Hidden), protocol.GoneFor(model.Unfriended)} {
			require.NotZero(t, sum[c], "counter %d: the worlds are too tame to prove anything", c)
		}
	}
}

// scene is one random world with its twin.
type scene struct {
	twin
	world   *worldtest.World
	rng     *rand.Rand
	age     *revtest.Age
	clients map[model.ConnID]*client
	cores   map[presence.UserID]*user.State
	conns   model.ConnID
	centre  geo.Point
	quiet   bool // no change of settings is under way
	failure string
	fading  map[[2]presence.UserID]presence.Millis // when a viewer was found to see somebody who hides
	listing
	published published
	*regions  // nil = there is one node

	// Optional extensions.
	steadyCache bool // nothing happens to the cache
	alsoHappens func(*person)
	alsoCompare func(viewer *person, view map[presence.PublicID]bool)
}

func newScene(seed uint64) *scene {
	start := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	w := worldtest.NewWorld(seed, start)
	s := &scene{
		world: w, rng: w.Rand, clients: map[model.ConnID]*client{}, cores: map[presence.UserID]*user.State{}, quiet: true,
		fading: map[[2]presence.UserID]presence.Millis{}, published: newPublished(),
	}
	s.cfg = user.Default()
	s.cfg.Published = true
	s.cfg.Mutual = s.rng.IntN(3) > 0
	s.cfg.Grace = time.Duration(s.rng.IntN(60)) * time.Second
	if s.rng.IntN(2) == 0 {
		s.cfg.MaxSpeed = 0
	}
	if s.rng.IntN(4) == 0 {
		s.cfg.Settle = 0
	}
	s.age = revtest.Begin(seed, func(n uint64) uint64 {
		s.rev += n
		return s.rev
	})
	s.friends = map[[2]presence.UserID]*pair{}
	s.centre = s.somewhere()
	for i := range 2 + s.rng.IntN(2+s.rng.IntN(38)) {
		id := presence.UserID(i + 1)
		s.people = append(s.people, &person{id: id, public: presence.PublicID(fmt.Sprintf("p%d", id)), approximate: id%5 == 0})
	}
	for _, a := range s.people {
		for _, b := range s.people {
			if a.id < b.id && s.rng.IntN(3) > 0 {
				pair, _ := s.pair(a.id, b.id)
				s.rev++
				pair.friends, pair.rev = true, s.rev
			}
		}
	}
	w.Loader = loader{s}
	w.Factory = func(to actors.Address, now time.Time) actors.Core {
		core := user.New(&s.cfg, presence.UserID(to.ID), model.Session(now.UnixMicro())+model.Session(s.rng.IntN(900)))
		s.cores[presence.UserID(to.ID)] = core
		s.published.begins(presence.UserID(to.ID))
		return core
	}
	s.core = func(id presence.UserID) *user.State { return s.cores[id] }
	w.Watch = s.watch
	w.Faults = actorstest.Faults{Delay: time.Duration(1+s.rng.IntN(3000)) * time.Millisecond, Reorder: s.rng.IntN(2) == 0}
	if s.rng.IntN(2) == 0 {
		w.Faults.Duplicate, w.Faults.Drop = s.rng.Float64()*0.3, s.rng.Float64()*0.3
	}
	return s
}

// somewhere is where a world plays: anywhere, at the antimeridian, or at a pole.
func (s *scene) somewhere() geo.Point {
	lat, lng := s.rng.Float64()*160-80, s.rng.Float64()*360-180
	switch s.rng.IntN(4) {
	case 0:
		lng = 180
	case 1:
		lat = []float64{90, -90, 89.99}[s.rng.IntN(3)]
	}
	p, err := geo.FromDegrees(lat, lng)
	if err != nil {
		panic(err)
	}
	return p
}

func (s *scene) now() presence.Millis { return presence.Millis(s.world.Now.UnixMilli()) }

func (s *scene) fail(format string, args ...any) {
	if s.failure == "" {
		s.failure = fmt.Sprintf(format, args...)
	}
}

// play lets things happen, with a look at everything now and then.
func (s *scene) play() bool {
	for range 2 + s.rng.IntN(5) {
		for range 5 + s.rng.IntN(30) {
			p := s.people[s.rng.IntN(len(s.people))]
			s.age.Pass()
			s.happen(p)
			if s.alsoHappens != nil {
				s.alsoHappens(p)
			}
			s.disturb(p)
			s.disturbNodes()
			if s.rng.IntN(3) == 0 {
				s.pass(time.Duration(s.rng.IntN(40_000)) * time.Millisecond)
			}
		}
		if s.rng.IntN(8) == 0 {
			s.pass(s.cfg.StaleAfter)
		}
		faults := s.world.Faults
		s.world.Faults = actorstest.Faults{}
		s.mend()
		s.pass(faults.Delay*3 + 4*time.Second) // the last losses, and the resync after them
		s.awaitRetries()
		if s.regions != nil {
			s.pass(35 * time.Second) // the longest pause between greetings
		}
		if s.leftOver { // only a friend's silence shows that a sign-off was lost
			s.pass(s.cfg.Grace + 15*time.Second + faults.Delay)
			s.leftOver = false
		}
		s.world.Rest(0)
		s.world.Faults = faults
		s.quiet = true
		s.compare()
		s.compareEntries()
		if s.failure != "" {
			return false
		}
	}
	return true
}

// awaitRetries waits for the users whose pause between two loads may have grown beyond the time for a resync.
func (s *scene) awaitRetries() {
	for _, p := range s.people {
		if p.failedLoads > 3 {
			s.pass(s.cfg.Retry << min(p.failedLoads, 5))
		}
		p.failedLoads = 0
	}
}

// pass lets time pass in steps, so that the twin misses nothing.
func (s *scene) pass(d time.Duration) {
	for d > 0 {
		step := min(d, 500*time.Millisecond)
		s.world.RunFor(step)
		s.twin.pass(s.now())
		s.buryNodes()
		d -= step
	}
}

func (s *scene) compare() {
	for _, p := range s.people {
		if p.running {
			p.believed(s.cores[p.id].PreciseAt())
		}
	}
	for _, viewer := range s.people {
		if viewer.running != s.world.Running(protocol.User(viewer.id)) {
			s.fail("%s: running is %t, not %t", viewer.public, !viewer.running, viewer.running)
			return
		}
		if !viewer.running {
			continue
		}
		snapshot := s.world.Ask(protocol.User(viewer.id), func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} }).(user.Snapshot)
		view := map[presence.PublicID]bool{}
		for _, n := range snapshot.Near {
			view[n.Position.User] = true
		}
		for _, friend := range s.people {
			if friend == viewer {
				continue
			}
			s.fades(viewer, friend, view[friend.public])
			viewer, friend := s.shown(viewer, s.now()), s.shown(friend, s.now())
			v := s.verdict(viewer, friend, s.now())
			if v == must && s.cfg.Cached && s.now()-viewer.heard >= presence.Millis(s.cfg.StaleAfter.Milliseconds()) {
				v = either // the viewer's entry has lapsed, so that who comes does not find them until they report
			}
			stale := presence.Millis(s.cfg.StaleAfter.Milliseconds())
			for _, lifetime := range []presence.Millis{stale, max(stale, model.Lasts(friend.pause))} {
				if age := s.now() - friend.heard - lifetime; s.regions != nil && age >= 0 && age <= 5000 {
					v = either // times cross links as ages, so a delay makes a report look younger
				}
			}
			if (v == must && !view[friend.public]) || (v == mustNot && view[friend.public]) {
				s.fail("at %s %s sees %s: %t; the twin says otherwise: %.1f m, radius %.0f, share %v, heard %d ms ago, mutual=%t, max speed %.0f",
					s.world.Now.Format("15:04:05.000"), viewer.public, friend.public, view[friend.public], geo.Distance(viewer.at, friend.at), viewer.radius,
					s.mode(friend, viewer, s.now()), s.now()-friend.heard, s.cfg.Mutual, s.cfg.MaxSpeed)
			}
		}
		s.compareClients(viewer, view)
		s.comparePublished(viewer, view)
		if s.alsoCompare != nil {
			s.alsoCompare(viewer, view)
		}
	}
}

// fades requires that a friend who hides leaves the view within Grace of when the
// viewer has heard of it, which was at the latest when somebody last looked.
func (s *scene) fades(viewer, friend *person, seen bool) {
	key, now := [2]presence.UserID{viewer.id, friend.id}, s.now()
	if !seen || s.mode(friend, viewer, now) != presence.None || !friend.running || !s.shown(friend, now).located {
		delete(s.fading, key)
		return
	}
	first, known := s.fading[key]
	if !known || first < s.hidden(friend, viewer, now) {
		s.fading[key] = now
	} else if now-first > presence.Millis(s.cfg.Grace.Milliseconds()) {
		s.fail("%s still sees %s, who hides", viewer.public, friend.public)
	}
}

func (s *scene) compareClients(viewer *person, view map[presence.PublicID]bool) {
	for _, c := range viewer.conns {
		for _, fault := range c.faults {
			s.fail("%s: client: %s", viewer.public, fault)
		}
		if s.shown(viewer, s.now()).located && len(c.view) != len(view) {
			s.fail("%s: client shows %d friends, the view has %d", viewer.public, len(c.view), len(view))
		}
		for name := range c.view {
			if !view[name] {
				s.fail("%s: client shows %s, who is not in the view", viewer.public, name)
			}
		}
	}
}

// watch looks at every effect: what clients get, and that nobody is told what
// they may not know.
func (s *scene) watch(from actors.Address, e *actors.Effect) {
	s.watchEntry(s.people[from.ID-1], e)
	s.watchPublished(presence.UserID(from.ID), e)
	switch e.Kind {
	case protocol.UncacheEffect:
		s.leftOver = s.leftOver || s.cache.Away
	case protocol.WelcomeEffect:
		s.clients[protocol.ArgsOf(e).Conn].welcome = true
	case protocol.PushEffect:
		s.clients[protocol.ArgsOf(e).Conn].push(protocol.ArgsOf(e).Change)
	case protocol.CloseEffect:
		c := s.clients[protocol.ArgsOf(e).Conn]
		for device, other := range c.owner.conns {
			if other == c {
				delete(c.owner.conns, device)
			}
		}
	case actors.Send:
		told, _ := e.Message.(*protocol.Told)
		if hello, ok := e.Message.(*protocol.Hello); ok {
			told = hello.Told
		}
		if told != nil && told.Kind == protocol.AtPosition {
			s.watchTold(s.people[from.ID-1], s.people[e.To.ID-1], told)
		}
	}
}

func (s *scene) watchTold(from, to *person, told *protocol.Told) {
	onGrid := told.At == presence.AreaGrid.Snap(told.At) && told.Position.At == presence.AreaGrid.Snap(told.Position.At)
	coarse := told.Position.Coarse() && int(told.Position.Accuracy)%1000 == 0
	if told.Position.Precision == presence.Area && (!onGrid || presence.IsSet(told.Position.Speed) || presence.IsSet(told.Position.Heading) || presence.IsSet(told.Position.Accuracy) && !coarse) {
		s.fail("%s tells %s more than an area", from.public, to.public)
	}
	if !s.quiet {
		return
	}
	switch s.mode(from, to, s.now()) {
	case presence.None:
		s.fail("%s tells %s where it is, and does not share", from.public, to.public)
	case presence.Area:
		if told.Position.Precision != presence.Area {
			s.fail("%s tells %s exactly, and shares an area", from.public, to.public)
		}
	}
}

// loader reads the twin's friendships.
type loader struct{ s *scene }

func (l loader) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	if l.s.rng.IntN(20) == 0 && l.s.world.Faults.Delay > 0 {
		l.s.people[id-1].failedLoads++
		return &protocol.FriendsLoaded{Err: fmt.Errorf("the database is away")}
	}
	me := l.s.people[id-1]
	m := &protocol.FriendsLoaded{Self: me.public, All: me.all, AllRev: me.allRev, AsOf: l.s.rev}
	for _, p := range l.s.people {
		if f, friends := l.row(id, p.id); friends {
			m.Friends = append(m.Friends, f)
		}
	}
	return m
}

func (l loader) LoadFriend(id, friend presence.UserID) *protocol.FriendLoaded {
	f, friends := l.row(id, friend)
	m := &protocol.FriendLoaded{Friendship: f, Friends: friends}
	if l.s.rng.IntN(20) == 0 && l.s.world.Faults.Delay > 0 {
		m.Err = fmt.Errorf("the database is away")
	}
	return m
}

func (l loader) row(id, friend presence.UserID) (model.Friendship, bool) {
	f := model.Friendship{Friend: friend, Public: l.s.people[friend-1].public}
	if id == friend {
		return f, false
	}
	pair, side := l.s.pair(id, friend)
	if !pair.friends {
		f.Rev = l.s.rev
		return f, false
	}
	f.Mine, f.Theirs, f.Rev = pair.share[side], pair.share[1-side], pair.rev
	return f, true
}
