package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

var (
	seeds     = flag.Uint64("seeds", 40, "the number of simulations")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first")
)

const town = "town"

// simulation is a city with three drivers, and riders who order faster than those can drive.
type simulation struct {
	*actorstest.World
	orders   []string // acknowledged
	receipts map[int]string
	fault    error // a broken invariant
}

func newSimulation(seed uint64) *simulation { return simulate(seed, orderSpec, citySpec) }

func simulate(seed uint64, kinds ...host.Spec) *simulation {
	s := &simulation{World: actorstest.NewWorld(seed, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)), receipts: map[int]string{}}
	for _, kind := range kinds {
		s.Add(kind, true)
	}
	return s
}

func (s *simulation) somewhere() geo.Point {
	return geo.Point{Lat: 471_000_000 + s.Rand.Int32N(500_000), Lng: 95_000_000 + s.Rand.Int32N(500_000)}
}

func orderAt(p geo.Point) place {
	return place{City: town, Rider: "rider", SavedPoint: geo.SavedPoint(p)}
}

// drive takes one action of a driver, who sometimes overlooks an offer.
func (s *simulation) drive(driver presence.PublicID) {
	if err := s.Tell(cityName(town), report{Driver: driver, At: s.somewhere()}); err != nil {
		s.fault = err
	}
	j, err := poll{}.Answer(s.Request(cityName(town), poll{Driver: driver}))
	if err != nil { // the driver polls again in the next round
		return
	}
	if j.Order != "" && s.Rand.IntN(3) > 0 {
		if _, err := s.Request(orderName(j.Order), accept{Driver: driver}); err == nil && s.Rand.IntN(2) == 0 {
			if _, err := s.Request(orderName(j.Order), finish{Driver: driver}); errors.Is(err, errNotYours) {
				s.fault = fmt.Errorf("driver %s has accepted order %s, and may not finish it", driver, j.Order)
			}
		}
	}
}

// disturb moves or kills the city or an order.
func (s *simulation) disturb() {
	victim := cityName(town)
	if len(s.orders) > 0 && s.Rand.IntN(2) == 0 {
		victim = orderName(s.orders[s.Rand.IntN(len(s.orders))])
	}
	if s.Rand.IntN(4) == 0 {
		s.Kill(victim)
	} else {
		s.Move(victim, time.Duration(s.Rand.IntN(8000))*time.Millisecond)
	}
}

func (s *simulation) saved(id string) (o order) {
	state := s.Saved(orderName(id)).State
	if len(state) == 0 { // a missing order has no phase
		return o
	}
	if err := json.Unmarshal(state, &o); err != nil {
		s.fault = err
	}
	return o
}

// audit checks the committed orders.
func (s *simulation) audit() {
	busy := map[presence.PublicID]string{}
	for _, id := range s.orders {
		o := s.saved(id).Status
		if o.Phase == "" {
			s.fault = fmt.Errorf("order %s was acknowledged, and is lost", id)
		}
		if other := s.receipts[o.Receipt]; o.Receipt != 0 && other != "" && other != id {
			s.fault = fmt.Errorf("orders %s and %s have the same receipt", other, id)
		}
		if s.receipts[o.Receipt] = id; o.Phase != offered && o.Phase != riding {
			continue
		}
		if other := busy[o.Driver]; other != "" {
			s.fault = fmt.Errorf("driver %s has orders %s and %s at once", o.Driver, other, id)
		}
		busy[o.Driver] = id
	}
}

func (s *simulation) round() {
	for _, driver := range []presence.PublicID{"d1", "d2", "d3"} {
		s.drive(driver)
		s.audit()
	}
	s.RunFor(300 * time.Millisecond)
}

func (s *simulation) run() error {
	s.Faults = actorstest.Faults{Delay: 40 * time.Millisecond, Reorder: true, Drop: 0.003, Database: 0.02}
	for i := range 30 {
		if id := fmt.Sprint("o", i); i%2 == 0 {
			if _, err := s.Request(orderName(id), orderAt(s.somewhere())); err == nil {
				s.orders = append(s.orders, id)
			}
		}
		s.disturb()
		s.round()
	}
	s.Faults = actorstest.Faults{Delay: 5 * time.Millisecond}
	for end := s.Now.Add(searchFor); s.fault == nil && len(s.unfinished()) > 0; s.round() {
		if s.Now.After(end) {
			return fmt.Errorf("these orders did not finish: %v", s.unfinished())
		}
	}
	if len(s.Crashes) > 0 {
		return s.Crashes[0]
	}
	return s.fault
}

func (s *simulation) unfinished() (ids []string) {
	for _, id := range s.orders {
		if s.saved(id).Status.Phase != finished {
			ids = append(ids, id)
		}
	}
	return ids
}

func TestEveryOrderFinishesAndNoDriverGetsTwo(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		if err := newSimulation(seed).run(); err != nil {
			t.Errorf("-seed %d -seeds 1: %v", seed, err)
		}
	}
}

func TestTheSimulationFailsWithoutTheFence(t *testing.T) {
	failed := 0
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		s := newSimulation(seed)
		// An order that merely takes too long does not count.
		if s.Unfenced = true; s.run() != nil && s.fault != nil {
			t.Logf("seed %d: %v", seed, s.fault)
			failed++
		}
	}
	if t.Logf("%d of %d seeds break an invariant", failed, *seeds); failed == 0 {
		t.Error("the simulation does not notice a stale copy")
	}
}

func TestAnOfferGoesToTheNearestDriverAndThenToTheNext(t *testing.T) {
	s := newSimulation(1)
	at := func(north int32) geo.Point { return geo.Point{Lat: 471_000_000 + north, Lng: 95_000_000} }
	s.must(t, cityName(town), report{Driver: "far", At: at(90_000)})
	s.must(t, cityName(town), report{Driver: "near", At: at(10_000)})
	s.must(t, orderName("o"), orderAt(at(0)))
	for _, want := range []presence.PublicID{"near", "far", "near"} {
		s.RunFor(time.Second)
		if got := s.saved("o").Status; got.Phase != offered || got.Driver != want {
			t.Fatalf("the order is %+v, and should be offered to %s", got, want)
		}
		s.RunFor(offerFor)
	}
}

func TestErasureRemovesADriverAndARider(t *testing.T) {
	s := newSimulation(1)
	s.must(t, cityName(town), report{Driver: "driver", At: s.somewhere()})
	s.must(t, orderName("o"), orderAt(s.somewhere()))
	s.RunFor(time.Second)
	s.must(t, orderName("o"), accept{Driver: "driver"})
	s.Erase("driver")
	s.RunFor(5 * time.Second)
	if got := s.saved("o").Status; got.Phase != searching || len(s.Saved(cityName(town)).Users) > 0 {
		t.Fatalf("the order is %+v, and the city lists %v", got, s.Saved(cityName(town)).Users)
	}
	s.Erase("rider")
	s.RunFor(5 * time.Second)
	if state := s.Saved(orderName("o")).State; len(state) > 0 {
		t.Fatalf("the order remains, with %d bytes", len(state))
	}
}

func TestAFinishedOrderOutlivesItsDriver(t *testing.T) {
	s := newSimulation(1)
	s.must(t, cityName(town), report{Driver: "driver", At: s.somewhere()})
	s.must(t, orderName("o"), orderAt(s.somewhere()))
	s.RunFor(time.Second)
	s.must(t, orderName("o"), accept{Driver: "driver"})
	s.must(t, orderName("o"), finish{Driver: "driver"})
	s.Erase("driver")
	s.RunFor(5 * time.Second)
	if got := s.saved("o").Status; got.Phase != finished || got.Driver != "" {
		t.Fatalf("the order is %+v", got)
	}
}

func (s *simulation) must(t *testing.T, to actors.Name, m actors.Message) {
	t.Helper()
	if _, err := s.Request(to, m); err != nil {
		t.Fatal(err)
	}
}
