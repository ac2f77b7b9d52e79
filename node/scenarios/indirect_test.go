package scenarios

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// leakChannels are the ways in which the viewers learn of ann, with a pattern for their entries in a recording.
var leakChannels = map[string]string{
	"near friend":         `bob socket friends ann: \{`,
	"area":                `bob socket \w+ ann: .*"precision":"area"`,
	"far pin":             `bob socket far ann: .*"state":"live"`,
	"last known position": `bob socket far ann: .*"state":"offline"`,
	"room peer":           `rex socket peer ann: .*"lat"`,
	"follow link":         `link socket peer ann: .*"lat"`,
	"SOS":                 `bob socket .*"lat".*"type":"sos"`,
	"arrival":             `bob socket .*"event":"arrived"`,
	"recent arrival":      `bob GET /v1/me/arrivals.*"place"`,
	"nearby friend":       `bob GET /v1/nearby.*"lat"`,
	"OwnTracks friend":    `bob POST /owntracks.*"lat"`,
	"own allowed frame":   `bob socket .*"type":"allowed"`,
}

// TestIndirectLeaks runs each seeded world twice. The second run moves the fixes that the viewers may
// not see, and those that they may see as an area within their cell. The viewers must receive the same
// frames and responses at the same times. Most worlds keep last known positions, where a hide differs from
// going offline; TestIndirectLeaks_AHide compares those two.
//
// The exemptions are statements of docs/privacy.md: see leakScript.revealBySOS, leakScript.still,
// leakWorld.noteLeadingDevice, leakWorld.noteIntervals and leakSites.
func TestIndirectLeaks(t *testing.T) {
	t.Parallel()
	var all []received
	t.Cleanup(func() {
		if seedsChosen() || t.Failed() {
			return
		}
		text := lines(all)
		for channel, pattern := range leakChannels {
			assert.True(t, regexp.MustCompile(pattern).MatchString(text), "the default seeds compare no %s", channel)
		}
	})
	seeds := []int{1, 2, 3, 13, 15} // together they have every channel
	seeds = append(seeds, 91800355) // a block begins and ends during an SOS
	seeds = append(seeds, 91400522) // her first move, which saves her device, depends on a hide before a crash
	seeds = append(seeds, 91200564) // an SOS is restored from history while she shares an area
	seeds = append(seeds, 91200188) // a second device connects before any restriction has ended
	if seedsChosen() {
		seeds = seedsOf(t, 1)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := randomLeakScript(uint64(seed), 1, 70)
			compared := requireNoLeak(t, s)
			t.Logf("compared %d entries, from %.0f of %.0f s", len(compared), compared[len(compared)-1].after.Seconds(), s.now.Seconds())
			all = append(all, compared...)
		})
	}
}

// leakSites are the centres of the cells that ann visits. No two cells are adjacent, because near an
// edge the area may depend on a rest that was withheld from one viewer only. TestIndirectLeaksAtEdges
// covers adjacent cells.
var leakSites = func() (centres []geo.Point) {
	for _, at := range [][2]float64{{0, 0}, {3000, 0}, {0, 3000}, {-6000, 3000}, {40_000, 0}} {
		centres = append(centres, presence.AreaGrid.Snap(spotAt(at[0], at[1])))
	}
	return centres
}()

// doorOf returns the point of a cell at which ann is most often. Some have a place.
func doorOf(site geo.Point) geo.Point { return shiftedBy(site, 250, -200) }

const leakStaleAfter = 3 * time.Minute

// leakAuthor writes a script at random.
type leakAuthor struct {
	*leakScript
	rng        *rand.Rand
	at         geo.Point // where ann is
	stays      map[*twinFix]geo.Point
	tabletFrom int // the number of events after which she has a second device
	blockedBy  map[string]bool

	restrictionChanged bool // since the last fix
}

func drawn[T any](a *leakAuthor, all ...T) T { return all[a.rng.IntN(len(all))] }

func (a *leakAuthor) oneIn(n int) bool { return a.rng.IntN(n) == 0 }

func randomLeakScript(seed uint64, nodes, events int) *leakScript {
	a := &leakAuthor{rng: rand.New(rand.NewPCG(seed, 104)), at: doorOf(leakSites[0]), stays: map[*twinFix]geo.Point{}, blockedBy: map[string]bool{}}
	a.leakScript = newLeakScript(drawn(a, []string{"bob"}, []string{"bob"}, []string{"bob"}, []string{"rex"}, []string{"bob", "rex", "link"}, []string{"bob", "rex", "link"})...)
	a.nodes, a.tabletFrom = nodes, a.rng.IntN(2*events)
	far, mutual, dwell, hold := !a.oneIn(5), !a.oneIn(4), drawn[time.Duration](a, 0, 10, 30), drawn[time.Duration](a, 1, 1, 20)
	a.jumpHold = hold * time.Second
	a.config = append(a.config, func(c *config.Config) {
		c.Presence.Mutual, c.Presence.Dwell = mutual, dwell*time.Second
		c.Presence.StaleAfter = leakStaleAfter
		if !far {
			c.Presence.Far, c.Presence.LastKnown = false, 0
		}
	})
	a.step(func(*leakWorld) {}, "far: %t, mutual: %t, dwell: %d s, jump hold: %d s", far, mutual, dwell, hold)
	a.addPlace("home", doorOf(leakSites[0]))
	a.addPlace("work", doorOf(leakSites[1]))
	if nodes > 1 {
		a.moveTo(1)
	}
	a.connect("phone")
	for range events {
		a.event()
		if nodes > 1 {
			a.clusterEvent()
		}
		a.wait(a.pause())
	}
	a.poll()
	a.moveWithheldFixes()
	return a.leakScript
}

// pause is short as a rule, because the cost of a run grows with its duration.
func (a *leakAuthor) pause() time.Duration {
	switch {
	case a.allowedTo(a.viewers[0]) == presence.Area && a.oneIn(9):
		return areaTick
	case a.oneIn(35):
		return leakStaleAfter + 10*time.Second
	}
	return drawn[time.Duration](a, 0, 0, 0, 0, 0, 0, 0, 8, 8, 35) * time.Second
}

func (a *leakAuthor) event() {
	device := "phone"
	if len(a.steps) >= a.tabletFrom && a.oneIn(4) {
		device = "tablet"
	}
	switch n := a.rng.IntN(100); {
	case a.restrictionChanged && n < 60: // the next fix is the most interesting
		a.restrictionChanged = false
		if a.oneIn(2) {
			a.probeLastGoodFix()
		}
		a.takeFix(device, drawn(a, goodFix, goodFix, roughFix, coarseFix, coarseFix))
		a.upload(device)
	case n < 36:
		a.takeFix(device, drawn(a, goodFix, goodFix, goodFix, goodFix, roughFix, coarseFix))
		if !a.oneIn(5) {
			a.upload(device)
		}
	case n < 38:
		a.upload(device)
	case n < 41:
		a.repeat(device, 1+a.rng.IntN(3))
	case n < 45:
		a.still(device)
	case n < 49 && a.connected[device]:
		a.hangUp(device)
	case n < 49:
		a.connect(device)
	case n < 71:
		a.changeRestriction()
	case n < 73 || n < 80 && a.sos:
		a.toggleSOS()
	case n < 86:
		a.probeNearFix()
	case n < 94:
		a.poll()
	case n < 97:
		a.reconnectViewers()
	case a.nodes > 1:
		a.drainAny()
	default:
		a.restart(a.oneIn(2))
	}
}

// pointIn returns the door of a cell, or any other of its points.
func (a *leakAuthor) pointIn(site geo.Point) geo.Point {
	if a.oneIn(2) {
		return doorOf(site)
	}
	return shiftedBy(site, a.rng.Float64()*960-480, a.rng.Float64()*960-480)
}

func (a *leakAuthor) withNoise(p geo.Point) geo.Point {
	return geo.Offset(p, a.rng.Float64()*10, a.rng.Float64()*360)
}

// takeFix lets ann stay, walk within her cell or go to another. Her tablet is with her or at home.
func (a *leakAuthor) takeFix(device string, accuracy int) {
	switch a.rng.IntN(5) {
	case 0:
		a.at = a.pointIn(presence.AreaGrid.Snap(a.at))
	case 1, 2:
		a.at = a.pointIn(drawn(a, leakSites...))
	}
	stay := a.at
	if device == "tablet" && a.oneIn(2) {
		stay = doorOf(leakSites[0])
	}
	f := a.take(device, a.withNoise(stay), accuracy)
	a.stays[f] = stay
	a.wait(2 * time.Second)
}

// changeRestriction more often ends a restriction than it adds another, since most leaks follow an end.
func (a *leakAuthor) changeRestriction() {
	ends := !a.oneIn(4)
	a.restrictionChanged = true
	switch viewer := a.viewers[0]; {
	case ends && a.blocked[viewer]:
		a.toggleBlock(viewer, a.blockedBy[viewer])
	case ends && a.roomOff:
		a.toggleRoomPosition()
	case ends && a.shares[""].at(a.now) != presence.Exact:
		a.share("", drawn(a, presence.Exact, presence.Exact, presence.Area))
	case ends && a.shares["bob"].at(a.now) != presence.Exact:
		a.share("bob", drawn(a, presence.Exact, presence.Exact, presence.Area))
	case !a.blocked[viewer] && a.oneIn(6):
		a.blockedBy[viewer] = a.oneIn(2)
		a.toggleBlock(viewer, a.blockedBy[viewer])
	case viewer == "rex" && a.oneIn(3):
		a.toggleRoomPosition()
	default:
		friend := drawn(a, "", "", "", "bob", "bob", "cat")
		if a.blocked[friend] {
			friend = ""
		}
		a.shareFor(friend, drawn(a, presence.None, presence.Area), drawn(a, 0, 0, 0, 20*time.Second, time.Minute), drawn(a, presence.Exact, presence.Exact, presence.Area, presence.None))
	}
}

// probeNearFix puts bob at one of ann's last fixes, or so far from it that it is about at the edge of his radius.
func (a *leakAuthor) probeNearFix() {
	at, radius := leakOrigin, drawn(a, 100, 100, 500, 8000)
	if n := len(a.fixes); n > 0 {
		at = a.fixes[n-1-a.rng.IntN(min(n, 3))].at[0]
	}
	a.probe(geo.Offset(at, drawn(a, 0, 0.9)*float64(radius), a.rng.Float64()*360), radius)
}

// probeLastGoodFix puts bob at the fix that may still decide who is near, with the smallest radius.
func (a *leakAuthor) probeLastGoodFix() {
	for _, f := range slices.Backward(a.fixes) {
		if f.accuracy == goodFix {
			a.probe(f.at[0], 100)
			return
		}
	}
}

// moveWithheldFixes gives most fixes of one stay the same new position, so that the second run has stays too.
func (a *leakAuthor) moveWithheldFixes() {
	type stay struct {
		at      geo.Point
		allowed presence.Mode
	}
	moved := map[stay]geo.Point{}
	for _, f := range a.fixes {
		if f.allowed == presence.Exact {
			continue
		}
		key, site := stay{a.stays[f], f.allowed}, presence.AreaGrid.Snap(f.at[0])
		if f.allowed == presence.None {
			site = drawn(a, leakSites...)
		}
		if _, known := moved[key]; !known || a.oneIn(4) {
			moved[key] = a.pointIn(site)
		}
		f.at[1] = a.withNoise(moved[key])
	}
}
