package redisbridge

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
)

type opener = func(t *testing.T, cfg registry.Config) registrytest.Subject

// contract runs the suite on subjects, and what is only to be seen over several
// steps of it.
func contract(t *testing.T, open opener) {
	t.Helper()
	registrytest.Run(t, open)
	t.Run("ATombstoneKeepsItsAge", func(t *testing.T) { tombstoneAge(t, open) })
	t.Run("NothingOfAGuestStays", func(t *testing.T) { guestGoes(t, open) })
	t.Run("AVersionIsWholeAnyway", func(t *testing.T) { largeVersions(t, open) })
}

func give[R registry.Reply](t *testing.T, s registrytest.Subject, c registry.Command) R {
	t.Helper()
	reply, err := s.Do(context.Background(), c)
	require.NoError(t, err)
	return reply.(R)
}

func ok(t *testing.T, s registrytest.Subject, c registry.Command) registry.Done {
	t.Helper()
	d := give[registry.Done](t, s, c)
	require.Equal(t, registry.OK, d.Code, "%T", c)
	return d
}

func alive(t *testing.T, s registrytest.Subject, name string) registry.Life {
	t.Helper()
	return registry.Life{
		Instance: model.Instance{Name: name, Epoch: ok(t, s, registry.Register{Name: name, Boot: "boot"}).Epoch}, Boot: "boot",
	}
}

func tombstoneAge(t *testing.T, open opener) {
	s := open(t, registry.Default())
	a, dead := alive(t, s, "a"), alive(t, s, "dead")
	tok := registry.Token(a.String() + ":1")
	ok(t, s, registry.Acquire{Life: a, Token: tok})
	claim := registry.Claim{Token: tok, Instance: dead.Instance, Expect: registry.Live}
	ok(t, s, claim)
	s.Advance(100 * time.Millisecond)
	ok(t, s, claim)
	ok(t, s, registry.Bury{Token: tok, Age: 90})
	require.Equal(t, []bool{false}, give[registry.Tombstones](t, s, registry.Buried{Instances: []model.Instance{dead.Instance}}).Buried)
}

// guestGoes looks at keys that no command reads: the data
// of a guest that has left, moved or was replaced, and the hint of a room that
// was given up.
func guestGoes(t *testing.T, open opener) {
	s := open(t, registry.Default()).(subject)
	a := alive(t, s, "a")
	room := give[registry.Pinned](t, s, registry.Pin{Life: a, Room: "r"}).Epoch
	data := func() map[string]string {
		all, err := s.raw.HGetAll(context.Background(), s.keys.guestState("r")).Result()
		require.NoError(t, err)
		return all
	}
	there := func(key string) int64 {
		n, err := s.raw.Exists(context.Background(), key).Result()
		require.NoError(t, err)
		return n
	}
	put := registry.UpsertPeer{Life: a, Room: "r", Epoch: room, Peer: "p", Guest: "g1", Version: 1, Data: []byte("one")}
	ok(t, s, put)
	put.Guest, put.Version, put.Data = "g2", 2, []byte("two")
	ok(t, s, put)
	require.Equal(t, map[string]string{"g2": "two"}, data())
	put.Peer, put.Version = "q", 3
	ok(t, s, put)
	ok(t, s, registry.DeletePeer{Life: a, Room: "r", Peer: "q", Version: 3})
	require.Empty(t, data())
	dead := alive(t, s, "dead")
	put.Life, put.Peer = dead, "d"
	ok(t, s, put)
	tok := registry.Token(a.String() + ":1")
	ok(t, s, registry.Acquire{Life: a, Token: tok})
	ok(t, s, registry.Claim{Token: tok, Instance: dead.Instance, Expect: registry.Live})
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{{Room: "r", Peer: "d"}}}
	require.Equal(t, []registry.Code{registry.OK}, give[registry.Codes](t, s, reap).Codes)
	require.Empty(t, data())
	ok(t, s, registry.Release{Life: a, Room: "r", Epoch: room})
	require.Zero(t, there(s.keys.pin("r")))
}

// largeVersions has numbers that a script's numbers cannot tell apart.
func largeVersions(t *testing.T, open opener) {
	s := open(t, registry.Default())
	a := alive(t, s, "a")
	room := give[registry.Pinned](t, s, registry.Pin{Life: a, Room: "r"}).Epoch
	put := registry.UpsertPeer{Life: a, Room: "r", Epoch: room, Peer: "p", Guest: "g"}
	for _, v := range []uint64{9, 10, 1 << 53, 1<<53 + 1, 1<<63 + 1, 1<<64 - 1} {
		put.Version = v
		ok(t, s, put)
		put.Version = v - 1
		require.Equal(t, registry.Changed, give[registry.Done](t, s, put).Code, "%d after %d", v-1, v)
	}
}
