package instance_test

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// run is a node with a Redis that does what a test says.
type run struct {
	t     *testing.T
	cfg   instance.Config
	core  *instance.State
	clock clocks
	// redis carries out a command. nil and no error: it never answers.
	redis func(registry.Command) (*registry.Done, error)
	wake  time.Duration // by the monotonic clock, as a host waits; 0 = none
	asked []registry.Command
	stood []stood
	ended bool
}

type stood struct {
	registry.Standing
	at time.Duration // since the start
}

func newRun(t *testing.T, redis func(registry.Command) (*registry.Done, error)) *run {
	cfg := instance.Default()
	cfg.Name = "n1"
	r := &run{t: t, cfg: cfg, clock: startOfClocks, redis: redis}
	r.core = instance.New(&r.cfg, rand.New(rand.NewPCG(1, 2)))
	r.step(&actors.Begin{})
	return r
}

func (r *run) step(m actors.Message) {
	var out actors.Outbox
	r.core.Step(r.clock.now(), m, &out)
	for i := range out.Effects {
		switch e := &out.Effects[i]; e.Kind {
		case actors.Timer:
			r.wake = r.clock.mono + e.At.Round(0).Sub(r.clock.wall)
		case protocol.StandEffect:
			r.stood = append(r.stood, stood{*e.Value.(*registry.Standing), r.since()})
		case actors.Stop:
			r.ended = true
		case protocol.DoEffect:
			c := e.Value.(registry.Command)
			r.asked = append(r.asked, c)
			switch d, err := r.redis(c); {
			case err != nil:
				defer r.step(&protocol.Done{Command: c, Err: err})
			case d != nil:
				d.Now = presence.Millis(r.clock.wall.UnixMilli())
				defer r.step(&protocol.Done{Command: c, Reply: *d})
			}
		}
	}
}

func (r *run) since() time.Duration { return r.clock.mono - startOfClocks.mono }

func (r *run) pass(d time.Duration) {
	end := r.clock.mono + d
	for r.wake != 0 && r.wake <= end && !r.ended {
		r.clock.pass(r.wake - r.clock.mono)
		r.wake = 0
		r.step(&actors.Tick{})
	}
	r.clock.pass(end - r.clock.mono)
}

// last is the standing told last.
func (r *run) last() stood { return r.stood[len(r.stood)-1] }

// first is the first standing of a phase.
func (r *run) first(p registry.Phase) stood {
	for _, s := range r.stood {
		if s.Phase == p {
			return s
		}
	}
	r.t.Fatalf("it never was %v", p)
	return stood{}
}

var errAway = errors.New("redis is away")

// well is a Redis that has everything, and gives epochs from this one on.
func well(epoch uint64) func(registry.Command) (*registry.Done, error) {
	return func(c registry.Command) (*registry.Done, error) {
		d := &registry.Done{Marker: "m", Server: "s"}
		if _, ok := c.(registry.Register); ok {
			d.Epoch = epoch
			epoch++
		}
		return d, nil
	}
}

func away(registry.Command) (*registry.Done, error) { return nil, errAway }

func hangs(registry.Command) (*registry.Done, error) { return nil, nil }

// S43, and the load of one node on Redis: a day of beats, one of which gets lost.
func TestI7_a_quiet_day(t *testing.T) {
	r := newRun(t, well(7))
	r.pass(12 * time.Hour)
	r.redis = away
	r.pass(5 * time.Second)
	r.redis = well(8)
	r.pass(12 * time.Hour)
	for _, s := range r.stood {
		require.Equal(t, registry.Serving, s.Phase)
		require.False(t, s.Lost)
	}
	heartbeats := int(24 * time.Hour / r.cfg.Heartbeat)
	require.GreaterOrEqual(t, len(r.asked), heartbeats)
	require.Less(t, len(r.asked), heartbeats*112/100)
}

// S11: Redis is unreachable for 420 s. Nobody ends for that.
func TestI1_I8_S11_outage(t *testing.T) {
	for name, redis := range map[string]func(registry.Command) (*registry.Done, error){"refused": away, "hangs (S13)": hangs} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, well(7))
			r.pass(time.Minute)
			until, asked := r.last().Until, len(r.asked)
			r.redis = redis
			r.pass(420 * time.Second)
			paused := r.last()
			require.Equal(t, registry.Paused, paused.Phase)
			require.Equal(t, until.Sub(startOfClocks.now()), paused.at, "exactly at Until")
			require.False(t, paused.Exit)
			require.Less(t, len(r.asked)-asked, 200, "attempts in 7 minutes")

			r.redis = well(8)
			before := len(r.stood)
			r.pass(10 * time.Second)
			back := r.stood[before]
			require.Equal(t, registry.Serving, back.Phase)
			require.True(t, back.Lost)
			require.EqualValues(t, 7, back.Epoch)
		})
	}
}

// Others reach Redis, and say so.
func TestI8_nudged(t *testing.T) {
	r := newRun(t, well(7))
	r.redis = away
	r.pass(time.Minute)
	r.step(&protocol.Nudged{})
	r.pass(10 * time.Minute)
	require.True(t, r.last().Exit)
	require.Equal(t, r.cfg.Unknown, r.last().at)
	require.Len(t, r.stood, 3, "serving, paused, and once exit")
}

// S15: a process that stood still for 150 s was reaped meanwhile. Its first beat
// says so, and what it was is never named again.
func TestI3_S15_frozen(t *testing.T) {
	r := newRun(t, well(7))
	r.pass(time.Minute)
	old := r.last().Life
	next := well(8)
	r.redis = func(c registry.Command) (*registry.Done, error) {
		if life, ok := lifeOf(c); ok && life == old {
			return &registry.Done{Code: registry.Denied, Marker: "m", Server: "s"}, nil
		}
		return next(c)
	}
	r.clock.pass(150 * time.Second)
	asked := len(r.asked)
	r.step(&actors.Tick{})
	require.Equal(t, registry.Serving, r.last().Phase)
	require.EqualValues(t, 8, r.last().Epoch)
	require.False(t, r.last().Lost)
	require.Equal(t, old, r.first(registry.Fenced).Life)
	r.pass(time.Hour)
	for _, c := range r.asked[asked+1:] {
		life, _ := lifeOf(c)
		require.NotEqual(t, old, life)
		require.NotEqual(t, old.Boot, life.Boot)
	}
}

// S35: all data of Redis is gone, once. Within a heartbeat this life is there
// again, and rows are written again.
func TestI5_I6_S35_flushed(t *testing.T) {
	r := newRun(t, well(7))
	r.pass(time.Minute)
	there := false
	r.redis = func(c registry.Command) (*registry.Done, error) {
		d := &registry.Done{Server: "s"}
		switch c.(type) {
		case registry.Beat:
			if !there {
				d.Code = registry.Missing
			} else {
				d.Marker = "another"
			}
		case registry.Reassert:
			there = true
		default:
			t.Fatalf("%T", c)
		}
		return d, nil
	}
	before := len(r.stood)
	r.pass(r.cfg.Heartbeat)
	require.True(t, r.stood[before].Lost)
	require.LessOrEqual(t, r.stood[before].at, time.Minute+r.cfg.Heartbeat)
	r.pass(time.Minute)
	lost := 0
	for _, s := range r.stood[before:] {
		require.Equal(t, registry.Serving, s.Phase)
		if s.Lost {
			lost++
		}
	}
	require.Equal(t, 2, lost, "with the life, and with the new marker")
}

// A machine that is suspended: no time passes on its monotonic clock.
func TestI1_suspended(t *testing.T) {
	r := newRun(t, well(7))
	r.pass(time.Minute)
	r.redis = away
	r.clock.wall = r.clock.wall.Add(time.Hour)
	told := r.last()
	require.False(t, told.Serves(r.clock.now()), "whoever looks at Until sees it")
	r.step(&protocol.Inspect{})
	require.Equal(t, registry.Paused, r.last().Phase)
}

// S5: another process took the name. This one says that it should end, and never
// comes back.
func TestI4_S5_namesake(t *testing.T) {
	r := newRun(t, well(7))
	r.redis = func(registry.Command) (*registry.Done, error) {
		return &registry.Done{Code: registry.Denied, Epoch: 99}, nil
	}
	r.pass(time.Hour)
	require.Equal(t, registry.Fenced, r.last().Phase)
	require.True(t, r.last().Exit)
	require.Len(t, r.asked, 2, "one Register, one Beat")
	r.step(&protocol.Retire{Ask: 1})
	require.True(t, r.ended)
	require.Len(t, r.asked, 2)
}

// S33: whatever Redis does, Retire ends within TTL.
func TestI9_S33_ends(t *testing.T) {
	busy := func(c registry.Command) (*registry.Done, error) {
		if _, ok := c.(registry.Deregister); ok {
			return &registry.Done{Code: registry.Busy}, nil
		}
		return &registry.Done{}, nil
	}
	for name, test := range map[string]struct {
		redis  func(registry.Command) (*registry.Done, error)
		within time.Duration
	}{
		"well": {well(8), 0}, "away": {away, 2 * time.Second}, "hangs": {hangs, 11 * time.Second}, "busy": {busy, 11 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, well(7))
			r.redis = test.redis
			r.pass(time.Second)
			r.step(&protocol.Drain{})
			r.step(&protocol.Retire{Ask: 1})
			r.pass(test.within)
			require.True(t, r.ended)
			require.Equal(t, registry.Retired, r.last().Phase)
		})
	}
}
