package ring

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

const sample = `{"slots":[{"name":"s1","server":"redis://a"},{"name":"s2","server":"redis://b"},` +
	`{"name":"s3","server":"redis://c"},{"name":"s4","server":"redis://d"}],"standbys":["redis://:hunter2@e"]}`

func TestEdits(t *testing.T) {
	r, err := Decode([]byte(sample))
	require.NoError(t, err)
	keys := make([]string, 10_000)
	for i := range keys {
		keys[i] = fmt.Sprint("user", i)
	}
	gives := func(servers string, share float64) func(Ring, error) {
		return func(next Ring, err error) {
			require.NoError(t, err)
			require.Equal(t, servers, fmt.Sprint(next.Servers()))
			require.InDelta(t, share, MovedShare(r, next), 1e-9)
			require.InDelta(t, share, float64(Moved(r, next, keys))/float64(len(keys)), 0.015)
			require.Equal(t, sample, string(r.Encode()), "the original is unchanged")
		}
	}
	gives("[a:6379 b:6379 c:6379 d:6379 e:6379]", 0.2)(r.AddSlot("redis://e"))
	gives("[a:6379 b:6379 c:6379 d:6379 e:6379 f:1]", 0)(r.AddStandby("redis://f:1"))
	gives("[a:6379 c:6379 d:6379 e:6379]", 0.25)(r.Remove("s2"))
	gives("[a:6379 b:6379 c:6379 d:6379]", 0)(r.Remove("redis://e"))
	gives("[a:6379 e:6379 c:6379 d:6379]", 0.25)(r.Replace("b:6379", "e:6379"))
	gives("[a:6379 b:6379 c:6379 d:6379 e:6379]", 0)(r.Replace("s1", "redis://:new@a"))
	gives("[e:6379 b:6379 c:6379 d:6379 a:6379]", 0.25)(r.Takeover(0, 0), nil)
}

func TestInvalidRings(t *testing.T) {
	r, err := Fixed([]string{"redis://:hunter2@a#s1"})
	require.NoError(t, err)
	refused := func(reason string) func(Ring, error) {
		return func(_ Ring, err error) {
			require.ErrorContains(t, err, reason)
			require.NotContains(t, err.Error(), "hunter2")
		}
	}
	refused("twice")(r.AddSlot("redis://A:6379/2"))
	refused("twice")(r.AddStandby("redis://a"))
	refused("two slots are named s1")(r.AddSlot("redis://b#s1"))
	refused("%23")(r.AddSlot("redis://:x#hunter2@b"))
	refused("standbys need a ring in etcd")(Fixed([]string{"redis://a|redis://b"}))
	refused("at least one slot")(r.Remove("s1"))
	refused("no such slot")(r.Remove("redis://:hunter2@b"))
	refused("no such slot")(r.Replace("s2", "redis://b"))
	refused("a Redis URL is")(r.Replace("s1", "hunter2@b"))
	refused("expected JSON")(Decode([]byte(`["redis://:hunter2@a"]`)))
	refused("move_ms")(Decode([]byte(`{"move_ms":-1,` + sample[1:])))
	refused("next: slot 1")(Decode([]byte(`{"next":[{}],` + sample[1:])))
}

func FuzzRing(f *testing.F) {
	f.Add(sample)
	f.Add("rediss://u:p@[::1]:7000/1#name")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := Decode([]byte(text))
		if err != nil {
			r, err = Fixed([]string{text})
		}
		if err != nil {
			return
		}
		again, err := Decode(r.Encode())
		require.NoError(t, err)
		require.Zero(t, MovedShare(r, again))
		for i, slot := range r.Slots {
			require.Equal(t, slot.Server, r.Servers()[i])
		}
	})
}
