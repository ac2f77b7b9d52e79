package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRestore_KeepsTheLastPool(t *testing.T) {
	t.Parallel()
	users := []presence.PublicID{"new", "public", "moves", "leaves"}
	s, now := newSite(t, users...), restoreTime
	optIn := func(user presence.PublicID, pool *string) string {
		m, err := s.OptIn(s.ctx, s.id(user), store.OptIn{MeetingChange: model.MeetingChange{Until: now + 3_600_000, Pool: pool}, Now: now})
		s.ok(err)
		return m.Pool
	}
	optIn("public", nil)
	optIn("moves", new("club"))
	backup := s.backup()

	for _, user := range users {
		optIn(user, new("fair"))
	}
	s.ok(s.OptIn(s.ctx, s.id("leaves"), store.OptIn{Now: now}))
	s.restore(backup)
	for _, user := range users {
		require.Equal(t, "fair", optIn(user, nil), user)
	}
}
