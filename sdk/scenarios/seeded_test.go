package scenarios

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	scheduleSteps = 100
	firstLat      = 52.501
	latStep       = 1e-5 // each report has a latitude of its own
)

// seededScenarios runs the seeds from KITH_SEED on, as many as KITH_WORLDS says.
func seededScenarios() map[string]func(*run) {
	first, _ := strconv.Atoi(cmp.Or(os.Getenv("KITH_SEED"), "1"))
	count, _ := strconv.Atoi(cmp.Or(os.Getenv("KITH_WORLDS"), "2"))
	all := map[string]func(*run){}
	for seed := first; seed < first+min(count, 20); seed++ {
		all[fmt.Sprint("seed ", seed)] = func(r *run) {
			s := newSchedule(r, seed, false)
			faults := s.play()
			require.Empty(r.t, faults, "after %q", s.log)
		}
	}
	return all
}

// withoutOutbox shows that the schedule detects both faults of a client that forgets the choices it cannot send.
func withoutOutbox(r *run) {
	faults := fmt.Sprint(newSchedule(r, 1, true).play())
	require.Contains(r.t, faults, "was shown")
	require.Contains(r.t, faults, "the SOS has not started")
}

// intent is a share that the person has chosen, on any device.
type intent struct {
	at     time.Time
	viewer string    // "" = everyone
	mode   int64     // as stored: exact, area, none
	until  time.Time // if not zero, it is exact from then on
}

// intents are in the order of their times.
type intents []intent

// report is what the phone's app has passed to the SDK.
type report struct {
	from, to time.Time
	buried   bool // a newer one was taken before this one could be sent
}

// schedule is a random day of a person with a phone, a tablet and two friends.
type schedule struct {
	*run
	random   *rand.Rand
	forgets  bool // the phone drops the choices that it makes without a network
	air      *radio
	phone    client
	tablet   *witness
	viewers  map[string]*witness
	stalls   sync.WaitGroup
	log      []string
	faults   []string
	intents  intents
	reports  []report
	fixes    int
	unsent   bool   // the last report has had no chance to be sent
	sos      string // what it must be once the phone is idle: "on", "off", or "" after an end that may have failed
	presses  int
	hadBurst bool
}

func newSchedule(r *run, seed int, forgets bool) *schedule {
	r.ownServer(0)
	if r.fast, r.pingS = true, 1; r.durable {
		r.dir = r.t.TempDir()
	}
	s := &schedule{run: r, random: rand.New(rand.NewPCG(uint64(seed), 0)), forgets: forgets, air: newRadio(online), sos: "off"}
	r.t.Cleanup(s.stalls.Wait)
	s.viewers, s.tablet = map[string]*witness{"bob": r.friend("bob"), "cy": r.friend("cy")}, r.witness(r.user)
	s.phone = r.start(s.air.network)
	return s
}

// play returns what went wrong.
func (s *schedule) play() []string {
	steps := slices.Concat(
		slices.Repeat([]func(){s.report}, 6), slices.Repeat([]func(){s.restrict, s.changeReception}, 3),
		[]func(){s.unhide, s.unhide, s.pressSOS, s.useTablet, s.useTablet, s.kill, s.stall, s.check, s.tunnel, s.tunnel},
	)
	for s.check(); len(s.log) < scheduleSteps; <-time.After(time.Duration(s.random.IntN(200)) * time.Millisecond) {
		steps[s.random.IntN(len(steps))]()
	}
	s.check()
	s.showToAll()
	s.report()
	last := firstLat + float64(len(s.reports)-1)*latStep
	s.await(s.phone, func(now state) bool { return idle(now) && s.viewers["bob"].saw(last) && s.viewers["cy"].saw(last) })
	require.Len(s.t, s.history(), s.fixes, "after %q", s.log)
	for name, viewer := range s.viewers {
		for _, seen := range viewer.sightings() {
			s.judge(name, seen)
		}
	}
	return s.faults
}

func (s *schedule) note(what ...any) { s.log = append(s.log, fmt.Sprint(what...)) }

func (s *schedule) report() {
	n := 1
	if s.air.now == offline && !s.hadBurst && s.intents.hides("bob", time.Now()) {
		n, s.hadBurst = 800, true // more than a frame holds
	}
	s.note("report ", len(s.reports))
	if s.unsent {
		s.reports[len(s.reports)-1].buried = true
	}
	from := time.Now()
	s.phone(command{Fixes: n, Lat: firstLat + float64(len(s.reports))*latStep})
	s.reports, s.fixes, s.unsent = append(s.reports, report{from: from, to: time.Now()}), s.fixes+n, s.air.now == offline
}

// choose records an intent, and returns its message.
func (s *schedule) choose(viewer string, mode int64, lasts time.Duration) message {
	m, i := message{"type": "share", "mode": []string{"exact", "area", "none"}[mode]}, intent{at: time.Now(), viewer: viewer, mode: mode}
	if viewer != "" {
		m["user"] = s.user + "-" + viewer
	}
	if lasts != 0 {
		m["for_ms"], m["then"], i.until = lasts.Milliseconds(), "exact", i.at.Add(lasts)
	}
	s.intents = append(s.intents, i)
	return m
}

func (s *schedule) anyViewer() string { return []string{"", "bob"}[s.random.IntN(2)] }

func (s *schedule) call(m message) {
	s.note("phone ", m)
	if !s.forgets || s.air.now == online {
		s.phone(command{Call: m})
	}
}

func (s *schedule) restrict() {
	kind := s.random.IntN(4)
	s.call(s.choose(s.anyViewer(), []int64{1, 2, 2, 2}[kind], []time.Duration{0, 0, 0, 3 * time.Second}[kind]))
}

func (s *schedule) unhide() { s.call(s.choose(s.anyViewer(), 0, 0)) }

func (s *schedule) pressSOS() {
	switch {
	case s.sos == "on" && s.random.IntN(3) == 0:
		s.sos = ""
		s.call(endSOS)
	case s.presses < 4: // more would wait for the rate limit
		s.sos, s.presses = "on", s.presses+1
		s.call(startSOS)
	}
}

// useTablet first lets the phone's calls end: the server cannot order two choices that are in the network together.
func (s *schedule) useTablet() {
	s.await(s.phone, settled)
	m := s.choose(s.anyViewer(), []int64{0, 0, 2}[s.random.IntN(3)], 0)
	s.note("tablet ", m)
	s.tablet.ask(m)
}

func (s *schedule) changeReception() {
	s.receive([]reception{online, online, offline, offline, offline, deaf, mute}[s.random.IntN(7)])
}

// tunnel is a sequence that single steps would rarely form.
func (s *schedule) tunnel() {
	s.await(s.phone, settled)
	s.showToAll()
	s.receive(offline)
	s.restrict()
	for range 3 {
		[]func(){s.report, s.pressSOS, s.kill, s.useTablet, s.stall}[s.random.IntN(5)]()
		s.report()
	}
	s.check()
}

func (s *schedule) showToAll() {
	s.note("tablet shows all")
	for _, viewer := range []string{"", "bob"} {
		s.tablet.ask(s.choose(viewer, 0, 0))
	}
}

func (s *schedule) receive(now reception) {
	s.note("reception ", now)
	s.air.set(now)
	s.unsent = s.unsent && now == offline
}

func (s *schedule) kill() {
	if s.note("kill"); s.durable {
		s.phone(command{Kill: true})
		s.phone = s.start(s.air.network)
	}
}

// stall holds the database's write lock while the schedule goes on.
func (s *schedule) stall() {
	s.note("stall")
	tx, err := s.db.Begin()
	require.NoError(s.t, err)
	lasts := time.Duration(500+s.random.IntN(2500)) * time.Millisecond
	s.stalls.Go(func() {
		<-time.After(lasts)
		_ = tx.Rollback()
	})
}

// check lets the phone send everything, and compares the store with the person's intents.
func (s *schedule) check() {
	s.note("check")
	s.receive(online)
	s.await(s.phone, idle)
	for _, viewer := range s.viewers {
		viewer.ask(message{"type": "lead"}) // it has then read what was sent before
	}
	for viewer, mode := range map[string]string{
		"":    "u.mode",
		"bob": "SELECT mode FROM friendship WHERE user = u.id AND friend = (SELECT id FROM user WHERE public = u.public || '-bob')",
	} {
		if stored := s.stored(mode); stored < s.intents.intended(viewer, time.Now()) {
			s.faults = append(s.faults, fmt.Sprintf("step %d: the share with %q has the mode %d", len(s.log), viewer, stored))
		}
	}
	switch on := s.sosSince() != 0; {
	case s.sos == "on" && !on:
		s.faults = append(s.faults, fmt.Sprintf("step %d: the SOS has not started", len(s.log)))
	case s.sos == "off" && on:
		s.faults = append(s.faults, fmt.Sprintf("step %d: the SOS has started again", len(s.log)))
	}
	s.tablet.ask(endSOS)
	s.sos = "off"
}

// intended returns the mode that the person has chosen for a time.
func (all intents) intended(viewer string, at time.Time) int64 {
	for _, i := range slices.Backward(all) {
		switch {
		case i.viewer != viewer || i.at.After(at):
		case i.until.IsZero() || at.Before(i.until):
			return i.mode
		default:
			return 0
		}
	}
	return 0
}

func (all intents) hides(viewer string, at time.Time) bool {
	return all.intended("", at)+all.intended(viewer, at) > 0
}

// showsWithin reports whether the person did not hide from a viewer at some moment of an interval.
func (all intents) showsWithin(viewer string, from, to time.Time) bool {
	moments := []time.Time{from}
	for _, i := range all {
		moments = append(moments, i.at, i.until)
	}
	return slices.ContainsFunc(moments, func(at time.Time) bool { return !at.Before(from) && !at.After(to) && !all.hides(viewer, at) })
}

// judge allows a fix of a time of hiding only as the current position afterwards.
func (s *schedule) judge(viewer string, seen sighting) {
	n := int(math.Round((seen.lat - firstLat) / latStep))
	r := s.reports[n]
	// A restriction that follows the report may still be waiting on the phone when the tablet ends an earlier one.
	known := slices.DeleteFunc(slices.Clone(s.intents), func(i intent) bool { return i.at.After(r.to) && i.mode != 0 && i.until.IsZero() })
	for i, later := range known {
		if later.at.After(r.to) && !later.until.IsZero() { // only its end counts
			known[i] = intent{at: later.until, viewer: later.viewer}
		}
	}
	if !s.intents.showsWithin(viewer, r.from, r.to) && (r.buried || !known.showsWithin(viewer, r.from, seen.at)) {
		s.faults = append(s.faults, fmt.Sprintf("report %d was shown to %s", n, viewer))
	}
}
