package user_test

import (
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Every user has a twin without the short path, which gets the same messages. After each
// Step, both have the same effects, counters and state.
func TestU1_TheShortPathEqualsTheGeneralRules(t *testing.T) {
	first, count := worlds(t)
	var steps, steady int
	for seed := first; seed < first+(count+4)/5; seed++ {
		s := farScene{newScene(seed), map[model.ConnID]*client{}, map[presence.Mode]int{}, map[fadingPin]presence.Millis{}}
		s.cfg.Far, s.cfg.LastKnown = seed%2 == 0, time.Duration(seed%4/2)*time.Hour
		s.world.Faults.Drop /= 10 // each loss causes two resyncs, which lose more
		if seed%3 == 0 {
			s.useCache()
			s.useNodes()
		}
		s.cfg.Published = seed%5 != 0
		newCore := s.world.Factory
		s.world.Factory = func(to actors.Address, now time.Time) actors.Core {
			short := newCore(to, now).(*user.State)
			return &bothPaths{short, short.WithoutShortPath(), to.ID == 2, func(m actors.Message, now time.Time, difference string) {
				if difference != "" {
					t.Fatalf("seed %d: after %T, %v differs in %s\nrun again with KITH_SEED=%d", seed, m, to, difference, seed)
				}
				steps, steady = steps+1, steady+min(short.Steady(presence.Millis(now.UnixMilli())), 1)
			}}
		}
		s.mingle()
	}
	t.Logf("%d steps, %d of them with a steady friend", steps, steady)
	if count >= 100 {
		require.Greater(t, steady, steps/10, "too few friends stay in view to prove anything")
	}
}

// mingle is play without its checks, for a few people who report often and stay close together.
func (s farScene) mingle() {
	few := s.people[:min(len(s.people), 6)]
	for range 120 {
		p := few[s.rng.IntN(len(few))]
		switch dice := s.rng.IntN(60); {
		case !p.running:
			s.connect(p)
		case dice < 20:
			s.happen(p)
		case dice < 24:
			s.disturb(p)
			s.disturbNodes()
		case dice < 28 && s.cfg.Far:
			s.toggle(p)
		case dice == 28:
			s.world.RunFor(s.cfg.StaleAfter - time.Duration(s.rng.IntN(30_000))*time.Millisecond)
		default:
			s.report(p, geo.Offset(s.centre, s.rng.ExpFloat64()*2000, s.rng.Float64()*360))
		}
		s.world.RunFor(time.Duration(s.rng.IntN(20_000)) * time.Millisecond)
	}
}

// bothPaths is a Core with a twin.
type bothPaths struct {
	*user.State
	general *user.State
	noTicks bool // as if its timers were late, so that stale friends are still in the view
	stepped func(m actors.Message, now time.Time, difference string)
}

func (b *bothPaths) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if _, tick := m.(*actors.Tick); tick && b.noTicks {
		return
	}
	want := actors.Outbox{Self: out.Self, Asker: out.Asker, LastID: out.LastID}
	b.general.Step(now, m, &want)
	b.State.Step(now, m, out)
	type result struct {
		effects []actors.Effect
		counts  scratch.Counts
		state   any
	}
	short, general := result{out.Effects, out.Counts, b.Contents()}, result{want.Effects, want.Counts, b.general.Contents()}
	b.stepped(m, now, difference(reflect.ValueOf(short), reflect.ValueOf(general)))
}

// difference returns the path to the first difference between a and b, or "". Unlike
// reflect.DeepEqual, it takes NaN as equal to NaN, and an empty slice as equal to nil.
func difference(a, b reflect.Value) string {
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		return unless(!a.IsValid() && !b.IsValid())
	}
	switch a.Kind() {
	case reflect.Pointer, reflect.Interface:
		if a.Kind() == reflect.Pointer && a.Pointer() == b.Pointer() {
			return ""
		}
		return difference(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if d := difference(a.Field(i), b.Field(i)); d != "" {
				return "." + a.Type().Field(i).Name + d
			}
		}
		return ""
	case reflect.Slice, reflect.Array:
		for i := range min(a.Len(), b.Len()) {
			if d := difference(a.Index(i), b.Index(i)); d != "" {
				return fmt.Sprintf("[%d]%s", i, d)
			}
		}
		return unless(a.Len() == b.Len())
	case reflect.Map:
		for key, value := range a.Seq2() {
			if d := difference(value, b.MapIndex(key)); d != "" {
				return fmt.Sprintf("[%v]%s", key, d)
			}
		}
		return unless(a.Len() == b.Len())
	case reflect.Float32, reflect.Float64:
		return unless(math.Float64bits(a.Float()) == math.Float64bits(b.Float()))
	}
	return unless(a.Equal(b))
}

func unless(equal bool) string {
	if equal {
		return ""
	}
	return " (not equal)"
}
