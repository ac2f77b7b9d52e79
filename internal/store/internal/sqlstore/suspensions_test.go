package sqlstore_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

type suspendingStore interface {
	store.Store
	store.Administration
	store.LastKnown
}

func TestSuspension_WithholdsLastKnown(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		checkSuspendedLastKnown(t, db)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		address := pgtest.URL(t)
		db, err := postgres.Open(t.Context(), address, postgres.Options{})
		require.NoError(t, err)
		pgtest.CheckOwners(t, address)
		checkSuspendedLastKnown(t, db)
	})
}

func checkSuspendedLastKnown(t *testing.T, db suspendingStore) {
	defer func() { require.NoError(t, db.Close()) }()
	ctx := t.Context()
	kim, _, err := db.Ensure(ctx, "kim", 1)
	require.NoError(t, err)
	viewer, _, err := db.Ensure(ctx, "max", 1)
	require.NoError(t, err)
	out, err := db.Do(ctx, store.Befriend, kim.ID, viewer.ID, 1)
	require.NoError(t, err)
	sighting := model.Sighting{Position: &presence.Position{At: geo.Point{Lat: 1, Lng: 1}, TS: 2}, Heard: 2, Rev: out.A.Rev}
	require.NoError(t, db.SaveLastKnown(ctx, []*model.LastKnown{{User: kim.ID, Taken: 2, Sightings: []model.Sighting{sighting}}}))
	known := func() []model.Sighting {
		all, err := db.LastKnown(ctx, viewer.ID, 0, 3)
		require.NoError(t, err)
		return all
	}
	before := known()
	require.Len(t, before, 1)

	_, err = db.Suspend(ctx, kim.ID)
	require.NoError(t, err)
	require.Empty(t, known())
	forView, err := db.(interface {
		LastKnownOrWithheld(context.Context, presence.UserID, presence.Millis, presence.Millis) ([]model.Sighting, error)
	}).LastKnownOrWithheld(ctx, viewer.ID, 0, 3)
	require.NoError(t, err)
	require.Equal(t, []model.Sighting{{Friend: kim.ID}}, forView)

	require.NoError(t, db.Unsuspend(ctx, kim.ID))
	require.Equal(t, before, known())
}
