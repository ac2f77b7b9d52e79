package actorbench

import (
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
)

// floor is the least work that a fix needs, on arrays without pointers, actors or locks.
// It knows in advance who is in range and encodes nothing. Its threads race by design.
type floor struct {
	people *population.Population
	states []floorState
	tables [][population.Degree]floorEntry
	rings  [][8][8]uint64 // eight records of 64 bytes in front of each socket
}

type floorState struct {
	at   geo.Point
	next uint64 // record of the ring
	_    [48]byte
}

type floorEntry struct {
	at   geo.Point
	step int64
}

// floorBatch is how many fixes are read ahead, so that their cache misses overlap.
const floorBatch = 16

// Floor measures the floor for d, on all cores.
func Floor(p *population.Population, d time.Duration) Result {
	before := liveHeap()
	f := &floor{p, make([]floorState, p.Users), make([][population.Degree]floorEntry, p.Users), make([][8][8]uint64, p.Users)}
	for user := range p.Users { // touches every page
		f.states[user].at, f.tables[user][0].step, f.rings[user][0][0] = p.At(user, 0), 1, 1
	}
	size := liveHeap() - before
	r := Measure(func() int {
		const share = 64 * floorBatch
		var sent atomic.Int64
		var threads sync.WaitGroup
		for range runtime.GOMAXPROCS(0) {
			threads.Go(func() {
				friends := make([]int, 0, floorBatch*p.Near)
				for began := time.Now(); time.Since(began) < d; {
					end := int(sent.Add(share))
					for n := end - share; n < end; n += floorBatch {
						f.batch(n, friends)
					}
				}
			})
		}
		threads.Wait()
		return int(sent.Load())
	})
	r.BytesPerUser = size / float64(p.Users)
	return r
}

func (f *floor) batch(first int, friends []int) {
	var users, steps [floorBatch]int
	for i := range users {
		users[i], steps[i] = f.people.Sender(first + i)
		friends = f.people.Townsfolk(users[i], friends)
	}
	near, read := f.people.Near, uint64(0)
	for i, user := range users {
		read += f.states[user].next
		for _, friend := range friends[i*near:][:near] {
			read += f.states[friend].next + uint64(f.tables[friend][user%population.Degree].step)
		}
	}
	for _, friend := range friends {
		read += f.rings[friend][f.states[friend].next%8][0]
	}
	for i, user := range users {
		at := f.people.At(user, steps[i])
		f.states[user].at = at
		for _, friend := range friends[i*near:][:near] {
			s := &f.states[friend]
			f.tables[friend][user%population.Degree] = floorEntry{at, int64(steps[i])}
			f.rings[friend][s.next%8] = [8]uint64{uint64(user), uint64(at.Lat), uint64(at.Lng), math.Float64bits(Haversine(at, s.at)), read}
			s.next++
		}
	}
}

// Haversine is the textbook formula for the distance in metres.
func Haversine(a, b geo.Point) float64 {
	const radians = math.Pi / 180 / geo.Units
	la, lb := float64(a.Lat)*radians, float64(b.Lat)*radians
	x, y := math.Sin((lb-la)/2), math.Sin((float64(b.Lng)-float64(a.Lng))*radians/2)
	return 2 * geo.EarthRadius * math.Asin(math.Sqrt(min(1, x*x+math.Cos(la)*math.Cos(lb)*y*y)))
}
