package actors_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

type (
	part struct {
		N int `json:",omitempty"`
	}
	// Extension is embedded by pointer.
	Extension struct {
		Extended part `json:",omitzero"`
	}
	flat struct {
		Flat part `json:",omitzero"`
	}
	// converted reads a format in which it was an object with the member Old.
	converted struct{ N int }
	// older is the state of a release that knows no field X.
	older struct {
		Count   int             `json:",omitempty"`
		Renamed part            `json:"r,omitzero"`
		Value   part            `json:",omitzero"`
		Pointer *part           `json:",omitempty"`
		Map     map[string]part `json:",omitempty"`
		List    []part          `json:",omitempty"`
		Array   [2]part         `json:",omitzero"`
		Own     *converted      `json:",omitempty"`
		Next    *older          `json:",omitempty"`
		Tagged  struct {
			Inlined part `json:",omitzero"`
		} `json:",embed"`
		flat
		*Extension
	}
)

func (c *converted) UnmarshalJSON(data []byte) error {
	var formats struct{ Old, N int }
	err := json.Unmarshal(data, &formats)
	c.N = formats.Old + formats.N
	return err
}

func began[V any](t testing.TB, state string, users ...presence.PublicID) actors.Core {
	core := holding[V]()(0, noon)
	require.Empty(t, saves(core, &actors.Began{State: []byte(state), Users: users}), "a load rewrites nothing")
	return core
}

// replying changes a state and replies, and so always saves.
func replying[V any](change func(*V)) script[V] {
	return func(h *holder[V], out *actors.Outbox) {
		change(&h.V)
		out.Reply(out.Asker, nil)
	}
}

func reading[V any]() script[V] { return replying(func(*V) {}) }

func TestPersist_UnknownFieldsStayWithTheirStruct(t *testing.T) {
	count := func(o *older) { o.Count++ }
	const list = `{"List":[{"N":1,"X":1},{"N":2,"X":2},{"N":3}]}`
	const twins = `{"List":[{"N":1,"X":1},{"N":1,"X":2},{"N":2,"X":3}]}`
	for _, c := range []struct {
		name, stored string
		change       func(*older)
		want         string
	}{
		{"exact values", `{"X":[12345678901234567890.0,"\ud83d"],"\u0059":null}`, count, `{"Count":1,"X":[12345678901234567890.0,"\ud83d"],"\u0059":null}`},
		{"a known field becomes zero", `{"Count":1,"X":1}`, func(o *older) { o.Count = 0 }, `{"X":1}`},
		{"a name in another case", `{"count":1,"vALUE":{"n":1,"X":1}}`, func(o *older) { o.Count = 0 }, `{"Value":{"N":1,"X":1}}`},
		{"a tagged name", `{"r":{"N":1,"X":1},"Renamed":2}`, func(o *older) { o.Renamed.N++ }, `{"r":{"N":2,"X":1},"Renamed":2}`},
		{"a struct that is omitted", `{"Value":{"X":1}}`, count, `{"Count":1,"Value":{"X":1}}`},
		{"a struct that becomes omitted", `{"Value":{"N":1,"X":1}}`, func(o *older) { o.Value.N = 0 }, `{"Value":{"X":1}}`},
		{"an array that is omitted", `{"Array":[{},{"X":1}]}`, count, `{"Count":1,"Array":[{},{"X":1}]}`},
		{"a pointer", `{"Pointer":{"X":1}}`, func(o *older) { o.Pointer.N++ }, `{"Pointer":{"N":1,"X":1}}`},
		{"a pointer becomes nil", `{"Count":1,"Pointer":{"X":1}}`, func(o *older) { o.Pointer = nil }, `{"Count":1}`},
		{"a recursive type", `{"Next":{"Next":{"X":1}}}`, func(o *older) { o.Next.Next.Count++ }, `{"Next":{"Next":{"Count":1,"X":1}}}`},
		{"an embedded struct", `{"Flat":{"X":1}}`, func(o *older) { o.Flat.N++ }, `{"Flat":{"N":1,"X":1}}`},
		{"the tag embed", `{"Inlined":{"X":1}}`, func(o *older) { o.Tagged.Inlined.N++ }, `{"Inlined":{"N":1,"X":1}}`},
		{"an embedded pointer", `{"Extended":{"X":1}}`, func(o *older) { o.Extended.N++ }, `{"Extended":{"N":1,"X":1}}`},
		{"an embedded pointer becomes nil", `{"Count":1,"Extended":{"N":1,"X":1}}`, func(o *older) { o.Extension = nil }, `{"Count":1}`},
		{"a type that decodes itself", `{"Own":{"Old":2},"X":1}`, count, `{"Count":1,"Own":{"N":2},"X":1}`},
		{"a map's value changes", `{"Map":{"a":{"X":1},"A":{"X":2}}}`, func(o *older) { o.Map["a"] = part{5} }, `{"Map":{"A":{"X":2},"a":{"N":5,"X":1}}}`},
		{"a map's key changes", `{"Map":{"a":{"X":1}}}`, func(o *older) { o.Map = map[string]part{"b": {}} }, `{"Map":{"b":{}}}`},
		{"an element is removed", list, func(o *older) { o.List = o.List[1:] }, `{"List":[{"N":2,"X":2},{"N":3}]}`},
		{"an element is inserted", list, func(o *older) { o.List = slices.Insert(o.List, 0, part{}) }, `{"List":[{},{"N":1,"X":1},{"N":2,"X":2},{"N":3}]}`},
		{"the elements are reversed", list, func(o *older) { slices.Reverse(o.List) }, `{"List":[{"N":3},{"N":2,"X":2},{"N":1,"X":1}]}`},
		{"an element changes", list, func(o *older) { o.List[0].N = 9 }, `{"List":[{"N":9},{"N":2,"X":2},{"N":3}]}`},
		{"an element gets a twin", list, func(o *older) { o.List[2].N = 1 }, `{"List":[{"N":1},{"N":2,"X":2},{"N":1}]}`},
		{"a twin is removed", twins, func(o *older) { o.List = o.List[1:] }, `{"List":[{"N":1},{"N":2,"X":3}]}`},
		{"twins in an unchanged list", twins, count, `{"Count":1,` + twins[1:]},
	} {
		t.Run(c.name, func(t *testing.T) {
			stored := `{"V":` + c.stored + `}`
			core := began[older](t, stored)
			require.Equal(t, saved(stored, never), saves(core, reading[older]()))
			require.Equal(t, saved(`{"V":`+c.want+`}`, never), saves(core, replying(c.change)))
		})
	}
}

func TestPersist_AStructWithAFallbackKeepsItsOwnUnknownFields(t *testing.T) {
	type open struct {
		Rest map[string]int `json:",embed"`
	}
	core := began[open](t, `{"V":{"a":1,"b":2}}`)
	require.Equal(t, saved(`{"V":{"b":2}}`, never), saves(core, replying(func(o *open) { delete(o.Rest, "a") })))
}

func TestPersist_DroppedFieldsDoNotReturn(t *testing.T) {
	core := began[map[string]part](t, `{"V":{"a":{"X":1}},"X":2}`)
	saves(core, replying(func(m *map[string]part) { delete(*m, "a") }))
	require.Equal(t, saved(`{"V":{"a":{}},"X":2}`, never), saves(core, replying(func(m *map[string]part) { (*m)["a"] = part{} })))
}

func TestPersist_WhichStepsDropUnknownFields(t *testing.T) {
	const stored = `{"X":true, "V":1}`
	type steps = []actors.Message
	nothing := script[int](func(*number, *actors.Outbox) {})
	for _, c := range []struct {
		name  string
		steps steps
		want  []actors.Save
	}{
		{"no change", steps{nothing}, nil},
		{"a read", steps{reading[int]()}, saved(stored, never)},
		{"Due", steps{script[int](func(n *number, _ *actors.Outbox) { n.Wake = noon }), &actors.Due{}}, saved(stored, never)},
		{"the known fields become fresh", steps{replying(func(v *int) { *v = 0 })}, saved(`{"V":0,"X":true}`, never)},
		{"UserErased", steps{&actors.UserErased{User: "ann"}}, saved(`{"V":1}`, never)},
		{"a change after UserErased", steps{&actors.UserErased{User: "ann"}, replying(func(v *int) { *v++ })}, saved(`{"V":2}`, never)},
		{"a reset", steps{script[int](func(n *number, _ *actors.Outbox) { *n = number{} })}, []actors.Save{{}}},
		{"a reset to the same known fields", steps{script[int](func(n *number, _ *actors.Outbox) { *n = number{V: 1} })}, saved(`{"V":1}`, never)},
		{"a reset with SkipSave", steps{script[int](func(n *number, _ *actors.Outbox) { *n = number{V: 1}; n.SkipSave() }), nothing}, saved(`{"V":1}`, never)},
	} {
		t.Run(c.name, func(t *testing.T) {
			core := began[int](t, stored)
			var last []actors.Save
			for _, m := range c.steps {
				last = saves(core, m)
			}
			require.Equal(t, c.want, last)
		})
	}
}

func TestPersist_StoppingKeepsUnknownFieldsUnlessItResets(t *testing.T) {
	stop := func(hook func(*number)) []actors.Save {
		core, out := began[int](t, `{"V":1,"X":1}`), &actors.Outbox{}
		saves(core, script[int](func(n *number, _ *actors.Outbox) { n.stopping = hook }))
		core.(actors.Stopper).Stopping(noon, out)
		return savesOf(out)
	}
	require.Empty(t, stop(nil))
	require.Equal(t, saved(`{"V":2,"X":1}`, never), stop(func(n *number) { n.V++ }))
	require.Equal(t, []actors.Save{{}}, stop(func(n *number) { *n = number{} }))
}

func TestPersist_AFieldIsRemovedByClearingIt(t *testing.T) {
	type retiring struct {
		Old json.RawMessage `json:",omitempty"`
	}
	core := began[retiring](t, `{"V":{"Old":{"N":1}}}`)
	require.Equal(t, []actors.Save{{}}, saves(core, replying(func(r *retiring) { r.Old = nil })))
}

// booking is a newer release's part.
type booking struct {
	N     int    `json:",omitempty"`
	Guest string `json:",omitempty"`
}

func bookedAndRolledBack(t *testing.T) *deployment {
	d := deploy(holding[booking]())
	_, err := d.Request(theActor, script[booking](func(h *holder[booking], out *actors.Outbox) {
		h.V.Guest, h.users = "ann", []presence.PublicID{"ann"}
		out.Reply(out.Asker, nil)
	}))
	require.NoError(t, err)
	d.restart(holding[part]())
	mustSwap(t, d, part{1})
	return d
}

func TestPersist_ANewerFieldSurvivesARollback(t *testing.T) {
	d := bookedAndRolledBack(t)
	d.restart(holding[booking]())
	require.Equal(t, booking{1, "ann"}, mustSwap(t, d, booking{}))
	require.Zero(t, d.Saved(theActor))
}

func TestPersist_AnErasureReachesUnknownFields(t *testing.T) {
	d := bookedAndRolledBack(t)
	require.Contains(t, d.state(), "ann")
	d.restart(d.release)
	d.Erase("ann")
	d.RunFor(later.Sub(noon))
	require.Equal(t, actors.Save{State: []byte(`{"V":{"N":1}}`)}, d.Saved(theActor))
	require.Empty(t, d.Crashes)
}

// ride takes every UserErased to be about its rider.
type ride struct {
	actors.Row
	Rider presence.PublicID
}

func (r *ride) Users() []presence.PublicID { return []presence.PublicID{r.Rider} }

func (r *ride) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	if _, erased := m.(*actors.UserErased); erased {
		r.Rider = ""
	}
}

func TestPersist_ACoreHearsOnlyOfTheErasureOfItsOwnUsers(t *testing.T) {
	erase := func(user presence.PublicID) []actors.Save {
		core := actors.Persist(func() *ride { return &ride{} })(0, noon)
		saves(core, &actors.Began{State: []byte(`{"Rider":"bob","Payer":"ann"}`), Users: []presence.PublicID{"ann", "bob"}})
		return saves(core, &actors.UserErased{User: user})
	}
	require.Equal(t, []actors.Save{{}}, erase("bob"))
	require.Equal(t, saved(`{"Rider":"bob"}`, never, "bob"), erase("ann"))
}

func TestPersist_UnknownFieldsGiveWayToTheLimitOfUsers(t *testing.T) {
	d := bookedAndRolledBack(t)
	list := func(n int) actors.Save {
		_, err := d.Request(theActor, script[part](func(h *holder[part], out *actors.Outbox) {
			h.users = []presence.PublicID{"", "u0"}
			for i := range n {
				h.users = append(h.users, presence.PublicID(fmt.Sprint("u", i)))
			}
			out.Reply(out.Asker, nil)
		}))
		require.NoError(t, err)
		return d.Saved(theActor)
	}
	require.Contains(t, list(999).Users, presence.PublicID("ann"))
	require.Contains(t, d.state(), "ann")
	require.NotContains(t, list(1000).Users, presence.PublicID("ann"))
	require.NotContains(t, d.state(), "ann")
}

func TestPersist_OnlyUnknownFieldsKeepAUserListed(t *testing.T) {
	require.Equal(t, saved(`{"V":1}`, never), saves(began[int](t, `{"V": 1}`, "ann"), reading[int]()))

	core := began[[]part](t, `{"V":[{"X":1},{"N":1}]}`, "ann")
	require.Equal(t, saved(`{"V":[{"X":1},{"N":2}]}`, never, "ann"), saves(core, replying(func(l *[]part) { (*l)[1].N++ })))
	require.Equal(t, saved(`{"V":[{"N":2}]}`, never), saves(core, replying(func(l *[]part) { *l = (*l)[1:] })))
}
