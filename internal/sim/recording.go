package sim

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// Recording says what file of positions to make: those of a few people who live
// at one place. The same Recording gives the same file.
type Recording struct {
	Seed     uint64
	Users    int
	Mix      Mix
	Length   time.Duration
	Every    time.Duration // between two reports of a person, on average
	Silent   float64       // share of reports after which the phone is silent for up to an hour
	Outliers int           // reports that stand 50 km off and are marked
}

// recordedFrom is when each recording begins, in unix seconds.
const recordedFrom = 1_770_000_000

// recorded is one line of a recording.
type recorded struct {
	user     string
	t        float64 // unix seconds
	lat, lng float64 // degrees
	accuracy float64 // metres
	outlier  int     // 1 = marked
}

// WriteCSV writes the recording as `kith replay` reads it, in order of time.
func (r Recording) WriteCSV(w io.Writer) error {
	random := rand.New(rand.NewPCG(r.Seed, 2))
	var all []recorded
	for i := range r.Users {
		all = append(all, r.follow(nameOf(i), random)...)
	}
	if r.Outliers > len(all) {
		return fmt.Errorf("%d outliers among %d reports; make the recording longer", r.Outliers, len(all))
	}
	for _, i := range random.Perm(len(all))[:r.Outliers] {
		all[i].outlier = 1
		all[i].lat, all[i].lng = offset(all[i].lat, all[i].lng, 50_000, 0)
	}
	slices.SortStableFunc(all, func(a, b recorded) int { return cmp.Compare(a.t, b.t) })
	out := csv.NewWriter(w)
	_ = out.Write([]string{"user", "t_unix", "lat", "lng", "accuracy_m", "outlier"}) // Error has what went wrong
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	for _, l := range all {
		_ = out.Write([]string{l.user, number(l.t), number(l.lat), number(l.lng), number(l.accuracy), strconv.Itoa(l.outlier)})
	}
	out.Flush()
	return out.Error()
}

// follow records one person.
func (r Recording) follow(user string, random *rand.Rand) (all []recorded) {
	town := Cities()[0]
	p := newPhone(newWay(r.Mix.draw(random), town.Lat, town.Lng, random), Flaws{}, random)
	passed := math.Round(r.Every.Seconds() * random.Float64())
	for at := passed; at < r.Length.Seconds(); at += passed {
		if said := p.next(int64(at*1000), passed, len(all) == 0); !said.still {
			all = append(all, recorded{user: user, t: recordedFrom + at, lat: said.fix.Lat, lng: said.fix.Lng, accuracy: *said.fix.Accuracy})
		}
		passed = math.Round(r.Every.Seconds() * (0.7 + 0.6*random.Float64()))
		if random.Float64() < r.Silent {
			passed += math.Round(3600 * random.Float64())
		}
	}
	return all
}
