package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testHiddenLastKnown(t *testing.T, s *fixture, db store.Database) {
	const graceEnd = now + 30_000
	ctx, known := t.Context(), db
	for name, c := range map[string]struct {
		everyone bool
		share    model.Share
		lingers  presence.Millis
		shownTo  presence.Millis // the first moment at which the position is withheld
	}{
		"a hide from one friend":        {share: model.Share{Mode: presence.None}, lingers: graceEnd, shownTo: graceEnd},
		"a hide from everyone":          {everyone: true, share: model.Share{Mode: presence.None}, lingers: graceEnd, shownTo: graceEnd},
		"the end of an offline share":   {share: model.Share{Until: now + 10, Then: presence.None}, shownTo: now + 10},
		"the end of an area with all":   {everyone: true, share: model.Share{Mode: presence.Area, Until: now + 10, Then: presence.None}, shownTo: now + 10},
		"the end of a share with grace": {share: model.Share{Until: now + 10, Then: presence.None}, lingers: graceEnd, shownTo: graceEnd},
	} {
		u, viewer, other := s.user(t), s.user(t), s.user(t)
		s.do(t, store.Befriend, u.ID, viewer.ID)
		rev := s.do(t, store.Befriend, u.ID, other.ID).A.Rev
		p := &presence.Position{User: u.Public, At: geo.Point{Lat: 1, Lng: 1}, TS: now}
		sighting := model.Sighting{Position: p, Heard: now, Lingers: c.lingers, Rev: rev}
		require.NoError(t, known.SaveLastKnown(ctx, []*model.LastKnown{{User: u.ID, Taken: now, Sightings: []model.Sighting{sighting}}}))
		sees := func(friend store.User, at presence.Millis) bool {
			all, err := known.LastKnown(ctx, friend.ID, 0, at)
			require.NoError(t, err)
			return len(all) > 0
		}
		if c.everyone {
			succeeds(t)(db.SetAll(ctx, u.ID, c.share.Mode, c.share.Until, &c.share.Then))
		} else {
			succeeds(t)(db.SetShare(ctx, u.ID, viewer.ID, c.share.Mode, c.share.Until, &c.share.Then))
		}
		require.True(t, sees(viewer, c.shownTo-1), name)
		require.False(t, sees(viewer, c.shownTo), name)
		require.Equal(t, !c.everyone, sees(other, c.shownTo), name)
	}
}
