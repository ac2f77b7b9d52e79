package user_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// cachedPair is ann and bob, 500 m apart and known to each other, as on two nodes.
func cachedPair(t *testing.T) (*town, *worldtest.Cache, geo.Point) {
	tw := newTown(t, 1000, "ann", "bob")
	tw.cfg.Cached = true
	c := &worldtest.Cache{TTL: 10 * time.Minute}
	tw.world.Cache = c
	tw.connect("ann", "phone")
	tw.connect("bob", "phone")
	home := point(t, 37.5, 127)
	tw.fix("ann", home)
	tw.fix("bob", geo.Offset(home, 500, 0))
	tw.told("ann", "enter bob 500 m")
	tw.told("bob", "enter ann 500 m")
	return tw, c, home
}

// loads counts how often the store was read, from now on.
func (tw *town) loads() *int {
	n, watch := new(int), tw.world.Watch
	tw.world.Watch = func(from actors.Address, e *actors.Effect) {
		if e.Kind == protocol.LoadFriendsEffect {
			*n++
		}
		watch(from, e)
	}
	return n
}

func TestU14_EntryHoldsWhereTheUserIs(t *testing.T) {
	tw, c, home := cachedPair(t)
	at := geo.Offset(home, 700, 90)
	tw.fix("bob", at, accuracy(12))
	e, ok := c.Get(tw.world.Now, "bob")
	require.True(t, ok)
	require.True(t, e.Located)
	require.True(t, e.At == at)
	require.Equal(t, float32(12), e.Accuracy)
	require.Equal(t, tw.inspect("bob").Session, e.Session)
	require.Equal(t, tw.world.Now.Add(-500*time.Millisecond).UnixMilli(), int64(e.TS))
	tw.fix("bob", geo.Offset(home, 8000, 90), accuracy(3000))
	e, _ = c.Get(tw.world.Now, "bob")
	require.Equal(t, float32(3000), e.Accuracy, "it is as inaccurate as it is")
	require.True(t, e.At == geo.Offset(home, 8000, 90))
	tw.wait(time.Minute)
	tw.still("bob")
	again, _ := c.Get(tw.world.Now, "bob")
	require.InDelta(t, tw.world.Now.UnixMilli(), int64(again.Rested), 1000)
	again.Rested = 0
	require.Equal(t, e, again, "a still has no place of its own")
}

// V9: phones give an accuracy below 0 with a position that is not valid.
func TestU6_APositionThatIsNotValidMovesNoPin(t *testing.T) {
	tw, c, home := cachedPair(t)
	tw.fix("bob", geo.Offset(home, 5000, 0), accuracy(model.MaxAccuracy))
	e, _ := c.Get(tw.world.Now, "bob")
	require.Equal(t, geo.Offset(home, 500, 0), e.At)
}

// S7: a Redis may write what it holds to a disk.
func TestU14_EntryTellsNoMoreThanEverybodyMayKnow(t *testing.T) {
	tw, c, home := cachedPair(t)
	entry := func() model.Entry {
		e, ok := c.Get(tw.world.Now, "bob")
		require.True(t, ok, "a ghost is in it too, for its home")
		return e
	}
	tw.share("bob", "", presence.None, 0)
	require.False(t, entry().Located)
	require.True(t, entry().Urgent)
	tw.fix("bob", geo.Offset(home, 700, 90))
	require.False(t, entry().Located)
	tw.share("bob", "", presence.Area, 0)
	require.Equal(t, presence.AreaGrid.Snap(geo.Offset(home, 700, 90)), entry().At)
	tw.share("bob", "", presence.Exact, 0)
	require.Equal(t, geo.Offset(home, 700, 90), entry().At)
}

func TestU14_StillKeepsTheEntry(t *testing.T) {
	tw, c, _ := cachedPair(t)
	for range 30 {
		tw.wait(time.Minute)
		tw.still("bob")
	}
	_, ok := c.Get(tw.world.Now, "bob")
	require.True(t, ok)
	_, ok = c.Get(tw.world.Now, "ann")
	require.False(t, ok, "who says nothing lapses")
	n := tw.loads()
	tw.still("ann")
	tw.told("ann") // bob was there all the time
	require.Equal(t, 1, *n, "and is found anew when they do")
}

func TestU14_ConnectedWithoutAPositionIsListed(t *testing.T) {
	tw, c, _ := cachedPair(t)
	for name, come := range map[presence.PublicID]func(){
		"cat": func() { tw.connect("cat", "phone") },
		"dan": func() { tw.batchNoConn("dan", accuracy(5000)) },
		"eve": func() { tw.world.Start(tw.at("eve"), &protocol.Rest{Device: "phone"}) },
	} {
		tw.names = append(tw.names, name)
		come()
		tw.wait(2 * time.Second)
		_, ok := c.Get(tw.world.Now, name)
		require.True(t, ok, name)
		tw.wait(12 * time.Minute)
	}
}

// batchNoConn reports a first fix over HTTP.
func (tw *town) batchNoConn(name presence.PublicID, change func(*model.Fix)) {
	tw.fix(name, point(tw.t, 37.5, 127), change)
}

func TestU14_SignedOffTakesTheEntryBack(t *testing.T) {
	tw, c, _ := cachedPair(t)
	tw.disconnect("bob", 2)
	tw.wait(time.Minute)
	tw.told("ann", "gone bob offline")
	_, ok := c.Get(tw.world.Now, "bob")
	require.False(t, ok)
	tw.world.Ask(tw.at("ann"), func(a actors.Ask) actors.Message { return &protocol.Erased{Ask: a} })
	_, ok = c.Get(tw.world.Now, "ann")
	require.False(t, ok)
}

func TestU14_LossIsRepairedOnce(t *testing.T) {
	tw, c, home := cachedPair(t)
	n := tw.loads()
	c.Flush()
	tw.world.Send(tw.at("ann"), &protocol.Resync{}) // bob is not in the cache, and not known to be there
	tw.wait(time.Second)
	tw.told("ann", "gone bob offline")
	require.Equal(t, 1, *n)
	tw.fix("bob", geo.Offset(home, 501, 0))
	tw.told("ann", "enter bob 501 m")
	require.Equal(t, 2, *n, "one loss, one resync, which reports no other")
	tw.fix("bob", geo.Offset(home, 502, 0))
	tw.still("ann")
	require.Equal(t, 2, *n)
}

// A cache that keeps nothing at all costs one resync a report, and no more.
func TestU14_CacheThatKeepsNothingMakesNoLoop(t *testing.T) {
	tw, c, _ := cachedPair(t)
	c.TTL = 0
	c.Flush()
	n := tw.loads()
	for range 5 {
		tw.still("ann")
		tw.wait(30 * time.Second)
	}
	require.Equal(t, 5, *n)
}

func TestU14_SupersededGoesWithoutAWord(t *testing.T) {
	tw, c, home := cachedPair(t)
	later := model.Entry{User: "bob", Session: tw.inspect("bob").Session + 1, First: true}
	c.Put(tw.world.Now, later)
	tw.fix("bob", geo.Offset(home, 510, 0))
	tw.told("bob", "close 4200")
	require.False(t, tw.world.Running(tw.at("bob")))
	tw.wait(tw.cfg.Grace + 10*time.Second)
	tw.told("ann")
	tw.wait(20 * time.Second)
	tw.told("ann", "gone bob offline") // the later session has not answered
	e, ok := c.Get(tw.world.Now, "bob")
	require.True(t, ok)
	require.Equal(t, later, e)
}

// What says that a session is superseded may come when that has ended and another
// has begun here: in the place of one that crashed, or of one that has signed off.
func TestU14_SupersededIsForEarlierSessionsOnly(t *testing.T) {
	for name, end := range map[string]func(*town){
		"crashed":    func(tw *town) { tw.world.Crash(tw.at("bob")) },
		"signed off": func(tw *town) { tw.disconnect("bob", 2); tw.wait(tw.cfg.Grace) },
	} {
		t.Run(name, func(t *testing.T) {
			tw, c, home := cachedPair(t)
			first := tw.inspect("bob").Session
			c.Put(tw.world.Now, model.Entry{User: "bob", Session: first + 1, First: true})
			watch := tw.world.Watch
			tw.world.Watch = func(from actors.Address, e *actors.Effect) {
				tw.world.Faults.Delay = 0
				if e.Kind == protocol.CacheEffect && e.Value.(*model.Entry).Session == first {
					tw.world.Faults.Delay = 5 * time.Minute // for the answer to this
				}
				watch(from, e)
			}
			tw.fix("bob", geo.Offset(home, 510, 0))
			end(tw)
			tw.told("bob") // it did not hear of it in time
			tw.connect("bob", "phone")
			tw.fix("bob", geo.Offset(home, 520, 0))
			second := tw.inspect("bob").Session
			require.Greater(t, second, first+1)
			tw.wait(time.Second)
			delete(tw.events, "bob")
			tw.wait(5 * time.Minute)
			tw.world.Send(tw.at("bob"), &protocol.Superseded{Session: second})
			require.Empty(t, tw.events["bob"], "nothing of that is for it")
			require.True(t, tw.world.Running(tw.at("bob")))
			tw.world.Send(tw.at("bob"), &protocol.Superseded{Session: second + 1})
			tw.told("bob", "close 4200")
			require.False(t, tw.world.Running(tw.at("bob")))
		})
	}
}

// While the cache is away, nobody who is known gets lost, and who came meanwhile
// is found soon after, though nobody says that it is back.
func TestU14_CacheAwayLosesNobody(t *testing.T) {
	tw, c, home := cachedPair(t)
	c.Away = true
	for range 3 {
		tw.world.Send(tw.at("ann"), &protocol.Resync{})
		tw.wait(10 * time.Second)
		tw.still("bob")
	}
	tw.told("ann")
	tw.names = append(tw.names, "cat")
	tw.connect("cat", "phone")
	tw.fix("cat", home)
	tw.wait(9 * time.Minute)
	tw.told("cat")
	n := tw.loads()
	c.Away = false
	tw.still("ann")
	tw.still("bob")
	tw.still("cat")
	tw.wait(260 * time.Second)
	tw.told("cat", "enter ann 0 m", "enter bob 500 m")
	*n = 0
	tw.wait(5 * time.Minute)
	require.Zero(t, *n, "and then it is well")
}

func TestU14_CacheAwayIsAskedEverLessOften(t *testing.T) {
	tw, c, _ := cachedPair(t)
	c.Away = true
	n, lookups := tw.loads(), 0
	watch := tw.world.Watch
	tw.world.Watch = func(from actors.Address, e *actors.Effect) {
		if watch(from, e); e.Kind == protocol.LocateEffect {
			lookups++
		}
	}
	tw.world.Send(tw.at("ann"), &protocol.Resync{})
	tw.wait(time.Hour)
	require.Equal(t, 9+(3600-255)/256, lookups, "after 0, 1, 3, 7 … 255 s, then each 256 s")
	require.Equal(t, 1, *n, "the friendships are read once")
}

func TestU14_EntryCostsOneAllocationAReport(t *testing.T) {
	allocs := func(cached bool) float64 {
		cfg := user.Default()
		cfg.Cached = cached
		now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
		core := user.New(&cfg, 1, 7)
		fixes := make([]model.Fix, 1)
		report := &protocol.Report{Batch: &model.Batch{User: 1, Device: "phone", Fixes: fixes}}
		var out actors.Outbox
		step := func(m actors.Message) {
			core.Step(now, m, &out)
			out.Reset()
		}
		fix := func() {
			now = now.Add(time.Second)
			fixes[0] = model.Fix{At: geo.Offset(point(t, 37.5, 127), float64(fixes[0].Seq), 0), Seq: fixes[0].Seq + 1, TS: presence.Millis(now.UnixMilli())}
			step(report)
		}
		fix()
		step(&protocol.FriendsLoaded{Self: "ann"})
		step(&protocol.Located{})
		return testing.AllocsPerRun(100, fix)
	}
	require.EqualValues(t, 1, allocs(false), "only the position: the turn must stay on the stack")
	require.EqualValues(t, 2, allocs(true))
}

// Views are the twin's also where friends are found through the cache only, which
// loses entries, goes away, and learns of later sessions.
func TestU14_ViewsEqualTheTwinsThroughTheCache(t *testing.T) {
	first, count := worlds(t)
	var lost, away, moved int
	for seed := first; seed < first+count; seed++ {
		s := newScene(seed)
		s.useCache()
		s.world.Tracing = count == 1
		if !s.play() {
			if count == 1 {
				t.Log(s.world.Story())
			}
			t.Fatalf("seed %d: %s\nrun again with KITH_SEED=%d", seed, s.failure, seed)
		}
		lost, away, moved = lost+s.lost, away+s.away, moved+s.moved
	}
	t.Logf("%d worlds: %d entries lost, %d times away, %d superseded", count, lost, away, moved)
	if count >= 100 {
		require.NotZero(t, lost)
		require.NotZero(t, away)
		require.NotZero(t, moved)
	}
}

// listing is what a scene with a cache knows besides.
type listing struct {
	cache      *worldtest.Cache
	sessions   map[presence.UserID]model.Session // of the life that runs, or ran last
	latest     model.Session                     // given to anybody
	superseded map[presence.UserID]bool          // has met a later session, and is told so
	disturbed  bool                              // the cache is not as users know it
	leftOver   bool                              // it was away when somebody signed off

	lost, away, moved int
}

// useCache gives the scene a location cache.
func (s *scene) useCache() {
	s.cfg.Cached = true
	s.cache = &worldtest.Cache{TTL: s.cfg.StaleAfter, Name: func(id presence.UserID) presence.PublicID { return s.people[id-1].public }}
	s.world.Cache = s.cache
	s.sessions, s.superseded = map[presence.UserID]model.Session{}, map[presence.UserID]bool{}
	s.world.Factory = func(to actors.Address, now time.Time) actors.Core {
		id := presence.UserID(to.ID)
		s.latest = max(s.latest+1, model.Session(now.UnixMicro()))
		s.sessions[id] = s.latest
		s.superseded[id] = false
		s.published.begins(id)
		s.cores[id] = user.New(&s.cfg, id, s.sessions[id])
		return s.cores[id]
	}
}

// disturb lets something happen to the cache.
func (s *scene) disturb(p *person) {
	if s.cache == nil || s.steadyCache {
		return
	}
	switch s.rng.IntN(25) {
	case 0:
		s.cache.Lose(p.public)
		s.lost++
	case 1:
		s.cache.Flush()
		s.lost++
	case 2:
		s.cache.Away = !s.cache.Away
		s.away++
	case 3:
		s.latest++
		s.cache.Put(s.world.Now, model.Entry{User: p.public, Session: s.latest})
	default:
		return
	}
	s.disturbed = true
}

// mend makes the cache well, and does what then happens by itself: the node has
// its users resync, and those report, in whatever order.
func (s *scene) mend() {
	if s.cache == nil || !s.disturbed {
		return
	}
	s.disturbed, s.cache.Away = false, false
	for _, i := range s.rng.Perm(len(s.people)) {
		if p := s.people[i]; p.running {
			s.world.Later(protocol.User(p.id), &protocol.Resync{})
			s.rest(p)
		}
	}
}

// watchEntry looks at what becomes of entries.
func (s *scene) watchEntry(p *person, e *actors.Effect) {
	if s.cache == nil {
		return
	}
	switch e.Kind {
	case protocol.CacheEffect:
		if entry, ok := s.cache.Get(s.world.Now, p.public); ok && !s.cache.Away && entry.Session > s.sessions[p.id] {
			s.superseded[p.id] = true
		}
	case protocol.UncacheEffect: // it leaves by itself, and has not heard of the later session
		s.superseded[p.id] = false
	case protocol.CloseEffect:
		if protocol.ArgsOf(e).Code == model.Moved && !s.superseded[p.id] {
			s.fail("%s: closed with %d", p.public, protocol.ArgsOf(e).Code)
		}
	case actors.Stop:
		if s.superseded[p.id] {
			s.moved++
			s.vanish(p)
			return
		}
		if entry, ok := s.cache.Get(s.world.Now, p.public); ok && entry.Session == s.sessions[p.id] && !s.disturbed {
			s.fail("%s has signed off and has an entry", p.public)
		}
	case actors.Send:
		if told, ok := e.Message.(*protocol.Told); ok && told.Kind == protocol.SignedOff && s.superseded[p.id] {
			s.fail("%s signs off without taking its entry back", p.public)
		}
	}
}

// compareEntries requires that whoever is live is in the cache.
func (s *scene) compareEntries() {
	if s.cache == nil {
		return
	}
	for _, p := range s.people {
		if !p.running || !p.located || s.now()-p.heard >= presence.Millis(s.cfg.StaleAfter.Milliseconds()) {
			continue
		}
		if e, ok := s.cache.Get(s.world.Now, p.public); !ok || e.Session != s.sessions[p.id] {
			s.fail("at %s %s is live, and its entry is there: %t, %v", s.world.Now.Format("15:04:05.000"), p.public, ok, fmt.Sprint(e))
		}
	}
}
