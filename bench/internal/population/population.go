// Package population is the workload of the actor benchmarks: people in towns, their
// friendships and their movements. Everything is computed from the user's number, so ten
// million users take no memory here.
package population

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/geo"
)

const (
	// Degree is the number of online friends of every user.
	Degree = 40
	// Interval is the time between two fixes of a user.
	Interval = 30 * time.Second
	// Radius is the range of a view in metres.
	Radius = 8047

	seed     = 0x6b697468
	townSize = 200
	maxUsers = 20_000_000
	metre    = geo.Units / 111_195 // of latitude
	townGap  = 2_250_000           // 25 km of latitude
	townSide = 200_000             // 2.2 km of latitude
	lapSteps = 64
)

// Population is a set of users, numbered from 0. Near friends of each live in the same
// town. The others live from one town to half the map away, on a logarithmic scale.
type Population struct {
	Users, Near int

	towns, rows    uint32
	spread, gather uint64 // multipliers from a user to a seat in a town, and back
	hops           []int  // distances to far friends, in towns
	laps           [len(speeds)][lapSteps]geo.Point
}

// speeds in m/s: of ten users, six rest with GPS noise, three walk and one drives. Each
// moves on a circle through their home. A driver's is 8 km across and leaves the range of
// some friends.
var speeds = [...]float32{0.03, 0.03, 0.03, 0.03, 0.03, 0.03, 1.4, 1.4, 1.4, 13}

// New returns the population of the given size.
func New(users, near int) (*Population, error) {
	if users < 2*townSize || users > maxUsers || users%townSize != 0 {
		return nil, fmt.Errorf("users must be a multiple of %d from %d to %d", townSize, 2*townSize, maxUsers)
	}
	if near < 0 || near > Degree || near%2 != 0 {
		return nil, fmt.Errorf("near must be an even number from 0 to %d", Degree)
	}
	const prime = 2_654_435_761
	p := &Population{Users: users, Near: near, towns: uint32(users / townSize), spread: prime % uint64(users)}
	p.gather = new(big.Int).ModInverse(big.NewInt(prime), big.NewInt(int64(users))).Uint64()
	p.rows = uint32(math.Ceil(math.Sqrt(float64(p.towns))))
	far := (Degree - near) / 2
	for k := range far {
		p.hops = append(p.hops, int(math.Round(math.Pow(float64(p.towns/2), float64(k)/float64(far)))))
	}
	for kind, speed := range speeds {
		r := float64(speed) * Interval.Seconds() * lapSteps / (2 * math.Pi) * metre
		for step := range lapSteps {
			sin, cos := math.Sincos(2 * math.Pi * float64(step) / lapSteps)
			p.laps[kind][step] = geo.Point{Lat: int32(r * (1 - cos)), Lng: int32(r * sin)}
		}
	}
	return p, nil
}

func (p *Population) seat(user int) (town, seat uint32) {
	n := uint32(uint64(user) * p.spread % uint64(p.Users))
	return n / townSize, n % townSize
}

// neighbour is the user who lives so many towns and seats from user.
func (p *Population) neighbour(user, towns, seats int) int {
	town, seat := p.seat(user)
	n := (int(town+p.towns)+towns)%int(p.towns)*townSize + (int(seat)+townSize+seats)%townSize
	return int(uint64(n) * p.gather % uint64(p.Users))
}

// Townsfolk appends the Near friends of user who live in the same town.
func (p *Population) Townsfolk(user int, to []int) []int {
	for k := 1; k <= p.Near/2; k++ {
		to = append(to, p.neighbour(user, 0, k), p.neighbour(user, 0, -k))
	}
	return to
}

// Friends returns all friends of user in ascending order. Friendship is mutual.
func (p *Population) Friends(user int) (all [Degree]int) {
	list := p.Townsfolk(user, all[:0])
	for k, hop := range p.hops {
		list = append(list, p.neighbour(user, hop, k+1), p.neighbour(user, -hop, -k-1))
	}
	slices.Sort(list)
	return all
}

// At is the position of user at a step. Step 0 is the login.
func (p *Population) At(user, step int) geo.Point {
	town, _ := p.seat(user)
	h := hash(user)
	lap := p.laps[h%uint64(len(speeds))][(h>>8+uint64(step))%lapSteps]
	return geo.Point{
		Lat: (int32(town%p.rows)-int32(p.rows/2))*townGap + int32(h>>16%townSide) + lap.Lat + 20*geo.Units,
		Lng: int32(town/p.rows)*(townGap*3/2) + int32(h>>40%townSide) + lap.Lng + 10*geo.Units,
	}
}

// Speed is how fast user moves, in m/s.
func Speed(user int) float32 { return speeds[hash(user)%uint64(len(speeds))] }

// Name is the public id of user.
func Name(user int) string { return "u" + strconv.Itoa(100_000_000+user) }

// Sender returns who sends fix number n, and at which step. Every round of Users fixes has
// one of each user, in the same shuffled order.
func (p *Population) Sender(n int) (user, step int) {
	width := bits.Len(uint(p.Users - 1))
	x := uint64(n % p.Users)
	for { // a permutation of width bits, repeated until it yields a user
		for range 2 {
			x = (x*0x9e3779b97f4a7c15 + seed) & (1<<width - 1)
			x ^= x >> (width / 2)
		}
		if x < uint64(p.Users) {
			return int(x), 1 + n/p.Users
		}
	}
}

func hash(user int) uint64 {
	high, low := bits.Mul64((uint64(user)+seed)*0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9)
	return high ^ low
}
