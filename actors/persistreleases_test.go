package actors_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
)

type (
	oldItem struct{ N int }
	// newItem has a Note that tells it from every other item.
	newItem struct {
		N    int
		Note int `json:",omitempty"`
	}
	catalog[Item any] struct {
		Main  Item
		ByKey map[int]Item
		List  []Item
	}
)

func encoded(t require.TestingT, v any) []byte {
	state, err := json.Marshal(struct{ V any }{v})
	require.NoError(t, err)
	return state
}

func decoded[V any](t require.TestingT, state []byte) V {
	var row struct{ V V }
	if len(state) > 0 {
		require.NoError(t, json.Unmarshal(state, &row))
	}
	return row.V
}

// edit is a change that both releases can make.
type edit struct{ op, at, n int }

func applyEdit[Item any](c *catalog[Item], e edit, number func(*Item) *int) {
	var fresh Item
	*number(&fresh) = e.n
	switch e.op {
	case 0:
		*number(&c.Main) = e.n
	case 1:
		item := c.ByKey[e.at]
		*number(&item) = e.n
		c.ByKey[e.at] = item
	case 2:
		delete(c.ByKey, e.at)
	case 3:
		c.List = slices.Insert(c.List, e.at%(len(c.List)+1), fresh)
	case 4:
		slices.Reverse(c.List)
	}
	if len(c.List) == 0 {
		return
	}
	switch i := e.at % len(c.List); e.op {
	case 5:
		c.List = slices.Delete(c.List, i, i+1)
	case 6:
		*number(&c.List[i]) = e.n
	}
}

func occurrences(list []newItem, n int) (count int) {
	for _, item := range list {
		if item.N == n {
			count++
		}
	}
	return count
}

// The reference is the newer release, which makes the same edits.
func TestPersist_AnOlderReleaseKeepsWhatItCanIdentify(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		small := rapid.IntRange(0, 5)
		want := catalog[newItem]{Main: newItem{1, 100}, ByKey: map[int]newItem{0: {0, 200}, 1: {0, 201}}}
		for i, n := range rapid.SliceOfN(small, 0, 6).Draw(t, "list") {
			want.List = append(want.List, newItem{n, i + 1})
		}
		state := encoded(t, want)
		var core actors.Core
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			if core == nil || rapid.Bool().Draw(t, "reload") {
				core = holding[catalog[oldItem]]()(0, noon)
				require.Empty(t, saves(core, &actors.Began{State: state}))
			}
			require.Equal(t, state, saves(core, reading[catalog[oldItem]]())[0].State)

			e, before := edit{rapid.IntRange(0, 6).Draw(t, "op"), small.Draw(t, "at"), small.Draw(t, "n")}, slices.Clone(want.List)
			applyEdit(&want, e, func(item *newItem) *int { return &item.N })
			state = saves(core, replying(func(c *catalog[oldItem]) { applyEdit(c, e, func(item *oldItem) *int { return &item.N }) }))[0].State

			// An edit that leaves the known fields as they were cannot be noticed.
			if slices.EqualFunc(before, want.List, func(a, b newItem) bool { return a.N == b.N }) {
				copy(want.List, before)
			} else {
				for i, item := range want.List {
					if identified := occurrences(before, item.N) == 1 && occurrences(want.List, item.N) == 1; !identified {
						want.List[i].Note = 0
					}
				}
			}
			require.Equal(t, want, decoded[catalog[newItem]](t, state))
		}
	})
}

// A state without unknown fields is saved exactly as encoding/json writes it, as by every release.
func TestPersist_WritesWhatEncodingJSONWrites(t *testing.T) {
	type state struct {
		Text     string
		Bytes    []byte
		Digest   [2]byte
		Duration time.Duration
		Quoted   int `json:",string"`
		Zero     int `json:",omitempty"`
		Set      map[string]*bool
		List     []float32
	}
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.Make[state]().Draw(t, "state")
		v.Text += "<\u2028"
		core := holding[state]()(0, noon)
		saves(core, &actors.Began{})
		require.Equal(t, encoded(t, v), saves(core, replying(func(s *state) { *s = v }))[0].State)
	})
}

// Whatever the row holds, unknown fields must not alter the known ones, and those at the top survive.
func FuzzPersist_UnknownFields(f *testing.F) {
	for _, seed := range []string{
		`{"X":1,"V":{"Count":1,"X":{"Y":[1]},"List":[{"N":1,"X":1},{"N":1},null],"Map":{"a":{"X":1},"\u0061":{"Y":1}}}}`,
		` {"v" : {"value":{"X":1},"Value":null,"Array":[{"X":1},{},{"X":2}],"Next":{"Extended":{"X":1}}},"X":1,"X":2} `,
		"{\"\xff\":\"\xff\",\"V\":{\"Own\":{\"Old\":1},\"Pointer\":{\"\":1},\"Li\u017ft\":[{\"X\":1}]}}",
		`null`,
	} {
		f.Add([]byte(seed), uint8(0))
		f.Add([]byte(seed), uint8(255))
	}
	changes := []func(*older){
		func(o *older) { o.Value = part{} },
		func(o *older) { o.Pointer, o.Extension = nil, nil },
		func(o *older) { slices.Reverse(o.List) },
		func(o *older) { o.List = append(o.List, part{1}) },
		func(o *older) { delete(o.Map, "a") },
		func(o *older) { o.Array[0], o.Array[1] = o.Array[1], part{} },
		func(o *older) { o.Next = &older{Next: o.Next} },
		func(o *older) { o.Count++ },
	}
	f.Fuzz(func(t *testing.T, stored []byte, selected uint8) {
		var reference struct{ V older }
		if json.Unmarshal(stored, &reference) != nil {
			return
		}
		change := func(o *older) {
			for i, apply := range changes {
				if selected>>i&1 == 1 {
					apply(o)
				}
			}
		}
		core := began[older](t, string(stored))
		for range 2 {
			change(&reference.V)
			state := saves(core, replying(change))[0].State
			require.Equal(t, string(encoded(t, reference.V)), string(encoded(t, decoded[older](t, state))))
			require.Equal(t, unknownAtTheTop(t, stored), unknownAtTheTop(t, state))
		}
	})
}

func unknownAtTheTop(t *testing.T, state []byte) map[string]json.RawMessage {
	var members map[string]json.RawMessage
	if len(state) > 0 {
		require.NoError(t, json.Unmarshal(state, &members))
	}
	delete(members, "V")
	delete(members, "v")
	return maps.Collect(maps.All(members))
}

func BenchmarkPersist_Save(b *testing.B) {
	for _, note := range []int{0, 1} {
		stored := catalog[newItem]{ByKey: map[int]newItem{}}
		for i := range 20 {
			stored.ByKey[i], stored.List = newItem{i, note}, append(stored.List, newItem{i, note})
		}
		b.Run(fmt.Sprint("unknown=", note != 0), func(b *testing.B) {
			core, out := began[catalog[oldItem]](b, string(encoded(b, stored))), &actors.Outbox{Asker: 1}
			change := replying(func(c *catalog[oldItem]) { c.Main.N++ })
			for b.Loop() {
				core.Step(noon, change, out)
				out.Reset()
			}
		})
	}
}
