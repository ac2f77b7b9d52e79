package main

import (
	"fmt"
	"reflect"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

// size selects a workload's n.
type size string

const (
	tiny  size = "tiny" // for tests
	small size = "small"
	large size = "large" // ten times the small one; for Fibonacci, eleven times the actors
)

type sizes struct{ tiny, small, large int }

// workload is a program of the suite. Its name is also that of its file, and of its Erlang function.
type workload struct {
	name  string
	sizes sizes
	// result is calculated without actors. A lost or repeated message changes it, or prevents the end.
	result func(n int) int
	kinds  []host.Spec
}

var workloads = []workload{
	// Microbenchmarks.
	{"pingpong", sizes{100, 100_000, 1_000_000}, triangle, []host.Spec{kind[pinger](rootKind), kind[ponger](pongerKind)}},
	{"ring", sizes{250, 200_000, 2_000_000}, triangle, []host.Spec{kind[ringRoot](rootKind), kind[ringMember](ringMemberKind)}},
	{"counting", sizes{1000, 100_000, 1_000_000}, func(n int) int { return n }, []host.Spec{kind[countingRoot](rootKind), kind[counter](counterKind)}},
	{"throughput", sizes{20, 2000, 20_000}, throughputResult, []host.Spec{kind[throughputRoot](rootKind), kind[adder](adderKind)}},
	{"creation", sizes{200, 20_000, 200_000}, triangle, []host.Spec{kind[creationRoot](rootKind), kind[echo](echoKind)}},
	{"fibonacci", sizes{12, 20, 25}, fibonacciResult, []host.Spec{kind[fibonacciRoot](rootKind), kind[term](termKind)}},
	{"chameneos", sizes{300, 50_000, 500_000}, chameneosResult, []host.Spec{kind[mall](rootKind), kind[creature](creatureKind)}},
	{"big", sizes{10, 500, 5000}, bigResult, []host.Spec{kind[bigRoot](rootKind), kind[peer](peerKind)}},

	// Concurrency.
	{"dictionary", sizes{200, 2500, 25_000}, dictionaryResult, []host.Spec{kind[dictionaryRoot](rootKind), kind[dictionary](dictionaryKind), kind[client](clientKind)}},
	{"buffer", sizes{20, 1000, 10_000}, bufferResult, []host.Spec{kind[bufferManager](rootKind), kind[producer](producerKind), kind[consumer](consumerKind)}},
	{"philosophers", sizes{20, 2000, 20_000}, philosophersResult, []host.Spec{kind[forkArbiter](rootKind), kind[philosopher](philosopherKind)}},
	{"barber", sizes{100, 8000, 80_000}, barberResult, []host.Spec{kind[customerFactory](rootKind), kind[waitingRoom](waitingRoomKind), kind[barber](barberKind), kind[customer](customerKind)}},
	{"smokers", sizes{300, 60_000, 600_000}, smokersResult, []host.Spec{kind[smokersArbiter](rootKind), kind[smoker](smokerKind)}},
	{"bank", sizes{1000, 10_000, 100_000}, bankResult, []host.Spec{kind[teller](rootKind), kind[account](accountKind)}},

	// Parallelism.
	{"sieve", sizes{2000, 10_000, 100_000}, sieveResult, []host.Spec{kind[sieveRoot](rootKind), kind[filter](filterKind)}},
	{"trapezoid", sizes{1000, 3000, 30_000}, trapezoidResult, []host.Spec{kind[trapezoidRoot](rootKind), kind[integrator](integratorKind)}},
	{"queens", sizes{1, 5, 50}, queensResult, []host.Spec{kind[queensMaster](rootKind), kind[solver](solverKind)}},
	{"radixsort", sizes{200, 10_000, 100_000}, radixSortResult, []host.Spec{kind[sortRoot](rootKind), kind[stage](stageKind)}},
}

// kind describes actors that start as a zero T.
func kind[T any, P interface {
	*T
	actors.Core
}](number actors.Kind) host.Spec {
	return host.Spec{Kind: number, Name: reflect.TypeFor[T]().Name(), New: func(uint64, time.Time) actors.Core { return P(new(T)) }}
}

// job is a workload at one size.
type job struct {
	workload
	n int
}

func (w workload) at(s size) job {
	return job{w, map[size]int{tiny: w.sizes.tiny, small: w.sizes.small, large: w.sizes.large}[s]}
}

func (j job) String() string { return fmt.Sprintf("%s %d", j.name, j.n) }

func (j job) verify(result int) error {
	if want := j.result(j.n); result != want {
		return fmt.Errorf("the result is %d instead of %d", result, want)
	}
	return nil
}
