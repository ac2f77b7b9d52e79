package user

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/presence"
)

func (s *slab) pagesInUse() (n int) {
	for i := range s.classes {
		n += len(s.classes[i].pages)
	}
	return n
}

// Freeing a block moves another user's, so every table is compared with a plain slice.
func TestTablesInASlabEqualSlices(t *testing.T) {
	rng, s := rand.New(rand.NewPCG(1, 2)), slabOf(&actors.Outbox{Shared: new(scratch.Shared)})
	users, want := make([]State, 400), make([][]dormant, 400)
	for step := range uint32(200_000) {
		u := rng.IntN(1 + rng.IntN(len(users))) // the first tables outgrow the slab
		table, n := &users[u].dormant, len(want[u])
		switch op := rng.IntN(1000); {
		case op < 600:
			i, f := rng.IntN(n+1), dormant{user: step}
			table.insert(s, i, f, 1+rng.IntN(4))
			want[u] = slices.Insert(want[u], i, f)
		case op < 900 && n > 0:
			i := rng.IntN(n)
			table.delete(i)
			want[u] = slices.Delete(want[u], i, i+1)
		case op < 990:
			table.trim(s)
		case op < 998:
			users[u].Release()
		default:
			table.clear()
			want[u] = nil
		}
		if step%100 == 0 {
			for u := range users {
				require.True(t, slices.Equal(want[u], users[u].dormant.all()), "step %d, user %d", step, u)
			}
		}
	}
	require.LessOrEqual(t, len(s.places), len(users)+1, "handles are reused")
	for u := range users {
		users[u].Release()
	}
	require.Zero(t, s.pagesInUse())
}

func TestU13_SlabReturnsMemory(t *testing.T) {
	const friends, perPage = 32, pageFriends / 32
	s, users := slabOf(&actors.Outbox{Shared: new(scratch.Shared)}), make([]State, 100*perPage)
	for i := range friends {
		for u := range users {
			users[u].dormant.insert(s, i, dormant{}, 1)
		}
	}
	require.Equal(t, 100, s.pagesInUse(), "outgrown sizes keep no pages")
	for u := range users {
		if u%10 != 0 {
			users[u].Release()
		}
	}
	require.Equal(t, 10, s.pagesInUse(), "scattered users do not keep their pages")
	require.Len(t, s.spare, sparePages)
}

func TestReleasedStateSignsOffAfterACrash(t *testing.T) {
	cfg, now := Default(), time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	out := actors.Outbox{Shared: new(scratch.Shared)}
	withFriend := func(id, friendID presence.UserID) *State {
		turn := turn{State: New(&cfg, id, 7), out: &out}
		turn.insertDormant(&friend{user: friendID, at: geo.Point{Lat: 5 * geo.Units}}, 1)
		return turn.State
	}
	crashed := withFriend(1, 2)
	require.Equal(t, 1, slabOf(&out).pagesInUse())
	crashed.Release()
	withFriend(3, 4).Release() // overwrites the block

	New(&cfg, 1, 8).Step(now, AfterCrash(crashed), &out)
	var told []actors.Address
	for _, e := range out.Effects {
		if e.Kind == actors.Send {
			told = append(told, e.To)
		}
	}
	require.Equal(t, []actors.Address{protocol.User(2)}, told)
	require.Zero(t, slabOf(&out).pagesInUse())
}
