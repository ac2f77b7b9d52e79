package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func member(name string, epoch uint64) Member {
	life := registry.Life{Instance: model.Instance{Name: name, Epoch: epoch}, Boot: registry.Boot(fmt.Sprint(name, epoch))}
	return Member{Life: life, Link: "127.0.0.1:1"}
}

var start = time.Unix(1_800_000_000, 0)

func TestM1_numbers_are_stable(t *testing.T) {
	r := roster{forget: time.Hour}
	require.True(t, r.show(start, "a", member("n1", 1)))
	require.True(t, r.show(start, "b", member("n2", 2)))
	r.lose(start, "a", registry.Dead)
	before := r.view()
	require.Equal(t, registry.Dead, before.Find(1).State)

	r.show(start, "a", member("n1", 1))
	r.show(start, "c", member("n1", 3))
	v := r.view()
	require.Equal(t, registry.Dead, before.Find(1).State, "a view never changes")
	require.Equal(t, uint64(3), v.Find(3).Epoch, "a restart is another instance")
	require.Equal(t, uint64(1), v.Find(1).Epoch)
	require.Nil(t, v.Find(4))
	require.Equal(t, mesh.Node(2), v.Of(model.Instance{Name: "n2", Epoch: 2}).Node)
	require.Nil(t, v.Of(model.Instance{Name: "n2", Epoch: 1}))
}

func TestM1_a_number_comes_back_late(t *testing.T) {
	r := roster{forget: time.Hour}
	for n := range MaxOthers {
		require.True(t, r.show(start, fmt.Sprint(n), member("n", uint64(n+1))))
	}
	require.False(t, r.show(start, "one more", member("m", 1)), "all are alive")
	r.lose(start.Add(2), "6", registry.Dead)
	r.lose(start.Add(1), "7", registry.Goodbye)
	require.True(t, r.show(start.Add(3), "one more", member("m", 1)))
	require.Equal(t, "m", r.view().Find(8).Name, "the place of who has gone longest")

	r = roster{forget: time.Hour}
	for n := range 1000 {
		at := start.Add(time.Duration(n) * time.Hour)
		require.True(t, r.show(at, fmt.Sprint(n), member("n", uint64(n+1))))
		r.lose(at, fmt.Sprint(n), registry.Dead)
		require.LessOrEqual(t, len(r.entries), 2, "who has gone is forgotten")
		require.Equal(t, mesh.Node(n%MaxOthers+1), r.last, "0 is nobody's, and none comes back before all others")
	}
}

func TestM2_the_latest_epoch_of_a_name_counts(t *testing.T) {
	r := roster{forget: time.Hour, self: member("n1", 5)}
	r.show(start, "a", member("n1", 4))
	r.show(start, "b", member("n2", 1))
	r.show(start, "c", member("n2", 2))
	v := r.view()
	require.False(t, v.Find(1).Here(), "this process has superseded it")
	require.False(t, v.Find(2).Here())
	require.True(t, v.Find(3).Here())
	r.lose(start, "c", registry.Dead)
	require.False(t, r.view().Find(2).Here(), "it does not come back")
	require.Equal(t, registry.Seen{Life: member("n1", 4).Life, Witness: registry.Alive}, r.seen()[0], "the reaper hears what gossip shows")
}

func TestM2_a_process_begins_a_new_life(t *testing.T) {
	r := roster{forget: time.Hour}
	r.show(start, "a", member("n1", 1))
	r.show(start, "a", member("n1", 2))
	v := r.view()
	require.False(t, v.Find(1).Here())
	require.True(t, v.Find(2).Here())
}

func TestM3_each_death_is_told_once(t *testing.T) {
	r := roster{forget: time.Hour}
	r.show(start, "a", member("n1", 1))
	r.show(start, "b", member("n2", 1))
	r.lose(start, "a", registry.Goodbye)
	seen := r.seen()
	require.Equal(t, []registry.Witness{registry.Goodbye, registry.Alive}, []registry.Witness{seen[0].Witness, seen[1].Witness})
	require.Len(t, r.seen(), 1)
}

func TestMeta(t *testing.T) {
	own := meta{Instance: "n1#17", Boot: "0123456789abcdef", Link: "10.0.0.1:7947", Public: "https://a.example", Draining: true}
	got, leaving, err := decodeMeta(own.encode(512))
	require.NoError(t, err)
	require.False(t, leaving)
	require.Equal(t, Member{
		Life: registry.Life{Instance: model.Instance{Name: "n1", Epoch: 17}, Boot: own.Boot}, Link: own.Link, Public: own.Public, Draining: true,
	}, got)
	own.Public = fmt.Sprintf("https://%0500d", 1)
	got, _, err = decodeMeta(own.encode(512))
	require.NoError(t, err)
	require.Empty(t, got.Public)
	_, _, err = decodeMeta(nil)
	require.ErrorIs(t, err, errNoLife)
}

func FuzzMeta(f *testing.F) {
	f.Add([]byte(`{"i":"n1#17","b":"0123456789abcdef","l":"10.0.0.1:7947","d":true}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, _, err := decodeMeta(b)
		if err == nil && (m.Name == "" || m.Epoch == 0) {
			t.Fatal("a member without an instance")
		}
		_, _ = readHello(&frame{batch: b})
	})
}

func TestConfig(t *testing.T) {
	c := testConfig(secret)
	require.NoError(t, c.Validate())
	c.Secret, c.Node = []byte("short"), ""
	require.ErrorContains(t, c.Validate(), "secret")
	require.ErrorContains(t, c.Validate(), "name")
}
