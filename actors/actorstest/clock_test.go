package actorstest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
)

var start = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// probe notes what it is sent and when, and asks for a Tick a minute later.
type probe struct {
	got  []actors.Message
	when []time.Time
}

func (p *probe) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	p.got, p.when = append(p.got, m), append(p.when, now)
	if _, ok := m.(*actors.Begin); ok {
		out.Timer(now.Add(time.Minute))
		protocol.Do(out, registry.List{})
	}
}

func newProbe() (*worldtest.World, *probe) {
	w, p := worldtest.NewWorld(1, start), &probe{}
	w.Factory = func(actors.Address, time.Time) actors.Core { return p }
	return w, p
}

func TestClock_a_timer_is_a_time_of_its_actors_clock(t *testing.T) {
	for _, rate := range []float64{0.9, 1, 1.1} {
		w, p := newProbe()
		w.Wear(w.NewClock(time.Hour, rate), protocol.Self)
		w.Start(protocol.Self, &actors.Begin{})
		wait := time.Duration(float64(time.Minute) / rate)
		w.RunFor(wait - time.Millisecond)
		require.Len(t, p.got, 1)
		w.RunFor(2 * time.Millisecond)
		require.Len(t, p.got, 2)
		require.Equal(t, start.Add(time.Hour), p.when[0])
		require.WithinRange(t, p.when[1], start.Add(time.Hour+time.Minute), start.Add(time.Hour+time.Minute+time.Millisecond),
			"a Core must never be woken before the time that it asked for")
	}
}

func TestClock_that_is_set_moves_no_armed_timer(t *testing.T) {
	w, p := newProbe()
	c := w.NewClock(0, 1)
	w.Wear(c, protocol.Self)
	w.Start(protocol.Self, &actors.Begin{})
	w.RunFor(30 * time.Second)
	c.Set(w.Now, time.Hour)
	w.RunFor(29 * time.Second)
	require.Len(t, p.got, 1)
	w.RunFor(2 * time.Second)
	require.Len(t, p.got, 2)
	require.WithinDuration(t, start.Add(time.Hour+time.Minute), p.when[1], time.Millisecond)
}

func TestFreeze_what_comes_waits_and_comes_at_once(t *testing.T) {
	for _, armedFirst := range []bool{true, false} {
		w, p := newProbe()
		w.Do = func(from actors.Address, c registry.Command) {
			life := w.Life(from)
			w.After(10*time.Second, func() { w.Answer(from, life, &protocol.Done{Command: c}) })
		}
		w.Start(protocol.Self, &actors.Begin{})
		w.RunFor(time.Second)
		w.Freeze(protocol.Self)
		require.True(t, w.Frozen(protocol.Self))
		w.Send(protocol.Self, &protocol.Drain{})
		w.Later(protocol.Self, &protocol.Nudged{})
		w.RunFor(10 * time.Minute)
		require.Len(t, p.got, 1)
		thaw := w.Now
		if armedFirst {
			w.Thaw(protocol.Self)
		} else {
			w.Crash(protocol.Self)
			w.Thaw(protocol.Self)
		}
		w.RunFor(time.Second)
		if !armedFirst {
			require.Len(t, p.got, 1, "who died while it stood still gets nothing")
			continue
		}
		require.Len(t, p.got, 5)
		for _, at := range p.when[1:] {
			require.Equal(t, thaw, at)
		}
		require.Contains(t, p.got, actors.Message(&actors.Tick{}))
	}
}

func TestCrash_of_a_process_leaves_no_timer_and_no_answer(t *testing.T) {
	w, p := newProbe()
	w.Do = func(from actors.Address, c registry.Command) {
		life := w.Life(from)
		w.After(10*time.Second, func() { w.Answer(from, life, &protocol.Done{Command: c}) })
	}
	w.Start(protocol.Self, &actors.Begin{})
	w.Start(protocol.Reaper, &actors.Begin{})
	w.Crash(protocol.Self, protocol.Reaper)
	w.Start(protocol.Self, &protocol.Drain{})
	w.RunFor(time.Hour)
	require.Len(t, p.got, 3, "an answer is for the incarnation that asked")
}

func TestRoute_says_whose_neighbour_is_meant(t *testing.T) {
	w, p := newProbe()
	w.Factory = func(a actors.Address, _ time.Time) actors.Core {
		if a.Kind == protocol.ReaperKind && a.ID == 7 {
			return p
		}
		return speaker{}
	}
	w.Route = func(from, to actors.Address) actors.Address { return actors.Address{Kind: to.Kind, ID: from.ID} }
	w.Start(actors.Address{Kind: protocol.ReaperKind, ID: 7}, &protocol.Drain{})
	w.Start(actors.Address{Kind: protocol.InstanceKind, ID: 7}, &actors.Begin{})
	w.Start(actors.Address{Kind: protocol.InstanceKind, ID: 8}, &actors.Begin{})
	w.RunFor(time.Second)
	require.Len(t, p.got, 2)
}

// speaker tells its node's reaper that it was spoken to.
type speaker struct{}

func (speaker) Step(_ time.Time, _ actors.Message, out *actors.Outbox) {
	out.Send(protocol.Reaper, &protocol.Stood{})
}
