package e2e

import (
	"encoding/csv"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
)

// walkers is the mix of people who all walk.
var walkers = func() sim.Mix { m, _ := sim.ParseMix("walk=1"); return m }()

// data returns the path of a file of real data, from the folder KITH_TEST_DATA. Without that
// variable, write makes a similar file, and real is false. CONTRIBUTING.md lists the sources.
func data(t *testing.T, name string, write func(io.Writer) error) (file string, real bool) {
	t.Helper()
	if dir := os.Getenv("KITH_TEST_DATA"); dir != "" {
		file, err := filepath.Abs(filepath.Join(dir, name))
		require.NoError(t, err)
		require.FileExists(t, file, "KITH_TEST_DATA is the full path of a folder that has it, or empty")
		return file, true
	}
	file = filepath.Join(t.TempDir(), name)
	f, err := os.Create(file)
	require.NoError(t, err)
	require.NoError(t, write(f))
	require.NoError(t, f.Close())
	t.Logf("no %s here: made one", name)
	return file, false
}

// demoOnly skips a test unless -run asks for the demos.
func demoOnly(t *testing.T) {
	t.Helper()
	if !strings.Contains(flag.Lookup("test.run").Value.String(), "TestDemo") {
		t.Skip("runs in make demo")
	}
}

// Ann stands still, Bob passes her three times, and Cat beside her is silent for 15 minutes.
func TestE1_AShortRecording(t *testing.T) {
	t.Parallel()
	var samples []sample
	for minute := range 30 {
		at := func(user string, second, metres float64) {
			samples = append(samples, sample{user: user, t: float64(60*minute) + second, lat: lat0 + metres*metre, lng: lng0})
		}
		at("ann", 0, 0)
		at("bob", 20, 700*math.Cos(float64(minute)/3))
		if minute < 5 || minute >= 20 {
			at("cat", 40, 100)
		}
	}
	demo(t, rules{radius: 300, stale: 600}, warp{stale: 18, gap: minGap.Seconds()}, samples, func(moment) {})
}

// demo replays a recording, in slower real time if the machine is too busy to
// keep the order of events.
func demo(t *testing.T, r rules, w warp, samples []sample, show func(moment)) {
	t.Helper()
	for attempt := 1; ; attempt++ {
		p := newReplay(t, r, w, samples)
		began := time.Now()
		if p.run(show) {
			total, by := count(p.moments)
			require.Len(t, by, 3, "near, away and stale")
			t.Logf("%d users, %d fixes over %.1f h in %.0f s: %d transitions predicted and seen %v, none else (ten minutes took %v, margin %v)",
				len(p.peers), len(samples), (samples[len(samples)-1].t-samples[0].t)/3600, time.Since(began).Seconds(), total, by,
				seconds(w.stale), seconds(p.w.margin).Round(time.Millisecond))
			return
		}
		for _, q := range p.peers {
			q.cut()
		}
		require.Less(t, attempt, 5, "the machine is too busy to keep the order of events: %v", p.late)
		t.Logf("once more, slower: %v", p.late)
		w.stale *= 2
		w.speed /= 2
	}
}

func TestDemo_E1_EightOnTheirWays(t *testing.T) {
	demoOnly(t)
	t.Parallel()
	file, _ := data(t, "bus_route14.csv", func(w io.Writer) error {
		return sim.Recording{Seed: 1, Users: 8, Mix: walkers, Length: 144 * time.Minute, Every: 27 * time.Second, Silent: 0.04}.WriteCSV(w)
	})
	samples := recording(t, file)
	require.Len(t, users(samples), 8)
	demo(t, rules{radius: 300, stale: 600}, warp{stale: 3, gap: 0.006, speed: 400}, samples, func(m moment) {
		for _, s := range m.sees {
			t.Logf("%s  %s sees %s: %s", time.Unix(int64(m.t), 0).UTC().Format(time.TimeOnly), s.viewer, s.friend, s.what)
		}
	})
}

// Who reports every five, ten or thirty minutes goes stale all the time. Fixes
// marked as outliers are replayed like the others: with max_speed_mps 0 every
// fix is believed.
func TestDemo_E1_FourWhoReportRarely(t *testing.T) {
	demoOnly(t)
	t.Parallel()
	file, real := data(t, "oystercatchers.csv", func(w io.Writer) error {
		return sim.Recording{Seed: 1, Users: 4, Mix: walkers, Length: 8 * time.Hour, Every: 10 * time.Minute, Silent: 0.1, Outliers: 4}.WriteCSV(w)
	})
	samples := recording(t, file)
	if real {
		samples = slices.DeleteFunc(samples, func(s sample) bool { return !birdsMeet(t, s.t) })
	}
	outliers := 0
	for _, s := range samples {
		if s.outlier {
			outliers++
		}
	}
	require.Len(t, users(samples), 4)
	require.Equal(t, 4, outliers)
	demo(t, rules{radius: 500, stale: 600}, warp{stale: 1, gap: minGap.Seconds()}, samples, func(moment) {})
}

// birdsMeet picks three stretches of oystercatchers.csv: days on which two birds
// share an island, the last days of a third, and days with a fourth and with the
// outliers.
func birdsMeet(t *testing.T, unix float64) bool {
	t.Helper()
	for _, days := range [][2]string{{"2018-05-20", "2018-05-23"}, {"2018-06-29", "2018-07-02"}, {"2019-05-11", "2019-05-13"}} {
		from, err := time.Parse(time.DateOnly, days[0])
		require.NoError(t, err)
		to, err := time.Parse(time.DateOnly, days[1])
		require.NoError(t, err)
		if float64(from.Unix()) <= unix && unix < float64(to.Unix()) {
			return true
		}
	}
	return false
}

func TestDemo_ThousandsOfFriendships(t *testing.T) {
	demoOnly(t)
	t.Parallel()
	file, _ := data(t, "friends_lastfm_asia.csv", func(w io.Writer) error {
		people, err := sim.Make{Seed: 1, Users: 7600, Friends: 7.3, SameCity: 0.8, Cities: 20, Scatter: 3000, Prefix: "-"}.Population()
		if err != nil {
			return err
		}
		return people.WriteCSV(w)
	})
	f, err := os.Open(file)
	require.NoError(t, err)
	defer f.Close()
	lines, err := csv.NewReader(f).ReadAll()
	require.NoError(t, err)
	friends := map[string][]string{}
	for _, line := range lines[1:] {
		friends[line[0]] = append(friends[line[0]], line[1])
		friends[line[1]] = append(friends[line[1]], line[0])
	}
	pairs := len(lines) - 1
	require.Greater(t, pairs, 25_000)

	s := prepare(t)
	began := time.Now()
	said := s.run("import", "friends", file)
	t.Logf("%s(%v)", said, time.Since(began).Round(time.Millisecond))
	require.Contains(t, said, fmt.Sprintf("%d pairs: %d new friendships, 0 existing, %d users created", pairs, pairs, len(friends)))

	s.start()
	asked, most := 0, ""
	for i, user := range slices.Sorted(maps.Keys(friends)) {
		if len(friends[user]) > len(friends[most]) {
			most = user
		}
		if i%20 == 0 {
			s.hasFriends(user, friends[user])
			asked++
		}
	}
	s.hasFriends(most, friends[most])
	t.Logf("asked over HTTP for the friends of %d users, at most %d", asked+1, len(friends[most]))
	code, _ := s.operator(http.MethodGet, "/v1/users/nobody/friends", nil, http.StatusNotFound).problem(t)
	require.Equal(t, "not_found", code)
}

func (s *server) hasFriends(user string, want []string) {
	s.t.Helper()
	var got struct {
		Friends []struct {
			User  string
			Share struct{ Mode string }
		}
	}
	s.operator(http.MethodGet, "/v1/users/"+user+"/friends", nil, http.StatusOK).into(s.t, &got)
	names := make([]string, len(got.Friends))
	for i, f := range got.Friends {
		names[i] = f.User
		require.Equal(s.t, "exact", f.Share.Mode)
	}
	slices.Sort(names)
	slices.Sort(want)
	require.Equal(s.t, want, names, "friends of %s", user)
}
