package model

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func idRules(t testing.TB) *Strangers {
	s, err := NewStrangers(2000, 5*time.Minute, 24*time.Hour, 3, 100, make([]byte, StrangerKeySize))
	require.NoError(t, err)
	return s
}

const idTime, idHour presence.Millis = 1_760_000_000_000, 3_600_000

func TestStrangerID_ResolvesOnlyForItsViewer(t *testing.T) {
	s := idRules(t)
	tick, seen := s.TickAt(idTime), map[StrangerID]bool{}
	for _, other := range []presence.UserID{1, 2, 1 << 32, presence.MaxUserID} {
		for _, pool := range []string{"", "a", "b"} {
			for _, viewer := range []presence.UserID{3, 4, presence.MaxUserID} {
				id := s.PoolID(viewer, other, pool, tick)
				require.False(t, seen[id])
				seen[id] = true
				require.NotEqual(t, id, s.PoolID(viewer, other, pool, s.TickAt(idTime+24*idHour)))
				got, ok := s.Resolve(viewer, id, idTime)
				require.True(t, ok)
				require.Equal(t, other, got)
				require.Equal(t, pool == "a", s.ShownIn(viewer, id, "a"))
				require.Equal(t, pool == "", s.ShownIn(viewer, id, ""))
				invalid := []StrangerID{s.PoolID(5, other, pool, tick), s.FeedID(other, tick)}
				for bit := range 8 * len(id) {
					forged := id
					forged[bit/8] ^= 1 << (bit % 8)
					invalid = append(invalid, forged)
				}
				for _, id := range invalid {
					_, ok = s.Resolve(viewer, id, idTime)
					require.False(t, ok)
				}
			}
		}
	}
}

func TestStrangerID_IsValidFor48Hours(t *testing.T) {
	s := idRules(t)
	for shown := idTime; shown < idTime+24*idHour; shown += 60_000 {
		id := s.ID(1, 2, s.TickAt(shown))
		for after, want := range map[presence.Millis]bool{-25 * idHour: false, 0: true, 48 * idHour: true, 73 * idHour: false} {
			_, ok := s.Resolve(1, id, shown+after)
			require.Equal(t, want, ok, "%d ms after %d", after, shown)
		}
	}
}

func FuzzParseStrangerID(f *testing.F) {
	f.Add(idRules(f).ID(1, 2, 3).String())
	f.Fuzz(func(t *testing.T, text string) {
		if id, ok := ParseStrangerID(text); ok {
			require.Equal(t, text, id.String())
		}
	})
}
