package storetest

import (
	"context"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testDeletedFixes(t *testing.T, s *fixture, db store.Database) {
	ctx, d := t.Context(), db.(interface {
		NoteDeletedFixes(ctx context.Context, user presence.UserID, digests []string, newest presence.Millis) error
		DeletedFixes(ctx context.Context, since map[presence.UserID]presence.Millis) (map[presence.UserID][]string, error)
	})
	u, other := s.user(t).ID, s.user(t).ID
	since := func(ts presence.Millis) []string {
		found, err := d.DeletedFixes(ctx, map[presence.UserID]presence.Millis{u: ts, other: 0})
		require.NoError(t, err)
		require.NotContains(t, found, other)
		return found[u]
	}
	require.NoError(t, d.NoteDeletedFixes(ctx, u, []string{"b", "a"}, now))
	require.NoError(t, d.NoteDeletedFixes(ctx, u, []string{"c", "b"}, now-1))
	require.Equal(t, []string{"c", "b", "a"}, since(now))
	require.Empty(t, since(now+1))

	many := make([]string, 5000)
	for i := range many {
		many[i] = strconv.Itoa(i)
	}
	require.NoError(t, d.NoteDeletedFixes(ctx, u, many, now))
	require.Equal(t, many[:2020], since(now))

	succeeds(t)(s.Erase(ctx, u))
	require.NoError(t, d.NoteDeletedFixes(ctx, u, []string{"d"}, now))
	require.Empty(t, since(now))
}
