package model

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

func TestFence(t *testing.T) {
	centre := geo.Point{Lat: 48e7, Lng: 11e7}
	type step struct { // a fix, or with a negative distance: a rest (-1) or 45 s of silence (-2)
		metres float64
		acc    float32
	}
	rest, silence := step{metres: -1}, step{metres: -2}
	for name, c := range map[string]struct {
		from  Side
		steps []step
		want  string
	}{
		"well inside":                    {Outside, []step{{69, 10}}, "0:true "},
		"no accuracy":                    {Outside, []step{{69, presence.Unset()}}, "0:true "},
		"at the edge":                    {Outside, []step{{101, 5}, {75, 5}, {120, 5}, {85, 5}, rest, silence}, ""},
		"at the edge from inside":        {Inside, []step{{101, 5}, {125, 5}, {129, 5}, rest, silence}, ""},
		"probably inside, interrupted":   {Outside, []step{{10, 40}, silence, {90, 40}, {10, 40}}, ""},
		"probably inside, twice":         {Outside, []step{{10, 40}, {15, 40}}, "1:true "},
		"probably inside, at rest":       {Outside, []step{{10, 40}, rest}, "1:true "},
		"possibly inside, five times":    {Outside, []step{{10, 65}, rest, {11, 65}, {10, 65}, {11, 65}, {10, 65}}, "5:true "},
		"less accurate than the radius":  {Outside, []step{{0, 150}, {1, 150}, rest}, ""},
		"one fix outside":                {Inside, []step{{900, 10}, {5, 10}, silence}, ""},
		"two fixes outside":              {Inside, []step{{131, 10}, {160, 10}}, "1:false "},
		"outside, and then silent":       {Inside, []step{{900, 10}, silence}, "1:false "},
		"one poor fix outside":           {Inside, []step{{5000, 500}, rest, silence}, ""},
		"two poor fixes outside":         {Inside, []step{{5000, 500}, {5100, 500}}, "1:false "},
		"poor fixes that prove nothing":  {Inside, []step{{1500, 500}, {1501, 500}}, ""},
		"coarse fixes":                   {Inside, []step{{50_000, 1500}, {51_000, 1500}, rest, silence}, ""},
		"the first side is no event":     {UnknownSide, []step{{0, 10}, {500, 10}, {600, 10}}, "2:false "},
		"a poor fix decides no new side": {UnknownSide, []step{{300, 400}, {0, 10}}, ""},
		"a first fix just outside":       {UnknownSide, []step{{105, 10}, {0, 10}}, "1:true "},
	} {
		f, got, now := Fence{At: centre, Radius: 100, Side: c.from}, "", presence.Millis(1000)
		for i, s := range c.steps {
			var crossed bool
			if now += 1000; s == silence {
				now += DepartureDelay
			} else if s != rest {
				p := &presence.Position{At: geo.Offset(centre, s.metres, 0), TS: now, Accuracy: s.acc}
				if crossed = f.Observe(p, 0, now); !crossed {
					require.False(t, f.Observe(p, 0, now), "a fix does not confirm itself")
				}
			}
			if crossed || f.Confirmed(s == rest, now) {
				if o := f.Cross(0); !o.Quiet {
					got += fmt.Sprintf("%d:%t ", i, o.On)
				}
			}
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestFence_OnePoorFixIsNoArrival(t *testing.T) {
	f := Fence{At: geo.Point{Lat: 48e7, Lng: 11e7}, Radius: 5000, Side: Outside}
	require.False(t, f.Observe(&presence.Position{At: f.At, TS: 1, Accuracy: 500}, 0, 1))
	require.False(t, f.Confirmed(true, DepartureDelay+1))
	require.True(t, f.Observe(&presence.Position{At: f.At, TS: 2, Accuracy: 500}, 0, 2))
}

// Each phone spends eight hours exactly on the edge, with independent Gaussian errors.
func TestFence_NoiseAtTheEdgeCausesNoEvent(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, radius := range []float32{50, 100, 500} {
		for _, accuracy := range []float32{5, 15, 30, 65, 200} {
			for _, side := range []Side{Inside, Outside} {
				f := Fence{At: geo.Point{Lat: 48e7, Lng: 11e7}, Radius: radius, Side: side}
				edge := geo.Offset(f.At, float64(radius), 0)
				for now := presence.Millis(1); now < 8*3600_000; now += 30_000 {
					at := geo.Offset(edge, float64(accuracy)/1.51*math.Hypot(r.NormFloat64(), r.NormFloat64()), 360*r.Float64())
					crossed := f.Confirmed(false, now) || f.Observe(&presence.Position{At: at, TS: now, Accuracy: accuracy}, 0, now)
					require.False(t, crossed, "radius %v, accuracy %v, side %d", radius, accuracy, side)
				}
			}
		}
	}
}

func TestFence_IgnoresFixesFromBeforeItsLastChange(t *testing.T) {
	f := Fence{At: geo.Point{Lat: 48e7, Lng: 11e7}, Radius: 100, Side: Outside, TS: 5000}
	require.False(t, f.Observe(&presence.Position{At: f.At, TS: 4999}, 0, 6000))
	require.True(t, f.Observe(&presence.Position{At: f.At, TS: 5001}, 0, 6000))
}

func TestAlertTypesPrintNoPosition(t *testing.T) {
	at := geo.Point{Lat: 481234567, Lng: 111234567}
	for _, v := range []any{Fence{At: at}, &Fence{At: at}, &Geofence{At: at}, &OwnPlace{Geofence: Geofence{At: at}}, &Alert{At: at}, &Observation{Fix: &presence.Position{At: at}}} {
		require.NotContains(t, fmt.Sprintf("%v %+v %#v %d %s", v, v, v, v, v), "1234")
	}
}
