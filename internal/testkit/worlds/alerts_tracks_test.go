package worlds

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// trackPoint is a fix with noise, and where the phone really was.
type trackPoint struct {
	presence.Fix
	truth geo.Point
	jump  bool
	crash bool // the user's actor crashes after this fix, and forgets the fixes before it
}

// recordedTracks returns the tracks of a file in KITH_TEST_DATA or ../shared/data, if it is there.
func recordedTracks(t *testing.T, name string) map[string][]trackPoint {
	file, err := os.Open(filepath.Join(cmp.Or(os.Getenv("KITH_TEST_DATA"), "../../../../shared/data"), name))
	if os.IsNotExist(err) {
		return nil
	}
	require.NoError(t, err)
	defer file.Close()
	rows, err := csv.NewReader(file).ReadAll()
	require.NoError(t, err)
	tracks, at := map[string][]trackPoint{}, slices.Index(rows[0], "t_unix")
	for _, row := range rows[1:] {
		var v [3]float64
		for i := range v {
			v[i], err = strconv.ParseFloat(row[at+i], 64)
			require.NoError(t, err)
		}
		truth, err := geo.FromDegrees(v[1], v[2])
		require.NoError(t, err)
		tracks[row[0]] = append(tracks[row[0]], trackPoint{Fix: presence.Fix{TS: presence.Millis(1000 * v[0])}, truth: truth})
	}
	return tracks
}

// commute goes back and forth on a road of 3 km, and rests at its ends.
func commute() (track []trackPoint) {
	for i := range 1000 {
		metres := min(max(1500+2000*math.Sin(float64(i)/20), 0), 3000)
		track = append(track, trackPoint{Fix: presence.Fix{TS: presence.Millis(30_000 * i)}, truth: geo.Offset(lastHome, metres, 0)})
	}
	return track
}

// withNoise adds Gaussian errors of the stated accuracies, and now and then a coarse fix or a
// jump into the place abroad. The track begins at start.
func withNoise(r *rand.Rand, track []trackPoint, start presence.Millis, abroad geo.Point) (noisy []trackPoint) {
	for i, p := range track {
		if i > 0 && p.TS < track[i-1].TS+5000 {
			continue
		}
		p.TS += start - track[0].TS
		p.Accuracy = []float32{5, 10, 10, 20, 20, 35, 65, 200}[r.IntN(8)]
		sigma := float64(p.Accuracy) / 1.51
		p.At = geo.Offset(p.truth, sigma*math.Hypot(r.NormFloat64(), r.NormFloat64()), 360*r.Float64())
		if n := len(noisy); n > 0 && geo.Distance(p.truth, noisy[n-1].truth) > 100*float64(p.TS-noisy[n-1].TS)/1000 {
			p.truth, p.jump = noisy[n-1].truth, true // an outlier of the recording itself
			noisy = append(noisy, p)
			continue
		}
		p.crash = len(noisy) > 0 && r.IntN(30) == 0
		noisy = append(noisy, p)
		switch p.TS, p.crash = p.TS+2000, false; r.IntN(40) {
		case 0:
			p.At, p.Accuracy = geo.Offset(p.truth, 9000, 360*r.Float64()), 2000
			noisy = append(noisy, p)
		case 1:
			p.At, p.Accuracy, p.jump = abroad, 5, true
			noisy = append(noisy, p)
		}
	}
	for i := range noisy {
		noisy[i].Seq = uint64(i + 1)
	}
	return noisy
}

type crossing struct {
	place   presence.PlaceID
	arrived bool
	ts      presence.Millis
}

// twinCrossings applies the rules of docs/alerts.md to a whole track, by looking back and ahead.
func twinCrossings(track []trackPoint, places []presence.Geofence) map[presence.PlaceID][]crossing {
	track = slices.DeleteFunc(slices.Clone(track), func(p trackPoint) bool { return p.jump || p.Accuracy > 1000 })
	depth := func(i int, g presence.Geofence) float32 {
		return (g.Radius - float32(geo.Distance(track[i].At, g.At))) / max(track[i].Accuracy, 10)
	}
	good := func(i int) bool { return track[i].Accuracy <= 100 }
	arrives := func(i int, g presence.Geofence) bool {
		score, fixes := float32(0), 0
		for ; fixes <= i && depth(i-fixes, g) >= 1 && (fixes < 2 || !track[i-fixes+1].crash); fixes++ {
			score += depth(i-fixes, g) * depth(i-fixes, g)
		}
		return score >= 9 && (fixes > 1 || good(i))
	}
	all, side := map[presence.PlaceID][]crossing{}, map[presence.PlaceID]string{}
	for i, p := range track {
		silent := i+1 == len(track) || track[i+1].TS-p.TS >= 45_000
		elsewhere := slices.ContainsFunc(places, func(g presence.Geofence) bool { return side[g.ID] == "out" && arrives(i, g) })
		for _, g := range places {
			switch d := depth(i, g); {
			case side[g.ID] == "" && d >= 1:
				side[g.ID] = "in"
			case side[g.ID] == "" && (d <= -3 || d < 0 && good(i)):
				side[g.ID] = "out"
			case side[g.ID] == "out" && arrives(i, g):
				side[g.ID], all[g.ID] = "in", append(all[g.ID], crossing{g.ID, true, p.TS})
			case side[g.ID] == "in" && d <= -3 && (i+1 < len(track) && depth(i+1, g) <= -3 || good(i) && (silent || elsewhere)):
				side[g.ID], all[g.ID] = "out", append(all[g.ID], crossing{g.ID, false, p.TS})
			}
		}
	}
	return all
}

// replayTrack returns the crossings that a friend is told of. Now and then bob's actor crashes, or hands
// him over to a new one.
func replayTrack(t *testing.T, w *alertWorld, track []trackPoint, places []presence.Geofence) map[presence.PlaceID][]crossing {
	ann, bob := w.people[0], w.people[1]
	ann.connect()
	for _, g := range places {
		w.put(bob, g)
	}
	for _, p := range track {
		w.RunFor(time.Duration(p.TS-w.now()) * time.Millisecond)
		w.report(bob, p.Fix)
		switch {
		case p.crash: // the client resends its last fix
			w.Crash(bob.address())
			bob.conn = 0
			w.report(bob, p.Fix)
		case w.Rand.IntN(30) == 0:
			session := presence.Session(w.Now.UnixMicro() + 1)
			c := w.Ask(bob.address(), func(ask actors.Ask) actors.Message { return &actors.HandOver{Ask: ask, Session: session} })
			require.NotNil(t, c)
			w.Start(bob.address(), &actors.Claimed{User: bob.name, Session: session, Resume: c.(*actors.Checkpoint)})
			bob.connect()
		}
	}
	w.RunFor(time.Minute)
	got := map[presence.PlaceID][]crossing{}
	for _, a := range w.frames[ann.id] {
		got[a.Place] = append(got[a.Place], crossing{a.Place, a.On, a.TS})
	}
	return got
}

func TestAlerts_TracksWithNoiseEqualTheTwin(t *testing.T) {
	t.Parallel()
	tracks := map[string][]trackPoint{"commute": commute()}
	maps.Copy(tracks, recordedTracks(t, "bus_route14.csv"))
	maps.Copy(tracks, recordedTracks(t, "oystercatchers.csv"))
	seeds, longest := 1, 1000
	if os.Getenv("KITH_TEST_WHOLE_TRACKS") != "" {
		seeds, longest = 10, math.MaxInt
	}
	db, worlds, fixes, events, visits := lastSQLite(t), uint64(0), 0, 0, 0
	for _, name := range slices.Sorted(maps.Keys(tracks)) {
		for seed := range seeds {
			worlds++
			w := newAlertWorld(t, db, worlds, 2)
			recorded := slices.SortedStableFunc(slices.Values(tracks[name]), func(a, b trackPoint) int { return cmp.Compare(a.TS, b.TS) })
			recorded = recorded[:min(len(recorded), longest)]
			places := []presence.Geofence{{ID: "abroad", At: geo.Point{Lat: -33e7, Lng: 151e7}, Radius: 5000}}
			for i, radius := range []float32{50, 100, 100, 300, 1000} {
				places = append(places, presence.Geofence{ID: presence.PlaceID(fmt.Sprint("p", i)), At: recorded[w.Rand.IntN(len(recorded))].truth, Radius: radius})
			}
			edge := geo.Offset(recorded[len(recorded)/2].truth, 100, 90)
			places = append(places, presence.Geofence{ID: "edge", At: edge, Radius: 100})
			track := withNoise(w.Rand, recorded, w.now()+1000, places[0].At)
			got := replayTrack(t, w, track, places)
			require.Equal(t, twinCrossings(track, places), got, "%s, seed %d", name, seed)
			for _, g := range places {
				visits += checkAgainstTruth(t, track, g, got[g.ID])
				events += len(got[g.ID])
			}
			fixes += len(track)
		}
	}
	t.Logf("%d tracks, %d fixes, %d events, %d clear visits", len(tracks), fixes, events, visits)
	require.Positive(t, visits)
}

// checkAgainstTruth requires that events alternate, that the phone really was on that side of
// the edge at one of the deciding fixes, and that it counts as inside during each clear visit: three
// fixes in a row within half the radius, each accurate to a tenth of it. It returns the number of those.
func checkAgainstTruth(t *testing.T, track []trackPoint, g presence.Geofence, events []crossing) (visits int) {
	known, inside, entered, run := false, false, false, 0
	for _, p := range track {
		d := geo.Distance(p.truth, g.At)
		if !p.jump && !p.Coarse() { // during the present run of fixes that are measured inside
			entered = (entered || d <= float64(g.Radius)) && geo.Distance(p.At, g.At) <= float64(g.Radius)
		}
		if len(events) > 0 && events[0].ts == p.TS {
			require.False(t, known && events[0].arrived == inside, "%s: repeated", g.ID)
			require.Equal(t, events[0].arrived, entered || d <= float64(g.Radius), "%s: caused by noise at %.0f m", g.ID, d)
			known, inside, events = true, events[0].arrived, events[1:]
		}
		if run++; d > float64(g.Radius)/2 || p.Accuracy > g.Radius/10 || p.jump {
			run = 0
		}
		if run == 3 && known {
			require.True(t, inside, "%s: a visit was missed", g.ID)
			visits++
		}
	}
	require.Empty(t, events)
	return visits
}
