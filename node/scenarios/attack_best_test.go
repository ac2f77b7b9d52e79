package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// spot is a place by metres east and north of the middle of a hunt.
type spot struct{ x, y float64 }

func (s spot) to(o spot) float64 { return math.Hypot(s.x-o.x, s.y-o.y) }

func (s spot) on(middle geo.Point) geo.Point {
	return geo.Offset(middle, math.Hypot(s.x, s.y), math.Atan2(s.x, s.y)*180/math.Pi)
}

// hunt is many targets, and attackers in three rows who see each other too. All that an
// attacker could ask one after the other they ask at the same tick.
type hunt struct {
	targets map[string]spot
	spies   []spot // three rows, one after the other
	lists   [][]one
}

const rays = 3

func newHunt(g *ground, middle geo.Point, targets, spies int) *hunt {
	h := &hunt{targets: map[string]spot{}}
	r := rand.New(rand.NewPCG(7, 7))
	where := map[string]geo.Point{}
	for i := range targets {
		s := spot{r.Float64()*4000 - 2000, r.Float64()*4000 - 2000}
		name := fmt.Sprintf("t%d", i)
		h.targets[name], where[name] = s, s.on(middle)
	}
	for ray := range rays {
		angle := float64(ray)*2*math.Pi/rays + .2
		for i := range spies {
			far := 4500 * float64(i) / float64(spies)
			s := spot{far * math.Sin(angle), far * math.Cos(angle)}
			where[fmt.Sprintf("s%d", len(h.spies))] = s.on(middle)
			h.spies = append(h.spies, s)
		}
	}
	for _, user := range slices.Sorted(maps.Keys(where)) {
		g.meet(user)
	}
	g.each(where)
	g.tick()
	for i := range h.spies {
		near, _ := g.sees(fmt.Sprintf("s%d", i))
		h.lists = append(h.lists, near)
	}
	return h
}

// ring is that a target is about so far from somewhere.
type ring struct {
	at     spot
	metres float64
}

// What a bucket says of the distance, and where it ends.
var (
	about = map[string]float64{"<1": 600, "1-2": 1550, "": 2700}
	ends  = map[string]float64{"<1": 1000, "1-2": 2000}
)

// bucket is what spy i is told of a target.
func (h *hunt) bucket(i int, target string) string {
	for _, s := range h.lists[i] {
		if s.Name == target {
			return s.Bucket
		}
	}
	return ""
}

// attacks are the ways in which products without this care were broken: each makes rings
// of what the spies were told.
var attacks = map[string]func(h *hunt, buckets []string, target string) []ring{
	"three readings": func(h *hunt, buckets []string, _ string) (all []ring) {
		n := len(h.spies) / rays
		for ray := range rays {
			i := ray*n + n/3
			all = append(all, ring{h.spies[i], about[buckets[i]]})
		}
		return all
	},
	"averaging": func(h *hunt, buckets []string, _ string) (all []ring) {
		for i, s := range h.spies {
			all = append(all, ring{s, about[buckets[i]]})
		}
		return all
	},
	"boundary walk": func(h *hunt, buckets []string, _ string) []ring {
		return h.flips(buckets, func(a, b string) float64 { return min(end(a), end(b)) })
	},
	"radius filter": func(h *hunt, buckets []string, _ string) []ring {
		return h.flips(buckets, func(a, b string) float64 {
			if a == "" || b == "" {
				return 2000
			}
			return 0
		})
	},
	"order": func(h *hunt, _ []string, target string) (all []ring) {
		for i, list := range h.lists {
			at := slices.IndexFunc(list, func(s one) bool { return s.Name == target })
			if at < 0 {
				continue
			}
			before, after := h.ruler(i, list[:at], true), h.ruler(i, list[at:], false)
			if before >= 0 && after >= 0 {
				all = append(all, ring{h.spies[i], (before + after) / 2})
			}
		}
		return all
	},
}

func end(bucket string) float64 {
	if e, ok := ends[bucket]; ok {
		return e
	}
	return math.Inf(1)
}

// flips are the places between two spies of a row who are told different buckets.
func (h *hunt) flips(buckets []string, metres func(a, b string) float64) (all []ring) {
	n := len(h.spies) / rays
	for i := 1; i < len(h.spies); i++ {
		if i%n == 0 || buckets[i] == buckets[i-1] {
			continue
		}
		if m := metres(buckets[i-1], buckets[i]); m > 0 {
			a, b := h.spies[i-1], h.spies[i]
			all = append(all, ring{spot{(a.x + b.x) / 2, (a.y + b.y) / 2}, m})
		}
	}
	return all
}

// ruler is how far the nearest other spy in a part of a list is; -1 = there is none.
func (h *hunt) ruler(of int, list []one, last bool) (metres float64) {
	metres = -1
	for _, s := range list {
		var i int
		if n, _ := fmt.Sscanf(s.Name, "s%d", &i); n == 0 {
			continue
		}
		metres = h.spies[of].to(h.spies[i])
		if !last {
			break
		}
	}
	return metres
}

// meeting is where the rings meet best.
func meetingOf(rings []ring) (best spot) {
	miss := func(s spot) (sum float64) {
		for _, r := range rings {
			d := s.to(r.at) - r.metres
			sum += d * d
		}
		return sum
	}
	least := math.Inf(1)
	for x := -2000.0; x <= 2000; x += 250 {
		for y := -2000.0; y <= 2000; y += 250 {
			if m := miss(spot{x, y}); m < least {
				best, least = spot{x, y}, m
			}
		}
	}
	for step := 125.0; step > 2; step /= 2 {
		for _, d := range []spot{{step, 0}, {-step, 0}, {0, step}, {0, -step}, {step, step}, {-step, -step}, {step, -step}, {-step, step}} {
			s := spot{min(max(best.x+d.x, -2000), 2000), min(max(best.y+d.y, -2000), 2000)}
			if m := miss(s); m < least {
				best, least = s, m
			}
		}
	}
	return best
}

// errors are how wrong an attack is about each target, in order.
func (h *hunt) errors(attack func(h *hunt, buckets []string, target string) []ring) (all []float64) {
	for name, is := range h.targets {
		buckets := make([]string, len(h.spies))
		for i := range h.spies {
			buckets[i] = h.bucket(i, name)
		}
		all = append(all, meetingOf(attack(h, buckets, name)).to(is))
	}
	slices.Sort(all)
	return all
}

// places are where `make attack` hunts: the grid must hide as much at any latitude.
var places = [][2]float64{{0, 0}, {37.5, 127}, {60, 25}, {80, 20}, {85, 179.999}, {0, 179.999}}

// P2, P3: no attack finds anybody better than who knows the square kilometre and guesses
// its middle. Who does that is wrong by 382 m on average, and by less than 127 m one time
// in twenty.
func TestAttack_P2_TheBest(t *testing.T) {
	t.Parallel()
	hunted, targets, spies := places[3:4], 200, 30
	if attacking() {
		hunted, spies = places, 90
	}
	for i, place := range hunted {
		run := onOneNode
		if i == 0 { // the latitude makes no difference to a cluster
			run = onOneNodeOrMore
		}
		// The name is in the log, as that of the database's folder: it must not look like a position.
		t.Run(fmt.Sprintf("%.0f,%.0f", place[0], place[1]), func(t *testing.T) {
			run(t, func(t *testing.T, tw *town) {
				var said nodetest.Buffer
				tw.said = &said
				g := newGround(tw, func(c *config.Config) {
					c.Strangers.MinPeople, c.Strangers.Most = 1, 1000 // which makes it easier
				})
				middle := point(t, place[0], place[1])
				h := newHunt(g, middle, targets, spies)
				for name, attack := range attacks {
					errors := h.errors(attack)
					mean := 0.0
					for _, e := range errors {
						mean += e / float64(len(errors))
					}
					t.Logf("%-15s mean %.0f m, one in twenty under %.0f m", name, mean, errors[len(errors)/20])
					require.Greater(t, mean, 363.0, "%s: %s", breach, name)
					require.Greater(t, errors[len(errors)/20], 100.0, "%s: %s", breach, name)
				}
				h.requireNoOrder(t)
				g.requireNoPlaces(h, middle, &said)
			})
		})
	}
}

// P5: the order of a list says nothing of distances.
func (h *hunt) requireNoOrder(t *testing.T) {
	t.Helper()
	sum, lists := 0.0, 0
	for i, list := range h.lists {
		for _, bucket := range []string{"<1", "1-2"} {
			var far []float64
			for _, s := range list {
				if target, ok := h.targets[s.Name]; ok && s.Bucket == bucket {
					far = append(far, h.spies[i].to(target))
				}
			}
			if len(far) >= 20 {
				sum += spearman(far)
				lists++
			}
		}
	}
	require.GreaterOrEqual(t, lists, 50)
	t.Logf("order and distance correlate by %.3f in %d lists", sum/float64(lists), lists)
	require.Less(t, math.Abs(sum/float64(lists)), .2, breach)
}

// spearman is the correlation of the order of values with their size.
func spearman(values []float64) float64 {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(values[a], values[b]) })
	sum, n := 0.0, float64(len(values))
	for rank, i := range order {
		sum += float64((rank - i) * (rank - i))
	}
	return 1 - 6*sum/(n*(n*n-1))
}

// requireNoPlaces looks through all that the node has said, logged and counted (P9).
func (g *ground) requireNoPlaces(h *hunt, middle geo.Point, heard *nodetest.Buffer) {
	g.t.Helper()
	for i := range g.slots {
		g.admin(i).expect(200, "GET /metrics", nil)
	}
	said := heard.String() + g.log.String()
	first := h.targets["t0"].on(middle)
	if traces := g.traces(first); len(traces) > 1 {
		lat, lng := first.Degrees()
		require.Contains(g.t, fmt.Sprint(lat, lng), traces[1], "a position would be found")
	}
	for _, s := range h.targets {
		for _, trace := range g.traces(s.on(middle)) {
			require.False(g.t, strings.Contains(said, trace), "it says where somebody is")
		}
	}
}

// traces are the ways in which a text may say where somebody is, better than the cell in
// which strangers are looked for.
func (g *ground) traces(p geo.Point) []string {
	lat, lng := p.Degrees()
	all := []string{geo.NewCells(500).At(p).String()}
	for _, degrees := range []float64{lat, lng} {
		if math.Abs(degrees) >= 1 { // times and counts begin with 0.0 too
			all = append(all, fmt.Sprintf("%.6f", degrees)[:len(strconv.Itoa(int(degrees)))+5], strconv.Itoa(int(math.Round(degrees*1e7))))
		}
	}
	return all
}
