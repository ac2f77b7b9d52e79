package main

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
)

// simulateDeploy returns a simulation that asks, for each load of an actor, whether it gets the old Core.
func simulateDeploy(seed uint64, isOld func() bool) *simulation {
	either := func(spec host.Spec, old host.Factory) host.Spec {
		current := spec.New
		spec.New = func(id uint64, now time.Time) actors.Core {
			if isOld() {
				return old(id, now)
			}
			return current(id, now)
		}
		return spec
	}
	return simulate(seed, either(orderSpec, newOldOrder), either(citySpec, newOldCity))
}

func TestOldAndNewCoresWorkTogether(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		var s *simulation
		s = simulateDeploy(seed, func() bool { return s.Rand.IntN(2) == 0 })
		if err := s.run(); err != nil {
			t.Errorf("-seed %d -seeds 1: %v", seed, err)
		}
	}
}

// The rows that Kith 0.10's example writes once it has offered the order to the driver "near".
const (
	offeredOrder = `{"Place":{"City":"town","Rider":"rider","Lat":471000000,"Lng":95000000},"Placed":"2030-01-01T00:00:01Z",` +
		`"Status":{"phase":"offered","driver":"near","receipt":1},"Attempt":1,"Passed":null}`
	busyCity = `{"Jobs":{"near":{"Driver":"near","Order":"o","Attempt":1,"Receipt":1}},"Receipts":1}`
)

func TestRowsSurviveADeployAndARollback(t *testing.T) {
	for name, old := range map[string]bool{"old, new, old": true, "new, old, new": false} {
		t.Run(name, func(t *testing.T) {
			s := simulateDeploy(1, func() bool { return old })
			switchRelease := func() {
				old = !old
				s.Kill(orderName("o"))
				s.Kill(cityName(town))
			}
			rows := func() []actors.Save { return []actors.Save{s.Saved(orderName("o")), s.Saved(cityName(town))} }
			pickup, start := geo.Point{Lat: 471_000_000, Lng: 95_000_000}, s.Now
			s.must(t, cityName(town), report{Driver: "near", At: pickup})
			s.RunFor(start.Add(time.Second).Sub(s.Now) - time.Millisecond) // the order's load takes the rest
			s.must(t, orderName("o"), orderAt(pickup))
			s.RunFor(time.Second)
			written := rows()
			if string(written[0].State) != offeredOrder || string(written[1].State) != busyCity {
				t.Fatalf("the rows are\n%s\n%s", written[0].State, written[1].State)
			}

			switchRelease()
			s.must(t, orderName("o"), orderAt(pickup))
			s.must(t, cityName(town), reserve{Order: "o", Attempt: 1})
			if !reflect.DeepEqual(rows(), written) {
				t.Fatal("repeated requests have changed a state, a deadline or a list of users")
			}
			s.must(t, cityName(town), report{Driver: "far", At: s.somewhere()})
			s.RunFor(offerFor)
			if o := s.saved("o"); o.Status.Driver != "far" || !slices.Contains(o.Passed, "near") {
				t.Fatalf("after the other release's deadline, the order is %+v", o.Status)
			}

			switchRelease()
			s.must(t, orderName("o"), accept{Driver: "far"})
			s.Erase("rider")
			s.RunFor(5 * time.Second)
			if got := rows(); len(got[0].State) > 0 || len(s.Crashes) > 0 {
				t.Fatalf("after the rider's erasure, the order has %d bytes; crashes: %v", len(got[0].State), s.Crashes)
			}
		})
	}
}
