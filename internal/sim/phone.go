package sim

import (
	"math"
	"math/rand/v2"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Flaws are shares of reports, 0 to 1, that are not as they should be.
type Flaws struct {
	Duplicates float64 // sent twice
	Late       float64 // followed by one that is older
	Coarse     float64 // less accurate than a kilometre

	// Approximate is the share of phones that give only coarse fixes. Half of them always
	// do, and the others switch that on and off.
	Approximate float64
}

// DefaultFlaws is more than a real phone has, so that a short run meets all.
func DefaultFlaws() Flaws { return Flaws{Duplicates: 0.03, Late: 0.03, Coarse: 0.01, Approximate: 0.1} }

const (
	// coarseFrom is the accuracy in metres beyond which a fix is uncertain (docs/design/presence.md).
	coarseFrom = 1000
	// deferredFor is how long a precise fix can stand in for a coarse one that follows it, in milliseconds.
	deferredFor = 10 * 60_000
	// switchesAfter is the mean number of reports between two switches of approximate location.
	switchesAfter = 20
)

// approximateAccuracies are what phones state with approximate location, in metres.
var approximateAccuracies = []float64{1100, 2000, 2000, 5000, 14_000}

// phone makes reports of a way.
type phone struct {
	way     *way
	battery float64 // 0 to 1
	drain   float64 // of the battery per second
	flaws   Flaws
	random  *rand.Rand
	lastTS  int64 // unix milliseconds of the last fix that was not late
	// How far off its fixes are, to the north and to the east, in accuracies. It drifts:
	// the satellites that a phone sees change slowly.
	north, east float64

	approximate float64 // its accuracy with approximate location; 0 = it never has that
	switches    bool    // between approximate and precise location
	onlyCoarse  bool    // approximate location is on
	preciseTS   int64   // unix milliseconds of the last precise fix
}

func newPhone(w *way, flaws Flaws, random *rand.Rand) *phone {
	p := &phone{
		way: w, flaws: flaws, random: random,
		battery: 0.2 + 0.8*random.Float64(), drain: (0.03 + 0.1*random.Float64()) / 3600,
		north: random.NormFloat64() / 2, east: random.NormFloat64() / 2,
	}
	if flaws.Approximate > 0 && random.Float64() < flaws.Approximate {
		p.approximate = approximateAccuracies[random.IntN(len(approximateAccuracies))]
		p.switches = random.IntN(2) == 0
		p.onlyCoarse = !p.switches
	}
	return p
}

// report is what a phone sends at one time.
type report struct {
	still  bool // no fix: it has not moved
	fix    kith.Fix
	coarse bool
	waits  bool // the node may go on showing an earlier precise fix
	twice  bool
	late   *kith.Fix // to be sent after fix
}

// next reports at a unix time in milliseconds, after some seconds have passed on
// the way. first asks for a fix that counts.
func (p *phone) next(ts int64, seconds float64, first bool) report {
	p.way.step(seconds)
	p.drift(seconds)
	p.battery -= p.drain * seconds
	if p.battery < 0.1 {
		p.battery = 1
	}
	if !first && p.way.speed == 0 && p.random.Float64() < 0.6 {
		return report{still: true}
	}
	ts = max(ts, p.lastTS) // the client would change a time that is still to come
	h := &habits[p.way.gait]
	r := report{coarse: !first && p.random.Float64() < p.flaws.Coarse, twice: p.random.Float64() < p.flaws.Duplicates}
	accuracy := h.sharpest + (h.fuzziest-h.sharpest)*p.random.Float64()
	if r.coarse {
		accuracy = coarseFrom + 1 + 2000*p.random.Float64()
	}
	if p.switches {
		switchesNow := p.random.IntN(switchesAfter) == 0
		p.onlyCoarse = !first && p.onlyCoarse != switchesNow
	}
	if p.onlyCoarse {
		r.coarse, accuracy = true, p.approximate
	}
	if r.coarse {
		r.waits = ts-p.preciseTS <= deferredFor
	} else {
		p.preciseTS = ts
	}
	r.fix = p.fix(ts, accuracy)
	if !first && p.random.Float64() < p.flaws.Late {
		late := p.fix(p.lastTS-1-int64(p.random.IntN(30_000)), accuracy)
		r.late = &late
	}
	p.lastTS = ts
	return r
}

// driftFor is how long the error of a phone stays more or less the same, seconds.
const driftFor = 60

func (p *phone) drift(seconds float64) {
	stays := math.Exp(-seconds / driftFor)
	changes := math.Sqrt(1-stays*stays) / 2
	p.north = stays*p.north + changes*p.random.NormFloat64()
	p.east = stays*p.east + changes*p.random.NormFloat64()
}

func (p *phone) fix(ts int64, accuracy float64) kith.Fix {
	lat, lng := offset(p.way.lat, p.way.lng, accuracy*p.north, accuracy*p.east)
	lat, lng = spotAt(lat, lng).degrees()
	accuracy = math.Round(accuracy*10) / 10
	battery := math.Round(p.battery*100) / 100
	f := kith.Fix{Lat: lat, Lng: lng, TS: ts, Accuracy: &accuracy, Battery: &battery}
	if p.way.speed > 0 {
		speed, heading := math.Round(p.way.speed*10)/10, math.Floor(p.way.heading)
		f.Speed, f.Heading = &speed, &heading
	}
	return f
}
