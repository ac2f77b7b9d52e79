package instance_test

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// asked is a command that was not answered yet.
type asked struct {
	command registry.Command
	start   time.Time
	settled bool // its time is over, or an equal one was answered: to the Core it was this
}

// twin knows nothing of how the Core works. It keeps what was asked, what was
// answered and what was told, and says what must never be.
type twin struct {
	*rapid.T
	cfg   instance.Config
	core  *instance.State
	clock clocks
	wake  time.Duration // when its Timer comes, by the monotonic clock, as a host waits; 0 = none
	open  []*asked

	told    registry.Standing // last
	fenced  map[registry.Boot]bool
	markers map[string]bool // that beats have brought
	data    map[string]bool // markers and servers that Redis has shown
	epoch   uint64          // the last that was given
	before  uint64          // the one that the next Register must come after
	starts  map[registry.Command][]time.Time
	acks    []time.Time // starts of what was acknowledged; one of them is the last that the Core took in
	left    time.Time   // when Retire was said

	forgot, nudged, drained, begun, ended, namesake bool
}

func newTwin(t *rapid.T) *twin {
	cfg := instance.Default()
	cfg.Name = "n1"
	core := instance.New(&cfg, rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)))
	return &twin{
		T: t, cfg: cfg, core: core, clock: startOfClocks,
		fenced: map[registry.Boot]bool{}, markers: map[string]bool{}, data: map[string]bool{},
		starts: map[registry.Command][]time.Time{},
	}
}

// remaining is the time until at, by the clock that says less.
func (w *twin) remaining(at time.Time) time.Duration {
	now := w.clock.now()
	return min(at.Sub(now), at.Round(0).Sub(now.Round(0)))
}

// step delivers a message; answer is the command that it answers with OK.
func (w *twin) step(m actors.Message, answer *asked) {
	var out actors.Outbox
	now := w.clock.now()
	for _, o := range w.open {
		o.settled = o.settled || registry.Reached(now, o.start.Add(3*w.cfg.Deadline()))
	}
	w.core.Step(now, m, &out)
	require.False(w, w.ended && len(out.Effects) > 0, "effects after Stop")
	for i := range out.Effects {
		switch e := &out.Effects[i]; e.Kind {
		case protocol.DoEffect:
			w.onDo(now, e.Value.(registry.Command))
		case protocol.StandEffect:
			s := *e.Value.(*registry.Standing)
			require.Equal(w, s, out.Effects[i+1].Message.(*protocol.Stood).Standing)
			w.onStand(now, s, m, answer)
		case actors.Timer:
			w.wake = w.clock.mono + e.At.Round(0).Sub(now.Round(0))
		case actors.Reply:
			if s, ok := e.Value.(instance.Snapshot); ok && s.Phase == registry.Serving {
				require.Equal(w, w.told.Until, s.Until)
				require.Less(w, s.Age, w.cfg.TTL)
			}
		case actors.Stop:
			require.Equal(w, registry.Retired, w.told.Phase)
			require.Len(w, out.Effects, i+1, "Stop is last")
			require.Equal(w, true, out.Effects[i-1].Value)
			w.ended = true
		}
	}
	if w.ended {
		return
	}
	if w.told.Phase == registry.Serving { // I1
		require.True(w, w.told.Serves(now))
		require.LessOrEqual(w, w.wake-w.clock.mono, w.remaining(w.told.Until), "nobody would wake it at Until")
	}
	if w.begun && !w.namesake {
		require.Greater(w, w.wake, w.clock.mono, "it would spin")
	}
	if !w.left.IsZero() {
		require.False(w, registry.Reached(now, w.left.Add(w.cfg.TTL)), "I9")
	}
}

func (w *twin) onDo(now time.Time, c registry.Command) {
	require.True(w, w.begun)
	for _, o := range w.open { // I2
		require.True(w, o.settled, "%v while %v is under way", c, o.command)
	}
	w.open = append(w.open, &asked{command: c, start: now})
	w.starts[c] = append(w.starts[c], now)
	if r, ok := c.(registry.Register); ok { // I3
		require.False(w, w.fenced[r.Boot])
		require.GreaterOrEqual(w, r.After, w.before)
		require.False(w, w.namesake, "I4")
		return
	}
	life, _ := lifeOf(c)
	require.False(w, w.fenced[life.Boot], "I3")
	switch c := c.(type) {
	case registry.Beat:
		require.Equal(w, w.drained, c.Draining, "I10")
		require.False(w, w.markers[c.Marker], "beats differ")
		w.markers[c.Marker] = true
		require.True(w, w.left.IsZero())
	case registry.Reassert: // I6
		require.Equal(w, w.drained, c.Draining, "I10")
		low, _ := w.sinceAck(now)
		require.Less(w, low, w.cfg.Stale)
		require.True(w, w.left.IsZero())
	default:
		require.False(w, w.left.IsZero(), "%v before Retire", c)
	}
}

// sinceAck is how long the Core may think that the last acknowledged attempt is
// ago: not every answer that came late was taken in.
func (w *twin) sinceAck(now time.Time) (low, high time.Duration) {
	for i, at := range w.acks {
		d := registry.Elapsed(now, at)
		if i == 0 {
			low, high = d, d
		}
		low, high = min(low, d), max(high, d)
	}
	return low, high
}

func lifeOf(c registry.Command) (life registry.Life, ok bool) {
	switch c := c.(type) {
	case registry.Beat:
		return c.Life, true
	case registry.Reassert:
		return c.Life, true
	case registry.Leave:
		return c.Life, true
	case registry.Deregister:
		return c.Life, true
	}
	return life, false
}

func (w *twin) onStand(now time.Time, s registry.Standing, m actors.Message, answer *asked) {
	was := w.told
	w.told = s
	if _, ok := m.(*protocol.Drain); !ok || s.Draining {
		require.Equal(w, w.drained, s.Draining)
	}
	require.Equal(w, s.Phase == registry.Serving, !s.Until.IsZero())
	if s.Phase == registry.Serving || s.Phase == registry.Paused {
		require.False(w, w.fenced[s.Boot], "I3")
	}
	switch s.Phase {
	case registry.Serving:
		if answer == nil {
			require.Equal(w, was.Until, s.Until)
		} else { // I1
			require.LessOrEqual(w, s.Until.Sub(answer.start), w.cfg.TTL)
			if _, ok := answer.command.(registry.Beat); ok {
				// Of others the first of equal ones counts. Its wall clock may have been
				// set since.
				require.Equal(w, answer.start.Add(w.cfg.TTL), s.Until)
			}
			w.acks, w.nudged = []time.Time{s.Until.Add(-w.cfg.TTL)}, false
		}
		switch { // I5
		case was.Phase == registry.Paused:
			require.True(w, s.Lost)
		case was.Life != s.Life:
			require.False(w, s.Lost)
		case s.Lost:
			require.True(w, w.forgot || w.data["m"] && w.data["n"] || w.data["s"] && w.data["t"], "nothing was lost")
		}
		w.forgot = w.forgot && !s.Lost
	case registry.Fenced:
		w.fenced[s.Boot], w.before, w.forgot = true, s.Epoch, false
		if done, ok := m.(*protocol.Done); ok {
			if d, ok := done.Reply.(registry.Done); ok && d.Epoch > w.epoch { // I4
				require.True(w, s.Exit)
				w.namesake = true
			}
		}
	}
	require.True(w, !s.Lost || s.Phase == registry.Serving)
	if s.Exit && !was.Exit && !w.namesake {
		require.True(w, w.nudged, "I8")
		_, high := w.sinceAck(now)
		require.GreaterOrEqual(w, high, w.cfg.Unknown)
	}
}

// pass lets time go on; timers come when they are due.
func (w *twin) pass(d time.Duration) {
	for w.wake != 0 && w.wake-w.clock.mono <= d && !w.ended {
		left := max(0, w.wake-w.clock.mono)
		w.clock.pass(left)
		d -= left
		w.wake = 0
		w.step(&actors.Tick{}, nil)
	}
	w.clock.pass(d)
}

// take removes one of the open commands. To the Core an answer to an earlier one
// is as good as one to the last, if they are equal.
func (w *twin) take(i int) *asked {
	o := w.open[i]
	w.open = append(w.open[:i:i], w.open[i+1:]...)
	for _, other := range w.open {
		other.settled = other.settled || other.command == o.command
	}
	return o
}

// answer is what comes back for o; that of Register gets an epoch.
func (w *twin) answer(o *asked, d registry.Done) {
	var good *asked
	switch o.command.(type) {
	case registry.Register:
		if d.Code == registry.OK {
			w.epoch++
			d.Epoch, good = w.epoch, o
		}
	case registry.Beat, registry.Reassert:
		if d.Code == registry.OK {
			good = o
		}
	}
	if good != nil {
		w.acks = append(w.acks, w.starts[o.command]...)
	}
	d.Now = presence.Millis(w.clock.mono.Milliseconds()) // rises whatever the clocks say
	w.forgot = w.forgot || d.Code == registry.Missing
	w.data[d.Marker], w.data[d.Server] = true, true
	w.step(&protocol.Done{Command: o.command, Reply: d}, good)
}

// The Core keeps its invariants whatever comes, in whatever order, late or never,
// and whatever happens to the clocks; and it serves once Redis is well.
func TestI1_to_I10_twin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newTwin(t)
		if rapid.IntRange(0, 9).Draw(t, "begin late") > 0 {
			w.begin()
		}
		t.Repeat(map[string]func(*rapid.T){
			"":       func(*rapid.T) {},
			"pass":   func(t *rapid.T) { w.pass(w.draw(t, 0, 12*time.Second)) },
			"wait":   func(t *rapid.T) { w.pass(w.draw(t, 0, 6*time.Minute)) },
			"begin":  func(*rapid.T) { w.begin() },
			"answer": w.anyAnswer,
			"good":   w.goodAnswer,
			"fail": func(t *rapid.T) {
				w.step(&protocol.Done{Command: w.take(w.pick(t)).command, Err: errors.New("redis is away")}, nil)
			},
			"lose":    func(t *rapid.T) { i := w.pick(t); w.open = append(w.open[:i:i], w.open[i+1:]...) },
			"suspend": func(t *rapid.T) { w.clock.wall = w.clock.wall.Add(w.draw(t, 0, 10*time.Minute)) },
			"set":     func(t *rapid.T) { w.clock.wall = w.clock.wall.Add(-w.draw(t, 0, time.Hour)) },
			"freeze":  func(t *rapid.T) { w.clock.pass(w.draw(t, 0, 2*time.Minute)) },
			"tick":    func(*rapid.T) { w.step(&actors.Tick{}, nil) },
			"nudge":   func(*rapid.T) { w.nudged = true; w.step(&protocol.Nudged{}, nil) },
			"inspect": func(*rapid.T) { w.step(&protocol.Inspect{Ask: 2}, nil) },
			"drain": func(t *rapid.T) {
				w.rarely(t)
				w.drained = true
				w.step(&protocol.Drain{}, nil)
			},
			"retire": func(t *rapid.T) {
				w.rarely(t)
				if w.left.IsZero() {
					w.left = w.clock.now()
				}
				w.step(&protocol.Retire{Ask: 1}, nil)
			},
		})
		w.recover(t)
	})
}

func (w *twin) begin() {
	if !w.begun {
		w.begun, w.acks = true, []time.Time{w.clock.now()} // I8 reckons from Begin if there was none
	}
	w.step(&actors.Begin{}, nil)
}

func (w *twin) draw(t *rapid.T, low, high time.Duration) time.Duration {
	return time.Duration(rapid.Int64Range(int64(low), int64(high)).Draw(t, "duration"))
}

func (w *twin) rarely(t *rapid.T) {
	if rapid.IntRange(0, 9).Draw(t, "rarely") > 0 {
		t.Skip()
	}
}

func (w *twin) pick(t *rapid.T) int {
	if len(w.open) == 0 {
		t.Skip()
	}
	return rapid.IntRange(0, len(w.open)-1).Draw(t, "which")
}

// goodAnswer keeps most runs alive: what was asked last is done.
func (w *twin) goodAnswer(t *rapid.T) {
	w.pick(t)
	w.answer(w.take(len(w.open)-1), registry.Done{Marker: "m", Server: "s"})
}

func (w *twin) anyAnswer(t *rapid.T) {
	o := w.take(w.pick(t))
	code := rapid.SampledFrom([]registry.Code{
		registry.OK, registry.OK, registry.OK, registry.Missing, registry.Missing, registry.Denied, registry.Busy, registry.Changed,
	}).Draw(t, "code")
	d := registry.Done{
		Code:   code,
		Marker: rapid.SampledFrom([]string{"m", "m", "m", "m", "", "n"}).Draw(t, "marker"),
		Server: rapid.SampledFrom([]string{"s", "s", "s", "s", "", "t"}).Draw(t, "server"),
	}
	if code == registry.Denied && rapid.IntRange(0, 9).Draw(t, "namesake") == 0 {
		d.Epoch = w.epoch + 1
	}
	w.answer(o, d)
}

// recover: Redis is well from now on. It answers within Deadline, at most it has
// forgotten this life.
func (w *twin) recover(t *rapid.T) {
	w.open = nil
	forgets := rapid.Bool().Draw(t, "forgets")
	end := w.clock.mono + 4*w.cfg.Heartbeat
	for !w.ended && w.clock.mono < end {
		if len(w.open) == 0 {
			if w.wake == 0 {
				break
			}
			w.pass(max(0, min(w.wake, end)-w.clock.mono))
			continue
		}
		w.pass(w.draw(t, 0, w.cfg.Deadline()))
		d := registry.Done{Marker: "m", Server: "s"}
		if _, ok := w.open[0].command.(registry.Beat); ok && forgets {
			d.Code, forgets = registry.Missing, false
		}
		w.answer(w.take(0), d)
	}
	switch {
	case !w.left.IsZero():
		require.True(w, w.ended, "I9")
	case w.begun && !w.namesake:
		require.Equal(w, registry.Serving, w.told.Phase, "I7")
	}
}
