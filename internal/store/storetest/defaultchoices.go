package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

// testChooseForAll has enough friends for several transactions.
func testChooseForAll(t *testing.T, s *fixture, db store.Database) {
	ctx, people := t.Context(), s.people(t, 141)
	me, friends := people[0], people[1:]
	succeeds(t)(db.ReplaceFriends(ctx, me.Public, publicIDs(friends...)))
	require.NoError(t, db.Choose(ctx, me.ID, model.AlertChoice{Friend: friends[0].Public, Battery: true, Places: true}))

	for _, choice := range []model.AlertChoice{{Near: true, Battery: true}, {Silent: true}, {}} {
		log := readLog(t, db)
		require.NoError(t, db.ChooseForAll(ctx, me.ID, choice))
		var want []model.AlertChoice
		for _, friend := range friends {
			if one := choice; one != (model.AlertChoice{}) {
				one.Friend = friend.Public
				want = append(want, one)
			}
		}
		got, err := db.Choices(ctx, me.ID)
		require.NoError(t, err)
		require.ElementsMatch(t, want, got)

		mine, theirs := 0, 0
		for _, change := range log.next() {
			if change.Watchlist == me.ID {
				mine++
			} else {
				theirs++
			}
		}
		require.Equal(t, 1, mine, "the user's actor reads the list once")
		batteryChanges := map[model.AlertChoice]int{{Near: true, Battery: true}: len(friends) - 1, {Silent: true}: len(friends)}
		require.Equal(t, batteryChanges[choice], theirs)
	}
}
