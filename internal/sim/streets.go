package sim

import (
	"container/heap"
	_ "embed"
	"encoding/json"
	"math"
	"math/rand/v2"
	"sync"
)

// The file is from OpenStreetMap, © OpenStreetMap contributors, under the Open Database
// License 1.0. The map page draws it.
//
//go:embed liechtenstein.json
var liechtenstein []byte

// Streets are ways that people walk on, as a graph.
type Streets struct {
	at   []place   // corners and bends
	next [][]int32 // those that a street leads to from there
}

// place is a position in degrees.
type place struct{ lat, lng float64 }

// to is how far b is to the north and to the east, metres: good enough within a town.
func (a place) to(b place) (north, east float64) {
	return (b.lat - a.lat) * metresPerDegree, (b.lng - a.lng) * metresPerDegree * math.Cos(a.lat*math.Pi/180)
}

func (a place) metres(b place) float64 { return math.Hypot(a.to(b)) }

// Liechtenstein has the streets of the country. Nobody walks on its motorway.
var Liechtenstein = sync.OnceValue(func() *Streets {
	var file struct {
		Bounds [4]float64 // west, south, east, north
		Scale  float64    // steps of a degree
		Road   [][3]json.RawMessage
	}
	if err := json.Unmarshal(liechtenstein, &file); err != nil {
		panic(err) // it is embedded, and a test reads it
	}
	s, known := &Streets{}, map[[2]int]int32{}
	for _, road := range file.Road {
		var class int
		var steps []int
		if json.Unmarshal(road[0], &class) != nil || json.Unmarshal(road[2], &steps) != nil {
			panic("a road has an invalid format")
		}
		if class == 0 {
			continue
		}
		before, x, y := int32(-1), 0, 0
		for i := 0; i+1 < len(steps); i += 2 {
			x, y = x+steps[i], y+steps[i+1]
			node, ok := known[[2]int{x, y}]
			if !ok {
				node = int32(len(s.at))
				known[[2]int{x, y}] = node
				s.at = append(s.at, place{file.Bounds[1] + float64(y)/file.Scale, file.Bounds[0] + float64(x)/file.Scale})
				s.next = append(s.next, nil)
			}
			if before >= 0 && before != node {
				s.next[node], s.next[before] = append(s.next[node], before), append(s.next[before], node)
			}
			before = node
		}
	}
	return s
})

// StreetsAt returns streets around a place; nil = Kith knows none there.
func StreetsAt(lat, lng float64) *Streets {
	if lat < 47.04 || lat > 47.28 || lng < 9.44 || lng > 9.66 {
		return nil
	}
	return Liechtenstein()
}

// nearest is the corner that is nearest to a place.
func (s *Streets) nearest(p place) int32 {
	best, far := int32(0), math.Inf(1)
	for i := range s.at {
		if m := p.metres(s.at[i]); m < far {
			best, far = int32(i), m
		}
	}
	return best
}

// onward is where somebody strolls to who came to a corner from another: seldom back, and
// not farther than reach from home if there is a way that leads nearer.
func (s *Streets) onward(from, here int32, home place, reach float64, random *rand.Rand) int32 {
	ways := s.next[here]
	if len(ways) == 0 {
		return here
	}
	start := random.IntN(len(ways))
	best := from
	for i := range ways {
		to := ways[(start+i)%len(ways)]
		if to == from && len(ways) > 1 {
			continue
		}
		if best == from || home.metres(s.at[to]) < home.metres(s.at[best]) && home.metres(s.at[here]) > reach {
			best = to
		}
	}
	if best < 0 {
		best = ways[start]
	}
	return best
}

// Way is the shortest way between two places along the streets, as latitudes and
// longitudes. nil = there is none.
func (s *Streets) Way(fromLat, fromLng, toLat, toLng float64) [][2]float64 {
	from, to := s.nearest(place{fromLat, fromLng}), s.nearest(place{toLat, toLng})
	before := make([]int32, len(s.at)) // where the shortest way to a corner comes from, and 1 more; 0 = not known
	known := make([]float64, len(s.at))
	for i := range known {
		known[i] = math.Inf(1)
	}
	known[to] = 0
	queue := &byLength{{to, 0}}
	for queue.Len() > 0 {
		here := heap.Pop(queue).(reached)
		if here.corner == from {
			break
		}
		if here.metres > known[here.corner] {
			continue
		}
		for _, next := range s.next[here.corner] {
			if m := here.metres + s.at[here.corner].metres(s.at[next]); m < known[next] {
				known[next], before[next] = m, here.corner+1
				heap.Push(queue, reached{next, m})
			}
		}
	}
	if math.IsInf(known[from], 1) {
		return nil
	}
	way := [][2]float64{{s.at[from].lat, s.at[from].lng}}
	for at := from; at != to; {
		at = before[at] - 1
		way = append(way, [2]float64{s.at[at].lat, s.at[at].lng})
	}
	return way
}

// reached is a corner and how long the way to it is.
type reached struct {
	corner int32
	metres float64
}

type byLength []reached

func (q byLength) Len() int           { return len(q) }
func (q byLength) Less(i, j int) bool { return q[i].metres < q[j].metres }
func (q byLength) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *byLength) Push(x any)        { *q = append(*q, x.(reached)) }
func (q *byLength) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
