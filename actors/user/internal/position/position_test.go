package position_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const minute = presence.Millis(60_000)

var (
	home = geo.Point{Lat: 525e6, Lng: 134e6}
	ids  = []model.DeviceID{"phone", "page", "tablet"}
)

// caller applies the changes of a Set, as the user's actor does.
type caller struct {
	position.Context
	set     position.Set
	late    bool
	saved   bool // a change has asked for the record to be saved
	history map[model.DeviceID][]model.Fix
}

func newCaller() *caller {
	c := &caller{history: map[model.DeviceID][]model.Fix{}}
	c.Context = position.Context{Now: 1_800_000_000_000, StaleAfter: 10 * minute, JumpHold: 1000, MaxSpeed: 100}
	c.set.RaiseHorizon(1)
	return c
}

func (c *caller) apply(change position.Change) {
	c.saved = c.saved || change.Save
	if change.Discard {
		c.Position, c.Precise = nil, geo.Point{}
	}
	if f := change.Fix; change.Kind == position.Replace {
		if c.Position = (&presence.Position{At: f.At, TS: f.TS, Accuracy: f.Accuracy, Speed: f.Speed}); !f.Coarse() {
			c.Precise = f.At
		} else if change.Precise != nil {
			c.Precise = change.Precise.At
		}
	}
	if change.Kind != position.Keep {
		if c.Heard, c.late = change.Heard, change.Late; c.Position != nil {
			c.Position.Lasts = change.Lasts
		}
	}
}

func (c *caller) pass(d presence.Millis) {
	if c.Now += d; c.set.Due() != 0 {
		c.apply(c.set.Settle(&c.Context))
	}
}

func (c *caller) receive(b *model.Batch) {
	c.history[b.Device] = append(c.history[b.Device], b.Fixes...)
	var receipt position.Receipt
	c.set.Receive(&c.Context, b, b.Device != "page", &receipt)
	for _, r := range receipt.Reports() {
		var change position.Change
		c.set.Report(&c.Context, &r, &change)
		c.apply(change)
	}
}

// at reports a fix so many metres north of home, and lets a minute pass.
func (c *caller) at(id model.DeviceID, north float64, speed float32) {
	c.receive(&model.Batch{Device: id, Fixes: []model.Fix{{At: geo.Offset(home, north, 0), TS: c.Now, Accuracy: 10, Speed: speed}}})
	c.pass(minute)
}

// newSession keeps only the connections.
func (c *caller) newSession() (reconnect func()) {
	before := slices.Clone(c.set.All())
	c.set, c.Position, c.Precise, c.Heard = position.Set{}, nil, geo.Point{}, 0
	c.set.RaiseHorizon(1)
	return func() {
		for _, d := range before {
			if d.Conn != 0 {
				c.set.Link(c.set.Add(&c.Context, d.ID), d.Conn)
			}
		}
	}
}

func (c *caller) handOver() {
	cp := &protocol.Checkpoint{Heard: c.Heard, Devices: c.set.Checkpoint(&c.Context)}
	if p := c.Position; p != nil {
		if p.Coarse() && c.Precise != (geo.Point{}) {
			cp.Fixes = []model.Fix{{At: c.Precise}}
		}
		cp.Fixes, cp.Lasts = append(cp.Fixes, position.FixOf(p)), p.Lasts
	}
	defer c.newSession()()
	c.Heard = cp.Heard
	c.apply(c.set.Resume(&c.Context, cp))
}

// restart lets first report before the record is loaded.
func (c *caller) restart(edit func(*model.LeadDevice), first func()) {
	record := c.set.Record(&c.Context)
	c.newSession()()
	first()
	for i := range record {
		d := &record[i]
		for _, fix := range c.history[d.ID] {
			if fix.TS == d.AnchorTS {
				d.Anchor = &fix
			}
			if i == 0 {
				d.Last = &fix
			}
		}
		edit(d)
	}
	c.apply(c.set.Load(&c.Context, record))
}

// script makes random events, and knows what each device has said.
type script struct {
	*rand.Rand
	newest  map[model.DeviceID]model.Fix
	vouched map[geo.Point]presence.Millis
}

func newScript(seed uint64) *script {
	return &script{rand.New(rand.NewPCG(seed, 0)), map[model.DeviceID]model.Fix{}, map[geo.Point]presence.Millis{}}
}

func pick[T any](s *script, from ...T) T { return from[s.IntN(len(from))] }

func (s *script) next(now presence.Millis) func(*caller) {
	id, on := pick(s, ids...), pick(s, false, true)
	was := s.newest[id]
	switch s.IntN(10) {
	case 0:
		return func(c *caller) { c.apply(c.set.Request(&c.Context, id, on)); c.SOS = on }
	case 1:
		conn := pick[model.ConnID](s, 0, 1)
		return func(c *caller) { c.set.Link(c.set.Add(&c.Context, "page"), conn); c.apply(c.set.Closed(&c.Context)) }
	case 2, 3, 4:
		s.vouched[was.At] = now
		return func(c *caller) { c.receive(&model.Batch{Device: id, Rests: now}) }
	}
	fix := model.Fix{
		At: geo.Offset(geo.Offset(home, pick(s, 0.0, 0, 400, 900, 5000), 0), 30*s.Float64(), 360*s.Float64()), Seq: was.Seq + 1,
		TS: max(s.vouched[was.At]+1, now-pick(s, 0, 0, 0, 3*minute, 19*minute)), Accuracy: pick[float32](s, 10, 10, 40, 600, 2000), Speed: pick[float32](s, 0, 0, 10),
	}
	s.newest[id], s.vouched[fix.At] = fix, fix.TS
	return func(c *caller) { c.receive(&model.Batch{Device: id, Fixes: []model.Fix{fix}}) }
}

func (s *script) pause() presence.Millis { return pick(s, 2000, 30_000, minute, 4*minute, 12*minute) }

func TestP1_P5_ThePositionIsANewestFixWithItsOwnTime(t *testing.T) {
	for seed := range uint64(500) {
		s, c := newScript(seed), newCaller()
		for step := range 60 {
			c.pass(s.pause())
			before, event := c.Position, s.next(c.Now)
			if s.IntN(8) == 0 {
				c.restart(func(*model.LeadDevice) {}, func() { event(c) })
			} else {
				event(c)
			}
			p, where := c.Position, fmt.Sprintf("seed %d, step %d", seed, step)
			if p == nil {
				continue
			}
			if p != before {
				require.True(t, s.newest[c.set.Leader().ID].At == p.At, where)
			}
			require.LessOrEqual(t, c.set.Vouched(&c.Context), s.vouched[p.At]+999, where)
			require.LessOrEqual(t, p.TS, s.vouched[p.At]+999, where)
		}
	}
}

func TestAHandoverChangesNothing(t *testing.T) {
	for seed := range uint64(500) {
		s, stays, moves := newScript(seed), newCaller(), newCaller()
		for step := range 60 {
			pause, event := s.pause(), s.next(stays.Now)
			event(stays)
			event(moves)
			moves.handOver()
			stays.pass(pause)
			moves.pass(pause)
			require.Equal(t, stays.Context, moves.Context, "seed %d, step %d", seed, step)
		}
	}
}

func TestP4_ATabletAtHomeStaysBehind(t *testing.T) {
	// The stored records of release 0.8 have no sighting.
	oldRecord := func(d *model.LeadDevice) { d.Sighting = model.DeviceSighting{} }
	for name, meanwhile := range map[string]func(*caller){
		"nothing":            func(*caller) {},
		"a stray fix":        func(c *caller) { c.at("tablet", 2500, 0) },
		"a handover":         func(c *caller) { c.handOver() },
		"a restart from 0.8": func(c *caller) { c.restart(oldRecord, func() { c.at("tablet", 0, 0) }) },
	} {
		for _, start := range []float64{0, -2000} {
			t.Run(fmt.Sprint(name, " after it began at ", start), func(t *testing.T) {
				c := newCaller()
				for _, north := range []float64{start, 0} {
					c.at("phone", north, 10)
					c.at("tablet", north, 10)
				}
				c.at("phone", 600, 10)
				c.at("phone", 1200, 10)
				for range 6 {
					c.at("tablet", 0, 0)
					meanwhile(c)
					c.pass(15 * minute)
					require.InDelta(t, 1200, geo.Distance(home, c.Position.At), 1)
				}
				require.Less(t, c.Heard, c.Now-90*minute, "it does not keep the user present either")
			})
		}
	}
}

func TestP4_ATabletThatCorrectsItsFixStaysBehind(t *testing.T) {
	for name, fixes := range map[string][]float64{"a wrong first fix": {-1600, 0, 0, 0}, "a repeated stray": {0, -900, -900, 0, 0}} {
		c := newCaller()
		c.at("tablet", fixes[0], 0)
		for _, north := range []float64{0, 600, 1200, 1800} {
			c.at("phone", north, 10)
		}
		for _, north := range append(fixes[:1:1], fixes...) {
			c.pass(5 * minute)
			c.at("phone", 1800, 0)
			c.at("tablet", north, 0)
			require.InDelta(t, 1800, geo.Distance(home, c.Position.At), 1, name)
		}
		c.at("tablet", -500, 10)
		require.InDelta(t, 500, geo.Distance(home, c.Position.At), 1, "now it is carried")
	}
}

func TestP2_ALateFixNeedsAKnownAudience(t *testing.T) {
	for name, test := range map[string]struct {
		age, horizon presence.Millis
		shown        bool
	}{
		"after the horizon":  {19 * minute, 20 * minute, true},
		"before the horizon": {19 * minute, 18 * minute, false},
		"too late":           {position.LongestLate, 2 * position.LongestLate, false},
	} {
		c := newCaller()
		c.at("phone", 3000, 0)
		c.pass(3 * position.LongestLate)
		c.set.RaiseHorizon(c.Now - test.horizon)
		c.receive(&model.Batch{Device: "phone", Fixes: []model.Fix{{At: home, TS: c.Now - test.age}}})
		require.Equal(t, test.shown, c.Position.At == home, name)
		require.Equal(t, test.shown, c.late && c.Heard == c.Now-test.age, name)

		c.receive(&model.Batch{Device: "phone", Rests: c.Now})
		require.True(t, c.Position.At == home && !c.late, "%s: a still is about the newest fix", name)
	}
}

func TestTheSetIsBounded(t *testing.T) {
	c := newCaller()
	for i := range 3 * position.MaxDevices {
		c.at(model.DeviceID(fmt.Sprint(i)), float64(i), 0)
	}
	require.Len(t, c.set.All(), position.MaxDevices)
	require.InDelta(t, 3*position.MaxDevices-1, geo.Distance(home, c.Position.At), 0.1)
}
