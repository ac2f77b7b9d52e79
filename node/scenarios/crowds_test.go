package scenarios

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// The crowds of `make bench-strangers`. Their people open the app for two minutes in twenty,
// and one in five allows only an approximate location.

const (
	visitEvery = 20 * time.Minute
	visitFor   = 2 * time.Minute
	fixEvery   = 30 * time.Second
	settledBy  = visitEvery + 6*time.Minute // everybody has opted in, and a tick has passed
)

// visitor is one person of a crowd.
type visitor struct {
	name     string
	at       geo.Point
	accuracy float64 // metres; 0 = the phone has no fix
	hidden   bool
	optIn    msg
	first    time.Duration // when the app is first opened

	api   *caller
	seq   int
	pages []listPage // as read at the end of the first visit after settledBy
}

// visitors is a crowd on one node, in virtual time and with the default timeouts. History is off.
type visitors struct {
	*town
	rand   *rand.Rand
	middle geo.Point
	people []*visitor
}

// newVisitors starts a node. The seed also shifts the crowd against the grid.
func newVisitors(tw *town, seed uint64, changes ...func(*config.Config)) *visitors {
	tw.opt.Log = slog.New(slog.DiscardHandler)
	tw.cfg.Presence, tw.cfg.History.Enabled = config.Default().Presence, new(false)
	r := rand.New(rand.NewPCG(seed, 1))
	return &visitors{town: tw.start(changes...), rand: r, middle: point(tw.t, 48+r.Float64(), 11+r.Float64())}
}

func (c *visitors) add(at geo.Point, pool string, linger bool) *visitor {
	v := &visitor{name: fmt.Sprint("v", len(c.people)), at: at, accuracy: 15, first: time.Duration(c.rand.Int64N(int64(visitEvery)))}
	if len(c.people)%5 == 4 {
		v.at, v.accuracy = c.within(at, 1000), 2000
	}
	v.optIn = msg{"for_s": 8 * 3600, "name": v.name, "linger": linger, "pool": pool}
	v.api = c.inPools(v.name, pool)
	c.people = append(c.people, v)
	return v
}

func (c *visitors) within(at geo.Point, metres float64) geo.Point {
	return geo.Offset(at, metres*math.Sqrt(c.rand.Float64()), 360*c.rand.Float64())
}

// addTown spreads 30 people evenly over 25 km².
func (c *visitors) addTown(linger bool) {
	for range 30 {
		c.add(spot{c.rand.Float64()*5000 - 2500, c.rand.Float64()*5000 - 2500}.on(c.middle), "", linger)
	}
}

// addConference puts people within 200 m and into one pool.
func (c *visitors) addConference(people int) {
	for range people {
		c.add(c.within(c.middle, 200), "conference", true)
	}
}

func (v *visitor) report(s *rawClient) {
	if v.accuracy > 0 {
		lat, lng := v.at.Degrees()
		v.seq++
		s.send(msg{"type": "fix", "seq": v.seq, "lat": lat, "lng": lng, "acc": v.accuracy})
	}
}

// stay reports for a time.
func (v *visitor) stay(s *rawClient, d time.Duration) {
	fixes := time.NewTicker(fixEvery)
	defer fixes.Stop()
	for range d / fixEvery {
		v.report(s)
		<-fixes.C
	}
}

// visit opens the app, opts in if it is the first time, and calls look before it closes the app.
func (v *visitor) visit(first bool, look func()) {
	s := v.api.connect("phone")
	defer s.hangUp()
	if first {
		if v.hidden {
			s.request(msg{"type": "share", "mode": "none"})
		}
		v.api.ok(http.MethodPut, "/v1/me/strangers", v.optIn)
	}
	v.stay(s, visitFor)
	look()
}

// inParallel runs do for all people at once, in a bubble, and lets the node finish what they began.
func inParallel(people []*visitor, do func(*visitor)) {
	var all sync.WaitGroup
	for _, v := range people {
		all.Go(func() { do(v) })
	}
	all.Wait()
	synctest.Wait()
}

// live runs the crowd until each person has read their list once after settledBy.
func (c *visitors) live() {
	inParallel(c.people, func(v *visitor) {
		time.Sleep(v.first)
		at := v.first
		for ; at < settledBy; at += visitEvery {
			v.visit(at == v.first, func() {})
			time.Sleep(visitEvery - visitFor)
		}
		v.visit(false, func() { v.pages = v.api.listPages() })
	})
}

// seeing counts the people whose list was not empty.
func (c *visitors) seeing() (n int) {
	for _, v := range c.people {
		if len(v.pages[0].Near) > 0 {
			n++
		}
	}
	return n
}

// recovery restarts the node while these people have the app open. It returns how long after
// the start each has the list from before again, if they reconnect within two seconds.
func (c *visitors) recovery(online []*visitor) (longest time.Duration) {
	c.t.Helper()
	size := func(v *visitor) int { return len(namesIn(v.api.listPages())) }
	var mu sync.Mutex
	before, listed := map[*visitor]int{}, 0
	open := 6*time.Minute + time.Duration(c.rand.IntN(10))*fixEvery
	inParallel(online, func(v *visitor) {
		v.stay(v.api.connect("phone"), open)
		n := size(v)
		mu.Lock()
		defer mu.Unlock()
		before[v], listed = n, listed+n
	})
	require.Positive(c.t, listed)
	c.restart()
	began := time.Now()
	inParallel(online, func(v *visitor) {
		time.Sleep(v.first % (2 * time.Second))
		s := v.api.connect("phone")
		v.report(s)
		for polls := 1; size(v) < before[v] && time.Since(began) < 10*time.Minute; polls++ {
			if time.Sleep(time.Second / 2); polls%60 == 0 {
				v.report(s)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		longest = max(longest, time.Since(began))
	})
	return longest
}

// tally is a count, and how many it could be.
type tally struct{ n, of int }

func (s *tally) add(ok bool) {
	if s.of++; ok {
		s.n++
	}
}

func (s tally) String() string {
	return fmt.Sprintf("%.1f %% (%d of %d)", 100*float64(s.n)/float64(s.of), s.n, s.of)
}

// conferenceOutcome has what must hold for all at a conference.
type conferenceOutcome struct {
	reached  tally // pairs of listed people in which the first finds the second by paging
	mutual   tally // entries on a first page, in the viewer's cell, whose first page has the viewer
	shielded tally // people outside the pool who see none of its members
	told     tally // people unlisted for a reason of their own whose status is that reason
}

// runConference adds people who hide or have no fix, and bystanders in public and in another pool.
func runConference(c *visitors, people int) (o conferenceOutcome) {
	c.addConference(people)
	members, reasons := map[string]*visitor{}, map[*visitor]string{}
	for i, v := range c.people {
		switch members[v.name] = v; {
		case v.accuracy > 1000:
			reasons[v] = "rough"
		case i%50 == 1:
			v.hidden, reasons[v] = true, "hidden"
		case i%50 == 2:
			v.accuracy, reasons[v] = 0, "no_fix"
		}
	}
	for i := range 10 {
		c.add(c.middle, []string{"", "another"}[i%2], true)
	}
	c.live()
	for _, v := range c.people {
		seen := namesIn(v.pages)
		switch {
		case members[v.name] == nil:
			require.True(c.t, len(seen) > 0 || v.accuracy > 1000, "bystanders see each other")
			o.shielded.add(!slices.ContainsFunc(seen, func(name string) bool { return members[name] != nil }))
			continue
		case reasons[v] != "":
			o.told.add(v.pages[0].Status == reasons[v])
			continue
		}
		for name, other := range members {
			if other != v && reasons[other] == "" {
				o.reached.add(slices.Contains(seen, name))
			}
		}
		for _, entry := range v.pages[0].Near {
			if other := members[entry.Name]; entry.Bucket == "<1" && presence.AreaGrid.Snap(other.at) == presence.AreaGrid.Snap(v.at) {
				o.mutual.add(slices.Contains(namesIn(other.pages[:1]), v.name))
			}
		}
	}
	return o
}

func (o conferenceOutcome) check(t *testing.T) {
	t.Helper()
	for name, s := range map[string]tally{"reached": o.reached, "mutual": o.mutual, "shielded": o.shielded, "told": o.told} {
		require.Positive(t, s.of, name)
		require.Equal(t, s.of, s.n, name)
	}
}

func TestCrowds_Town(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		c := newVisitors(tw, 1, wideCells)
		c.addTown(true)
		c.live()
		require.GreaterOrEqual(t, c.seeing(), 27)
		require.Less(t, c.recovery(c.people[:5]), 10*time.Second)
	})
}

func TestCrowds_Conference(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		runConference(newVisitors(tw, 1, func(c *config.Config) { c.Strangers.Most = 10 }), 40).check(t)
	})
}
