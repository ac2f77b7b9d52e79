package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// dot is a town in which ann watches bob, who has sent a good fix from where she is.
type dot struct {
	*town
	home geo.Point
}

func newDot(t *testing.T, radius float32) *dot {
	d := &dot{newTown(t, radius, "ann", "bob"), point(t, 52.5, 13.4)}
	d.cfg.MaxSpeed = 100
	for _, name := range d.names {
		d.connect(name, "phone")
		d.fix(name, d.home, accuracy(20))
	}
	d.wait(time.Second)
	d.told("ann", "enter bob 0 m")
	return d
}

// next reports bob 30 s later, some metres north of home.
func (d *dot) next(north float64, metres float32, change ...func(*model.Fix)) {
	d.wait(29 * time.Second)
	d.still("ann")
	d.fix("bob", geo.Offset(d.home, north, 0), append(change, accuracy(metres))...)
}

func (d *dot) shows(north float64) *presence.Position {
	d.t.Helper()
	near := d.inspect("ann").Near
	require.Len(d.t, near, 1)
	require.InDelta(d.t, north, geo.Distance(d.home, near[0].Position.At), 1)
	return near[0].Position
}

func TestU7_ARoughFixDoesNotReplaceAGoodOneThatItAgreesWith(t *testing.T) {
	for north, metres := range map[float64]float32{600: 800, 400: 300, 2500: 3000} {
		d := newDot(t, 300)
		d.next(north, metres, func(f *model.Fix) { f.Battery = 0.1 })
		require.EqualValues(t, float32(0.1), d.shows(0).Battery)
		d.next(5, 20)
		for range 30 {
			d.wait(30 * time.Second)
			d.still("ann")
			d.still("bob")
		}
		d.shows(5)
		d.told("ann")
	}
}

func TestU7_ARoughFixIsShown(t *testing.T) {
	for name, test := range map[string]func(*dot){
		"if it contradicts the good one": func(d *dot) {
			d.next(1700, 800)
			d.shows(1700)
		},
		"once the good one is old, without another report": func(d *dot) {
			d.next(600, 800)
			d.wait(5 * time.Minute)
			d.shows(0)
			d.wait(2 * time.Minute)
			d.shows(600)
		},
		"sooner if the device is moving": func(d *dot) {
			d.next(300, 10, func(f *model.Fix) { f.Speed = 10 })
			d.next(600, 800)
			d.shows(300)
			d.next(900, 800)
			d.next(1200, 800)
			d.shows(1200)
		},
		"as late from another device that takes the lead": func(d *dot) {
			conn := d.connect("bob", "page")
			d.world.Send(d.at("bob"), &protocol.TakeLead{Device: "page"})
			fix := model.Fix{At: geo.Offset(d.home, 600, 0), Seq: 1, TS: presence.Millis(d.world.Now.UnixMilli()), Accuracy: 800}
			d.world.Send(d.at("bob"), &protocol.Report{Batch: &model.Batch{Device: "page", Conn: conn, Fixes: []model.Fix{fix}}})
			d.wait(time.Second)
			d.shows(0)
			d.wait(7 * time.Minute)
			d.shows(600)
		},
		"but not after a later fix": func(d *dot) {
			d.next(600, 800)
			d.next(5000, 1500)
			d.wait(7 * time.Minute)
			d.shows(5000)
		},
	} {
		t.Run(name, func(t *testing.T) { test(newDot(t, 8000)) })
	}
}

func TestU7_ADeferredFixMovesTheUserOutOfAView(t *testing.T) {
	d := newDot(t, 300)
	d.next(600, 800)
	d.told("ann")
	d.wait(7 * time.Minute)
	d.told("ann", "gone bob away")
}

func TestU7_RoughFixesKeepTheUserPresent(t *testing.T) {
	d := newDot(t, 8000)
	for i := range 60 {
		d.next(float64(40*i), 3000)
		require.Equal(t, presence.Millis(d.world.Now.UnixMilli())-500, d.inspect("bob").Heard)
	}
	d.shows(40 * 59)
	d.told("ann")
}

func TestU7_AGoodFixInTheSameBacklogCounts(t *testing.T) {
	d := newDot(t, 300)
	d.wait(8 * time.Minute)
	now := presence.Millis(d.world.Now.UnixMilli())
	d.batch("bob",
		model.Fix{At: geo.Offset(d.home, 10, 0), Seq: 10, TS: now - 60_000, Accuracy: 20},
		model.Fix{At: geo.Offset(d.home, 600, 0), Seq: 11, TS: now - 30_000, Accuracy: 800},
		model.Fix{At: geo.Offset(d.home, 650, 0), Seq: 12, TS: now, Accuracy: 800})
	d.shows(10)
	d.told("ann")
}

func TestU7_AnSOSKeepsARecentGoodFix(t *testing.T) {
	d := newDot(t, 8000)
	var recorded *presence.Position
	d.world.Watch = func(_ actors.Address, e *actors.Effect) {
		if o, ok := e.Value.(*model.Observation); ok && o.Kind == model.SOSAlert {
			recorded = o.Fix
		}
	}
	own := func() *presence.Position {
		return d.world.Ask(d.at("bob"), func(a actors.Ask) actors.Message { return &protocol.AskPosition{Ask: a} }).(protocol.OwnPosition).Fix
	}
	good := d.shows(0).TS
	d.next(600, 800)
	require.Equal(t, good, own().TS, "when it starts")
	d.wait(time.Minute)
	require.Equal(t, geo.Offset(d.home, 600, 0), own().At, "a sender who travels may be there by now")
	d.world.Send(d.at("bob"), &actors.Result{Request: protocol.ReadWatchlist{}, Value: &model.Watchlist{Rev: 1, SOS: true}})
	d.wait(time.Second)
	require.Equal(t, d.shows(600).At, recorded.At)

	d.next(5, 20)
	d.next(700, 800)
	require.Equal(t, d.shows(5).At, recorded.At, "while it is on")
	d.wait(time.Minute)
	require.Equal(t, d.shows(700).At, recorded.At)
	d.next(5, 20)
	d.next(1700, 800)
	require.Equal(t, d.shows(1700).At, recorded.At, "a fix that contradicts the good one")
}

// OwnTracks sends one measurement as a transition and as a location.
func TestU8_OneMeasurementDoesNotConfirmItself(t *testing.T) {
	d := newDot(t, 8000)
	d.cfg.JumpHold = time.Minute
	d.wait(30 * time.Second)
	taken := presence.Millis(d.world.Now.UnixMilli())
	for range 2 {
		d.fix("bob", geo.Offset(d.home, 7000, 0), func(f *model.Fix) { f.TS, f.Sent = taken, taken })
	}
	d.shows(0)
}

func TestTheWaitOfAHeldFixIsNotLatency(t *testing.T) {
	d := newDot(t, 8000)
	d.cfg.JumpHold = time.Minute
	d.next(7000, 20)
	due := d.world.Now.Add(time.Minute)
	d.wait(time.Minute)
	require.InDelta(t, due.UnixMicro(), int64(d.shows(7000).Born), 1e6)
}
