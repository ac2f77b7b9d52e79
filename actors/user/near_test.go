package user_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// street is a town with the default radius, in which ann and bob are some metres north of one point.
type street struct {
	*town
	home  geo.Point
	hooks []bool // the published changes of ann's view
}

func newStreet(t *testing.T) *street {
	s := &street{town: newTown(t, 8047, "ann", "bob"), home: point(t, 52.52, 13.405)}
	s.cfg.Published = true
	s.world.Watch = func(from actors.Address, e *actors.Effect) {
		s.watch(from, e)
		if e.Kind == protocol.PublishEffect && from == s.at("ann") {
			s.hooks = append(s.hooks, e.Value.(*model.Transition).Near)
		}
	}
	s.connect("ann", "phone")
	s.connect("bob", "phone")
	return s
}

func (s *street) report(name presence.PublicID, north float64, acc float32) {
	s.fix(name, geo.Offset(s.home, north, 0), accuracy(acc))
}

// near requires that each of the two sees the other, or that neither does.
func (s *street) near(want bool, when ...any) {
	s.t.Helper()
	for _, name := range s.names {
		require.Equal(s.t, want, len(s.inspect(name).Near) == 1, "%s, %s", name, fmt.Sprint(when...))
	}
}

func TestU7_APairEntersWhenClearlyWithinAndLeavesWhenClearlyBeyond(t *testing.T) {
	for _, c := range []struct {
		ann, bob       float32
		enters, leaves float64
	}{
		{10, 1000, 8047, 8449},
		{10, 1100, 6947, 9147},
		{10, 2000, 6047, 10_047},
		{10, 5000, 3047, 10_047},
		{2000, 2000, 5218, 10_047},
		{5000, 5000, 976, 10_047},
	} {
		for _, far := range []bool{false, true} {
			t.Run(fmt.Sprint(c.ann, c.bob, far), func(t *testing.T) {
				s := newStreet(t)
				s.cfg.Far = far
				s.report("ann", 0, c.ann)
				for _, step := range []struct {
					north float64
					near  bool
				}{
					{40_000, false},
					{c.enters + 5, false},
					{c.enters - 5, true},
					{420, true},
					{c.leaves - 5, true},
					{c.leaves + 5, false},
					{c.enters + 5, false},
					{420, true},
					{40_000, false},
				} {
					s.report("bob", step.north, c.bob)
					s.near(step.near, step.north)
				}
				require.Equal(t, []bool{true, false, true, false}, s.hooks)
			})
		}
	}
}

func TestU7_APhoneThatTurnsCoarseLeavesFromAfar(t *testing.T) {
	for _, acc := range []float32{1100, 2000, 5000, 14_000, 149_000, model.MaxAccuracy - 10} {
		t.Run(fmt.Sprint(acc), func(t *testing.T) {
			s := newStreet(t)
			s.report("ann", 0, 10)
			s.report("bob", 500, 10)
			s.near(true)
			for range 21 { // a precise fix defers one that it agrees with for ten minutes at most
				s.wait(30 * time.Second)
				s.still("ann")
				s.report("bob", 40_000, acc)
			}
			s.near(false)
			require.Equal(t, []bool{true, false}, s.hooks)
		})
	}
}

func TestU7_AnUncertaintyAboveTheRadiusKeepsAFriendButBringsNobodyIn(t *testing.T) {
	s := newStreet(t)
	s.report("ann", 0, 10)
	s.report("bob", 420, 14_000)
	s.near(false)
	s.report("bob", 420, 2000)
	s.near(true, "at the same point")
	s.report("bob", 10_000, 14_000)
	s.near(true)
	s.report("bob", 10_100, 14_000)
	s.near(false)
}

func TestU7_NoiseAtTheEdgeDoesNotFlicker(t *testing.T) {
	for _, acc := range []float32{1100, 2000, 5000, 14_000} {
		for north := 1000.0; north < 14_000; north += 500 {
			s, random := newStreet(t), rand.New(rand.NewPCG(uint64(acc), uint64(north)))
			s.report("ann", 0, 10)
			noise := float64(acc+min(acc, 2000)) / 2
			for range 100 {
				s.fix("bob", geo.Offset(geo.Offset(s.home, north, 0), noise*random.Float64(), 360*random.Float64()), accuracy(acc))
			}
			require.LessOrEqual(t, len(s.hooks), 1, "accuracy %v at %v m", acc, north)
		}
	}
}

// The pair is beyond the exit radius, where precise friends would be in their quiet zones.
func TestU5_AFriendWhomUncertaintyKeepsInViewStaysLive(t *testing.T) {
	for _, mode := range []presence.Mode{presence.Exact, presence.Area} {
		s := newStreet(t)
		s.share("bob", "ann", mode, 0)
		s.report("ann", 0, 10)
		s.report("bob", 500, 5000)
		s.report("bob", 9900, 5000)
		for i := range 60 {
			s.wait(30 * time.Second)
			s.report("ann", float64(i), 10)
			s.report("bob", 9900, 5000)
			require.Len(t, s.inspect("bob").Near, 1)
			require.Equal(t, geo.Offset(s.home, float64(i), 0), s.inspect("bob").Near[0].Position.At, mode)
		}
	}
}

func TestU7_ACoarseFixDoesNotDisplaceARecentPreciseOneThatItAgreesWith(t *testing.T) {
	s := newStreet(t)
	s.report("ann", 0, 10)
	s.report("bob", 7500, 10)
	s.report("bob", 11_000, 5000)
	s.wait(9 * time.Minute)
	s.still("ann")
	s.still("bob")
	s.near(true)
	s.wait(2 * time.Minute)
	s.near(false)
}

func TestU4_AnAreaOfCoarseFixesIsJudgedAsItIsShown(t *testing.T) {
	for _, acc := range []float32{1100, 2000, 5000, 149_000} {
		s := newStreet(t)
		s.share("bob", "ann", presence.Area, 0)
		s.report("bob", 500, 10)
		stay := func(north float64, acc float32) []model.Near {
			for range 32 {
				s.wait(30 * time.Second)
				s.report("ann", 0, 10)
				s.report("bob", north, acc)
			}
			return s.inspect("ann").Near
		}
		require.Len(t, stay(500, 10), 1)
		require.Empty(t, stay(40_000, acc), acc)
		near := stay(2900, 1100)
		require.Len(t, near, 1)
		require.Equal(t, presence.AreaGrid.Snap(geo.Offset(s.home, 2900, 0)), near[0].Position.At)
		require.EqualValues(t, 2000, near[0].Position.Accuracy)
	}
}

func TestU8_AStrayCoarseFixPublishesNothing(t *testing.T) {
	begin := func() *street {
		s := newStreet(t)
		s.cfg.MaxSpeed = 100
		s.report("ann", 0, 10)
		s.report("bob", 40_000, 2000)
		s.wait(30 * time.Second)
		s.report("bob", 420, 2000)
		s.near(true)
		s.wait(30 * time.Second)
		require.Empty(t, s.hooks)
		return s
	}
	s := begin()
	s.report("bob", 40_000, 2000)
	s.near(false)
	s.wait(30 * time.Second)
	s.report("bob", 40_000, 2000)
	require.Empty(t, s.hooks)

	for name, confirm := range map[string]func(*street){
		"a coarse fix":  func(s *street) { s.report("bob", 900, 2000) },
		"a precise fix": func(s *street) { s.report("bob", 900, 10) },
		"a rest": func(s *street) {
			s.wait(5 * time.Minute)
			s.still("bob")
		},
	} {
		s := begin()
		confirm(s)
		require.Equal(t, []bool{true}, s.hooks, name)
	}
}

func TestU8_CoarseFixesConfirmAPreciseJump(t *testing.T) {
	s := newStreet(t)
	s.cfg.MaxSpeed = 100
	s.report("ann", 0, 10)
	s.report("bob", 40_000, 10)
	s.report("bob", 420, 10)
	s.wait(11 * time.Minute)
	s.still("ann")
	s.report("bob", 600, 2000)
	require.Equal(t, []bool{true}, s.hooks)
}

func TestU6_APreciseFixOfABacklogBringsNobodyInIfACoarseOneFollows(t *testing.T) {
	s := newStreet(t)
	s.report("ann", 0, 10)
	s.report("bob", 30_000, 10)
	s.wait(9 * time.Minute)
	now := presence.Millis(s.world.Now.UnixMilli())
	s.batch("bob",
		model.Fix{At: geo.Offset(s.home, 500, 0), Seq: 10, TS: now - 300_000, Accuracy: 10},
		model.Fix{At: geo.Offset(s.home, 20_000, 0), Seq: 11, TS: now, Accuracy: 2000})
	s.told("ann")
	s.told("bob")
	require.Empty(t, s.hooks)
}

// Nothing is delayed here, so the model knows every view, also between the two limits.
func TestU7_ViewsFollowTheRuleAfterEachFixInRandomWorlds(t *testing.T) {
	type phone struct {
		at, shown  geo.Point
		acc, doubt float64
	}
	first, count := worlds(t)
	changes, kept := 0, 0
	for seed := first; seed < first+count; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		tw := newTown(t, []float32{1000, 8047, 20_000}[seed%3], "ann", "bob", "cat", "dan")
		radius, home := float64(tw.cfg.Radius), point(t, 52.52, 13.405)
		phones, near := map[presence.PublicID]*phone{}, map[[2]presence.PublicID]bool{}
		for _, name := range tw.names {
			tw.connect(name, "phone")
			phones[name] = &phone{at: geo.Offset(home, radius*random.Float64(), 360*random.Float64())}
		}
		for range 80 {
			name := tw.names[random.IntN(len(tw.names))]
			p := phones[name]
			if p.acc == 0 || random.IntN(8) == 0 { // no accuracy here defers a coarse fix
				p.acc = []float64{300, 300, 1100, 2000, 5000, 14_000}[random.IntN(6)]
			}
			p.at = geo.Offset(p.at, radius/5*random.Float64(), 360*random.Float64())
			p.shown, p.doubt = geo.Offset(p.at, p.acc*random.Float64(), 360*random.Float64()), 0
			if p.acc > 1000 {
				p.doubt = p.acc
			}
			tw.fix(name, p.shown, accuracy(float32(p.acc)))
			for _, viewer := range tw.names {
				var want, got []presence.PublicID
				for _, friend := range tw.names {
					v, f, pair := phones[viewer], phones[friend], [2]presence.PublicID{viewer, friend}
					if viewer == friend || v.acc == 0 || f.acc == 0 {
						continue
					}
					distance, doubt, was := geo.Distance(v.shown, f.shown), math.Hypot(v.doubt, f.doubt), near[pair]
					switch {
					case distance+doubt <= radius:
						near[pair] = true
					case distance > max(1.05*radius, radius+min(doubt, 2000)):
						near[pair] = false
					case was && distance > 1.05*radius:
						kept++
					}
					if near[pair] != was {
						changes++
					}
					if near[pair] {
						want = append(want, friend)
					}
				}
				for _, n := range tw.inspect(viewer).Near {
					got = append(got, n.Position.User)
					require.Equal(t, phones[n.Position.User].shown, n.Position.At, "KITH_SEED=%d", seed)
				}
				require.Equal(t, want, got, "the view of %s with KITH_SEED=%d", viewer, seed)
			}
		}
	}
	if count >= 100 {
		require.Greater(t, min(changes, kept), 1000, "the worlds are too tame to prove anything")
	}
}
