package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRestore_BringsBackNoLastKnownPosition(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob")
	s.do(store.Befriend, "ann", "bob")
	read, err := s.Friends(s.ctx, s.id("bob"))
	require.NoError(t, err)
	sighting := model.Sighting{Position: &presence.Position{TS: restoreTime}, Heard: restoreTime, Rev: read.AsOf}
	s.ok(s.SaveLastKnown(s.ctx, []*model.LastKnown{{User: s.id("bob"), Sightings: []model.Sighting{sighting}}}))
	shown := func() []model.Sighting {
		all, err := s.LastKnown(s.ctx, s.id("ann"), 0, restoreTime)
		require.NoError(t, err)
		return all
	}
	require.Len(t, shown(), 1)
	backup := s.backup()
	s.do(store.Remove, "bob", "ann")
	s.do(store.Befriend, "ann", "bob")
	require.Empty(t, shown())
	s.restore(backup)
	require.Empty(t, shown())
}
