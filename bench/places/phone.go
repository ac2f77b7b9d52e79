package main

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/rest"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// sensor measures the position of a device that follows some legs.
type sensor struct {
	*life
	way   []leg
	last  presence.Millis
	error spot // in standard deviations
}

func (s *sensor) leg(t presence.Millis) *leg {
	for len(s.way) > 1 && t >= s.way[0].ends {
		s.way = s.way[1:]
	}
	return &s.way[0]
}

func (s *sensor) fix(t presence.Millis) model.Fix {
	g, unset := s.leg(t), presence.Unset()
	accuracy, memory, speed := s.between(5, 15), minute, float32(max(0, g.speed+0.3*s.random.NormFloat64()))
	if g.speed == 0 {
		accuracy, memory, speed = min(max(g.accuracy*s.between(0.7, 1.3), 30), 100), 10*minute, unset
	}
	keeps := math.Exp(-float64(t-s.last) / float64(memory))
	changes := math.Sqrt(1 - keeps*keeps)
	s.last, s.error = t, spot{keeps*s.error.north + changes*s.random.NormFloat64(), keeps*s.error.east + changes*s.random.NormFloat64()}
	at, sigma := g.at(t), accuracy/1.51 // an accuracy is a 68 % radius
	switch s.random.IntN(200) {
	case 0:
		at, accuracy = s.around(at, s.between(300, 1000)), 30
	case 1, 2:
		accuracy, speed = s.between(1001, 3000), unset
		at = s.within(at, accuracy)
	default:
		at = spot{at.north + sigma*s.error.north, at.east + sigma*s.error.east}
	}
	return model.Fix{At: at.point(), Seq: uint64(t), TS: t, Sent: t, Accuracy: float32(accuracy), Speed: speed, Altitude: unset, Heading: unset, Battery: unset}
}

// report is what a device has to say. Without fixes it is a still.
type report struct {
	model.Batch
	at     presence.Millis // when it reaches the server
	socket bool
	hangUp bool // the socket has closed
}

// app is the way in which a program reports.
type app struct {
	name    string
	socket  bool
	every   presence.Millis // between its measurements
	filter  float64         // metres that it must move to report one
	ping    presence.Millis // between repetitions of its last fix; 0 = none
	states  presence.Millis // the interval that the server assumes for it
	dormant bool            // it stops measuring after five minutes at rest, until it is 200 m away
}

var apps = []app{
	{name: "Kith's SDK", socket: true, every: 30 * second},
	{name: "OwnTracks, Android", every: 15 * minute, filter: 500, ping: 15 * minute, states: 15 * minute},
	{name: "OwnTracks, iOS", every: 5 * minute, filter: 500, states: 15 * minute},
	{name: "Traccar Client", every: 30 * second, filter: 75, ping: 5 * minute, dormant: true},
}

// reports returns what a device would send with a perfect network.
func (a app) reports(s *sensor, device model.DeviceID) (all []report) {
	var last model.Fix
	var parked *leg
	var resting sdkRest
	send := func(t presence.Millis, rests presence.Millis, fixes ...model.Fix) {
		all = append(all, report{Batch: model.Batch{Device: device, Fixes: fixes, Rests: rests, Every: a.states}, at: t, socket: a.socket})
	}
	end := s.way[len(s.way)-1].ends
	ping := start + presence.Millis(s.between(0, float64(a.ping)))
	for t := start + presence.Millis(s.between(0, float64(a.every))); t < end; t += a.every {
		for ; a.ping != 0 && ping < t; ping += a.ping {
			if last.TS != 0 && (!a.dormant || parked != nil) {
				send(ping, ping, last)
			}
		}
		g := s.leg(t)
		if parked != nil && g.at(t).to(parked.to) < 200 {
			continue
		}
		fix := s.fix(t)
		if parked = nil; a.dormant && g.speed == 0 && t-g.begins >= 5*minute {
			parked = g // and reports that it has stopped
		}
		if a.socket {
			if isFix, sends := resting.measure(&fix, t); isFix {
				send(t, 0, fix)
			} else if sends {
				send(t, 0)
			}
		} else if last.TS == 0 || parked != nil || geo.Distance(last.At, fix.At) >= a.filter {
			last = fix
			send(t, 0, fix)
		}
	}
	return all
}

// sdkRest is an SDK in the background.
type sdkRest struct {
	filter          rest.Filter
	fixedAt, saidAt presence.Millis
}

// measure reports whether the SDK sends anything at t, and whether that is the fix or a still.
func (r *sdkRest) measure(fix *model.Fix, t presence.Millis) (isFix, sends bool) {
	lat, lng := fix.At.Degrees()
	measured := rest.Fix{Lat: lat, Lng: lng, Accuracy: float64(fix.Accuracy), Speed: float64(fix.Speed), Battery: float64(fix.Battery)}
	if !r.filter.Skip(measured, int64(t), true) {
		r.fixedAt, r.saidAt = t, t
		return true, true
	}
	interval := rest.Interval(time.Duration(r.saidAt-r.fixedAt)*time.Millisecond, 30*time.Second, 10*time.Minute)
	if sends = int64(t-r.saidAt) >= interval.Milliseconds(); sends {
		r.saidAt = t
	}
	return false, sends
}

// withGaps delays the reports of about three gaps a day. A socket sends them as one batch.
func (l *life) withGaps(made []report) (sent []report) {
	next := func(after presence.Millis) (begins, ends presence.Millis) {
		begins = after + presence.Millis(l.random.ExpFloat64()*float64(8*hour))
		return begins, begins + presence.Millis(l.between(2, 30)*float64(minute))
	}
	begins, ends := next(start)
	for i := 0; i < len(made); {
		for made[i].at >= ends {
			begins, ends = next(ends)
		}
		if made[i].at < begins {
			sent, i = append(sent, made[i]), i+1
			continue
		}
		backlog := report{Batch: model.Batch{Device: made[i].Device}, at: ends, socket: true}
		if made[i].socket {
			sent = append(sent, report{Batch: backlog.Batch, at: made[i].at, hangUp: true})
		}
		for n := presence.Millis(0); i < len(made) && made[i].at < ends+300*n; i++ {
			if r := made[i]; r.socket {
				backlog.Fixes = append(backlog.Fixes, r.Fixes...)
			} else {
				r.at, n = ends+300*n, n+1
				sent = append(sent, r)
			}
		}
		if len(backlog.Fixes) > 0 {
			sent = append(sent, backlog)
		}
	}
	return sent
}
