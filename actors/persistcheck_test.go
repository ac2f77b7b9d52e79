package actors_test

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// idle completes a Persistent.
type idle struct{}

func (idle) Step(time.Time, actors.Message, *actors.Outbox) {}
func (idle) Users() []presence.PublicID                     { return nil }

type (
	ownWake struct {
		locker
		Wake time.Time
	}
	keyed  struct{ Key string }
	ownKey struct {
		locker
		keyed
	}
	alsoKeyed struct{ Key int }
	twoKeys   struct {
		keyed
		alsoKeyed
	}
	shadowing struct {
		optional
		Count int `json:"N"`
	}
	rowByPointer struct {
		idle
		*actors.Row
	}
	onlyEncodes struct{ N int }
	onlyDecodes struct{ Trail []geo.Point }
	inMemory    struct{ n int }
	tree        struct{ Children map[string]*tree }
	nested      []nested
	optional    struct {
		N     int            `json:",omitempty"`
		Seats map[string]int `json:",omitempty"`
	}
)

func (onlyEncodes) MarshalText() ([]byte, error) { return nil, nil }
func (*onlyDecodes) UnmarshalJSON([]byte) error  { return nil }

func persist[V any](initial V) func() {
	return func() { actors.Persist(func() *holder[V] { return &holder[V]{V: initial} }) }
}

func TestPersist_RefusesAtStartWhatItCouldNotRestore(t *testing.T) {
	shared := &locker{}
	for want, start := range map[string]func(){
		".V is a geo.Point, which refuses JSON; use geo.SavedPoint": persist(map[string][]*geo.Point{}),

		".V.At is a geo.Point":                   persist([]presence.Position{}),
		".V.Point is a geo.Point":                persist(struct{ geo.Point }{}),
		".V.Trail is a geo.Point":                persist(onlyDecodes{}),
		".V has the type actors.Message":         persist([]actors.Message{}),
		".V.Err has the type error":              persist(struct{ Err error }{}),
		".V has the type func()":                 persist[func()](nil),
		".V has the type chan int":               persist[chan int](nil),
		".V has keys of the type geo.SavedPoint": persist([]map[geo.SavedPoint]int{}),
		".V has a method that encodes it":        persist(onlyEncodes{}),
		".V has no exported fields":              persist([]inMemory{{n: 1}}),
		".V.keyed is an embedded pointer":        persist(struct{ *keyed }{}),
		".V starts with entries":                 persist(map[string]int{"front": 1}),
		".V.N has an initial value":              persist(optional{N: 1}),
		".V[1].N has an initial value":           persist([]optional{{}, {N: 1}}),
		".V[0].N has an initial value":           persist([1]*optional{{N: 1}}),
		"two fields with the JSON name \"Key\"":  persist(twoKeys{}),
		"two fields with the JSON name \"N\"":    persist(shadowing{}),

		"ownWake.Wake hides the field of actors.Row": func() { actors.Persist(func() *ownWake { return &ownWake{} }) },
		"rename any other Key":                       func() { actors.Persist(func() *ownKey { return &ownKey{} }) },
		"embed that by value":                        func() { actors.Persist(func() *rowByPointer { return &rowByPointer{} }) },
		"a pointer to a new struct":                  func() { actors.Persist(func() *locker { return nil }) },
		"all actors would share it":                  func() { actors.Persist(func() *locker { return shared }) },
	} {
		t.Run(want, func(t *testing.T) {
			defer func() { require.Contains(t, fmt.Sprint(recover()), want) }()
			start()
		})
	}
}

func TestPersist_AcceptsWhatJSONRestores(t *testing.T) {
	type state struct {
		inMemory
		Message  rent
		At       map[presence.PublicID]*geo.SavedPoint
		Times    [2]time.Time
		Hosts    map[netip.Addr]netip.Addr
		Set      map[int]struct{}
		Raw      json.RawMessage
		Tree     tree
		Nested   nested
		Optional optional
		Capacity int
		Skipped  geo.Point `json:"-"`
		last     geo.Point
	}
	require.NotPanics(t, persist(state{inMemory: inMemory{1}, Capacity: 4, Optional: optional{Seats: map[string]int{}}, last: geo.Point{Lat: 1}}))
}

type keepsRequests struct {
	actors.Row
	Unsent []isFree
}

func (*keepsRequests) Users() []presence.PublicID                     { return nil }
func (*keepsRequests) Step(time.Time, actors.Message, *actors.Outbox) {}

func TestPersist_AcceptsARequestWithoutFields(t *testing.T) {
	require.NotPanics(t, func() { actors.Persist(func() *keepsRequests { return &keepsRequests{} }) })
}
